/** Compares what `rossoctl status` says of an agent with what its callers see, and both with what was asked for. */

import type { AgentState, Trouble } from '../../../runtime/diagnosis/agent-state.ts';
import type { AgentName, Wanted } from './plan.ts';
import { type Call, callText, outcomeOf } from './records.ts';

/** One agent at one moment. */
export interface Sight {
  readonly agent: AgentName;
  /** Undefined if the status does not list it. */
  readonly status: AgentState | undefined;
  /** The newest call of each kind to its Service and to each of its running pods. */
  readonly calls: readonly Call[];
  /** Why its pods are not yet those that were asked for, by Kubernetes' own account. */
  readonly unrest: string | undefined;
  /** Whether its pod has missed a change that needs a new one. That is so for `witness`, on purpose. */
  readonly isOutdated: boolean;
}

const isLegitimate = ({ kind }: Call): boolean => kind === 'valid' || kind === 'hop';
const isClosed = (call: Call): boolean => call.error === 'agent_closed';
const hasFailed = (call: Call): boolean => outcomeOf(call).status !== 200 && !isClosed(call);
const troubleText = ({ severity, type, reason, message }: Trouble): string =>
  `${severity} ${type ?? ''} (${reason ?? ''}): ${message}`;

const isAboutOldPods = ({ reason = '' }: Trouble): boolean => ['PodsOutdated', 'NewPodsOnly'].includes(reason);

/** Where the status is not true. While pods are being replaced it may report that, although callers notice nothing. */
export function disagreements({ agent, status, calls, unrest, isOutdated }: Sight): readonly string[] {
  if (status === undefined) return [`${agent}: the status does not list it`];
  const seen = calls.filter((call) => isLegitimate(call) && call.pod === undefined);
  const [quarantine] = status.troubles.filter(({ type }) => type === 'Quarantined');
  const alarms = status.troubles.filter(
    (each) => each.severity !== 'note' && each !== quarantine && !(isOutdated && isAboutOldPods(each)),
  );
  const [failed, served] = [seen.find(hasFailed), seen.find((call) => call.status === 200)];
  const lines = [
    failed && !['error', 'waiting'].includes(status.state) && `the status is ${status.state}, but ${callText(failed)}`,
    served && quarantine?.reason === 'Closed' && `the status says that it is closed, but ${callText(served)}`,
    seen.some(isClosed) && quarantine === undefined && 'callers find it closed, but the status has no quarantine',
    status.pods.bare > 0 && `the status counts ${status.pods.bare} pods without sidecars, which do not exist`,
    ...(failed === undefined && unrest === undefined ? falseAlarms(alarms, quarantine, seen) : []),
  ];
  return lines.flatMap((line) => (typeof line === 'string' ? `${agent}: ${line}` : []));
}

function falseAlarms(alarms: readonly Trouble[], quarantine: Trouble | undefined, seen: readonly Call[]): string[] {
  const isTrue = quarantine === undefined || (quarantine.reason === 'Closed' && seen.every(isClosed));
  return [...alarms, ...(isTrue ? [] : [quarantine])].map(
    (each) => `no call fails and every pod is ready, but the status has the ${troubleText(each)}`,
  );
}

/** Where the agent is not yet as it was asked to be. */
export function shortfalls({ agent, calls, unrest }: Sight, { closed, withdrawn }: Wanted): readonly string[] {
  const wantedOf = (call: Call): number => {
    if (closed.includes(agent)) return 403;
    return call.kind === 'extra' && withdrawn.includes(agent) ? 401 : 200;
  };
  const wrong = calls.filter(
    (call) => (isLegitimate(call) || call.kind === 'extra') && outcomeOf(call).status !== wantedOf(call),
  );
  return [
    ...(unrest === undefined ? [] : [unrest]),
    ...(calls.some(isLegitimate) ? [] : ['no call has been answered lately']),
    ...wrong.map((call) => `${wantedOf(call)} is expected, but ${callText(call)}`),
  ].map((line) => `${agent}: ${line}`);
}
