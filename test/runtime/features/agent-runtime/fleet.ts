/**
 * A test bed with one enrolled Deployment. Its simulated sidecars report to the real ledger, and `pass` runs one
 * reconcile.
 */

import assert from 'node:assert/strict';
import type { AgentRuntimeSpec, AgentRuntimeStatus } from '../../../../runtime/api/agent-runtime.ts';
import { conditionOf } from '../../../../runtime/api/conditions.ts';
import type { Pod } from '../../../../runtime/api/kubernetes.ts';
import { annotations, containers } from '../../../../runtime/api/names.ts';
import { type ApplyOutcome, type Topic, versionOf } from '../../../../runtime/api/sidecar-stream.ts';
import { configHash, defaultsHash } from '../../../../runtime/config/config-hash.ts';
import { followsAnnotation, shapeOf } from '../../../../runtime/config/injection/follows.ts';
import type { Layers } from '../../../../runtime/config/layers.ts';
import { settledStatus } from '../../../../runtime/engine/controller/plan.ts';
import { configurationOf } from '../../../../runtime/features/agent-runtime/configuration.ts';
import type { Observed } from '../../../../runtime/features/agent-runtime/observed.ts';
import { runtimeSidecars } from '../../../../runtime/features/agent-runtime/propagation/page.ts';
import { isAnswerAwaited } from '../../../../runtime/features/agent-runtime/propagation/pod-states.ts';
import { podFactsWithStream } from '../../../../runtime/features/agent-runtime/propagation/stream-facts.ts';
import { currentOf } from '../../../../runtime/features/agent-runtime/rollout/outdated.ts';
import { createLedger } from '../../../../runtime/workload/sidecars/ledger.ts';
import { after, configuration, enrolledWorkload, noLayers, now, observed, planOf } from './fixtures.ts';
import { edited } from './settled.ts';

const key = { namespace: 'team1', name: 'weather' };
const open = versionOf(null);

/** Returns a test bed with two connected pods that have the current settings. */
export function following() {
  const fleet = createFleet();
  for (const name of ['a', 'b']) fleet.add(name).connect();
  fleet.pass();
  assert.equal(fleet.says(), 'True InForce');
  return fleet;
}

