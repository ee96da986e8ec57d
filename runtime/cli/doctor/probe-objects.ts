/** Builds the two pods and the NetworkPolicy that `rossoctl doctor --probe` creates. */

import type { NetworkPolicy, Pod } from '../../api/kubernetes.ts';
import { labels } from '../../api/names.ts';
import type { PlatformConfig } from '../../config/schema/platform.ts';

export interface ProbeObjects {
  readonly namespace: string;
  readonly name: string;
  readonly images: Pick<PlatformConfig['images'], 'sidecar' | 'pullPolicy' | 'pullSecrets'>;
}

/**
 * A security context that passes the Pod Security level "restricted". The user comes from the image, or OpenShift
 * assigns one.
 */
export const restricted = {
  runAsNonRoot: true,
  allowPrivilegeEscalation: false,
  capabilities: { drop: ['ALL'] },
  seccompProfile: { type: 'RuntimeDefault' },
} as const;

const port = 8080;

/**
 * The HTTP server that both pods run. Without an argument it always returns 200. With an address, it returns 200 only
 * if it can open a new connection to that address.
 */
const program = `
const [host] = process.argv.slice(1);
process.on('SIGTERM', () => process.exit());
require('node:http').createServer((_, answer) => {
  if (!host) return answer.end();
  const socket = require('node:net').connect({ host, port: ${port}, timeout: 1000 });
  const end = (status) => () => { socket.destroy(); answer.writeHead(status).end(); };
  socket.on('connect', end(200)).on('timeout', end(503)).on('error', end(503));
}).listen(${port});`;

export function probeLabels({ name }: ProbeObjects, role: 'server' | 'client'): Readonly<Record<string, string>> {
  return {
    'app.kubernetes.io/name': 'rossoctl-probe',
    'app.kubernetes.io/instance': `${name}-${role}`,
    // A mesh proxy would accept the connection in place of the server.
    'sidecar.istio.io/inject': 'false',
    [labels.istioDataplaneMode]: 'none',
  };
}

/**
 * Builds the server pod or, if `server` is given, the client pod. Both have a deadline, so they stop even if the
 * command is killed.
 */
export function probePod(objects: ProbeObjects, server?: Pod): Pod {
  const { namespace, name, images } = objects;
  const role = server === undefined ? 'server' : 'client';
  const size = { cpu: '250m', memory: '64Mi' };
  const container = {
    name: 'probe',
    image: images.sidecar,
    imagePullPolicy: images.pullPolicy,
    command: ['node', '-e', program, server?.status?.podIP ?? ''],
    readinessProbe: { httpGet: { path: '/', port }, periodSeconds: 1, timeoutSeconds: 10, failureThreshold: 2 },
    resources: { requests: size, limits: size },
    securityContext: { ...restricted, readOnlyRootFilesystem: true },
  };
  const spec = {
    containers: [container],
    imagePullSecrets: images.pullSecrets.map((secret) => ({ name: secret })),
    nodeSelector: { 'kubernetes.io/os': 'linux' },
    automountServiceAccountToken: false,
    restartPolicy: 'Never',
    activeDeadlineSeconds: 600,
    terminationGracePeriodSeconds: 1,
  } as const;
  const metadata = {
    namespace,
    name: `${name}-${role}`,
    labels: probeLabels(objects, role),
    ...(server && ownedBy(server)),
  };
  return { apiVersion: 'v1', kind: 'Pod', metadata, spec };
}

/** Denies all ingress to the server pod. */
export function denyIngressPolicy(objects: ProbeObjects, server: Pod): NetworkPolicy {
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { namespace: objects.namespace, name: objects.name, ...ownedBy(server) },
    spec: { podSelector: { matchLabels: probeLabels(objects, 'server') }, policyTypes: ['Ingress'] },
  };
}

function ownedBy({ metadata: { name = '', uid = '' } }: Pod) {
  return { ownerReferences: [{ apiVersion: 'v1', kind: 'Pod', name, uid }] };
}
