/** Moves the secret variables of an agent into a Secret, and replaces the agent's pods when one of them changes. */

import { output, secret, unknown } from '@pulumi/pulumi';
import { ApiObject } from 'cdk8s';
import type { Agent, KeyReference, Tool } from '../constructs/index.ts';
import { keyViolations, variableNames } from '../constructs/props/map-keys.ts';
import type { Violation } from '../runtime/config/violation.ts';
import { member } from '../runtime/encoding/json.ts';
import { rowOf } from '../runtime/workload/kinds.ts';
import type { ObjectsOptions } from '../stacks/kubernetes-objects.ts';
import type { ObjectResource } from '../stacks/readiness/serving.ts';
import { settled } from '../stacks/settled.ts';
import { Guarded, isPlain, mapLeaves } from './inputs.ts';
import { changed } from './synthesis.ts';

type Variables = Readonly<Record<string, unknown>>;

export interface WithVariables {
  readonly env?: unknown;
  readonly secretEnv?: unknown;
}

/**
 * The pod template annotation that holds the Secret's UID. A UID reveals nothing about the values, whereas a hash could
 * be brute-forced.
 */
export const secretAnnotation = 'pulumi.rossoctl.io/secret-uid';

/**
 * Moves each secret value from `env` to `secretEnv`. A variable that is in both stays in `env`, and
 * `secretEnvViolations` rejects it later.
 */
export function withSecretsMoved<Args extends WithVariables>(args: Args): Args {
  const { env, secretEnv = {} } = args;
  if (!isPlain(env) || !isPlain(secretEnv)) return args;
  const moves = ([name, value]: readonly [string, unknown]) =>
    value instanceof Guarded && value.isSecret && secretEnv[name] === undefined;
  const entries = Object.entries(env);
  const moved = Object.fromEntries(entries.filter(moves));
  return {
    ...args,
    env: Object.fromEntries(entries.filter((each) => !moves(each))),
    secretEnv: { ...secretEnv, ...moved },
  };
}

/**
 * Rejects secrets in `command`, `args` and the `env` of `podTemplate`. Anyone who can view the workload could read them
 * there.
 */
export function exposedSecrets(args: unknown): readonly Violation[] {
  const message =
    'is a secret Output, and would be readable in the workload; put it in secretEnv, and write $(NAME) here';
  const found: Violation[] = [];
  mapLeaves(args, (leaf, path) => {
    const isRead = /(^|\.)(command|args)\[\d+\]$|\.env\[\d+\]\.value$/.test(path);
    if (isRead && leaf instanceof Guarded && leaf.isSecret) found.push({ path, message });
  });
  return found;
}

/** Validates `secretEnv`. The messages never include a value. */
export function secretEnvViolations({ env, secretEnv = {} }: WithVariables): readonly Violation[] {
  if (!isPlain(secretEnv))
    return [{ path: 'secretEnv', message: 'must be an object with a string or an Output for each variable' }];
  const problemOf = (name: string, value: unknown) => {
    if (member(env, name) !== undefined) return 'is also in env; keep only one of the two';
    return typeof value === 'string' ? undefined : 'must be text';
  };
  return [
    ...keyViolations('secretEnv', secretEnv, variableNames),
    ...givenIn(secretEnv).flatMap(([name, value]) => {
      const message = problemOf(name, value);
      return message === undefined ? [] : [{ path: `secretEnv.${name}`, message }];
    }),
  ];
}

const givenIn = (variables: Variables) => Object.entries(variables).filter(([, value]) => value !== undefined);
const secretNameOf = (agent: string) => `${agent}-secret-env`;

/** Returns the entries of `env` that reference the Secret's keys. */
export function secretReferences(agent: string, secretEnv: Variables): Readonly<Record<string, KeyReference>> {
  return Object.fromEntries(givenIn(secretEnv).map(([key]) => [key, { secret: secretNameOf(agent), key }]));
}

/** Adds the Secret to the agent's construct, unless there are no variables. `secretEnv` must already be validated. */
export function addSecret(agent: Agent | Tool, secretEnv: Variables): void {
  const data = givenIn(secretEnv).map(([key, value]) => [key, Buffer.from(value as string).toString('base64')]);
  if (data.length === 0) return;
  const metadata = { name: secretNameOf(agent.name), namespace: agent.namespace };
  const object = { apiVersion: 'v1', kind: 'Secret', metadata, type: 'Opaque', data: Object.fromEntries(data) };
  agent.workload.addDependency(new ApiObject(agent, 'secret-env', object));
}

/**
 * Restarts the pods when the Secret changes, because a running pod does not reread its variables. Pulumi replaces a
 * changed Secret, which gives it a new UID, and the UID is copied into the pod template.
 */
export const rollWithSecret: NonNullable<ObjectsOptions['adjust']> = ({ manifest, after }, plain, made) => {
  const { inputs, options } = plain;
  if (manifest.kind === 'Secret') {
    const replacing = { replaceOnChanges: ['data'], deleteBeforeReplace: true, protect: false };
    return { inputs: changed(inputs, ['data'], secret) as typeof inputs, options: { ...options, ...replacing } };
  }
  const row = rowOf(manifest);
  const [resource] = after.flatMap((other) => (other.manifest.kind === 'Secret' ? (made.get(other) ?? []) : []));
  if (row === undefined || resource === undefined) return plain;
  const path = [...row.templatePath, 'metadata', 'annotations', secretAnnotation];
  return { inputs: changed(inputs, path, () => output(uidOf(resource))) as typeof inputs, options };
};

/**
 * Returns the Secret's UID as a promise. If it were an Output of the Secret, Pulumi would treat the workload as
 * dependent on it, and would delete the workload whenever it replaces the Secret.
 */
async function uidOf({ id, metadata }: ObjectResource): Promise<unknown> {
  const [ownId, { isKnown, value }] = await Promise.all([settled(id), settled(metadata)]);
  // In the preview of a replacement the provider still returns the old UID, but no ID.
  return ownId.isKnown && isKnown ? (member(value, 'uid') ?? ownId.value) : unknown;
}
