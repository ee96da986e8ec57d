/**
 * Runs the demo's steps in order, on a cluster that has the platform. The steps about enrolment, refused changes, a
 * platform change and deletion are in this file. Those about calls, identity and cards have their own files.
 */

import type { App, Chart } from 'cdk8s';
import { conditionOf } from '../../runtime/api/conditions.ts';
import { kinds } from '../../runtime/api/kinds.ts';
import type { Deployment, Pod } from '../../runtime/api/kubernetes.ts';
import { labels } from '../../runtime/api/names.ts';
import { agentsApp } from '../agents.ts';
import { type CallScene, showCalls } from './calls.ts';
import { billing, type CardScene, showCards, sign, weather } from './cards.ts';
import { type Cluster, timeoutFlag, until, untilPod, type Workload } from './cluster.ts';
import { type HeldSvid, showIdentity, showRotation } from './identity.ts';

export interface Scene extends CardScene {
  readonly agentImage: string;
  /** Undefined if pods cannot reach an identity provider, in which case the steps about calls are skipped. */
  readonly calls: CallScene | undefined;
}

type Json = Readonly<Record<string, unknown>> & { readonly kind: string };

function objectsOf(app: App): readonly Json[] {
  return app.charts.flatMap((chart: Chart) => chart.toJson() as Json[]);
}

/**
 * Removes the scheduling gate that `Agent` adds, so that the Deployment looks like one that was written without
 * rossoctl.
 */
function withoutGate(object: Json): unknown {
  return JSON.parse(JSON.stringify(object, (key, value: unknown) => (key === 'schedulingGates' ? undefined : value)));
}

/** The kinds that the platform adds to a developer's ordinary objects. */
const ours: ReadonlySet<string> = new Set(['AgentRuntime', 'AgentCard']);

const rolloutStatus = ['rollout', 'status', 'deployment', weather.name, '-n', weather.namespace, timeoutFlag];

function described({ metadata, spec }: Deployment): string {
  const template = spec.template.metadata ?? {};
  return [
    `labels of the Deployment       ${JSON.stringify(metadata.labels ?? {})}`,
    `labels of its pod template     ${JSON.stringify(template.labels ?? {})}`,
    `annotations of the template    ${JSON.stringify(template.annotations ?? {})}`,
  ].join('\n');
}

function containersOf({ spec }: Pod): string {
  const line = (kind: string) => (container: { readonly name: string; readonly image?: string }) =>
    `${kind.padEnd(16)}${container.name.padEnd(16)}${container.image ?? ''}`;
  return [
    ...(spec.initContainers ?? []).map((each) =>
      line(each.restartPolicy === 'Always' ? 'native sidecar' : 'init container')(each),
    ),
    ...spec.containers.map(line('container')),
  ].join('\n');
}

async function enrolment({ cluster, tell, agentImage }: Scene): Promise<Deployment> {
  const objects = objectsOf(agentsApp({ agent: agentImage }));
  tell.step('Two more agents run as ordinary Deployments, as they would have before rossoctl  [examples/agents.ts]');
  // An earlier demo may have ended with them enrolled.
  for (const { namespace, name } of [weather, billing]) {
    await cluster.kubectl(['delete', 'agentruntime', name, '-n', namespace, '--ignore-not-found', timeoutFlag]);
  }
  tell.say(
    'They have neither an AgentRuntime nor the scheduling gate that new Agent(…) adds, so they accept every call.',
  );
  tell.show(await cluster.apply(objects.filter(({ kind }) => !ours.has(kind)).map(withoutGate)));
  const plain = await untilPod(cluster, weather, 'plain');
  const before = await cluster.client.get(kinds.deployment, weather);
  tell.show(described(before));
  tell.show(containersOf(plain));

  tell.step('The AgentRuntimes are created: labels appear, Kubernetes rolls the pods');
  tell.show(await cluster.apply(objects.filter(({ kind }) => ours.has(kind))));
  await until('the label on the pod template', async () => {
    const now = await cluster.client.get(kinds.deployment, weather);
    return now.spec.template.metadata?.labels?.[labels.type] === undefined ? undefined : now;
  });
  tell.show((await cluster.kubectl(rolloutStatus)).trim());
  tell.show(described(await cluster.client.get(kinds.deployment, weather)));
  await until('the status to count the pods', async () => {
    const { status } = await cluster.client.get(kinds.agentRuntime, weather);
    return (status?.configuredPods ?? 0) > 0 ? true : undefined;
  });
  return before;
}

async function injectedPod({ cluster, tell }: Scene): Promise<void> {
  tell.step('The pod its owner wrote had one container; the webhook added the proxy and left the rest alone');
  const pod = await untilPod(cluster, weather, 'injected');
  tell.show(containersOf(pod));
  tell.show(await cluster.kubectl(['logs', '-n', 'team1', pod.metadata.name ?? '', '-c', 'envoy-proxy', '--tail=2']));
  tell.say('Status, as people and tools see it:');
  tell.show(await cluster.kubectl(['get', 'agentruntimes', '-A']));
  const { status } = await cluster.client.get(kinds.agentRuntime, weather);
  tell.show(
    (status?.conditions ?? [])
      .map(({ type, status: value, reason, message }) => `${type.padEnd(16)} ${value.padEnd(6)} ${reason}: ${message}`)
      .join('\n'),
  );
  tell.result(
    'One AgentRuntime enrols a Deployment that already runs: its pods are replaced by pods with the sidecar.',
  );
}

