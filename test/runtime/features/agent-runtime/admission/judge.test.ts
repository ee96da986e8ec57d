/**
 * Tests the workload webhook's decision. It enrols a workload, removes its enrolment, or leaves it for the admission
 * policy to reject.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { annotations, labels, managedBy } from '../../../../../runtime/api/names.ts';
import {
  type EnrolledBy,
  judge,
  type WorkloadRequest,
} from '../../../../../runtime/features/agent-runtime/admission/judge.ts';
import { type Workload, workloadOf } from '../../../../../runtime/workload/workload.ts';
import { type Carried, carriedBy, nothingCarried } from '../../../../support/enrolments.ts';
import { enrolledWorkload, hash, otherHash, runtime, workload } from '../fixtures.ts';

const agent: EnrolledBy = { runtime: runtime(), configHash: hash, refusal: undefined };
const tool: EnrolledBy = { ...agent, runtime: runtime({ spec: { type: 'tool' } }) };

const asAgent: Carried = { label: 'agent', templateLabel: 'agent', hash, managedBy };
const toolLabels = { labels: { [labels.type]: 'tool' }, templateLabels: { [labels.type]: 'tool' } };
const verified = { [labels.signatureVerified]: 'true' };
const image = { podSpec: { containers: [{ name: 'agent', image: 'example.test/agent:2' }] } };

interface Row {
  readonly reason: string;
  readonly given: Workload;
  readonly before?: Workload;
  readonly by?: EnrolledBy;
  /** The enrolment of the stored workload. Default: that of the request. */
  readonly stored?: Carried;
  readonly warns?: RegExp;
}

const rows: readonly Row[] = [
  { reason: 'a new workload that nobody names stays as it is', given: workload() },
  { reason: 'a new one that is named is enrolled at once', given: workload(), by: agent, stored: asAgent },
  {
    reason: 'a CronJob in the template of its jobs',
    given: workload({ kind: 'CronJob' }),
    by: agent,
    stored: asAgent,
  },
  {
    reason: 'a Job that runs at once need not be suspended: its template is fixed only when it is there',
    given: workload({ kind: 'Job', spec: { suspend: false } }),
    by: agent,
    stored: asAgent,
  },
  {
    reason: 'another manager keeps its label',
    given: workload({ labels: { [labels.managedBy]: 'Helm' } }),
    by: agent,
    stored: { ...asAgent, managedBy: 'Helm' },
  },
  { reason: 'an export as it was', given: enrolledWorkload(), by: agent },
  {
    reason: 'an export from before a change of the configuration gets the hash of now',
    given: enrolledWorkload({ hash: otherHash }),
    by: agent,
    stored: asAgent,
  },
  {
    reason: 'an export of another type is corrected, with a warning',
    given: enrolledWorkload(toolLabels),
    by: agent,
    stored: asAgent,
    warns: /^the label rossoctl\.io\/type is agent, not tool: AgentRuntime weather says agent$/,
  },
  {
    reason: 'an export without an AgentRuntime keeps its enrolment, with a warning',
    given: enrolledWorkload(),
    stored: asAgent,
    warns: /^no AgentRuntime names Deployment weather-agent, so new pods wait .* rossoctl\.io\/type-$/,
  },
  {
    reason: 'so does one that is replaced by its plain manifest',
    given: workload(image),
    before: enrolledWorkload(),
    stored: { ...asAgent, managedBy: undefined },
    warns: /so new pods wait/,
  },
  {
    reason: 'the same of a Job that is to run at once',
    given: enrolledWorkload({ kind: 'Job', spec: { suspend: false } }),
    stored: asAgent,
    warns: /no AgentRuntime names Job/,
  },
  {
    reason: 'a label by hand that is true is completed',
    given: workload({ labels: { [labels.type]: 'agent' } }),
    by: agent,
    stored: asAgent,
  },
  {
    reason: 'a label that differs from the AgentRuntime’s type is left for the policy, with a warning',
    given: workload({ labels: { [labels.type]: 'tool' } }),
    by: agent,
    warns: /^AgentRuntime weather says agent: leave the label rossoctl\.io\/type out$/,
  },
  { reason: 'so is one without an AgentRuntime', given: workload({ templateLabels: { [labels.type]: 'agent' } }) },
  {
    reason: 'the output of rossoctl inject is left for the policy',
    given: enrolledWorkload({ templateAnnotations: { [annotations.injected]: 'envoy-proxy' } }),
    by: agent,
  },
  {
    reason: 'a workload whose pods will be refused gets a warning at creation',
    given: workload(),
    by: { ...agent, refusal: 'pods will be refused: …' },
    stored: asAgent,
    warns: /^pods will be refused: …$/,
  },

  {
    reason: 'an older file, or a revision from before the enrolment, takes nothing away',
    given: workload(),
    before: enrolledWorkload(),
    by: agent,
    stored: asAgent,
  },
  {
    reason: 'a hash that waits for a rollout slot keeps waiting if the update restarts no pods',
    given: workload({ replicas: 5 }),
    before: enrolledWorkload({ hash: otherHash }),
    by: agent,
    stored: { ...asAgent, hash: otherHash },
  },
  {
    reason: 'a new image takes the hash of now along: one restart and not two',
    given: enrolledWorkload({ hash: otherHash, ...image }),
    before: enrolledWorkload({ hash: otherHash }),
    by: agent,
    stored: asAgent,
  },
  {
    reason: 'a revision of another type is corrected',
    given: enrolledWorkload({ templateLabels: { [labels.type]: 'tool' } }),
    before: enrolledWorkload(),
    by: agent,
    stored: asAgent,
    warns: /is agent, not tool/,
  },
  {
    reason: 'a changed type is left to the controller, since the policy lets no one else change it',
    given: enrolledWorkload(image),
    before: enrolledWorkload(),
    by: tool,
  },
  {
    reason: 'a type that is changed by hand is left for the policy',
    given: enrolledWorkload({ labels: { [labels.type]: 'tool' } }),
    before: enrolledWorkload(),
    by: agent,
    warns: /leave the label .* out$/,
  },
  {
    reason: 'an existing unenrolled workload is left to the controller, which knows the obstacles',
    given: workload(image),
    before: workload(),
    by: agent,
  },
  {
    reason: 'an export applied over an unenrolled workload is treated like a new workload',
    given: enrolledWorkload({ hash: otherHash }),
    before: workload(),
    by: agent,
    stored: asAgent,
  },
  {
    reason: 'a revision from the time of an enrolment that is over is an ordinary one',
    given: workload({ hash, templateLabels: { [labels.type]: 'agent' } }),
    before: workload(),
    stored: nothingCarried,
    warns: /no AgentRuntime names/,
  },
];

