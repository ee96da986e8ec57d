/** Turns the sidecars' health reports into conditions that name what is missing and the next step. */

import type { agentRuntimeReasons, DesiredCondition } from '../../../api/conditions.ts';
import { allZtunnelPorts } from '../../../api/istio.ts';
import { containers } from '../../../api/names.ts';
import type { PodTrouble } from '../../../workload/readiness/pod-trouble.ts';
import type { PodFacts } from '../observed.ts';
import type { FailedCheck } from './report.ts';

type SidecarConditionType = 'SpiffeReady' | 'TokensReady';

interface Row<T extends SidecarConditionType = SidecarConditionType> {
  readonly type: T;
  readonly reason: (typeof agentRuntimeReasons)[T][number];
  readonly check: string;
  /** Matches the check's message. A failed check that matches no row does not affect a condition. */
  readonly pattern: RegExp;
  /** The next step; empty if the sidecar's message already names it. */
  readonly step: string;
}

const reach = 'Check the SPIRE agent on the pod’s node, and the setting spiffe.socketPath.';
const domain = 'Compare its trust domain with the setting spiffe.trustDomain.';
const issuer =
  'The pod keeps trying. If this lasts, run rossoctl doctor, which checks that address. If the address is right, a NetworkPolicy or DNS is blocking the pod.';
const rename = 'Set identity.issuer to the issuer that the tokens name.';
const admit =
  'If a NetworkPolicy selects the pod, allow the operator to reach that port, and give the port by its number.';
const secret =
  'If the operator registers clients, see condition ClientRegistered. Otherwise put client-id.txt and client-secret.txt in the Secret that the pod’s annotation names.';

/** Matches while the pod's first request for the keys is still in flight, which is not a failure. */
const firstFetch = keys(/^no token can be checked: .* has not answered yet$/, '');

/** Most severe first. The first matching row wins. */
const rows: readonly Row[] = [
  identity(/(^no SPIFFE identity yet| was withdrawn at \S+): the SPIRE agent knows no entry/, ''),
  identity(/(^no SPIFFE identity yet| was withdrawn at \S+): what the SPIRE agent gives cannot be used/, domain),
  identity(/^no SPIFFE identity yet|^the SPIFFE identity .* (ended|was withdrawn) at/, reach),
  { type: 'SpiffeReady', reason: 'IdentityMissing', check: 'jwt-svid', pattern: /^no JWT-SVID/, step: reach },
  firstFetch,
  keys(/^no token can be checked: .*identity\.ca/, ''),
  keys(/^no token can be checked/, issuer),
  { type: 'TokensReady', reason: 'IssuerMismatch', check: 'issuer', pattern: /./, step: rename },
  { type: 'TokensReady', reason: 'OAuthClientRefused', check: 'client-authentication', pattern: /./, step: '' },
  { type: 'TokensReady', reason: 'OAuthClientMissing', check: 'oauth-client', pattern: /\bSecret\b/, step: '' },
  { type: 'TokensReady', reason: 'OAuthClientMissing', check: 'oauth-client', pattern: /./, step: secret },
  { type: 'TokensReady', reason: 'TokenRefused', check: 'token-requests', pattern: /./, step: '' },
];

function identity(pattern: RegExp, step: string): Row<'SpiffeReady'> {
  return { type: 'SpiffeReady', reason: 'IdentityMissing', check: 'spiffe-identity', pattern, step };
}

function keys(pattern: RegExp, step: string): Row<'TokensReady'> {
  return { type: 'TokensReady', reason: 'IssuerKeysMissing', check: 'issuer-keys', pattern, step };
}

function rowFor({ check, says }: FailedCheck): Row | undefined {
  return rows.find((row) => row.check === check && row.pattern.test(says));
}

/** Says what the pod is missing, followed by the next step. */
function failedCheckSentence(failedCheck: FailedCheck): string {
  const step = rowFor(failedCheck)?.step ?? '';
  return `${failedCheck.says}.${step === '' ? '' : ` ${step}`}`;
}

const sidecars: readonly string[] = [containers.envoyProxy, containers.spiffeHelper];

