/**
 * Builds the pod from which `rossoctl call` sends its request, and the Secret that passes the instructions to that pod.
 */

import { callerPodLabels } from '../../api/bundled-keycloak.ts';
import type { Pod, Secret } from '../../api/kubernetes.ts';
import { restricted } from '../doctor/probe-objects.ts';
import { type CallInstructions, program } from './program.ts';
import type { Target } from './target.ts';

const mountPath = '/run/rossoctl-call';
const instructionsFile = 'order.json';
/** Extra lifetime of the pod, to allow for pulling the image and for a slow login. */
const spareSeconds = 600;

/**
 * The pod uses the sidecar's image, because the namespace can already pull that. It mounts no ServiceAccount token, and
 * its deadline stops it if the command is killed.
 */
export function callerPod(
  name: string,
  { namespace, config }: Pick<Target, 'namespace' | 'config'>,
  instructions: CallInstructions,
): Pod {
  const { envoyProxy: image, pullPolicy, pullSecrets } = config.images;
  const container = {
    name: 'call',
    image,
    imagePullPolicy: pullPolicy,
    command: ['node', '-e', program, `${mountPath}/${instructionsFile}`],
    resources: { requests: { cpu: '100m', memory: '64Mi' }, limits: { cpu: '1', memory: '128Mi' } },
    securityContext: { ...restricted, readOnlyRootFilesystem: true },
    volumeMounts: [{ name: 'order', mountPath, readOnly: true }],
  };
  const spec = {
    containers: [container],
    volumes: [{ name: 'order', secret: { secretName: name } }],
    imagePullSecrets: pullSecrets.map((secret) => ({ name: secret })),
    nodeSelector: { 'kubernetes.io/os': 'linux' },
    automountServiceAccountToken: false,
    enableServiceLinks: false,
    restartPolicy: 'Never',
    activeDeadlineSeconds: Math.ceil((instructions.patienceMs + instructions.timeoutMs) / 1000) + spareSeconds,
    terminationGracePeriodSeconds: 1,
  } as const;
  return { apiVersion: 'v1', kind: 'Pod', metadata: { namespace, name, labels: callerPodLabels }, spec };
}

/** The pod owns the Secret, so Kubernetes deletes both together. */
export function instructionsSecret(
  { metadata: { namespace = '', name = '', uid = '' } }: Pod,
  instructions: CallInstructions,
): Secret {
  const ownerReferences = [{ apiVersion: 'v1', kind: 'Pod', name, uid }];
  const data = { [instructionsFile]: Buffer.from(JSON.stringify(instructions)).toString('base64') };
  return {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { namespace, name, labels: callerPodLabels, ownerReferences },
    data,
  };
}
