/**
 * Registers Kubernetes objects as the children of a Pulumi component, in dependency order. It also makes the update
 * wait until the agents among them serve requests.
 */

import {
  ComponentResource,
  CustomResource,
  type CustomResourceOptions,
  type CustomTimeouts,
  getProject,
  getStack,
  type Inputs,
  log,
  type Resource,
} from '@pulumi/pulumi';
import { Type } from 'typebox';
import { canReadCluster } from '../runtime/cli/node-version.ts';
import { durationPattern } from '../runtime/encoding/duration.ts';
import { withoutUndefined } from '../runtime/encoding/json.ts';
import { rowOf } from '../runtime/workload/kinds.ts';
import { isGated } from '../runtime/workload/scheduling-gate.ts';
import type { Placed } from './placement.ts';
import {
  isRealUpdate,
  keycloakServing,
  type ObjectResource,
  type ServingOptions,
  serving,
} from './readiness/serving.ts';
import { ClusterSettings } from './settings-schema.ts';
import { valueOf } from './settled.ts';
import type { Manifest } from './tree.ts';
import { type OwnWaits, ownWaitsIn, waitConditions } from './wait-for.ts';

/** Options for how a component applies its objects and waits for them. */
export interface Treatment {
  /**
   * Release of the Kubernetes provider.
   * @default that of the installed `@pulumi/kubernetes`
   */
  readonly providerVersion?: string | undefined;
  /**
   * Take over fields of existing objects from other field managers. Otherwise such a conflict is an error.
   * @default false
   */
  readonly adopt?: boolean | undefined;
  /**
   * Wait until workloads run, webhooks can be called and agents serve. A broken agent then fails the update with the
   * sentence that `rossoctl status` prints. Set to false for a cluster without nodes.
   * @default true
   */
  readonly await?: boolean | undefined;
  /**
   * How long to wait for an agent or another object that is slow but not broken, for example `5m`. The resource option
   * `customTimeouts` takes precedence.
   * @default '10m', and '30m' for the bundled Keycloak
   */
  readonly timeout?: string | undefined;
}

export const treatmentSchemas = {
  providerVersion: ClusterSettings.properties.providerVersion,
  adopt: ClusterSettings.properties.adopt,
  await: ClusterSettings.properties.await,
  timeout: Type.Optional(
    Type.String({ maxLength: 64, pattern: durationPattern, description: 'A duration, for example 90s or 5m.' }),
  ),
} as const;

/** The inputs and options of one object's resource. */
export interface Registration {
  readonly inputs: Inputs;
  readonly options: CustomResourceOptions;
}

export interface ObjectsOptions extends Treatment {
  readonly customTimeouts?: CustomTimeouts | undefined;
  /** Whether the platform has its own Keycloak. */
  readonly hasKeycloak: boolean;
  /** Secret values, which are redacted from messages. */
  readonly secrets?: readonly string[];
  /**
   * Customizes the registration of an object. `made` has the resources of the objects that were registered before it.
   */
  readonly adjust?: (placed: Placed, plain: Registration, made: ReadonlyMap<Placed, ObjectResource>) => Registration;
}

export interface Registered {
  /** In the order of registration. */
  readonly resources: readonly CustomResource[];
  /** Resolves when every agent and tool serves. */
  readonly served: Promise<unknown>;
}

/** A component on which other resources can depend: they are created only when its agents serve. */
export abstract class ServingComponent extends ComponentResource {
  #done: Promise<unknown> | undefined;

  /** Call it in the constructor. */
  protected completesWith(done: Promise<unknown>): void {
    this.#done = done;
  }

  /** Pulumi awaits this before it resolves a dependency on the component. */
  protected override async initialize(): Promise<void> {
    // The base class calls this method before the constructors of its subclasses have run.
    await Promise.resolve();
    await this.#done;
  }
}

const oldNode = `With Node ${process.versions.node}, the update waits only until the agents' pods run, and cannot say why an agent is broken. Use Node 22.19 or newer.`;

