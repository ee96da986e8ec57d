/**
 * Extracts from a cached pod the facts that the enrolment controller needs. `propagation/stream-facts.ts` adds what the
 * sidecar has reported.
 */

import type { Pod } from '../../api/kubernetes.ts';
import { annotations, containers } from '../../api/names.ts';
import { defaultsHash } from '../../config/config-hash.ts';
import { allContainers, containerOf } from '../../config/injection/components.ts';
import { parseFollows } from '../../config/injection/follows.ts';
import { parseSettingsAnnotation } from '../../config/injection/pod-settings.ts';
import { runtimeVariables } from '../../workload/keep-pod.ts';
import { isInjected } from '../../workload/pods.ts';
import { troublesOf } from '../../workload/readiness/pod-trouble.ts';
import { isGated } from '../../workload/scheduling-gate.ts';
import type { PodFacts } from './observed.ts';

export function podFacts(pod: Pod): PodFacts {
  const { metadata } = pod;
  return {
    name: metadata.name ?? '',
    isInjected: isInjected(pod),
    ...(isGated(pod.spec) && { isGated: true }),
    hash: metadata.annotations?.[annotations.configHash],
    hasOurDefaults: metadata.annotations?.[annotations.defaultsHash] === defaultsHash,
    settings: parseSettingsAnnotation(metadata.annotations?.[annotations.settings]),
    variables: variablesOf(pod),
    createdAt: metadata.creationTimestamp ?? '',
    troubles: troublesOf(pod),
    hasProxy: containerOf(pod, containers.envoyProxy) !== undefined,
    follows: parseFollows(metadata.annotations?.[annotations.follows]),
    revision: revisionOf(pod),
    isStarted: pod.status?.phase === 'Running',
    readyMs: readyMsOf(pod),
  };
}

export function revisionOf({ metadata }: Pod): string | undefined {
  return metadata.labels?.['pod-template-hash'] ?? metadata.labels?.['controller-revision-hash'];
}

export function readyMsOf({ metadata, status }: Pod): number | undefined {
  const ready = status?.conditions?.find((condition) => condition.type === 'Ready' && condition.status === 'True');
  return ready && (Date.parse(ready.lastTransitionTime ?? metadata.creationTimestamp ?? '') || 0);
}

/**
 * Reads the variables from the first injected container that has them. Injection omits empty variables, so a missing
 * variable counts as empty.
 */
function variablesOf({ spec }: Pod): PodFacts['variables'] {
  const env = allContainers(spec).find((container) => container.env?.some(({ name }) => name === 'MTLS_MODE'))?.env;
  if (env === undefined) return {};
  return Object.fromEntries(
    runtimeVariables.map((name) => {
      const found = env.find((variable) => variable.name === name);
      return [name, found?.valueFrom === undefined ? (found?.value ?? '').replaceAll('$$', () => '$') : null];
    }),
  );
}
