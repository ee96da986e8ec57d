/**
 * Emulates OpenShift's documented pod admission on a plain API server: SecurityContextConstraints (SCCs) with their
 * defaults and RBAC, and CSI driver profiles. It applies only in namespaces to which `allot` has given a range of user
 * IDs. SELinux levels and sysctls are not checked.
 */

import { Buffer } from 'node:buffer';
import { isDeepStrictEqual } from 'node:util';
import { kinds } from '../../runtime/api/kinds.ts';
import type { Container, Pod } from '../../runtime/api/kubernetes.ts';
import { mergePatched } from '../../runtime/encoding/merge-patch.ts';
import { createAdmission } from '../../runtime/engine/admission/admission.ts';
import { serveWebhooks } from '../../runtime/engine/admission/server.ts';
import type { AdmissionDecision, AdmissionRequest, Kind, KubeObject, Webhook } from '../../runtime/engine/types.ts';
import { createHealth } from '../../runtime/process/health.ts';
import { settable, testAuthority } from '../runtime/engine/admission-fixtures.ts';
import { type Bed, createBed, eventually } from './engine-bed.ts';

interface Scc extends KubeObject {
  readonly runAsUser: { readonly type: string };
  readonly fsGroup: { readonly type: string };
  readonly allowedCapabilities: readonly string[];
  readonly requiredDropCapabilities: readonly string[];
  readonly allowPrivilegedContainer: boolean;
  readonly allowPrivilegeEscalation: boolean;
  readonly allowHostNetwork: boolean;
  readonly seccompProfiles: readonly string[];
  readonly volumes: readonly string[];
}

const group = 'security.openshift.io';
const sccKind: Kind<Scc> = {
  apiVersion: `${group}/v1`,
  kind: 'SecurityContextConstraints',
  plural: 'securitycontextconstraints',
  namespaced: false,
};

/** The SCC that every ServiceAccount may use. */
const restricted: Scc = {
  apiVersion: sccKind.apiVersion,
  kind: sccKind.kind,
  metadata: { name: 'restricted-v2' },
  runAsUser: { type: 'MustRunAsRange' },
  fsGroup: { type: 'MustRunAs' },
  allowedCapabilities: ['NET_BIND_SERVICE'],
  requiredDropCapabilities: ['ALL'],
  allowPrivilegedContainer: false,
  allowPrivilegeEscalation: false,
  allowHostNetwork: false,
  seccompProfiles: ['runtime/default'],
  volumes: ['configMap', 'csi', 'downwardAPI', 'emptyDir', 'ephemeral', 'persistentVolumeClaim', 'projected', 'secret'],
};

const rangeAnnotation = 'openshift.io/sa.scc.uid-range';
const rangeSize = 10_000;
const marked = { 'example.test/openshift': 'true' };

/** Registers the admission. `close` stops its server. */
export async function startOpenShift(connection: Parameters<typeof createBed>[0]) {
  const bed = createBed(connection);
  const { client, log, metrics, clock } = bed;
  await client.create(kinds.customResourceDefinition, definition);
  await eventually(() => client.list(sccKind));
  const hooks = [true, false].map(
    (mayChange): Webhook<Pod> => ({
      name: 'scc.example.test',
      path: mayChange ? '/scc-defaults' : '/scc',
      kind: kinds.pod,
      review: (request) => review(bed, request, mayChange),
    }),
  );
  const { authority, leaf } = await testAuthority();
  const server = await serveWebhooks({
    port: 0,
    host: '127.0.0.1',
    certificate: settable(await leaf()),
    webhooks: hooks as unknown as readonly Webhook[],
    admission: createAdmission({ log, metrics, clock }),
    health: createHealth(),
    log,
  });
  const caBundle = Buffer.from(authority.certificate).toString('base64');
  const at = (path: string) => ({ url: `https://127.0.0.1:${server.port}${path}`, caBundle });
  const { mutatingWebhookConfiguration: mutating, validatingWebhookConfiguration: validating } = kinds;
  await client.create(validating, registration(validating, { clientConfig: at('/scc') }));
  await client.create(
    mutating,
    registration(mutating, { clientConfig: at('/scc-defaults'), reinvocationPolicy: 'IfNeeded' }),
  );
  return {
    /**
     * Gives an existing namespace 10,000 user IDs starting at `first`, and resolves once new pods get an ID from that
     * range.
     */
    allot: async (name: string, first: number): Promise<void> => {
      const metadata = { labels: marked, annotations: { [rangeAnnotation]: `${first}/${rangeSize}` } };
      await client.mergePatch({ kind: kinds.namespace, name }, { metadata });
      const spec = { containers: [{ name: 'trial', image: 'example.test/trial:1' }] };
      const trial = { apiVersion: 'v1', kind: 'Pod', metadata: { namespace: name, name: 'trial' }, spec };
      await eventually(async () => {
        const made = await client.create<Pod>(kinds.pod, trial, { dryRun: true });
        return made.spec.securityContext?.fsGroup === first;
      });
    },
    close: async (): Promise<void> => {
      await server.close({ lingerMs: 0 });
      await bed.close();
    },
  };
}

