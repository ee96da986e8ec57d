/**
 * Decides whether new pods would work if the running ones were restarted now. If they would not, the status explains
 * why instead of advising a restart or the deletion of a pod.
 */

import { conditionOf } from '../../../api/conditions.ts';
import { componentsOf } from '../../../config/injection/components.ts';
import { strictConflict } from '../../../config/injection/conflicts.ts';
import { spiffeNeed } from '../../../config/injection/spiffe-demand.ts';
import type { Workload } from '../../../workload/workload.ts';
import type { RestartChecked } from '../dry-run/restart-check.ts';
import { injectionOff } from '../injection-off.ts';
import type { EnrolmentObstacle } from '../obstacles.ts';
import type { PodState } from '../propagation/pod-states.ts';
import { clientConditions } from '../rollout/awaited-client.ts';
import type { DesiredPod } from '../rollout/outdated.ts';
import { severityOf } from './healthy.ts';
import { adviseAgainstRestart } from './pod-messages.ts';
import { worstOfFacts } from './pods-ready.ts';

export interface RestartFacts extends RestartChecked {
  readonly workload: Workload;
  /** What a new pod would get; undefined while the configuration is unreadable. */
  readonly current: DesiredPod | undefined;
  /** The states of the injected pods. */
  readonly states: readonly PodState[];
  /** What blocks the operator's own next step, if anything. */
  readonly blockedBy: EnrolmentObstacle | undefined;
  readonly now: Date;
}

type Rule = (facts: RestartFacts) => string | undefined;

/** The first rule that applies is reported. */
const rules: readonly Rule[] = [
  quarantined,
  withoutWebhook,
  blockedStep,
  withoutIdentity,
  refused,
  withoutClient,
  withoutIssuer,
  notInForce,
  failing,
];

/**
 * Returns the sentences that replace the advice to restart, or undefined if a restart is safe as far as the operator
 * can tell.
 */
export function restartHold(facts: RestartFacts): string | undefined {
  return rules.map((rule) => rule(facts)).find((hold) => hold !== undefined);
}

function quarantined({ quarantine }: RestartFacts): string | undefined {
  if (quarantine?.kind !== 'closed') return undefined;
  return adviseAgainstRestart(
    'The agent is quarantined, and its pods may hold evidence.',
    'condition Quarantined says whether one has to be ended',
  );
}

function withoutWebhook({ webhookProblem }: RestartFacts): string | undefined {
  if (webhookProblem === undefined) return undefined;
  return adviseAgainstRestart('The API server cannot call the injection webhook.', 'rossoctl doctor says why');
}

/**
 * These obstacles do not stop new pods, which are built from the last good configuration or from the unchanged
 * template.
 */
const harmless: readonly string[] = ['ConfigInvalid', 'ConfigUnavailable', 'TargetImmutable'];

function blockedStep({ blockedBy, dryRun, current }: RestartFacts): string | undefined {
  const see = 'condition Ready says why';
  const obstacle = dryRun?.kind === 'held' ? dryRun.obstacle : blockedBy;
  if (obstacle?.reason === 'ClientAwaited') return adviseAgainstRestart('New pods would have no OAuth client.', see);
  if (current !== undefined && (obstacle === undefined || harmless.includes(obstacle.reason))) return undefined;
  return adviseAgainstRestart(
    obstacle?.phase === 'Pending' ? 'New pods may be refused.' : 'New pods would be refused.',
    see,
  );
}

function withoutIdentity(facts: RestartFacts): string | undefined {
  const { workload, current, hasCsiDriver: csiDriver } = facts;
  if (current === undefined || injectionOff(facts, workload) !== undefined) return undefined;
  const { effective } = current.configuration;
  const pod = { metadata: { labels: workload.templateLabels } };
  const components = componentsOf(pod, effective, csiDriver);
  if (strictConflict({ pod, csiDriver, effective, components }) !== undefined) {
    return adviseAgainstRestart('New pods would be refused.', 'condition StrictMutualTLS says why');
  }
  const need = spiffeNeed(effective);
  const isMissing = !components.spiffe.inject || isFailing(facts, 'spiffe-identity', /spiffe\./);
  if (need === undefined || !isMissing) return undefined;
  return adviseAgainstRestart(
    `New pods would have no SPIFFE identity, which ${need} needs.`,
    'see condition SpiffeReady',
  );
}

/** Detects refused pods from the workload's status, or else from a dry run. */
function refused({ counts, podObstacle, restartCheck }: RestartFacts): string | undefined {
  if (counts.refusal !== undefined)
    return adviseAgainstRestart('New pods are refused.', 'condition PodsReady says why');
  if (restartCheck?.objection !== undefined) return adviseAgainstRestart(restartCheck.objection);
  const isStalled = podObstacle?.kind === 'lacking' && podObstacle.lastedMs >= podObstacle.graceMs;
  return isStalled ? adviseAgainstRestart('No new pod is being created.', 'see condition PodsReady') : undefined;
}

function withoutClient(facts: RestartFacts): string | undefined {
  const client = clientConditions(facts, facts.workload).findLast(({ type }) => type === 'ClientRegistered');
  if (client?.reason === 'ProviderUnavailable') {
    return adviseAgainstRestart('The identity provider does not answer.', 'see condition ClientRegistered');
  }
  if (client?.status !== 'False' || severityOf(client) === 'warning') return undefined;
  // New pods would accept calls for these audiences, which is better than running pods that have no client either.
  const hasAudiences = (facts.current?.configuration.effective.config.identity.allowedAudiences.length ?? 0) > 0;
  const tokens = conditionOf(facts.runtime.status, 'TokensReady')?.reason;
  if (hasAudiences && (tokens === 'OAuthClientMissing' || tokens === 'NoAudience')) return undefined;
  return adviseAgainstRestart('New pods would have no working OAuth client.', 'see condition ClientRegistered');
}

function withoutIssuer(facts: RestartFacts): string | undefined {
  if (!isFailing(facts, 'issuer-keys', /^identity\.(.*\.)?(provider|url|realm|issuer|jwksUrl|ca)$/)) return undefined;
  return adviseAgainstRestart("The sidecars cannot fetch the issuer's keys.", 'rossoctl doctor checks the issuer');
}

/**
 * Whether a ready or outdated pod reports this check as failed. A pod is ignored if it lacks a change to a setting that
 * matches `cures`, because a restart may then fix the failure.
 */
function isFailing({ states }: RestartFacts, name: string, cures: RegExp): boolean {
  return states.some(({ pod: { sidecar, readyMs }, outdated }) => {
    if (sidecar?.kind !== 'reported' || (readyMs === undefined && outdated === undefined)) return false;
    return sidecar.failedChecks.some(({ check }) => check === name) && !outdated?.some((each) => cures.test(each));
  });
}

/**
 * If the settings do not work, a running sidecar keeps its last good ones. A new sidecar would have nothing to fall
 * back on.
 */
function notInForce({ states }: RestartFacts): string | undefined {
  if (!states.some(({ blocked }) => blocked?.topic === 'settings')) return undefined;
  return adviseAgainstRestart(
    'The current settings do not work in the running sidecars.',
    'see condition ConfigPropagated',
  );
}

/** If a pod with the current settings is failing, the replacements of the other pods would fail too. */
function failing({ states, now }: RestartFacts): string | undefined {
  const current = states.filter(({ outdated }) => outdated === undefined).map(({ pod }) => pod);
  if (worstOfFacts(current, now) === undefined) return undefined;
  return adviseAgainstRestart('A pod that has the current settings does not work.', 'see condition PodsReady');
}