/** Replaces the kubelet's bare probe failure with the sidecar's own explanation. */
export function explainedTroubles({ troubles, sidecar }: PodFacts): readonly PodTrouble[] {
  const failedCheck =
    sidecar?.kind === 'reported' ? sidecar.failedChecks.find(({ isBlocking }) => isBlocking) : undefined;
  if (failedCheck === undefined) return troubles.map((trouble) => withPorts(trouble, sidecar));
  const { step } = rowFor(failedCheck) ?? {};
  return troubles.map((trouble) => {
    const { container = '' } = trouble;
    if (!sidecars.includes(container)) return trouble;
    const what = `container ${container} is not ready`;
    return { ...trouble, reason: 'NotReady', what, why: failedCheck.says, step: step ?? trouble.step };
  });
}

/**
 * Adds the ports on which the application listens to a failed probe. For a probe at the wrong port, the kubelet's event
 * only says 503.
 */
function withPorts(trouble: PodTrouble, sidecar: PodFacts['sidecar']): PodTrouble {
  if (trouble.isOfProbe !== true || sidecar?.kind !== 'reported' || sidecar.listening === undefined) return trouble;
  const { listening } = sidecar;
  const why = `${trouble.why}, and ${listensOn(listening)}`;
  if (listening.length === 0) return { ...trouble, why, step: `${listenEverywhere} ${trouble.step}` };
  const { application: { ports = [], startedMs = 0 } = {}, starting: _, ...rest } = trouble;
  const own = listening.filter((port) => !allZtunnelPorts.includes(port));
  if (ports.length === 0 || own.length === 0 || ports.some((port) => own.includes(port))) return { ...trouble, why };
  // An application that listens elsewhere has probably started, so it gets no extra time for a slow start.
  const step = `The container declares port ${ports.join(', ')}. Correct that number ("port" of an Agent or a Tool). If the application opens that port later, declare its other ports too.`;
  return { ...rest, why, step, isWrongPort: true, fromMs: Math.min(rest.fromMs, startedMs + otherPortMs) };
}

/** An application has this long to open its declared port if it opens another one first. */
const otherPortMs = 20_000;

export const listenEverywhere =
  'If the application has started, make it listen on 0.0.0.0 instead of 127.0.0.1 or localhost.';

export function listensOn(ports: readonly number[]): string {
  if (ports.length === 0) return 'the application listens on no port, or on loopback alone';
  return `the application listens on ${ports.slice(0, 8).join(', ')}`;
}

export interface SidecarEvidence {
  /** Running pods with the sidecar, sorted by name. */
  readonly pods: readonly PodFacts[];
  /** The current condition, if it describes the same workload. */
  readonly previous: DesiredCondition | undefined;
  /** The workload keeps pods running, unlike a Job or a CronJob, so having none is worth reporting. */
  readonly isLasting: boolean;
}

/**
 * Returns False if a check of the condition's type has failed, `healthy` if none has, and Unknown if no sidecar has
 * reported. The previous condition is kept across a change of leader and between the runs of a Job, but not across a
 * rollout.
 */
export function sidecarCondition(
  healthy: DesiredCondition,
  { pods, previous, isLasting }: SidecarEvidence,
): DesiredCondition {
  const { type } = healthy;
  const unknown = (message: string) => ({ type, status: 'Unknown', reason: 'SidecarsSilent', message }) as const;
  const failedChecks = pods.flatMap(({ name, sidecar }) =>
    sidecar?.kind === 'reported'
      ? sidecar.failedChecks.map((failedCheck) => ({ pod: name, failedCheck, row: rowFor(failedCheck) }))
      : [],
  );
  const reported = rows.flatMap((row) => failedChecks.find((each) => each.row === row && row.type === type) ?? []);
  const first = reported.find(({ row }) => row !== firstFetch);
  if (first?.row !== undefined) {
    const message = `Pod ${first.pod}: ${failedCheckSentence(first.failedCheck)}`;
    return { type, status: 'False', reason: first.row.reason, message };
  }
  if (reported[0] !== undefined) return unknown(`Pod ${reported[0].pod} is waiting for the issuer's keys.`);
  if (pods.some(({ sidecar }) => sidecar?.kind === 'reported')) return healthy;
  const silent = pods.find(({ sidecar }) => sidecar?.kind === 'silent');
  if (silent?.sidecar?.kind === 'silent')
    return unknown(`A sidecar could not be asked: ${silent.sidecar.why}. ${admit}`);
  const keepsPrevious = previous !== undefined && (pods.some(({ sidecar }) => sidecar?.kind !== 'new') || !isLasting);
  if (keepsPrevious) return previous;
  return unknown('No sidecar has reported its health yet.');
}
