/** Decides from an agent's state whether `rossoctl call` can call it and, if not, whether waiting will help. */

import type { AgentRuntime } from '../../api/agent-runtime.ts';
import { conditionOf } from '../../api/conditions.ts';
import type { AgentState, Trouble } from '../../diagnosis/agent-state.ts';

/** Why the call cannot be made yet. */
export interface CallObstacle {
  readonly message: string;
  /**
   * A `transient` obstacle may go away by itself. A `suspect` one is treated as permanent unless it clears within
   * seconds. A `permanent` one needs someone to act.
   */
  readonly kind: 'transient' | 'suspect' | 'permanent';
}

/** Errors that are normal while the platform, the realm or a node is starting. */
const transientReasons: ReadonlySet<string | undefined> = new Set([
  'IssuerKeysMissing',
  'NoAudience',
  'OAuthClientRefused',
  'PodsRefused',
  'NotScheduled',
  'NotReady',
]);

/**
 * Reports an image that cannot be pulled. That does not depend on Keycloak, so it is reported without waiting for
 * Keycloak.
 */
export function podObstacle({ troubles, pods }: AgentState): CallObstacle | undefined {
  const broken = troubles.find(({ reason }) => reason === 'ImagePullFailed');
  return broken === undefined || (pods.ready ?? 0) > 0 ? undefined : { kind: 'permanent', message: broken.message };
}

/** Checks an agent once Keycloak is ready. Returns undefined if the agent has a ready pod and a login scope. */
export function agentObstacle(state: AgentState, runtime: AgentRuntime): CallObstacle | undefined {
  const hasScope = runtime.status?.identity?.loginScope !== undefined;
  const { ready = 0, current, other } = state.pods;
  // A wrong URL in the card, or earlier failed calls, do not prevent this call.
  const troubles = state.troubles.filter(({ type }) => type !== 'Reachable' && type !== 'Calls');
  const [first] = troubles.filter(({ severity }) => severity === 'error' || severity === 'waiting');
  // Pods without sidecars are called only if nothing reports that as a problem.
  if (hasScope && ready > 0 && (current + other > 0 || first === undefined)) return undefined;
  const error = troubles.find((trouble) => trouble.severity === 'error' && !isTransient(trouble));
  if (error !== undefined) return { kind: 'suspect', message: error.message };
  const unscoped = hasScope ? undefined : scopeObstacle(runtime);
  if (unscoped !== undefined) return unscoped;
  if (state.pods.wanted === 0)
    return { kind: 'suspect', message: `${state.target.kind} ${state.target.name} has no pods; scale it up.` };
  return { kind: 'transient', message: first?.message ?? 'Its pods or its OAuth client are not ready yet.' };
}

function isTransient({ reason }: Trouble): boolean {
  return transientReasons.has(reason);
}

function scopeObstacle({ spec, status }: AgentRuntime): CallObstacle | undefined {
  const registered = conditionOf(status, 'ClientRegistered');
  if (registered?.reason === 'RealmNotServed') return { kind: 'suspect', message: registered.message };
  if (spec.type !== 'tool' || registered?.status !== 'True') return undefined;
  const message =
    'It is a tool, and only agents get tokens for a tool. To call it yourself, set identity.toolLogin: true on its AgentRuntime, which lets every user of the realm call it.';
  return { kind: 'suspect', message };
}