const definition = {
  apiVersion: kinds.customResourceDefinition.apiVersion,
  kind: kinds.customResourceDefinition.kind,
  metadata: { name: `${sccKind.plural}.${group}` },
  spec: {
    group,
    scope: 'Cluster',
    names: { kind: sccKind.kind, plural: sccKind.plural, singular: sccKind.plural },
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
      },
    ],
  },
};

/** OpenShift's plugin runs before all webhooks, and again if one of them changes the pod. Webhooks run in the order of their names. */
function registration(
  { apiVersion, kind }: Pick<Kind, 'apiVersion' | 'kind'>,
  entry: { clientConfig: object; reinvocationPolicy?: string },
) {
  const common = {
    name: 'scc.example.test',
    rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] }],
    namespaceSelector: { matchLabels: marked },
    sideEffects: 'None',
    admissionReviewVersions: ['v1'],
    timeoutSeconds: 30,
  };
  return { apiVersion, kind, metadata: { name: '0-openshift' }, webhooks: [{ ...common, ...entry }] };
}

/** The strictest SCC that the pod's account may use and that the whole pod fits. The requester's own SCCs do not count here. */
async function review(bed: Bed, request: AdmissionRequest<Pod>, mayChange: boolean): Promise<AdmissionDecision<Pod>> {
  const pod = request.object as Pod;
  const namespace = await bed.client.get(kinds.namespace, { name: request.namespace });
  const first = Number.parseInt(namespace.metadata.annotations?.[rangeAnnotation] ?? '', 10);
  const required = pod.metadata.annotations?.['openshift.io/required-scc'];
  const all = [restricted, ...(await bed.client.list(sccKind)).items];
  const problems: string[] = [];
  for (const scc of all.filter(({ metadata }) => required === undefined || metadata.name === required)) {
    const object = defaulted(pod, scc, first);
    const isUsable = scc === restricted || (await mayUse(bed, request.namespace, pod, scc));
    const found = isUsable ? violations(object, scc, first) : ['not usable by user or serviceaccount'];
    if (!mayChange && !isDeepStrictEqual(object.spec, pod.spec)) found.push('the pod lacks its defaults');
    problems.push(...found.map((problem) => `provider ${scc.metadata.name}: ${problem}`));
    if (found.length > 0) continue;
    if (mayChange) return { kind: 'mutate', reason: 'Admitted', note: '', object };
    const note = await csiProblem(bed, namespace, pod);
    return note === undefined ? { kind: 'allow', reason: 'Admitted', note: '' } : { kind: 'deny', reason: 'Csi', note };
  }
  const note = `unable to validate against any security context constraint: [${problems.join(', ')}]`;
  return { kind: 'deny', reason: 'Scc', note };
}

async function mayUse({ transport }: Bed, namespace: string, { spec }: Pod, { metadata: { name } }: Scc) {
  const asked = {
    user: `system:serviceaccount:${namespace}:${spec.serviceAccountName}`,
    groups: ['system:authenticated', 'system:serviceaccounts', `system:serviceaccounts:${namespace}`],
    resourceAttributes: { verb: 'use', group, resource: sccKind.plural, name, namespace },
  };
  const path = '/apis/authorization.k8s.io/v1/subjectaccessreviews';
  const answer = await transport.request({ method: 'POST', path, body: { spec: asked } });
  return (answer as { readonly status: { readonly allowed: boolean } }).status.allowed;
}

