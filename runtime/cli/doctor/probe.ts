/**
 * Tests whether the cluster enforces NetworkPolicies. It creates two pods and a policy that should separate them, and
 * deletes all three afterwards.
 */

import { randomBytes } from 'node:crypto';
import { type CheckOutcome, failed, ok, unknown } from '../../api/checks.ts';
import { kinds } from '../../api/kinds.ts';
import type { Pod } from '../../api/kubernetes.ts';
import { plainText } from '../../encoding/plain-text.ts';
import { ApiError, isNotFound } from '../../engine/errors.ts';
import type { Kind, KubeObject, ObjectRef } from '../../engine/types.ts';
import { pause, systemClock } from '../../process/clock.ts';
import { sentenceOf } from '../../process/errors.ts';
import { isReady } from '../../workload/pods.ts';
import { selects } from '../../workload/selector.ts';
import { readPlatformSettings } from '../cluster/configuration.ts';
import type { Cluster } from './check.ts';
import { denyIngressPolicy, type ProbeObjects, probeLabels, probePod } from './probe-objects.ts';

export interface Probe {
  readonly namespace: string;
  /** The image of both pods. Defaults to the sidecar's image. */
  readonly image: string | undefined;
  /** Aborts the probe. Its objects are still deleted. */
  readonly signal: AbortSignal;
  readonly onStep: (doing: string) => void;
  /** Receives a message about each object that could not be deleted. */
  readonly onLeftBehind: (line: string) => void;
}

const limitsMs = { start: 120_000, change: 30_000 } as const;
const pollMs = 500;

export async function networkEnforced(cluster: Cluster, probe: Probe): Promise<CheckOutcome> {
  const { client, reader, operatorNamespace } = cluster;
  const { namespace, image } = probe;
  const { images } = (await readPlatformSettings(reader, operatorNamespace)).config;
  const objects = {
    namespace,
    name: `rossoctl-probe-${randomBytes(3).toString('hex')}`,
    images: { ...images, sidecar: image ?? images.sidecar },
  };
  const other = (await reader.list(kinds.networkPolicy, { namespace })).find(({ spec }) =>
    (['server', 'client'] as const).some((role) => selects(spec?.podSelector ?? {}, probeLabels(objects, role))),
  );
  if (other !== undefined) {
    return unknown(
      `NetworkPolicy ${namespace}/${other.metadata.name} would apply to the probe's pods too. Name a namespace without such a policy.`,
    );
  }
  const created: ObjectRef[] = [];
  // Each object is recorded before it is created, and the request is never cancelled, because a request that gets no
  // response may still create the object.
  const create = <T extends KubeObject>(kind: Kind<T>, object: T) => {
    probe.signal.throwIfAborted();
    created.push({ kind, namespace, name: object.metadata.name ?? '' });
    return client.create(kind, object).catch((error: unknown) => {
      if (error instanceof ApiError && error.status < 500) created.pop();
      throw error;
    });
  };
  try {
    return await runProbe({ ...cluster, create, objects, probe });
  } finally {
    probe.onStep('removing the pods');
    await Promise.all(
      created.map((ref) => client.remove(ref).catch((error: unknown) => reportLeftBehind(ref, error, probe))),
    );
  }
}

function reportLeftBehind({ kind, namespace, name }: ObjectRef, error: unknown, { onLeftBehind }: Probe): void {
  if (isNotFound(error)) return;
  onLeftBehind(
    `${kind.kind} ${namespace}/${name} could not be deleted: ${sentenceOf(error)}. Remove it: kubectl delete ${kind.plural} ${name} -n ${namespace}`,
  );
}

interface ProbeRun extends Pick<Cluster, 'client'> {
  readonly create: <T extends KubeObject>(kind: Kind<T>, object: T) => Promise<T>;
  readonly objects: ProbeObjects;
  readonly probe: Probe;
}

/**
 * Runs the probe. The client pod is ready for as long as it can reach the server. The connection must also return once
 * the policy is deleted, to prove that the policy is what blocked it.
 */
async function runProbe(probeRun: ProbeRun): Promise<CheckOutcome> {
  const { client, create, objects, probe } = probeRun;
  probe.onStep('1 of 4: starting a server');
  const server = await waitForReadiness(await create(kinds.pod, probePod(objects)), true, limitsMs.start, probeRun);
  if (!isReady(server)) return notReadyFinding(server, 'does not answer');
  probe.onStep('2 of 4: starting a client');
  const caller = await waitForReadiness(
    await create(kinds.pod, probePod(objects, server)),
    true,
    limitsMs.start,
    probeRun,
  );
  if (!isReady(caller)) return notReadyFinding(caller, 'does not reach the other pod even without a policy');
  probe.onStep('3 of 4: closing the server by a NetworkPolicy');
  const policy = await create(kinds.networkPolicy, denyIngressPolicy(objects, server));
  if (isReady(await waitForReadiness(caller, false, limitsMs.change, probeRun))) {
    return failed(
      `A pod was still reached ${limitsMs.change / 1_000} s after a NetworkPolicy closed it. The network plug-in enforces no policies, so networkPolicies.enforce has no effect. Turn on its enforcement, or use a plug-in that supports it.`,
    );
  }
  probe.onStep('4 of 4: opening it again');
  await client.remove({ kind: kinds.networkPolicy, namespace: objects.namespace, name: policy.metadata.name ?? '' });
  if (isReady(await waitForReadiness(caller, true, limitsMs.change, probeRun))) {
    return ok(`A NetworkPolicy closed a pod in namespace ${objects.namespace}, and its removal opened it.`);
  }
  return unknown('The connection was blocked, but did not come back after the policy was deleted. Try again.');
}

/** Returns the pod once its readiness equals `wanted`, it cannot start, or the time is up. */
async function waitForReadiness(
  { metadata: { namespace, name = '' } }: Pod,
  wanted: boolean,
  limitMs: number,
  { client, probe }: ProbeRun,
) {
  const endMs = systemClock.monotonicMs() + limitMs;
  for (;;) {
    const isLast = systemClock.monotonicMs() >= endMs;
    const pod = await client.get(kinds.pod, { namespace, name }, { signal: probe.signal });
    if (isReady(pod) === wanted || isLast || cannotStart(pod)) return pod;
    await pause(systemClock, pollMs, probe.signal);
  }
}

function cannotStart({ status }: Pod): boolean {
  const reason = status?.containerStatuses?.[0]?.state?.waiting?.reason ?? '';
  return status?.phase === 'Failed' || /BackOff|Never|Invalid|ConfigError/.test(reason);
}

function notReadyFinding({ spec, status }: Pod, ifRunning: string): CheckOutcome {
  const { running, waiting, terminated } = status?.containerStatuses?.[0]?.state ?? {};
  if (running !== undefined) return unknown(`The probe's pod ${ifRunning}.`);
  const cause = waiting ?? terminated;
  const why = cause ??
    status?.conditions?.find((each) => each.status === 'False') ?? { reason: 'no node has started it' };
  const said = plainText([why.reason, 'message' in why && why.message].filter(Boolean).join(': '), 300);
  const hint =
    cause === undefined ? '' : ` It runs node in ${spec.containers[0]?.image}; name another image with --probe-image.`;
  return unknown(`The probe's pod does not run (${said}).${hint}`);
}