export function createFleet(first: Layers = noLayers) {
  const hash = configHash(first, 'agent');
  let state = observed({ target: { found: enrolledWorkload({ hash }) }, configuration: configuration(first) });
  let [layers, nowMs] = [first, now.getTime()];
  let quarantine: string | undefined = open;
  let awaitedSinceMs: number | undefined;
  const ledger = createLedger({ now: () => new Date(nowMs) });
  ledger.open();
  const pods = new Map<string, ReturnType<typeof sidecar>>();
  const objects = () => [...pods.values()].map(({ object }) => object);

  /** Simulates a pod's sidecar and its stream. */
  function sidecar(object: Pod) {
    const { uid = '' } = object.metadata;
    const wanted = () => ({ quarantine, settings: podFactsWithStream(object, state, undefined).wanted?.version });
    const has = { quarantine: open, settings: wanted().settings ?? '' };
    const sent: Partial<Record<Topic, string | undefined>> = {};
    const send = (): void => {
      for (const topic of ['quarantine', 'settings'] as const) {
        if (!ledger.isDue(uid, topic)) continue;
        sent[topic] = ledger.of(uid)?.topics[topic]?.wanted;
        ledger.sent(uid, topic);
      }
    };
    /** Applies the version that was sent, without confirming it yet. */
    const apply = (topic: Topic = 'settings') => void (has[topic] = sent[topic] ?? has[topic]);
    const self = {
      object,
      apply,
      has: () => has.settings,
      wanted: () => wanted().settings,
      want: () => {
        ledger.want(uid, key, wanted());
        send();
      },
      connect: () => {
        sent.settings = sent.quarantine = undefined;
        ledger.connect({ ...key, name: uid, uid }, { release: '1', level: 1, has }, key, wanted());
        send();
        return self;
      },
      disconnect: () => ledger.disconnect(uid),
      answer: (outcome: ApplyOutcome = { outcome: 'in-force' }, topic: Topic = 'settings') => {
        const version = sent[topic];
        if (version === undefined || ledger.of(uid)?.isConnected !== true) return;
        if (outcome.outcome === 'in-force') apply(topic);
        sent[topic] = undefined;
        ledger.answer(uid, { ...outcome, topic, version, has: has[topic] });
        send();
      },
    };
    return self;
  }

  const tell = () => pods.forEach((pod) => pod.want());
  const status = () => state.runtime.status;
  const page = () => runtimeSidecars({ ...state, runningPods: objects() }, ledger, new Date(nowMs));
  return {
    status,
    page,
    /** A ready pod as the webhook would make it now. */
    add: (name: string, { isOlder = false } = {}) => {
      const pod = sidecar(podOf(name, state, { layers, isOlder, at: new Date(nowMs).toISOString() }));
      pods.set(name, pod);
      return pod;
    },
    remove: (name: string) => pods.delete(name),
    pod: (name: string) => pods.get(name) ?? assert.fail(name),
    configure: (next: Layers, lastGood?: Layers) => {
      layers = next;
      state = { ...state, configuration: configurationOf(next, state.runtime, lastGood) };
      tell();
    },
    /** With `isSent: false`, the edit has reached the cache but not yet the stream. */
    edit: (spec: Partial<AgentRuntimeSpec>, { isSent = true } = {}) => {
      state = edited(state, spec, layers);
      if (isSent) tell();
    },
    close: (reason: string) => void (state = { ...state, quarantine: { kind: 'closed', reason } }),
    wantQuarantine: (version: string | undefined) => {
      quarantine = version;
      tell();
    },
    setRolling: (rolling: boolean) =>
      void (state = { ...state, target: { found: enrolledWorkload({ hash, rolling }) } }),
    closePort: () => ledger.close(),
    failOver: () => {
      nowMs += 60_000;
      ledger.close();
      ledger.open();
    },
    /** Advances the clock by `laterMs` and runs one reconcile. */
    pass: (laterMs = 0) => {
      nowMs += laterMs;
      const sidecar = { kind: 'reported', failedChecks: [], listening: [] } as const;
      const facts = objects().map((pod) => ({ ...podFactsWithStream(pod, state, ledger), sidecar }));
      awaitedSinceMs = facts.some(isAnswerAwaited) ? (awaitedSinceMs ?? nowMs) : undefined;
      const seen = {
        ...state,
        pods: facts,
        portOpenedMs: ledger.openedMs(),
        nowMs,
        answersAwaitedMs: awaitedSinceMs && nowMs - awaitedSinceMs,
      };
      const plan = planOf(seen, new Date(nowMs));
      const stored = plan.status && (settledStatus(status(), plan.status, new Date(nowMs)) as AgentRuntimeStatus);
      state = after(state, stored === undefined ? plan : { ...plan, status: stored });
      return plan;
    },
    says: (type = 'ConfigPropagated') => {
      const found = conditionOf(status(), type);
      return found === undefined ? 'absent' : `${found.status} ${found.reason}`;
    },
    message: (type = 'ConfigPropagated') => conditionOf(status(), type)?.message ?? '',
    rows: () =>
      page().pods.map((row) => [row.name, row.state, ...(row.isCurrent ? ['current'] : []), ...row.settings].join(' ')),
  };
}

function podOf(
  name: string,
  state: Observed,
  { layers, isOlder, at }: { layers: Layers; isOlder: boolean; at: string },
): Pod {
  const current = currentOf(state, enrolledWorkload(), '');
  const hasProxy = current?.settings[containers.envoyProxy] !== 'false';
  const container = hasProxy ? containers.envoyProxy : containers.spiffeHelper;
  const follows = followsAnnotation({ level: 1, shape: shapeOf(layers, 'agent', 1) });
  const own = {
    [annotations.injected]: container,
    [annotations.configHash]: configHash(layers, 'agent'),
    [annotations.defaultsHash]: defaultsHash,
    [annotations.settings]: JSON.stringify(current?.settings),
    ...(isOlder || !hasProxy ? {} : { [annotations.follows]: follows }),
  };
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace: key.namespace, name, uid: name, creationTimestamp: at, annotations: own },
    spec: { containers: [{ name: container }] },
    status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True', lastTransitionTime: at }] },
  };
}
