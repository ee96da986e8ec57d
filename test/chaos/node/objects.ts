/** The platform and the fleet of a chaos run, made by the constructs. */

import assert from 'node:assert/strict';
import { App, Chart } from 'cdk8s';
import { Agent, type AgentProps } from '../../../constructs/index.ts';
import { buildApp } from '../../../stacks/app.ts';
import { manifestsOf } from '../../../stacks/tree.ts';
import { applicationClient, realm } from '../../lab/keycloak/agents-realm.ts';
import { providerUrl } from '../../lab/keycloak/lab-keycloak.ts';
import { localPlatform } from '../../node-cluster/node-bed.ts';
import { deployment, sidecarImage } from '../../sidecar-cluster/objects.ts';
import type { Written } from '../../support/workload-objects.ts';
import { type AgentName, agents } from './plan.ts';
import { application, caller, sharedPath } from './programs.ts';
import { extraAudience, hopTarget, namespace } from './records.ts';

/** What edits, upgrades and faults have made of the two ConfigMaps. The numbers count the changes. */
export interface Settings {
  readonly sidecarRelease: number;
  readonly isPaused: boolean;
  readonly edits: Record<'platform' | 'namespace' | 'resources', number>;
  readonly isBroken: Record<'platform' | 'namespace', boolean>;
}

export const firstSettings = (): Settings => ({
  sidecarRelease: 0,
  isPaused: false,
  edits: { platform: 0, namespace: 0, resources: 0 },
  isBroken: { platform: false, namespace: false },
});

/** Every release is this checkout's image under another tag. */
export const imageOf = (image: string, release: number): string => (release === 0 ? image : `${image}-${release}`);

export const sidecarCpuOf = ({ edits }: Settings): string => `${50 + edits.resources}m`;

export const registrarSecret = 'registrar';

export const agentLabel = 'app.kubernetes.io/name';

export function platformLayer({ sidecarRelease, isPaused, edits }: Settings) {
  const image = imageOf(sidecarImage, sidecarRelease);
  const registrar = { url: providerUrl, realm, credentialsSecret: registrarSecret, userClients: [applicationClient] };
  return {
    images: { envoyProxy: image, proxyInit: image, sidecar: image },
    identity: { url: providerUrl, realm, clockSkewSeconds: 30 + (edits.platform % 100) },
    rollout: { paused: isPaused },
    // Otherwise every token would be valid at every agent.
    oauthClients: { registrars: [{ ...registrar, userScopes: 'optional' as const }] },
  };
}

export function namespaceLayer(settings: Settings) {
  const routes = [{ host: `${hopTarget}.${namespace}.svc.cluster.local`, audience: `${namespace}/${hopTarget}` }];
  return {
    tokenExchange: { routes },
    identity: { bypassPaths: ['/.well-known/*', `/unused-${settings.edits.namespace}`] },
    resources: { envoyProxy: { requests: { cpu: sidecarCpuOf(settings) } } },
  };
}

/** Two operator replicas, with the default log level and resources. */
export function platformObjects(): readonly Written[] {
  const { image, imagePullPolicy } = localPlatform();
  assert.ok(imagePullPolicy !== undefined);
  const platform = { image, imagePullPolicy, config: platformLayer(firstSettings()) };
  return manifestsOf(buildApp({ environment: 'local', platform })) as unknown as readonly Written[];
}

export const audiencesOf = (isWithdrawn: boolean): string[] => (isWithdrawn ? ['spare'] : ['spare', extraAudience]);

export const shapes = {
  orders: { kind: 'Deployment', replicas: 2 },
  stock: { kind: 'StatefulSet', replicas: 2 },
  desk: { kind: 'Deployment', replicas: 1 },
  witness: { kind: 'StatefulSet', replicas: 1 },
} as const satisfies Record<AgentName, Partial<AgentProps>>;

const volumeMounts = [{ name: 'shared', mountPath: sharedPath }];
const volumesOf = (folder: string) => [{ name: 'shared', hostPath: { path: folder, type: 'Directory' } }];

/** The agents with the defaults of `Agent`, and the caller. `folder` is shared with their pods. */
export function fleetObjects(folder: string): readonly Written[] {
  const chart = new Chart(new App(), 'fleet', { namespace, disableResourceNameHashes: true });
  const volumes = volumesOf(folder);
  const [first] = agents.map(
    (name) =>
      new Agent(chart, name, {
        ...shapes[name],
        image: sidecarImage,
        user: 1000,
        command: ['/usr/bin/node', '-e', application],
        env: { AGENT: name },
        // With the default, the pods of a rollout would not fit on a node of two cores.
        resources: { requests: { cpu: '20m', memory: '32Mi' }, limits: { memory: '512Mi' } },
        podTemplate: { spec: { volumes, containers: [{ name: 'agent', volumeMounts }] } },
        runtime: { identity: { allowedAudiences: audiencesOf(false) } },
      }),
  );
  const objects = manifestsOf(App.of(first ?? chart)) as unknown as readonly Written[];
  const resources = { requests: { cpu: '100m' } };
  return [
    // The AgentRuntimes come before their workloads, so that the first pods are injected.
    ...objects.filter(({ kind }) => kind === 'AgentRuntime'),
    ...objects.filter(({ kind }) => kind !== 'AgentRuntime').map(keepingWitness),
    ...agents.filter((name) => shapes[name].replicas > 1).map(disruptionBudget),
    deployment({ namespace, name: 'caller', program: ['-e', caller], volumeMounts, resources, pod: { volumes } }),
  ];
}

/** An upgrade restarts every workload, but replaces no pod under `OnDelete`. */
function keepingWitness(object: Written): Written {
  if (object.kind !== 'StatefulSet' || object.metadata.name !== 'witness') return object;
  return { ...object, spec: { ...(object['spec'] as object), updateStrategy: { type: 'OnDelete' } } };
}

const disruptionBudget = (name: AgentName): Written => ({
  apiVersion: 'policy/v1',
  kind: 'PodDisruptionBudget',
  metadata: { namespace, name },
  spec: { minAvailable: 1, selector: { matchLabels: { [agentLabel]: name } } },
});
