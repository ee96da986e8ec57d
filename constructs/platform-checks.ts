/**
 * Checks the other constructs of an app against its `AgentPlatform`. It reports constructs that are in the operator's
 * namespace or in an unwatched one, that need a disabled feature, or that run as the proxy's user.
 */

import type { IConstruct } from 'constructs';
import type { FeatureGates } from '../runtime/config/schema/feature-gates.ts';
import { compiledDefaults } from '../runtime/config/schema/platform.ts';
import type { Violation } from '../runtime/config/violation.ts';
import { Agent, Tool } from './agent.ts';
import { AgentCard } from './agent-card.ts';
import { AgentNamespace } from './agent-namespace.ts';
import { AgentRuntime } from './agent-runtime.ts';
import { NamespaceDefaults } from './namespace-defaults.ts';
import { containersOf, type PlainObject, podsOf, valuesAt } from './pods-in-object.ts';
import { below } from './props/refusal.ts';
import { lacksIdentity, strictProblem, strictViolations } from './props/strict-mtls.ts';

/** The part of `AgentPlatform` that these checks need. */
export interface PlatformView extends IConstruct {
  /** The operator's own namespace. */
  readonly namespace: string;
  watches(namespace: string): boolean;
}

interface NamespaceUse {
  /** What the construct does, as a verb phrase for the message. */
  readonly what: string;
  /** Undefined if it is chosen when the manifest is applied. */
  readonly namespace: string | undefined;
  /** The advice to give if `namespace` is the operator's namespace. It is absent if the construct is allowed there. */
  readonly instead?: string;
}

/**
 * Returns a message for each construct in a namespace that the platform cannot manage. `all` lists the app's platforms.
 * Only the first of them reports unwatched namespaces, to avoid duplicates.
 */
export function unservedConstructs(platform: PlatformView, all: readonly PlatformView[]): readonly string[] {
  return platform.node.root.node.findAll().flatMap((construct) => {
    const { path } = construct.node;
    const use = namespaceUseOf(construct);
    if (use?.namespace === undefined) return [];
    const { what, namespace, instead } = use;
    if (namespace === platform.namespace) {
      const own = `the operator's own namespace ${namespace}, where no pod is ever injected`;
      return instead === undefined ? [] : [`${path} ${what} ${own}: ${instead}`];
    }
    if (platform !== all[0] || all.some((each) => each.watches(namespace))) return [];
    const remedy = `add it to watch.namespaces, or call watchNamespace('${namespace}')`;
    const nobody = all.length > 1 ? 'no platform of the app watches' : 'the platform does not watch';
    return [`${path} ${what} namespace ${namespace}, which ${nobody}: ${remedy}`];
  });
}

/** One message per watched construct that asks for strict mutual TLS although the feature gates disable identities. */
export function strictWithoutIdentity(
  platform: PlatformView,
  gates: Partial<FeatureGates> | undefined,
): readonly string[] {
  return platform.node.root.node.findAll().flatMap((construct) => {
    const { path, message } = strictViolationOf(construct, gates) ?? {};
    const { namespace = '' } = construct as { readonly namespace?: string };
    return path === undefined || !platform.watches(namespace) ? [] : [`${construct.node.path} ${path}: ${message}`];
  });
}

function strictViolationOf(construct: IConstruct, gates: Partial<FeatureGates> | undefined): Violation | undefined {
  if (construct instanceof NamespaceDefaults) return below('config', strictViolations(construct.config, gates))[0];
  if (!(construct instanceof AgentRuntime)) return undefined;
  const { spec } = construct.apiObject.toJson() as { readonly spec: { readonly mtlsMode?: string } };
  if (spec.mtlsMode !== 'strict' || !lacksIdentity(gates, construct.type)) return undefined;
  return { path: 'mtlsMode', message: strictProblem('mtlsMode: permissive') };
}

function namespaceUseOf(construct: IConstruct): NamespaceUse | undefined {
  if (construct instanceof NamespaceDefaults) {
    const { namespace } = construct;
    return { what: 'sets defaults for', namespace, instead: 'set config of the AgentPlatform' };
  }
  if (construct instanceof AgentNamespace) return { what: 'is an AgentNamespace for', namespace: construct.name };
  if (construct instanceof AgentRuntime || construct instanceof AgentCard) {
    const { targetRef, namespace } = construct;
    const what = construct instanceof AgentRuntime ? 'enrols' : 'declares the card of';
    return { what: `${what} ${targetRef.kind} ${targetRef.name} in`, namespace, instead: 'choose another' };
  }
  return undefined;
}

/** One message per watched agent or tool that runs as the proxy's user. */
export function proxyUserTaken(platform: PlatformView, uid: number = compiledDefaults.proxy.uid): readonly string[] {
  const message = `${uid} is the proxy's own user (config.proxy.uid), whose traffic is not captured; choose another number, for example ${uid === 1000 ? 1001 : 1000}`;
  return platform.node.root.node
    .findAll()
    .filter((construct) => construct instanceof Agent || construct instanceof Tool)
    .filter((each) => platform.watches(each.namespace ?? '') && usersOf(each).includes(uid))
    .map(({ node }) => `${node.path} user: ${message}`);
}

/** The `runAsUser` values of the pod and its containers. */
function usersOf({ workload }: Agent | Tool): readonly unknown[] {
  return podsOf(workload.toJson() as PlainObject)
    .flatMap((pod) => [{ path: pod.path, value: pod.spec }, ...containersOf(pod)])
    .flatMap((root) => valuesAt(root, 'securityContext.runAsUser').map(({ value }) => value));
}
