/**
 * Tracks how the calls of the last five minutes ended, for the report to the operator. A call counts towards the rates
 * of its target (`window.ts`), and most calls also count towards its faults (`faults.ts`).
 */

import type { RecentCalls } from '../../api/recent-calls.ts';
import type { Clock } from '../../process/clock.ts';
import { type Decided, isQuiet, type RequestHead } from '../decision.ts';
import type { CallEnd } from '../envoy/call-ends.ts';
import type { ProxySettings } from '../settings.ts';
import { targetHostOf } from './line.ts';
import { createOpenCalls, hasValidToken } from './open-calls.ts';
import { type CallOutcome, outcomeOf, refusalFailure } from './outcome.ts';
import { createTargets, type TargetRow } from './targets.ts';

export interface RecentOptions {
  readonly clock: Pick<Clock, 'now' | 'monotonicMs'>;
  /** Must return a new object after each change of the settings, because changes are detected by identity. */
  readonly settings: () => Pick<ProxySettings, 'probes'>;
  /**
   * Called when the operator should get a report soon: after the first call to a target, after a failure, and when a
   * fault has ended.
   */
  readonly onNews: () => void;
}

export interface Recent {
  readonly decided: (decided: Decided) => void;
  readonly ended: (decided: Decided, end: CallEnd) => void;
  readonly report: () => readonly RecentCalls[];
}

/** Cloud SDKs probe for a metadata server at startup. Outside their cloud these calls are expected to fail. */
const metadataHost = /^(?:169\.254\.|metadata\.google\.internal$|\[?fd00:ec2::)/;
/** The paths of OTLP exports. An agent still works if they fail, so they cause no fault. */
const telemetryPath = /\/v1\/(?:traces|metrics|logs)$|^\/opentelemetry\.proto\.collector\./;

export function createRecent({ clock, settings, onNews }: RecentOptions): Recent {
  const targets = createTargets();
  const openCalls = createOpenCalls(() => settings().probes);
  /** The outbound calls in flight that count towards rates but not towards faults. */
  const unjudged = new WeakSet<RequestHead>();
  let knownSettings = settings();

  function followSettings(): void {
    if (settings() !== knownSettings) targets.settingsChanged();
    knownSettings = settings();
  }

  function count(decided: Decided, outcome: Exclude<CallOutcome, 'ignored'>, end?: CallEnd): void {
    const { head } = decided;
    const nowMs = clock.monotonicMs();
    const isJudged = !unjudged.has(head);
    const row = head.direction === 'inbound' ? targets.inbound : targets.rowOf(targetHostOf(head), isJudged, nowMs);
    const wasEmpty = row.window.isEmpty(nowMs);
    // Latency is the time to the first byte of the response, so that the length of a stream does not count.
    const latencyMs = end?.firstByteMs ?? end?.tookMs;
    addTo(row.window, outcome, { nowMs, latencyMs });
    if (!isJudged || row === targets.rest) return;
    const streamedMs = outcome === 'succeeded' ? (end?.tookMs ?? 0) - (latencyMs ?? 0) : 0;
    if (judge(row, decided, outcome, clock.now().getTime() - streamedMs) || wasEmpty) onNews();
  }

  function decidedInbound(decided: Decided): void {
    const { decision } = decided;
    if (decision.kind === 'refuse') targets.inbound.window.add(clock.monotonicMs(), 'refused');
    else if (decision.answer === undefined) openCalls.begun(decided, clock.monotonicMs());
  }

  function decidedOutbound(decided: Decided): void {
    const { head, decision } = decided;
    // Refusals during a quarantine (`closed`) are no fault, because the quarantine has its own condition.
    const isExpected =
      decision.reason === 'closed' || metadataHost.test(targetHostOf(head)) || telemetryPath.test(head.path);
    if (isExpected || openCalls.mayHaveCaused(decided, clock.monotonicMs())) unjudged.add(head);
    if (decision.kind === 'refuse') count(decided, refusalFailure(head, decision));
  }

  return {
    decided: (decided) => {
      followSettings();
      if (decided.head.direction === 'inbound') decidedInbound(decided);
      else if (!isQuiet(decided.decision)) decidedOutbound(decided);
    },
    ended: (decided, end) => {
      const { head, decision } = decided;
      if (decision.kind === 'refuse' || decision.answer !== undefined) return;
      if (head.direction === 'inbound') openCalls.ended(decided, clock.monotonicMs());
      // Inbound calls count only if they had a valid token. Tunnels do not count, because the sidecar cannot see what
      // happens inside them.
      const isSeen =
        head.direction === 'inbound' ? hasValidToken(decided) : !isQuiet(decision) && decision.reason !== 'tunnel';
      const outcome = isSeen ? outcomeOf(decided, end) : 'ignored';
      if (outcome !== 'ignored') count(decided, outcome, end);
    },
    report: () => {
      followSettings();
      return targets.report({ nowMs: clock.monotonicMs(), wallMs: clock.now().getTime() });
    },
  };
}

function addTo(
  window: TargetRow['window'],
  outcome: Exclude<CallOutcome, 'ignored'>,
  { nowMs, latencyMs }: { readonly nowMs: number; readonly latencyMs: number | undefined },
): void {
  if (outcome === 'succeeded') window.add(nowMs, outcome, latencyMs);
  else if (outcome.kind === 'refused') window.add(nowMs, 'refused');
  else if (outcome.kind === 'no-answer') window.add(nowMs, 'failed');
  else if (outcome.kind !== 'abandoned') window.add(nowMs, 'failed', latencyMs);
}

/** Counts the call towards the row's faults. Returns true if the row has a fault now or had one before this call. */
function judge(
  { faults }: TargetRow,
  { head, decision }: Decided,
  outcome: Exclude<CallOutcome, 'ignored'>,
  atMs: number,
): boolean {
  const { bearer, tokenDigest = '' } = decision.facts ?? {};
  const attempt = { head, user: bearer?.user?.hash ?? bearer?.client ?? tokenDigest, atMs };
  const hadFault = faults.hasFault();
  if (outcome === 'succeeded') faults.succeeded(attempt);
  else faults.failed(attempt, outcome);
  return hadFault || faults.hasFault();
}
