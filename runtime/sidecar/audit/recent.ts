/** Keeps track of how recent calls ended, for the report to the operator. */

import type { RecentCalls } from '../../api/recent-calls.ts';
import type { Clock } from '../../process/clock.ts';
import { type Decided, isQuiet, type RequestHead } from '../decision.ts';
import type { CallEnd } from '../envoy/call-ends.ts';
import type { ProxySettings } from '../settings.ts';
import { targetHostOf } from './line.ts';
import { createOpenCalls, hasValidToken } from './open-calls.ts';
import { type CallOutcome, outcomeOf, refusalFailure } from './outcome.ts';
import { createTargets, type Row } from './targets.ts';

export interface RecentOptions {
  readonly clock: Pick<Clock, 'now' | 'monotonicMs'>;
  /** Gives another object after each change of the settings. */
  readonly settings: () => Pick<ProxySettings, 'probes'>;
  /** Called when the operator should hear soon: of a target's first call, of a failure, or that a fault has ended. */
  readonly onNews: () => void;
}

export interface Recent {
  readonly decided: (decided: Decided) => void;
  readonly ended: (decided: Decided, end: CallEnd) => void;
  readonly report: () => readonly RecentCalls[];
}

/** Cloud SDKs look for a metadata server when they start, and expect to find none outside their cloud. */
const metadataHost = /^(?:169\.254\.|metadata\.google\.internal$|\[?fd00:ec2::)/;
/** An agent works without its telemetry. These are the paths of OTLP. */
const telemetryPath = /\/v1\/(?:traces|metrics|logs)$|^\/opentelemetry\.proto\.collector\./;

export function createRecent({ clock, settings, onNews }: RecentOptions): Recent {
  const targets = createTargets();
  const openCalls = createOpenCalls(() => settings().probes);
  /** Outbound calls under way that count towards rates, but not towards faults. */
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
    // The time to the first byte of the answer, so that a stream's length does not count.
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
    // A quarantine has a condition of its own.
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
      // What happens inside a tunnel cannot be seen.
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
  window: Row['window'],
  outcome: Exclude<CallOutcome, 'ignored'>,
  { nowMs, latencyMs }: { readonly nowMs: number; readonly latencyMs: number | undefined },
): void {
  if (outcome === 'succeeded') window.add(nowMs, outcome, latencyMs);
  else if (outcome.kind === 'refused') window.add(nowMs, 'refused');
  else if (outcome.kind === 'no-answer') window.add(nowMs, 'failed');
  else if (outcome.kind !== 'abandoned') window.add(nowMs, 'failed', latencyMs);
}

/** True if the row has a fault, or had one until now. */
function judge(
  { faults }: Row,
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
