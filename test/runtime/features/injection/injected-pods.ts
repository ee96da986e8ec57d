/** Our own output with one thing changed, for tests of what counts as injected. */

import type { Container, Pod, PodSpec } from '../../../../runtime/api/kubernetes.ts';
import { injectedPod, type SnapshotParts } from './fixtures.ts';

function mapContainers(pod: Pod, names: readonly string[], change: (container: Container) => object): Pod {
  const of = (list: readonly Container[] = []) =>
    list.map((each) => (names.includes(each.name) ? { ...each, ...change(each) } : each));
  return withSpec((spec) => ({ initContainers: of(spec.initContainers), containers: of(spec.containers) }), pod);
}

/** Our own output with one container changed. */
export function changed(name: string, change: object | ((container: Container) => object), parts?: SnapshotParts): Pod {
  return mapContainers(injectedPod(parts), [name], (each) => (typeof change === 'function' ? change(each) : change));
}

export function withSpec(change: (spec: PodSpec) => Partial<PodSpec>, pod = injectedPod()): Pod {
  return { ...pod, spec: { ...pod.spec, ...change(pod.spec) } };
}

export function withAnnotation(name: string, value: string, pod = injectedPod()): Pod {
  return { ...pod, metadata: { ...pod.metadata, annotations: { ...pod.metadata.annotations, [name]: value } } };
}

export const withoutProxyInit = withSpec(({ initContainers }) => ({ initContainers: initContainers?.slice(1) }));

export const envWithout = (name: string) => (container: Container) => ({
  env: container.env?.filter((each) => each.name !== name),
});
export const envWith = (name: string, value: string) => (container: Container) => ({
  env: [...(container.env ?? []).filter((each) => each.name !== name), { name, value }],
});

export const ourNames = ['proxy-init', 'envoy-proxy', 'spiffe-helper', 'client-registration'];

/** Our containers after typical changes by another webhook: resources, image tag, telemetry, a cloud identity. */
export function tuned(pod: Pod): Pod {
  return mapContainers(pod, ourNames, (container) => ({
    resources: { limits: { cpu: '7' } },
    image: `${container.image?.replace(/:[^:]*$/, '')}:0.0.9`,
    imagePullPolicy: 'Always',
    env: [...(container.env ?? []), { name: 'OTEL_SERVICE_NAME', value: 'x' }, { name: 'AWS_REGION', value: 'y' }],
    volumeMounts: [
      ...(container.volumeMounts ?? []),
      { name: 'token', mountPath: '/var/run/secrets/eks.amazonaws.com/serviceaccount', readOnly: true },
    ],
  }));
}

/** Our containers, changed beyond recognition. */
export function rewritten(pod: Pod): Pod {
  return mapContainers(pod, ourNames, () => ({
    resources: { limits: { cpu: '7' } },
    image: 'mirror.test/x:1',
    env: [{ name: 'X', value: '1' }],
    command: ['/wrap'],
  }));
}
