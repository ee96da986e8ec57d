/** Decisions about pods that exist but are not ready: `PodsReady` reports them, while `Ready` stays True. */

import assert from 'node:assert/strict';
import test from 'node:test';
import type { Observed, PodFacts } from '../../../../runtime/features/agent-runtime/observed.ts';
import type { PodTrouble } from '../../../../runtime/workload/readiness/pod-trouble.ts';
import { enrolledWorkload, now, observed, planOf, pod } from './fixtures.ts';
import { previously } from './situations.ts';

const atMs = now.getTime();
const noImage: PodTrouble = {
  reason: 'ImagePullFailed',
  what: 'the image of container agent cannot be pulled',
  why: 'not found',
  step: 'Correct it.',
  fromMs: 0,
};
const isUnready: PodTrouble = { reason: 'NotReady', what: 'it runs', why: '', step: 'See.', fromMs: atMs - 1 };
const isStarting: PodTrouble = { ...isUnready, fromMs: atMs + 40_000 };
const troubled = (name: string, ...troubles: readonly PodTrouble[]): PodFacts => pod(name, { troubles });
const allReady = 'Every pod that Deployment weather-agent is to have now is ready.';
const starting = 'Pods of Deployment weather-agent are being started or replaced.';
const cannotPull = 'Pod a: the image of container agent cannot be pulled: not found. Correct it.';

const wasReady = previously('PodsReady', 'True', 'AllReady', allReady);

interface Row {
  readonly what: string;
  readonly given: Partial<Observed>;
  /** The ready replicas in the status of a Deployment that wants two. */
  readonly ready?: number;
  readonly says: string;
  readonly afterMs?: number;
}

const rows: readonly Row[] = [
  { what: 'all are ready', given: { pods: [pod('a'), pod('b')] }, says: `True AllReady: ${allReady}` },
  {
    what: 'the first enrolment, pods start',
    given: { pods: [troubled('a', isStarting), troubled('b', isStarting)] },
    ready: 0,
    says: `Unknown PodsStarting: ${starting}`,
    afterMs: 40_000,
  },
  {
    what: 'one of two is replaced: the condition is unchanged',
    given: { ...wasReady, pods: [pod('a'), troubled('b', isStarting)] },
    ready: 1,
    says: `True AllReady: ${allReady}`,
    afterMs: 40_000,
  },
  {
    what: 'all are replaced at once: none is ready',
    given: { ...wasReady, pods: [troubled('b', isStarting)] },
    ready: 0,
    says: `Unknown PodsStarting: ${starting}`,
    afterMs: 40_000,
  },
  {
    what: 'one cannot pull its image, although the others serve: reported at once',
    given: { ...wasReady, pods: [troubled('b', isUnready), troubled('a', noImage), pod('c')] },
    says: `False ImagePullFailed: ${cannotPull}`,
  },
  {
    what: 'the kubelet waits and gives no cause: its previous cause is kept',
    given: {
      ...previously('PodsReady', 'False', 'ImagePullFailed', cannotPull),
      pods: [troubled('a', { ...noImage, why: '' })],
    },
    ready: 0,
    says: `False ImagePullFailed: ${cannotPull}`,
  },
  {
    what: 'the cause that was given was of another pod',
    given: {
      ...previously('PodsReady', 'False', 'ImagePullFailed', cannotPull),
      pods: [troubled('b', { ...noImage, why: '' })],
    },
    ready: 0,
    says: 'False ImagePullFailed: Pod b: the image of container agent cannot be pulled. Correct it.',
  },
  {
    what: 'the image is fixed, its pod starts: nothing is wrong any more',
    given: { ...previously('PodsReady', 'False', 'ImagePullFailed', cannotPull), pods: [troubled('b', isStarting)] },
    ready: 0,
    says: `Unknown PodsStarting: ${starting}`,
    afterMs: 40_000,
  },
  {
    what: 'it ended again and again, and is ready for a moment',
    given: {
      pods: [troubled('a', { ...isUnready, reason: 'CrashLooping', fromMs: 0, untilMs: atMs + 5_000 }), pod('b')],
    },
    says: 'False CrashLooping: Pod a: it runs. See.',
    afterMs: 5_000,
  },
  {
    what: 'it has overcome it',
    given: { pods: [troubled('a', { ...isUnready, reason: 'CrashLooping', fromMs: 0, untilMs: atMs }), pod('b')] },
    says: `True AllReady: ${allReady}`,
  },
  {
    what: 'the rollout has not finished: reported once, at its end',
    given: { target: { found: enrolledWorkload({ rolling: true }) }, pods: [pod('a'), pod('b')] },
    says: `Unknown PodsStarting: ${starting}`,
  },
  {
    what: 'the Deployment knows of fewer',
    given: { pods: [pod('a')] },
    ready: 1,
    says: `Unknown PodsStarting: ${starting}`,
  },
  {
    what: 'another workload of that name: no condition is carried over',
    given: { ...wasReady, target: { found: enrolledWorkload({ uid: 'another' }) }, pods: [troubled('b', isStarting)] },
    ready: 1,
    says: `Unknown PodsStarting: ${starting}`,
    afterMs: 40_000,
  },
];

for (const { what, given, ready = 2, says, afterMs } of rows) {
  test(`PodsReady: ${what}`, () => {
    const target = given.target ?? { found: enrolledWorkload() };
    const counts = { wanted: 2, existing: 2, ready, lacking: undefined, refusal: undefined };
    const plan = planOf(observed({ ...given, target, counts }));
    const said = (type: string) => plan.status?.conditions?.find((condition) => condition.type === type);
    const { status, reason, message } = said('PodsReady') ?? {};
    assert.equal(`${status} ${reason}: ${message}`, says);
    assert.equal(plan.afterMs, afterMs);
    assert.equal(said('Ready')?.status, 'True');
    assert.equal(plan.status?.phase, 'Active');
  });
}