function defaulted(pod: Pod, scc: Scc, first: number): Pod {
  const { initContainers, containers, securityContext: shared } = pod.spec;
  const complete = (container: Container): Container => {
    const { securityContext: own = {} } = container;
    const needsUser = scc.runAsUser.type === 'MustRunAsRange' && shared?.runAsUser === undefined;
    const given = { ...(needsUser ? { runAsUser: first } : {}), ...own };
    const isNonRoot = (given.runAsUser ?? shared?.runAsUser ?? 0) > 0 && shared?.runAsNonRoot === undefined;
    const drop = [...new Set([...(own.capabilities?.drop ?? []), ...scc.requiredDropCapabilities])];
    const defaults = {
      allowPrivilegeEscalation: scc.allowPrivilegeEscalation,
      ...(isNonRoot ? { runAsNonRoot: true } : {}),
    };
    return { ...container, securityContext: { ...defaults, ...given, capabilities: { ...own.capabilities, drop } } };
  };
  const fsGroup = scc.fsGroup.type === 'MustRunAs' ? { fsGroup: first } : {};
  const spec = {
    securityContext: { ...fsGroup, seccompProfile: { type: 'RuntimeDefault' }, ...shared },
    containers: containers.map(complete),
    ...(initContainers === undefined ? {} : { initContainers: initContainers.map(complete) }),
  };
  return mergePatched(pod, { metadata: { annotations: { 'openshift.io/scc': scc.metadata.name } }, spec });
}

function violations({ spec }: Pod, scc: Scc, first: number): string[] {
  const { initContainers = [], containers, volumes = [], securityContext: shared } = spec;
  const last = first + rangeSize - 1;
  const podUser = shared?.runAsUser ?? -1;
  const ofContainer = ({ name, securityContext: own = {} }: Container) => {
    const user = own.runAsUser ?? podUser;
    const isOutside = scc.runAsUser.type === 'MustRunAsRange' && (user < first || user > last);
    const added = (own.capabilities?.add ?? []).filter((each) => !scc.allowedCapabilities.includes(each));
    return [
      isOutside && `${name}.runAsUser: Invalid value: ${user}: must be in the ranges: [${first}, ${last}]`,
      added.length > 0 && `${name}.capabilities.add: Invalid value: "${added[0]}": capability may not be added`,
      own.privileged === true && !scc.allowPrivilegedContainer && `${name}.privileged: not allowed`,
      own.allowPrivilegeEscalation === true &&
        !scc.allowPrivilegeEscalation &&
        `${name}.allowPrivilegeEscalation: not allowed`,
      !allowsSeccomp(scc, own.seccompProfile) && `${name}.seccompProfile: not allowed`,
    ];
  };
  const types = volumes.flatMap((volume) => Object.keys(volume).filter((key) => key !== 'name'));
  return [
    ...[...initContainers, ...containers].flatMap(ofContainer),
    ...types.map((type) => !scc.volumes.includes(type) && `${type} volumes are not allowed to be used`),
    spec.hostNetwork === true && !scc.allowHostNetwork && 'hostNetwork: not allowed',
    scc.fsGroup.type === 'MustRunAs' &&
      shared?.fsGroup !== first &&
      `fsGroup: ${shared?.fsGroup} is not an allowed group`,
  ].filter((problem) => problem !== false);
}

function allowsSeccomp({ seccompProfiles }: Scc, { type } = { type: 'RuntimeDefault' }): boolean {
  return type === 'RuntimeDefault' && seccompProfiles.includes('runtime/default');
}

async function csiProblem({ client }: Bed, { metadata }: KubeObject, { spec }: Pod): Promise<string | undefined> {
  const order = ['restricted', 'baseline', 'privileged'];
  const level = metadata.labels?.['pod-security.kubernetes.io/enforce'] ?? 'restricted';
  for (const name of (spec.volumes ?? []).flatMap(({ csi }) => csi?.driver ?? [])) {
    const driver = await client.get(kinds.csiDriver, { name });
    const profile = driver.metadata.labels?.[`${group}/csi-ephemeral-volume-profile`] ?? 'privileged';
    if (order.indexOf(profile) > order.indexOf(level)) {
      return `the inline volume of CSIDriver ${name} needs a namespace with the pod security level ${profile}`;
    }
  }
  return undefined;
}
