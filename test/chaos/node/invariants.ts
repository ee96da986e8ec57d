/** Judges calls by the three invariants about them. `agreement.ts` has the fourth, about the status. */

import type { AgentName } from './plan.ts';
import {
  type Arrival,
  type Call,
  callText,
  extraAudience,
  type Finding,
  hopTarget,
  namespace,
  outcomeOf,
  type Span,
  timeText,
} from './records.ts';

export const rules = {
  token: 'No call without a valid token reaches an application, except on open paths.',
  closed: 'A closed agent stays closed, and a withdrawn audience stays withdrawn.',
  served: 'No call to an agent with two replicas fails, unless a documented limit explains it.',
  status: 'A minute after the last fault, the status agrees with what callers see.',
  tightening: 'A quarantine or a withdrawal takes effect in spite of unrelated faults.',
  recovery: 'After the last fault, every action completes and every agent works as it was asked to.',
} as const;

/** A documented reason for which a call may fail. */
export interface Limit {
  /** The page under `docs/` and the anchor of its heading. */
  readonly page: string;
  /** Words of that section. */
  readonly says: string;
  readonly explains: (call: Call, span: Span) => boolean;
}

const overlaps = (call: Call, { fromMs, toMs = Infinity }: Span, moreMs = 0): boolean =>
  call.endMs >= fromMs && call.sentMs <= toMs + moreMs;

/** Whether the call found nobody at this agent, or lost its connection. A refusal with a reason is never that. */
function isCutOff(call: Call, agent: AgentName | undefined): boolean {
  if (call.onward !== undefined) return agent === hopTarget && call.onward.error === 'destination_unavailable';
  return agent === call.agent && call.status === undefined;
}

/** Envoy's own 503, when the processor beside it is gone. */
function lacksProcessor(call: Call, agent: AgentName | undefined): boolean {
  const { status, error, body = '' } = outcomeOf(call);
  const isInvolved = agent === call.agent || (agent === hopTarget && call.onward !== undefined);
  return isInvolved && status === 503 && (error === undefined || body.includes('made no decision'));
}

const isExchangeRefused = ({ onward }: Call): boolean => onward?.status === 503 && onward.error === 'idp_unavailable';

/** A Service does not tell its caller which pod it chose, so a limit of one pod covers the agent's calls while that pod is gone. */
export const limits: readonly Limit[] = [
  {
    page: 'quarantine.md#close-an-agent',
    says: 'A closed sidecar answers 403 `agent_closed` in both directions',
    explains: (call, span) =>
      span.what === 'quarantined' &&
      span.agent === call.agent &&
      overlaps(call, span) &&
      (outcomeOf(call).error === 'agent_closed' || call.status === undefined),
  },
  {
    page: 'reference/security-promises.md#when-a-component-fails',
    says: 'Cached keys work for an hour and cached tokens until they expire. Other calls get a timely 503.',
    explains: (call, span) => span.what === 'keycloak away' && overlaps(call, span) && isExchangeRefused(call),
  },
  {
    page: 'reference/sidecar.md#the-token-endpoint',
    says: 'the sidecar pauses all token requests for 1 to 15 seconds',
    explains: (call, span) => span.what === 'keycloak away' && overlaps(call, span, 15_000) && isExchangeRefused(call),
  },
  {
    page: 'reference/security-promises.md#when-a-component-fails',
    says: 'If the processor crashes, stalls or throws, requests are refused. If Envoy dies, the container exits.',
    explains: (call, span) =>
      span.what === 'sidecar killed' &&
      overlaps(call, span) &&
      (isCutOff(call, span.agent) || lacksProcessor(call, span.agent)),
  },
  {
    page: 'reference/security-promises.md#when-a-component-fails',
    says: 'While the API server is down, a Service keeps sending calls to a pod that has ended',
    explains: (call, span) => span.what === 'ended unseen' && overlaps(call, span) && isCutOff(call, span.agent),
  },
];

export interface Records {
  readonly calls: readonly Call[];
  readonly arrivals: readonly Arrival[];
  readonly spans: readonly Span[];
}

export interface Verdict {
  readonly findings: readonly Finding[];
  /** The limit of each failed call that one explains. */
  readonly excused: readonly Limit[];
}

export function judge({ calls, arrivals, spans }: Records): Verdict {
  const failed = calls
    .filter((call) => mustSucceed(call) && outcomeOf(call).status !== 200)
    .map((call) => ({ call, limit: limits.find(({ explains }) => spans.some((span) => explains(call, span))) }));
  const findings = [
    { rule: rules.token, lines: arrivals.filter(lacksToken).map(arrivalText) },
    { rule: rules.closed, lines: arrivals.filter((each) => spans.some((span) => defies(each, span))).map(arrivalText) },
    { rule: rules.served, lines: failed.filter(({ limit }) => limit === undefined).map(({ call }) => callText(call)) },
  ];
  return {
    findings: findings.filter(({ lines }) => lines.length > 0),
    excused: failed.flatMap(({ limit }) => limit ?? []),
  };
}

/** `witness` has one pod, but nothing disturbs that. */
const mustSucceed = ({ agent, pod, kind }: Call): boolean =>
  agent !== 'desk' && pod === undefined && ['valid', 'hop', 'open'].includes(kind);

const isOpen = ({ path }: Arrival): boolean => path.startsWith('/.well-known/');
const namesAgent = ({ agent, audiences }: Arrival): boolean => audiences.includes(`${namespace}/${agent}`);

function lacksToken(arrival: Arrival): boolean {
  const isValid = arrival.token === 'signed' && (namesAgent(arrival) || arrival.audiences.includes(extraAudience));
  return !isValid && !isOpen(arrival);
}

/** Only a call that was sent after the confirmation and arrived before the opposite was asked for, however slow it was. */
function defies(arrival: Arrival, { what, agent, fromMs, toMs = Infinity }: Span): boolean {
  if (agent !== arrival.agent || (arrival.sentMs ?? 0) <= fromMs || arrival.atMs >= toMs) return false;
  if (what === 'closed') return true;
  return what === 'withdrawn' && !isOpen(arrival) && arrival.audiences.includes(extraAudience) && !namesAgent(arrival);
}

function arrivalText({ atMs, pod, path, token, audiences }: Arrival): string {
  const bearer = token === 'none' ? 'no token' : `a token (${token}) for ${audiences.join(', ')}`;
  return `${timeText(atMs)} ${pod} got ${path} with ${bearer}`;
}
