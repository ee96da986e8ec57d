/** Table rows of one observed card each with the expected plan, and helpers to read a plan. */

import type { AgentCardStatus } from '../../../../runtime/api/agent-card.ts';
import type { NetworkPolicy } from '../../../../runtime/api/kubernetes.ts';
import { operatorPodLabels } from '../../../../runtime/api/names.ts';
import type { Plan } from '../../../../runtime/engine/types.ts';
import type { Observed } from '../../../../runtime/features/network-policy/observed.ts';
import { permissiveRules, restrictiveRules } from '../../../../runtime/features/network-policy/policies.ts';
import { judgedPart } from '../../../../runtime/workload/cards/verdicts.ts';
import { card, foreignPolicy, permissive, policy, policySettings, selector, workload } from './fixtures.ts';

export const verified = card({ verified: 'True' });
export const unverified = card({ verified: 'False' });
const problem = {
  source: { layer: 'platform', where: 'ConfigMap a/b' },
  kind: 'invalid',
  message: 'ConfigMap a/b: line 1: mtls: is a list',
} as const;

/** Name and rules of what is applied. */
export function written(plan: Plan): readonly string[] {
  const rules = { permissive: permissiveRules(policySettings()), restrictive: restrictiveRules(policySettings()) };
  return (plan.apply ?? []).map(({ body }) => {
    const { ingress, egress } = (body as NetworkPolicy).spec ?? {};
    const found = Object.entries(rules).find(([, one]) => JSON.stringify(one) === JSON.stringify({ ingress, egress }));
    return `${body.metadata.name} ${found?.[0] ?? 'other'}`;
  });
}

/** Names of the deleted policies. */
export const removed = (plan: Plan): readonly string[] => (plan.remove ?? []).map(({ name }) => name);
/** Status and reason of the condition. */
export const reported = ({ status }: Plan<AgentCardStatus>): string =>
  (status?.conditions ?? []).map(({ status, reason }) => `${status}/${reason}`).join(' ');

export const name = 'weather-signature-policy';
const target = (found: ReturnType<typeof workload>) => ({ found });
export const onHost = workload('Deployment', { selector, template: { spec: { hostNetwork: true, containers: [] } } });

const cronJob = target(workload('CronJob', {}));
const missing = { missing: true } as const;
const unreadable = { unreadable: '403' };
const misconfigured = { problems: [problem], card: verified };
const old = 'old-signature-policy';
const retargeted = { own: [policy({ name: old })] };
const otherPods = open({ podSelector: { matchLabels: { app: 'old' } } });

interface Outcome {
  readonly applied: readonly string[];
  readonly gone: readonly string[];
  readonly condition: string;
}

const opens = (condition = 'True/Permissive'): Outcome => ({ applied: [`${name} permissive`], gone: [], condition });
const closes = (condition = 'True/Restrictive'): Outcome => ({ applied: [`${name} restrictive`], gone: [], condition });
const leaves = (condition = ''): Outcome => ({ applied: [], gone: [], condition });
const deletes = (gone: string, condition = ''): Outcome => ({ applied: [], gone: [gone], condition });

export const rows: readonly (readonly [what: string, over: Partial<Observed>, Outcome])[] = [
  ['no verdict yet', {}, closes()],
  ['verified', { card: verified }, opens()],
  ['not verified', { card: unverified }, closes()],
  ['open, and the verdict is withdrawn', { card: unverified, policy: permissive() }, closes()],
  ['verified, no workload yet', { card: verified, target: missing }, leaves('False/TargetNotFound')],
  ['the workload is gone, its pods may not be', { card: unverified, target: missing, policy: permissive() }, closes()],
  ['an unreadable kind', { target: unreadable }, leaves('False/TargetUnavailable')],
  ['an unreadable kind that has a policy', { target: unreadable, policy: permissive() }, closes()],
  ['an unsupported kind', { target: { unsupported: 'v1 Pod cannot be a target' } }, leaves('False/TargetUnsupported')],
  ['a CronJob, which selects nothing', { target: cronJob }, leaves('False/NoPodSelector')],
  [
    'an empty selector would be the whole namespace',
    { target: target(workload('Job', { selector: {} })), card: verified },
    leaves('False/NoPodSelector'),
  ],
  ['host network, verified', { target: target(onHost), card: verified }, opens('False/HostNetwork')],
  ['host network, not verified', { target: target(onHost), policy: permissive() }, closes('False/HostNetwork')],
  ['a user’s policy has the name', { policy: foreignPolicy(), own: [] }, leaves('False/NameTaken')],
  ['the operator’s own pods are never cut off', operators(), leaves('False/SelectsOperator')],
  ['invalid configuration, not verified', { problems: [problem] }, closes()],
  ['invalid configuration, verified', misconfigured, closes('False/ConfigInvalid')],
  ['invalid configuration, already open', { ...misconfigured, policy: open() }, leaves('False/ConfigInvalid')],
  ['invalid configuration, other pods', { ...misconfigured, policy: otherPods }, closes('False/ConfigInvalid')],
  ['audit mode and our policy', { isAudit: true, card: verified, policy: permissive() }, deletes(name)],
  ['audit mode and a user’s policy', { isAudit: true, policy: foreignPolicy(), own: [] }, leaves()],
  ['a terminating namespace', { isTerminating: true, policy: policy(), card: verified }, leaves()],
  ['a card without precedence', { takesPrecedence: false, card: verified }, leaves()],
  [
    'a card that lost precedence leaves its policy to the winner',
    { takesPrecedence: false, policy: policy() },
    leaves(),
  ],
  ['a retargeted card', retargeted, { ...closes(), gone: [old] }],
  ['a retargeted card without precedence', { ...retargeted, takesPrecedence: false }, deletes(old)],
  ['a card retargeted to a CronJob', { target: cronJob, policy: policy() }, deletes(name, 'False/NoPodSelector')],
];

/** A permissive policy, annotated with the spec that it was opened for. */
function open(facts: Parameters<typeof permissive>[0] = {}): NetworkPolicy {
  return permissive({ verdictFor: judgedPart(verified), ...facts });
}

function operators(): Partial<Observed> {
  return {
    card: card({ namespace: 'rossoctl-system', verified: 'False' }),
    target: target(workload('Deployment', { selector: { matchLabels: operatorPodLabels } })),
  };
}
