/** A lab with the platform, Keycloak behind a gate, the fleet and its caller; and what the steps of a run share. */

import assert from 'node:assert/strict';
import path from 'node:path';
import { kinds } from '../../../runtime/api/kinds.ts';
import type { Pod } from '../../../runtime/api/kubernetes.ts';
import { configMaps, credentialFiles, install } from '../../../runtime/api/names.ts';
import { agentsRealm, realm } from '../../lab/keycloak/agents-realm.ts';
import { readAdmin } from '../../lab/keycloak/keycloak.ts';
import { ensureLabKeycloak, keycloakObjects } from '../../lab/keycloak/lab-keycloak.ts';
import { labDir } from '../../lab/locations.ts';
import { weighCgroup } from '../../lab/node/cgroups.ts';
import { runInside } from '../../lab/node/namespaces.ts';
import { nodeLab } from '../../lab/outside-service.ts';
import { theLab } from '../../lab/owner.ts';
import { type LabNode, loadOwnImage, operatorImage, untilOperatorRuns } from '../../node-cluster/node-bed.ts';
import { cli } from '../../runtime/cli/run-cli.ts';
import { sidecarImage } from '../../sidecar-cluster/objects.ts';
import { startFaultProxy } from '../../support/fault-proxy.ts';
import { applyAll } from '../../support/operator-platform.ts';
import { untilFound } from '../../support/until.ts';
import { namespaceDefaults, platformConfig, putConfigMap } from '../../support/workload-objects.ts';
import { pause } from '../pause.ts';
import * as objects from './objects.ts';
import { type AgentName, agents, atStart } from './plan.ts';
import { extraAudience, namespace, type Span } from './records.ts';
import { agentOf, startTraffic, type Tokens } from './traffic.ts';

/** A request that gets no answer is given up, so that the step can try again. */
export const briefly = { deadlineMs: 10_000, retries: 0 };

/** Pods reach Keycloak through the gate. The run itself goes around it. */
async function startIdentity(node: LabNode, say: (line: string) => void) {
  const admin = await ensureLabKeycloak(node.name, say);
  // Callers get new tokens in each round, and these outlast any round.
  const users = await agentsRealm(admin, 1_800);
  await users.allowAudience(extraAudience);
  const registrar = await admin.createClient(realm, { id: 'registrar' });
  await admin.allowClientManagement(realm, registrar.id);
  const url = new URL(readAdmin(theLab(node.name, 'keycloak').dir).url ?? '');
  const keys = await (await fetch(new URL(`/realms/${realm}/protocol/openid-connect/certs`, url))).text();
  const gate = await startFaultProxy(Number(url.port), url.hostname);
  node.stopped.addEventListener('abort', () => void gate.close());
  await applyAll(node.client, keycloakObjects({ address: url.hostname, port: gate.port }));
  const newTokens = async (): Promise<Tokens> => {
    const own = agents.map(async (name) => [name, await untilFound(() => users.agentToken(`${namespace}/${name}`))]);
    const others = { extra: await users.userToken(extraAudience), foreign: await users.userToken() };
    return { ...Object.fromEntries(await Promise.all(own)), ...others } as Tokens;
  };
  return { gate, keys, registrar, newTokens };
}

async function installPlatform(node: LabNode, say: (line: string) => void): Promise<void> {
  const { items } = await node.client.list(kinds.namespace);
  // A lab that was kept has the images, since this namespace comes after them.
  if (!items.some(({ metadata }) => metadata.name === install.namespace)) {
    say('building and loading the images');
    await loadOwnImage(node, 'operator', operatorImage);
    await loadOwnImage(node, 'sidecar', sidecarImage);
  }
  say('installing the platform');
  await applyAll(node.client, objects.platformObjects());
}

/** Writes a ConfigMap as the settings are, also if another step changes them meanwhile. */
async function writeLayer(node: LabNode, settings: objects.Settings, layer: 'platform' | 'namespace'): Promise<void> {
  const textNow = (): string => {
    const values = layer === 'platform' ? objects.platformLayer(settings) : objects.namespaceLayer(settings);
    return `${JSON.stringify(values, null, 2)}\n${settings.isBroken[layer] ? 'trace:\n\tsampling: {}\n' : ''}`;
  };
  for (let written = ''; written !== textNow(); ) {
    written = textNow();
    await putConfigMap(
      node.client,
      layer === 'platform' ? platformConfig(written) : namespaceDefaults(namespace, written),
    );
  }
}

/** Keeps the caller's targets up to date. While the API server is away, the pods stay as they were last seen. */
async function followPods(node: LabNode, aim: (pods: readonly Pod[]) => void) {
  let pods: readonly Pod[] = [];
  const refresh = async (): Promise<void> => {
    pods = (await node.client.list(kinds.pod, { namespace, ...briefly })).items;
    aim(pods);
  };
  await refresh();
  void (async () => {
    while (!node.stopped.aborted) await Promise.allSettled([refresh(), pause(1_000, node.stopped)]);
  })();
  return { refresh, podsOf: (agent: AgentName): readonly Pod[] => pods.filter((pod) => agentOf(pod) === agent) };
}

/** Resolves when everything is applied and the caller has its targets. The pods may still be starting. */
export async function startStage(node: LabNode, say: (line: string) => void) {
  const { client } = node;
  const { init, cgroupRoot } = nodeLab(node.name, 'Keycloak');
  assert.ok(init !== undefined);
  // Starved sidecars would refuse calls at their deadline, which is not the fault under test.
  weighCgroup(cgroupRoot, 8);
  const [{ gate, keys, registrar, newTokens }] = await Promise.all([
    startIdentity(node, say),
    installPlatform(node, say),
  ]);
  const stringData = { [credentialFiles.id]: registrar.id, [credentialFiles.secret]: registrar.secret };
  await applyAll(client, [
    {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { namespace: install.namespace, name: objects.registrarSecret },
      stringData,
    },
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } },
  ]);
  const list = { kind: kinds.configMap, namespace: install.namespace, name: configMaps.quarantine.name };
  await client.mergePatch(list, { data: null });
  const settings = objects.firstSettings();
  await writeLayer(node, settings, 'namespace');
  await untilOperatorRuns(node, 2);

  say('deploying the agents and their caller');
  const folder = path.join(labDir(node.name), 'chaos');
  const traffic = startTraffic(folder, keys);
  await applyAll(client, objects.fleetObjects(folder));
  const { items } = await client.list(kinds.service, { namespace });
  const services = new Map(items.map(({ metadata, spec }) => [metadata.name ?? '', spec?.clusterIP ?? '']));
  let tokens = await newTokens();
  return {
    ...node,
    ...(await followPods(node, (pods) => traffic.aim(services, pods, tokens))),
    say,
    gate,
    traffic,
    settings,
    wanted: atStart,
    spans: [] as Span[],
    renewTokens: async (): Promise<void> => {
      tokens = await newTokens();
    },
    writeLayer: (layer: 'platform' | 'namespace') => writeLayer(node, settings, layer),
    tagImage: (image: string, tag: string) =>
      runInside({ init }, 'ctr', '--namespace=k8s.io', 'images', 'tag', '--force', image, tag),
    rossoctl: (...argv: readonly string[]) => cli([...argv, '-n', namespace, '--kubeconfig', node.kubeconfig]),
  };
}

export type Stage = Awaited<ReturnType<typeof startStage>>;
