/** A lab of the tests' own with a node, the operator's image and the stand-ins loaded, the platform installed from the synthesized manifests alone. */

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { writeBusyboxImage } from '../../examples/demo/busybox-image.ts';
import { writeAgentImage } from '../../examples/demo/images.ts';
import { kinds, type WorkloadKind } from '../../runtime/api/kinds.ts';
import type { Pod } from '../../runtime/api/kubernetes.ts';
import { annotations, install, labels } from '../../runtime/api/names.ts';
import { kubeconfigConnection } from '../../runtime/engine/client/kubeconfig.ts';
import { systemClock } from '../../runtime/process/clock.ts';
import { isReady, isRunning } from '../../runtime/workload/pods.ts';
import { buildImage, type ImageName } from '../../scripts/image.ts';
import { buildApp } from '../../stacks/app.ts';
import { readSettings } from '../../stacks/environments.ts';
import type { PlatformLayer } from '../../stacks/settings.ts';
import { manifestsOf } from '../../stacks/tree.ts';
import { ensureBinaries, pathOf } from '../lab/build.ts';
import { down } from '../lab/down.ts';
import { exclusively } from '../lab/exclusive.ts';
import { loadImage } from '../lab/load-image.ts';
import { labKubeconfigPath } from '../lab/locations.ts';
import { ensureBusybox } from '../lab/node/debian-program.ts';
import { reportToStderr } from '../lab/progress.ts';
import { runCommand } from '../lab/run-command.ts';
import { up } from '../lab/up.ts';
import { createBed, eventually, waitTimeoutMs } from '../support/engine-bed.ts';
import { applyAll } from '../support/operator-platform.ts';
import { untilFound } from '../support/until.ts';
import { type WorkloadOptions, type Written, workload } from '../support/workload-objects.ts';

/** An agent that serves HTTP; from `writeAgentImage`. */
export const agentImage = 'lab.local/demo-agent:1';
/** Built from this checkout. */
export const operatorImage = 'lab.local/rossoctl:test';

/** What `local` injects, for tests that are about something else: it answers the proxy's probes and redirects nothing. */
const sidecarStandIn = {
  tag: 'lab.local/rossoctl-sidecar:dev',
  command: '[ "$0" = proxy-init ] || exec httpd -f -p "$HEALTH_PORT" -h /www',
  files: { 'www/readyz': 'ok\n', 'www/healthz': 'ok\n' },
};

/** Timing of a readiness probe that passes soon, and that a stalled machine does not fail. */
export const patientProbe = { periodSeconds: 2, timeoutSeconds: 10, failureThreshold: 60 };

