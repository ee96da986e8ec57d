/** Decides from the state of an agent whether it can be called, and if it cannot, whether waiting will help. */

import type { AgentRuntime } from '../../api/agent-runtime.ts';
import { conditionOf } from '../../api/conditions.ts';
import type { AgentState, Trouble } from '../../diagnosis/agent-state.ts';

/** Why the call cannot be made yet. */
export interface Hindrance {
  readonly message: string;
  /** `passing`: time may end it. `doubtful`: it counts as lasting unless it ends within seconds. `lasting`: somebody must act. */
  readonly kind: 'passing' | 'doubtful' | 'lasting';
}

/** Errors that occur while the platform, the realm or a node comes up. */
const passingReasons: ReadonlySet<string | undefined> = new Set([
  'IssuerKeysMissing',
  'NoAudience',
  'OAuthClientRefused',
  'PodsRefused',
  'NotScheduled',
  'NotReady',
]);

/** What is wrong with the pods does not depend on Keycloak, so it need not wait for it. */
export function podHindrance({ troubles, pods }: AgentState): Hindrance | undefined {
  const broken = troubles.find(({ reason }) => reason === 'ImagePullFailed');
  return broken === undefined || (pods.ready ?? 0) > 0 ? undefined : { kind: 'lasting', message: broken.message };
}

/** For an agent whose Keycloak is ready. Undefined if it has a ready pod and a scope to ask for. */
export function agentHindrance(state: AgentState, runtime: AgentRuntime): Hindrance | undefined {
  const hasScope = runtime.status?.identity?.loginScope !== undefined;
  const { ready = 0, current, other } = state.pods;
  // Neither a wrong card nor earlier calls that failed keep this call from being made.
  const troubles = state.troubles.filter(({ type }) => type !== 'Reachable' && type !== 'Calls');
  const [first] = troubles.filter(({ severity }) => severity === 'error' || severity === 'waiting');
  // Pods without sidecars count only if that is intended.
  if (hasScope && ready > 0 && (current + other > 0 || first === undefined)) return undefined;
  const error = troubles.find((trouble) => trouble.severity === 'error' && !isPassing(trouble));
  if (error !== undefined) return { kind: 'doubtful', message: error.message };
  const unscoped = hasScope ? undefined : scopeHindrance(runtime);
  if (unscoped !== undefined) return unscoped;
  if (state.pods.wanted === 0)
    return { kind: 'doubtful', message: `${state.target.kind} ${state.target.name} has no pods; scale it up.` };
  return { kind: 'passing', message: first?.message ?? 'Its pods or its OAuth client are not ready yet.' };
}

function isPassing({ reason }: Trouble): boolean {
  return passingReasons.has(reason);
}

function scopeHindrance({ spec, status }: AgentRuntime): Hindrance | undefined {
  const registered = conditionOf(status, 'ClientRegistered');
  if (registered?.reason === 'RealmNotServed') return { kind: 'doubtful', message: registered.message };
  if (spec.type !== 'tool' || registered?.status !== 'True') return undefined;
  const message =
    'It is a tool, and only agents get tokens for a tool. To call it yourself, set identity.toolLogin: true on its AgentRuntime, which lets every user of the realm call it.';
  return { kind: 'doubtful', message };
}