const judged = ({ given, before, by: enrolledBy }: Omit<Row, 'reason'>) => {
  const asked: WorkloadRequest = { workload: given, before, enrolledBy };
  const decision = judge(asked);
  return { decision, stored: decision.kind === 'mutate' ? decision.object : given.object };
};

for (const row of rows) {
  test(row.reason, () => {
    const { decision, stored } = judged(row);
    assert.notEqual(decision.kind, 'deny');
    assert.deepEqual(carriedBy(stored), row.stored ?? carriedBy(row.given.object));
    const warnings = decision.warnings ?? [];
    assert.equal(warnings.length, row.warns === undefined ? 0 : 1, warnings.join('; '));
    if (row.warns !== undefined) assert.match(warnings[0] ?? '', row.warns);
  });

  test(`${row.reason}: reinvocation changes nothing`, () => {
    const { stored } = judged(row);
    const again = judged({ ...row, given: workloadOf(row.given.row, stored) });
    assert.deepEqual(again.stored, stored);
  });
}

test('the verified label of an export is dropped, and the stored one is kept', () => {
  const exported = enrolledWorkload({ labels: verified });
  const labelOf = (before?: Workload, by: EnrolledBy | undefined = agent) =>
    judged({ given: exported, ...(before && { before }), ...(by && { by }) }).stored.metadata.labels?.[
      labels.signatureVerified
    ];
  assert.equal(labelOf(), undefined);
  assert.equal(labelOf(enrolledWorkload()), undefined);
  assert.equal(labelOf(enrolledWorkload({ labels: verified })), 'true');
  const byHand = judged({ given: workload({ labels: verified }), by: agent }).stored;
  assert.equal(byHand.metadata.labels?.[labels.signatureVerified], 'true', 'that is for the policy to refuse');
});

const optedOut = { templateLabels: { [labels.inject]: 'disabled' } };
const excluding = (ports: string) =>
  enrolledWorkload({ templateAnnotations: { [annotations.outboundPortsExclude]: ports } });

const whileClosed: readonly (readonly [string, Omit<WorkloadRequest, 'quarantine'>, 'deny' | 'mutate' | 'allow'])[] = [
  [
    'may get a new image',
    { workload: enrolledWorkload(image), before: enrolledWorkload(), enrolledBy: agent },
    'mutate',
  ],
  ['may not opt out', { workload: enrolledWorkload(optedOut), before: enrolledWorkload(), enrolledBy: agent }, 'deny'],
  ['may not come back opted out', { workload: workload(optedOut), before: undefined, enrolledBy: agent }, 'deny'],
  [
    'may not exclude more ports',
    { workload: excluding('443,5432'), before: excluding('5432'), enrolledBy: agent },
    'deny',
  ],
  [
    'may keep those it excludes',
    { workload: excluding('5432'), before: excluding('5432'), enrolledBy: agent },
    'mutate',
  ],
  ['may exclude none', { workload: enrolledWorkload(), before: excluding('5432'), enrolledBy: agent }, 'mutate'],
  [
    'may not come back without an AgentRuntime',
    { workload: workload(), before: undefined, enrolledBy: undefined },
    'deny',
  ],
  [
    'may be restored before its AgentRuntime',
    { workload: enrolledWorkload(), before: undefined, enrolledBy: undefined },
    'mutate',
  ],
  [
    'may not drop its enrolment without one',
    { workload: workload(), before: enrolledWorkload(), enrolledBy: undefined },
    'deny',
  ],
  [
    'stays enrolled without one when its labels change',
    { workload: enrolledWorkload({ labels: { a: 'b' } }), before: enrolledWorkload(), enrolledBy: undefined },
    'allow',
  ],
];

for (const [sentence, request, kind] of whileClosed) {
  test(`a closed workload ${sentence}`, () => {
    assert.equal(judge({ ...request, quarantine: 'leaks data' }).kind, kind);
    assert.notEqual(judge(request).kind, 'deny');
  });
}

test('an update keeps the record of a quarantine', () => {
  const { row, object } = enrolledWorkload();
  const record = { [annotations.quarantine]: 'weather: leaks' };
  const before = workloadOf(row, { ...object, metadata: { ...object.metadata, annotations: record } });
  assert.deepEqual(judged({ given: workload(image), before, by: agent }).stored.metadata.annotations, record);
});
