/** Finds out whether the bundled Keycloak is ready, and if it is not, whether waiting will help. */

import { bundledKeycloak, keycloakPodLabels, realmStatus } from '../../api/bundled-keycloak.ts';
import { kinds } from '../../api/kinds.ts';
import type { Deployment, Pod } from '../../api/kubernetes.ts';
import { keyText } from '../../encoding/object-key.ts';
import type { LiveReader } from '../../engine/types.ts';
import { sentence } from '../../features/agent-runtime/conditions/pods-ready.ts';
import { isRunning } from '../../workload/pods.ts';
import { troublesOf } from '../../workload/readiness/pod-trouble.ts';
import { selectorText } from '../../workload/selector.ts';
import { ifForbidden } from '../cluster/connection.ts';
import { claimProblem } from './storage.ts';

export interface KeycloakState {
  /** `stuck` means that Keycloak will not become ready until someone acts. */
  readonly state: 'ready' | 'starting' | 'stuck';
  /** An explanation in whole sentences. If Keycloak is ready, this describes a problem with its realm or is empty. */
  readonly message: string;
}

/**
 * Returns undefined if the install has no bundled Keycloak. The user needs `get` on its Deployment, and further
 * permissions give a more exact message.
 */
export async function readKeycloakState(reader: LiveReader, namespace: string): Promise<KeycloakState | undefined> {
  const deployment = await reader.get(kinds.deployment, { namespace, name: bundledKeycloak.name });
  if (deployment === undefined) return undefined;
  const status = await reader.get(kinds.configMap, { namespace, name: realmStatus.name }).catch(ifForbidden(undefined));
  const problem = status?.data?.[realmStatus.problem] ?? '';
  if ((deployment.status?.readyReplicas ?? 0) > 0) return { state: 'ready', message: problem };
  const labels = selectorText({ matchLabels: keycloakPodLabels });
  const pods = (await reader.list(kinds.pod, { namespace, labels }).catch(ifForbidden([]))).filter(isRunning);
  const obstacle = (await claimProblem(reader, namespace)) ?? obstacleOf(deployment, pods, problem);
  if (obstacle !== undefined) return { state: 'stuck', message: obstacle };
  return { state: 'starting', message: progressOf(pods) };
}

function obstacleOf({ spec, status, metadata }: Deployment, pods: readonly Pod[], problem: string): string | undefined {
  if (spec.replicas === 0) return `Deployment ${keyText(metadata)} is scaled to 0; scale it up.`;
  const refusal = status?.conditions?.find(({ type, status: is }) => type === 'ReplicaFailure' && is === 'True');
  if (refusal !== undefined) return `Keycloak's pod is refused: ${refusal.message}`;
  // The realm's problem may have been recorded by an earlier pod, so it counts only while a server is running.
  if (problem !== '' && pods.some(isServerReady)) return problem;
  // A trouble with a grace period can be part of a slow start, and one with an end time belongs to a container that
  // runs again.
  const [found] = troubled(pods).filter(({ trouble }) => trouble.fromMs === 0 && trouble.untilMs === undefined);
  if (found === undefined) return undefined;
  const { trouble } = found;
  const isServerImage = trouble.reason === 'ImagePullFailed' && trouble.container === 'keycloak';
  const step = isServerImage
    ? 'If the cluster cannot reach that registry, set keycloak.image to a copy.'
    : trouble.step;
  return sentence({ ...found, trouble: { ...trouble, step } });
}

function progressOf(pods: readonly Pod[]): string {
  if (pods.some(isServerReady)) return 'Keycloak is preparing the realm.';
  const unscheduled = troubled(pods).find(({ trouble }) => trouble.reason === 'NotScheduled');
  if (unscheduled !== undefined) return `Keycloak's pod has no node or no volume yet: ${unscheduled.trouble.why}.`;
  const late = troubled(pods).find(({ trouble }) => trouble.reason === 'NotStarted' && trouble.fromMs < Date.now());
  if (late !== undefined && pods.every(({ status }) => status?.phase === 'Pending')) return sentence(late);
  return 'Keycloak is starting, which takes a minute or more the first time.';
}

function troubled(pods: readonly Pod[]) {
  return pods.flatMap((pod) => troublesOf(pod).map((trouble) => ({ pod: pod.metadata.name ?? '', trouble })));
}

function isServerReady({ status }: Pod): boolean {
  return status?.containerStatuses?.some(({ name, ready }) => name === 'keycloak' && ready) ?? false;
}