/** Registers the objects. One that depends on an agent's workload or on Keycloak is held back until that is ready. */
export function registerObjects(parent: Resource, all: readonly Placed[], options: ObjectsOptions): Registered {
  const { providerVersion, customTimeouts, timeout, adjust = (_, plain) => plain } = options;
  const awaited = awaitedIn(all, options, parent);
  const conditionOf = waitConditions(awaited);
  const gated = isRealUpdate()
    ? [...awaited.agents.map(({ runtime, workload }) => workload ?? runtime), ...awaited.keycloaks]
    : [];
  const gates = new Map(gated.map((manifest) => [manifest, Promise.withResolvers<void>()]));
  const timeouts = withoutUndefined({ create: timeout, update: timeout, ...withoutUndefined(customTimeouts ?? {}) });
  const made = new Map<Placed, ObjectResource>();
  const heldBack = new Set<Placed>();
  for (const placed of all) {
    const { manifest, after, isShared } = placed;
    const resources = after.flatMap((other) => made.get(other) ?? []);
    const closed = after.flatMap((other) => gates.get(other.manifest)?.promise ?? []);
    if (closed.length > 0 || after.some((other) => heldBack.has(other))) heldBack.add(placed);
    const plain = {
      inputs: { ...annotated(manifest, conditionOf(manifest), options) },
      options: {
        parent,
        dependsOn: closed.length === 0 ? resources : Promise.all(closed).then(() => resources),
        retainOnDelete: isShared,
        customTimeouts: timeouts,
        ignoreChanges: ignoredIn(manifest),
        ...(providerVersion && { version: providerVersion }),
      },
    };
    made.set(placed, new KubernetesObject(manifest, adjust(placed, plain, made)));
  }
  if (gates.size > 0) {
    // Start waiting only after the other objects are ready, because a pod may need one of them, such as a database.
    // This costs no time, since the update cannot finish without them.
    const others = Promise.all([...made].flatMap(([placed, { urn }]) => (heldBack.has(placed) ? [] : [valueOf(urn)])));
    const how = { owner: parent, timeouts, hasKeycloak: options.hasKeycloak, secrets: options.secrets ?? [] };
    for (const [manifest, wait] of waitsFor(awaited, made, how)) gates.get(manifest)?.resolve(others.then(wait));
  }
  return { resources: [...made.values()], served: Promise.all([...gates.values()].map(({ promise }) => promise)) };
}

/** Pairs each agent's workload and each Keycloak Deployment with a function that waits until it is ready. */
function waitsFor(
  { agents, keycloaks }: OwnWaits,
  made: ReadonlyMap<Placed, ObjectResource>,
  how: Omit<ServingOptions, 'defaultTimeoutMs'>,
): readonly (readonly [Manifest, () => Promise<void>])[] {
  const byManifest = new Map([...made].map(([{ manifest }, resource]) => [manifest, resource]));
  const resourceOf = (manifest: Manifest) => byManifest.get(manifest) as ObjectResource;
  const ofAgents = agents.map(({ runtime, workload }) => {
    const agent = { runtime: resourceOf(runtime), workload: workload && resourceOf(workload) };
    return [workload ?? runtime, () => serving(agent, { ...how, defaultTimeoutMs: timeoutSeconds * 1000 })] as const;
  });
  const keycloakOptions = { ...how, defaultTimeoutMs: keycloakTimeoutMs };
  return [
    ...ofAgents,
    ...keycloaks.map((each) => [each, () => keycloakServing(resourceOf(each), keycloakOptions)] as const),
  ];
}

/**
 * Returns the fields whose changes Pulumi must ignore. A Job created by an older release has no scheduling gate. To add
 * one, Pulumi would replace the Job, which would run it again.
 */
function ignoredIn(manifest: Manifest): string[] {
  const isGatedJob = manifest.kind === 'Job' && isGated(rowOf(manifest)?.template(manifest)?.spec);
  return isGatedJob ? ['spec.template.spec.schedulingGates'] : [];
}

/** Returns the objects that this program waits for in place of the provider. There are none if Node is too old. */
function awaitedIn(all: readonly Placed[], { await: waits = true }: Treatment, parent: Resource): OwnWaits {
  const found = ownWaitsIn(waits ? all.map(({ manifest }) => manifest) : []);
  if (canReadCluster()) return found;
  if (found.agents.length > 0) void log.warn(oldNode, parent);
  return ownWaitsIn([]);
}

class KubernetesObject extends CustomResource {
  declare readonly metadata: ObjectResource['metadata'];

  constructor(manifest: Manifest, { inputs, options }: Registration) {
    super(typeOf(manifest), nameOf(manifest), inputs, options);
  }
}

export function typeOf({ apiVersion, kind }: Manifest): string {
  return `kubernetes:${apiVersion.includes('/') ? apiVersion : `core/${apiVersion}`}:${kind}`;
}

export function nameOf({ metadata: { namespace, name } }: Manifest): string {
  return namespace === undefined ? name : `${namespace}/${name}`;
}

/** The provider's own timeout for a Deployment. */
const timeoutSeconds = 600;
/** Keycloak builds itself at its first start, which is slow on a busy node. */
const keycloakTimeoutMs = 1_800_000;

/**
 * One field manager per stack. By default the provider generates one per resource, so a run after an interrupted one
 * would conflict with its own objects. Two stacks that claim the same object still conflict.
 */
function fieldManager(): string {
  return `pulumi-${getProject()}-${getStack()}`.slice(0, 128);
}

function annotated(
  manifest: Manifest,
  condition: string | undefined,
  { adopt = false, await: waits = true }: Treatment,
): Manifest {
  const hints = {
    'pulumi.com/patchFieldManager': fieldManager(),
    ...(adopt ? { 'pulumi.com/patchForce': 'true' } : {}),
    ...(waits ? {} : { 'pulumi.com/skipAwait': 'true' }),
    ...(waits && condition !== undefined
      ? { 'pulumi.com/waitFor': condition, 'pulumi.com/timeoutSeconds': String(timeoutSeconds) }
      : {}),
  };
  const { metadata } = manifest;
  return { ...manifest, metadata: { ...metadata, annotations: { ...metadata.annotations, ...hints } } };
}
