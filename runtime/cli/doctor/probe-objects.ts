/** The pods and the NetworkPolicy of `rossoctl doctor --probe`. */

import type { NetworkPolicy, Pod } from '../../api/kubernetes.ts';
import { labels } from '../../api/names.ts';
import type { PlatformConfig } from '../../config/schema/platform.ts';

export interface ProbeObjects {
  readonly namespace: string;
  readonly name: string;
  readonly images: Pick<PlatformConfig['images'], 'sidecar' | 'pullPolicy' | 'pullSecrets'>;
}

/** Passes Pod Security "restricted". The user is the image's, or the one that OpenShift assigns. */
export const restricted = {
  runAsNonRoot: true,
  allowPrivilegeEscalation: false,
  capabilities: { drop: ['ALL'] },
  seccompProfile: { type: 'RuntimeDefault' },
} as const;

const port = 8080;

/** Answers 200, but with an address as its argument only while a new connection to that succeeds. It ends when asked to. */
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
    // A mesh's proxy would accept the connection in the server's place.
    'sidecar.istio.io/inject': 'false',
    [labels.istioDataplaneMode]: 'none',
  };
}

/** The server, or with `server` its client. If the command is killed, both end by themselves. */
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

/** Selects the server alone. */
export function closingPolicy(objects: ProbeObjects, server: Pod): NetworkPolicy {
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
