/** Reads the facts about a platform from the outputs of its stack, for a team's stack that refers to it. */

import { getOrganization, getProject, runtime } from '@pulumi/pulumi';
import { member } from '../runtime/encoding/json.ts';
import type { PlatformFacts } from './platform-facts.ts';
import { SettingsError } from './settings.ts';

/**
 * Reads the output of a platform's stack. `name` is `stack` (in this project), `project/stack` or
 * `organization/project/stack`. Throws `SettingsError` if the stack does not exist, is not deployed, or is not a
 * platform.
 */
export async function referencedPlatform(name: string): Promise<PlatformFacts> {
  const full = qualified(name);
  const { platform } = await outputsOf(full);
  // A program may export the component `Platform` itself, which has the facts as a member.
  const facts = [platform, member(platform, 'facts')].find(isFacts);
  if (facts !== undefined) return known(facts);
  throw new SettingsError(
    `stack ${full} has no output platform: run pulumi up there first, or name the stack of a platform`,
  );
}

interface Stack {
  readonly outputs?: Readonly<Record<string, unknown>>;
}

/** Makes the same call as a StackReference, which would abort the run on a missing stack before we could explain it. */
async function outputsOf(name: string): Promise<Readonly<Record<string, unknown>>> {
  try {
    const { outputs = {} } = (await runtime.invoke('pulumi:pulumi:readStackOutputs', { name })) as Stack;
    return outputs;
  } catch (cause) {
    const output = cause instanceof Error ? cause.message : String(cause);
    const problem = output.includes('unknown stack')
      ? `there is no stack ${name}: run pulumi stack init and pulumi up there first, or name the stack of a platform`
      : `the outputs of stack ${name} cannot be read: ${output}`;
    throw new SettingsError(problem, { cause });
  }
}

function qualified(name: string): string {
  const parts = name.split('/');
  return [...[getOrganization(), getProject()].slice(0, 3 - parts.length), ...parts].join('/');
}

/** Requires only the fields that every release writes and that the error messages need. */
function isFacts(value: unknown): value is PlatformFacts {
  return typeof value === 'object' && value !== null && 'environment' in value && 'namespace' in value;
}

/** Keeps only the known fields of `injects`, because a platform that was upgraded first may export more. */
function known({ injects, ...facts }: PlatformFacts): PlatformFacts {
  const { agent = true, tool = false, namespaces } = (injects as PlatformFacts['injects'] | undefined) ?? {};
  return { ...facts, injects: { agent, tool, ...(namespaces === undefined ? {} : { namespaces }) } };
}