async function refusals({ cluster, tell }: Scene): Promise<void> {
  tell.step('Mistakes that are refused, and their messages');
  tell.say('Labelling a workload by hand:');
  tell.show(await cluster.refused(['label', 'deployment', 'coredns', '-n', 'kube-system', `${labels.type}=agent`]));
  tell.say('A second AgentRuntime for the same workload:');
  const second = {
    apiVersion: 'agent.rossoctl.dev/v1alpha1',
    kind: 'AgentRuntime',
    metadata: { name: 'weather-again', namespace: 'team1' },
    spec: { type: 'tool', targetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'weather' } },
  };
  tell.show(await cluster.refused(['create', '-f', '-'], JSON.stringify(second)));
  tell.say('A misspelt key in the namespace’s defaults: nothing running changes, and the status says where and what.');
  const defaults = {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'defaults', namespace: 'team1', labels: { [labels.defaults]: 'true' } },
    data: { 'config.yaml': 'spiffe:\n  trustDomian: team1.example\n' },
  };
  await cluster.apply([defaults]);
  const message = await until('the status to report it', async () => {
    const runtime = await cluster.client.get(kinds.agentRuntime, weather);
    const found = runtime.status?.conditions?.find(
      ({ type, status }) => type === 'ConfigResolved' && status === 'False',
    );
    return found === undefined ? undefined : `${found.reason}: ${found.message}`;
  });
  tell.show(message);
  await cluster.kubectl(['delete', 'configmap', 'defaults', '-n', 'team1']);
  await until('the status to recover', async () => {
    const runtime = await cluster.client.get(kinds.agentRuntime, weather);
    return runtime.status?.phase === 'Active' ? true : undefined;
  });
  tell.result(
    'A label set by hand and a second AgentRuntime are refused; a misspelt setting is reported, not applied.',
  );
}

/**
 * Waits until `ConfigPropagated` has the reason `InForce` and a message other than `before`, and returns that message.
 */
function inForce(cluster: Cluster, workload: Workload, before = ''): Promise<string> {
  return until(`the settings of ${workload.name} to be in force`, async () => {
    const found = conditionOf((await cluster.client.get(kinds.agentRuntime, workload)).status, 'ConfigPropagated');
    return found?.reason === 'InForce' && found.message !== before ? found.message : undefined;
  });
}

async function platformChange({ cluster, tell }: Scene): Promise<void> {
  tell.step('The platform team changes the trace endpoint; running pods take it, except of teams that have their own');
  const before = { weather: await inForce(cluster, weather), billing: await inForce(cluster, billing) };
  const pod = await untilPod(cluster, weather, 'injected');
  const config = await cluster.client.get(kinds.configMap, {
    namespace: 'rossoctl-system',
    name: 'rossoctl-platform-config',
  });
  const text = (config.data?.['config.yaml'] ?? '').replace(
    /^trace:\n/m,
    'trace:\n  endpoint: collector.monitoring:4317\n',
  );
  const { name, namespace, labels: owned } = config.metadata;
  const changed = {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name, namespace, labels: owned },
    data: { 'config.yaml': text },
  };
  await cluster.kubectl(['apply', '--server-side', '-f', '-'], JSON.stringify(changed));
  const after = { weather: await inForce(cluster, weather, before.weather), billing: await inForce(cluster, billing) };
  const line = (name: keyof typeof before) =>
    `${name.padEnd(10)}${(before[name] === after[name] ? 'untouched' : 'changed').padEnd(11)}${after[name]}`;
  tell.show([line('weather'), line('billing')].join('\n'));
  if (before.billing !== after.billing) throw new Error('billing was changed unexpectedly');
  const { metadata } = await untilPod(cluster, weather, 'injected');
  if (metadata.uid !== pod.metadata.uid) throw new Error('weather was restarted unexpectedly');
  tell.say(`The pod is still ${metadata.name}.`);
  tell.result('A changed platform setting reaches running pods without a restart, and a team’s own value stays.');
}

async function deletion({ cluster, tell }: Scene, before: Deployment): Promise<void> {
  tell.step('Deleting the AgentRuntime leaves the Deployment as it was');
  tell.show(await cluster.kubectl(['delete', 'agentruntime', 'weather', '-n', 'team1', timeoutFlag]));
  tell.show(await cluster.kubectl(['delete', 'agentcard', '-n', 'team1', '--all', timeoutFlag]));
  const now = await cluster.client.get(kinds.deployment, weather);
  tell.show(described(now));
  const isSame =
    JSON.stringify([now.spec, now.metadata.labels]) === JSON.stringify([before.spec, before.metadata.labels]);
  if (!isSame)
    throw new Error(
      `the Deployment differs from what its owner wrote:\n${JSON.stringify(now.spec)}\n${JSON.stringify(before.spec)}`,
    );
  tell.say('Its spec and labels equal what its owner wrote, byte for byte; its next pods carry one container again:');
  tell.show(containersOf(await untilPod(cluster, weather, 'plain')));
  tell.result('Deleting the AgentRuntime leaves the Deployment exactly as its owner wrote it.');
}

/** How many steps `showStory` has. */
export function storySteps(parts: { readonly withCalls?: boolean; readonly withIdentity?: boolean }): number {
  return 10 + (parts.withCalls === true ? 5 : 0) + (parts.withIdentity === true ? 2 : 0);
}

/** Shows the whole story on a cluster that has the platform. Throws when anything is not as expected. */
export async function showStory(scene: Scene): Promise<void> {
  const { calls } = scene;
  let svid: HeldSvid | undefined;
  if (calls !== undefined) {
    await showCalls(calls);
    if (calls.external.spiffe !== undefined) svid = await showIdentity(calls);
  }
  const before = await enrolment(scene);
  // Sign billing's card now, so that its verdict is ready when the steps about cards need it.
  await sign(scene, billing, 3600);
  await injectedPod(scene);
  await refusals(scene);
  await showCards(scene);
  await platformChange(scene);
  if (calls !== undefined && svid !== undefined) await showRotation(calls, svid);
  await deletion(scene, before);
}