/** A lab with a node, without images of ours. A lab of that name that is up already is used as it is. */
export async function startEmptyNode(name = `node-${randomBytes(3).toString('hex')}`) {
  const kubectl = pathOf(await ensureBinaries(['kubectl'], reportToStderr), 'kubectl');
  await up({ name, isControlPlaneOnly: false, context: undefined }, reportToStderr);
  const kubeconfig = labKubeconfigPath(name);
  const connection = await kubeconfigConnection({ path: kubeconfig }, systemClock);
  const bed = createBed(connection, { userAgent: 'user' });
  const folder = mkdtempSync(path.join(tmpdir(), 'node-cluster-'));
  const stopping = new AbortController();
  return {
    ...bed,
    name,
    kubeconfig,
    connection,
    /** Removed by `stop`. */
    folder,
    /** Aborted by `stop`. */
    stopped: stopping.signal,
    kubectlPath: kubectl,
    kubectl: (...parameters: readonly string[]) =>
      runCommand(kubectl, [`--kubeconfig=${kubeconfig}`, ...parameters], { timeoutMs: waitTimeoutMs }),
    /** Pods that are not terminating. */
    podsOf: async (namespace: string, app?: string): Promise<readonly Pod[]> => {
      const { items } = await bed.client.list(kinds.pod, { namespace, ...(app && { labels: `app=${app}` }) });
      return items.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
    },
    stop: async (): Promise<void> => {
      stopping.abort();
      await bed.close();
      await down(name);
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

export type LabNode = Awaited<ReturnType<typeof startEmptyNode>>;

/** Runs a step of a node's set-up, and stops the node if it fails. */
export async function setUp<T>(node: LabNode, step: (node: LabNode) => Promise<T>): Promise<T> {
  try {
    return await step(node);
  } catch (error) {
    await node.stop();
    throw error;
  }
}

/** Loads an image of this checkout. Under `npm test` the first file that needs it builds it for all. */
export async function loadOwnImage({ name, folder }: LabNode, image: ImageName, tag: string): Promise<void> {
  const out = path.join(process.env['ROSSOCTL_TEST_IMAGES'] ?? folder, `${image}.tar`);
  const build = async () => existsSync(out) || (await buildImage({ image, tag, out }));
  await exclusively(out, () => {}, build);
  await loadImage(name, out);
}

/** The lab with the images loaded and nothing installed. */
export async function startNode(): Promise<LabNode> {
  return setUp(await startEmptyNode(), async (node) => {
    const { name, folder } = node;
    await loadOwnImage(node, 'operator', operatorImage);
    const busybox = await ensureBusybox(reportToStderr);
    const plain = [writeAgentImage(busybox, folder), writeBusyboxImage(busybox, folder, sidecarStandIn)];
    for (const file of plain) await loadImage(name, file);
    return node;
  });
}

/** The platform of the environment `local`, with the operator of this checkout. */
export function localPlatform() {
  const settings = readSettings('local', { image: operatorImage });
  assert.ok('platform' in settings);
  return { ...settings.platform };
}

/** The lab with the platform installed and its operator serving. */
export async function startNodeBed(platform: PlatformLayer['platform'] = localPlatform()) {
  const objects = manifestsOf(buildApp({ environment: 'local', platform })) as unknown as readonly Written[];
  return setUp(await startNode(), async (node) => {
    await applyAll(node.client, objects);
    await untilOperatorRuns(node, 2);
    return { ...node, objects };
  });
}

export type NodeBed = Awaited<ReturnType<typeof startNodeBed>>;

const operatorKey = { namespace: install.namespace, name: install.deployment };

/** Waits until the operator has exactly this many pods, all current and available, and the API server reaches its webhook. */
export async function untilOperatorRuns(node: LabNode, replicas: number): Promise<void> {
  await eventually(async () => {
    const { status = {}, metadata } = await node.client.get(kinds.deployment, operatorKey);
    assert.equal(status.observedGeneration, metadata.generation);
    // A terminating pod still serves, but the Deployment no longer counts it.
    const { items } = await node.client.list(kinds.pod, { namespace: install.namespace });
    const counts = [status.updatedReplicas ?? 0, status.availableReplicas ?? 0, items.length];
    assert.deepEqual(counts, [replicas, replicas, replicas]);
  });
  if (replicas > 0) await eventually(() => admitPod(node, 'default'));
}

/** Scales the operator and waits for it. */
export async function scaleOperator(node: LabNode, replicas: number): Promise<void> {
  await node.client.mergePatch({ kind: kinds.deployment, ...operatorKey }, { spec: { replicas } });
  await untilOperatorRuns(node, replicas);
}

/** Creates an agent's pod as a dry run, in one attempt, named like those of a Deployment `weather`. */
export async function admitPod({ transport }: LabNode, namespace: string): Promise<Pod> {
  const metadata = { namespace, generateName: 'weather-', labels: { [labels.type]: 'agent' } };
  const request = { path: `/api/v1/namespaces/${namespace}/pods`, body: { ...pod(namespace, ''), metadata } };
  return (await transport.request({ method: 'POST', ...request, query: { dryRun: 'All' }, retries: 0 })) as Pod;
}

const running: WorkloadOptions = {
  replicas: 1,
  image: agentImage,
  pod: {
    terminationGracePeriodSeconds: 0,
    securityContext: { runAsNonRoot: true, runAsUser: 1000, seccompProfile: { type: 'RuntimeDefault' } },
  },
};

/** A workload whose containers listen on the port that the stand-in image asks for. */
export function served(kind: WorkloadKind, namespace: string, name: string): Written {
  const text = JSON.stringify(workload(kind, namespace, name, running));
  const security =
    '"imagePullPolicy":"Never","env":[{"name":"PORT","value":"8080"}],"securityContext":{"allowPrivilegeEscalation":false,"capabilities":{"drop":["ALL"]}},';
  return JSON.parse(text.replace('"ports":', `${security}"ports":`)) as Written;
}

export const isInjected = ({ metadata }: Pod): boolean => metadata.annotations?.[annotations.injected] !== undefined;

/** Restarts of all its containers together. */
export function restartsOf({ status }: Pod): number {
  const all = [
    ...(status?.containerStatuses ?? assert.fail('no containers')),
    ...(status?.initContainerStatuses ?? []),
  ];
  return all.reduce((sum, { restartCount }) => sum + restartCount, 0);
}

/** The workload's pod, once it is the only one, injected, ready, and not `previous`. */
export function untilInjected(node: LabNode, namespace: string, app: string, previous?: Pod): Promise<Pod> {
  return untilFound(async () => {
    const { items } = await node.client.list(kinds.pod, { namespace, labels: `app=${app}` });
    const states = items.map((one) => ({ app, isInjected: isInjected(one), isReady: isRunning(one) && isReady(one) }));
    assert.deepEqual(states, [{ app, isInjected: true, isReady: true }]);
    return items.find(({ metadata }) => metadata.uid !== previous?.metadata.uid);
  });
}

/** A pod that no workload owns. */
export function pod(namespace: string, name: string, own: Readonly<Record<string, string>> = {}): Pod {
  const container = {
    name: 'agent',
    image: agentImage,
    imagePullPolicy: 'Never' as const,
    env: [{ name: 'PORT', value: '8080' }],
  };
  const spec = { containers: [container], terminationGracePeriodSeconds: 0 };
  return { apiVersion: 'v1', kind: 'Pod', metadata: { namespace, name, labels: own }, spec };
}
