/** The injection webhook served to a real API server, beside a second webhook that changes what was injected. */

import { Buffer } from 'node:buffer';
import { crdManifest, crdSources } from '../../constructs/platform/crds.ts';
import { kinds } from '../../runtime/api/kinds.ts';
import type { Container, Pod, WebhookConfiguration } from '../../runtime/api/kubernetes.ts';
import { install, webhooks } from '../../runtime/api/names.ts';
import { configWatches, createLayerReader, type FileText } from '../../runtime/config/read.ts';
import { mergePatched } from '../../runtime/encoding/merge-patch.ts';
import { createAdmission } from '../../runtime/engine/admission/admission.ts';
import { serveWebhooks } from '../../runtime/engine/admission/server.ts';
import { liveReader } from '../../runtime/engine/client/client.ts';
import type { AdmissionDecision, AdmissionRequest, KubeObject, Watch, Webhook } from '../../runtime/engine/types.ts';
import { createInjectionWebhook, injectionWatches } from '../../runtime/features/injection/webhook.ts';
import { createHealth } from '../../runtime/process/health.ts';
import { csiDrivers, services } from '../../runtime/workload/watches.ts';
import { borrowControlPlane } from '../lab/control-plane.ts';
import { settable, testAuthority } from '../runtime/engine/admission-fixtures.ts';
import { agentPod, typeLabel } from '../runtime/features/injection/fixtures.ts';
import { type Bed, createBed, eventually, portOf, reach } from '../support/engine-bed.ts';
import { createNamespace } from '../support/workload-objects.ts';

const noFile = settable<FileText>({ text: undefined, path: '/etc/rossoctl/config.yaml' });

/** Changes envoy-proxy as another injector may: its resources, or for apps named `mirrored-…` its image and command. */
const otherWebhook: Webhook<Pod> = {
  name: 'other.example.test',
  path: '/other',
  kind: kinds.pod,
  review: async ({ object }) => {
    if (object === undefined || object.metadata.annotations?.['example.test/changed'] === 'yes') {
      return { kind: 'allow', reason: 'Done', note: '' };
    }
    const change = ({ image }: Container) =>
      object.metadata.labels?.['app']?.startsWith('mirrored-')
        ? { image: `mirror.test/${image}`, command: ['/wrap'] }
        : { resources: { limits: { cpu: '700m' } } };
    const initContainers = object.spec.initContainers?.map((each) =>
      each.name === 'envoy-proxy' ? { ...each, ...change(each) } : each,
    );
    const patch = { metadata: { annotations: { 'example.test/changed': 'yes' } }, spec: { initContainers } };
    return { kind: 'mutate', reason: 'Changed', note: '', object: mergePatched(object, patch) };
  },
};

/** Adds to `cleanups` as it goes, so that a failed start can be undone too. */
export async function startInjectionBed(cleanups: (() => Promise<void>)[]) {
  const plane = await borrowControlPlane({ name: 'injection', withControllerManager: true });
  cleanups.push(() => plane.stop());
  const bed = createBed(reach({ port: portOf(plane), certificatesDir: plane.certificatesDir }));
  cleanups.push(bed.close);
  const { client } = bed;
  for (const source of crdSources)
    await client.create(kinds.customResourceDefinition, crdManifest(source) as unknown as KubeObject);
  await eventually(() => client.list(kinds.agentRuntime));
  for (const namespace of [install.namespace, 'team1']) await createNamespace(client, namespace);
  const driver = { apiVersion: 'storage.k8s.io/v1', kind: 'CSIDriver', metadata: { name: 'csi.spiffe.io' }, spec: {} };
  await client.create(kinds.csiDriver, driver);
  const { asked, close } = await serve(bed);
  cleanups.push(close);
  // The API server loads webhook configurations asynchronously, and the namespace needs its ServiceAccount.
  await eventually(async () => {
    const trial = { ...agentPod(), metadata: { namespace: 'team1', name: 'trial', labels: typeLabel } };
    const { metadata } = await client.create(kinds.pod, trial, { dryRun: true });
    return asked.length > 0 && metadata.annotations?.['example.test/changed'] === 'yes';
  });
  return {
    client,
    kubeconfigPath: plane.kubeconfigPath,
    /** The requests that reached our webhook for pods with this `app` label, with their answers. */
    askedFor: (app: string) => asked.filter(({ request }) => request.object?.metadata.labels?.['app'] === app),
  };
}

interface Asked {
  readonly request: AdmissionRequest<Pod>;
  readonly decision: AdmissionDecision<Pod>;
}

async function serve(bed: Bed) {
  const { client, clock, log, metrics } = bed;
  const cache = bed.newCache();
  const watches = configWatches(install.namespace);
  const needed = [...injectionWatches, watches.platform, watches.gates, watches.defaults, services] as readonly Watch[];
  await Promise.all(needed.map((watch) => cache.synced(watch)));
  await eventually(() => cache.list(csiDrivers).length > 0);
  const ours = createInjectionWebhook({
    reader: cache,
    live: liveReader(client),
    layers: createLayerReader({ watches, operatorNamespace: install.namespace, configFile: noFile, gatesFile: noFile }),
    nativeSidecars: () => true,
    quarantine: watches.quarantine,
    operatorNamespace: install.namespace,
  });
  const asked: Asked[] = [];
  const recorded: Webhook<Pod> = {
    ...ours,
    review: async (request) => {
      const decision = await ours.review(request);
      asked.push({ request, decision });
      return decision;
    },
  };
  const { authority, leaf } = await testAuthority();
  const server = await serveWebhooks({
    port: 0,
    host: '127.0.0.1',
    certificate: settable(await leaf()),
    webhooks: [recorded, otherWebhook] as unknown as readonly Webhook[],
    admission: createAdmission({ log, metrics, clock }),
    health: createHealth(),
    log,
  });
  const caBundle = Buffer.from(authority.certificate).toString('base64');
  for (const [configuration, { name, path }] of [
    ['rossoctl-injector', webhooks.inject],
    ['zz-other', otherWebhook],
  ] as const) {
    const body = configurationOf(configuration, name, { url: `https://127.0.0.1:${server.port}${path}`, caBundle });
    await client.create(kinds.mutatingWebhookConfiguration, body);
  }
  return { asked, close: () => server.close({ lingerMs: 0 }) };
}

/** With the selectors of the real one. */
function configurationOf(
  name: string,
  webhook: string,
  clientConfig: { readonly url: string; readonly caBundle: string },
): WebhookConfiguration {
  const entry = {
    name: webhook,
    clientConfig,
    rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] }],
    objectSelector: {
      matchExpressions: [
        { key: 'rossoctl.io/type', operator: 'In', values: ['agent', 'tool'] },
        { key: 'rossoctl.io/inject', operator: 'NotIn', values: ['disabled'] },
      ],
    },
    failurePolicy: 'Fail',
    reinvocationPolicy: 'IfNeeded',
    sideEffects: 'None',
    admissionReviewVersions: ['v1'],
    timeoutSeconds: 30,
  };
  const { apiVersion, kind } = kinds.mutatingWebhookConfiguration;
  return { apiVersion, kind, metadata: { name }, webhooks: [entry] };
}
