/**
 * Extracts a snapshot of one agent from the objects of its namespace: its AgentRuntime, workload, pods and troubles.
 * `verdict.ts` decides from that snapshot whether the agent is ready.
 */

import type { AgentRuntime } from '../../runtime/api/agent-runtime.ts';
import type { Pod } from '../../runtime/api/kubernetes.ts';
import type { Trouble } from '../../runtime/diagnosis/agent-state.ts';
import { agentJudge, type ClusterView, podsByRuntime } from '../../runtime/diagnosis/agent-states.ts';
import { member } from '../../runtime/encoding/json.ts';
import type { Fields, models } from '../../runtime/encoding/wire.ts';
import type { KubeObject } from '../../runtime/engine/types.ts';
import { severityOf } from '../../runtime/features/agent-runtime/conditions/healthy.ts';
import { controllerUid } from '../../runtime/workload/owner.ts';
import { isRunning } from '../../runtime/workload/pods.ts';

/** An event of the kubelet, the scheduler or an autoscaler. */
export type PodEvent = KubeObject & Partial<Fields<models.CoreV1Event, 'involvedObject' | 'reason' | 'message'>>;

export interface NamespaceView extends ClusterView {
  /** False if the user may read only AgentRuntimes and workloads. */
  readonly hasPods: boolean;
  /** Read only while a pod is pending. */
  readonly events: readonly PodEvent[];
  /** Whether the bundled Keycloak is known to have been ready for a while. */
  readonly isKeycloakUp?: boolean;
}

export interface AgentSnapshot extends Pick<NamespaceView, 'events' | 'isKeycloakUp'> {
  readonly runtime: AgentRuntime;
  readonly workload: KubeObject | undefined;
  /** What `rossoctl status` lists for the agent, most severe first. */
  readonly troubles: readonly Trouble[];
  /** The pods of the current template. Undefined if pods cannot be read. */
  readonly pods: readonly Pod[] | undefined;
  /** The pods of earlier templates. */
  readonly replaced: readonly Pod[];
}

/** Returns a function that finds an agent by the name of its AgentRuntime. */
export function snapshotsOf(view: NamespaceView, now: Date): (name: string) => AgentSnapshot | undefined {
  const podsOf = podsByRuntime(view);
  const judge = agentJudge(view, podsOf, now);
  const runtimes = new Map(view.runtimes.map((runtime) => [runtime.metadata.name, runtime]));
  const workloads = new Map(view.workloads.map((each) => [`${each.kind}/${each.metadata.name}`, each]));
  return (name) => {
    const runtime = runtimes.get(name);
    if (runtime === undefined) return undefined;
    const workload = workloads.get(`${runtime.spec.targetRef.kind}/${runtime.spec.targetRef.name}`);
    const { events, isKeycloakUp = false } = view;
    if (!view.hasPods) return { runtime, workload, troubles: reported(runtime), pods: undefined, replaced: [], events };
    const running = (podsOf.get(runtime) ?? []).filter(isRunning);
    const pods = running.filter(isOfCurrentTemplate(workload, view.between));
    const replaced = running.filter((pod) => !pods.includes(pod));
    return { runtime, workload, troubles: judge(runtime, []).troubles, pods, replaced, events, isKeycloakUp };
  };
}

/** Returns the troubles in the AgentRuntime's conditions, for a user who may not read pods. */
function reported({ status }: AgentRuntime): readonly Trouble[] {
  return (status?.conditions ?? []).flatMap((condition) => {
    const { type, reason, message } = condition;
    const severity = type === 'Healthy' ? undefined : severityOf(condition);
    return severity === undefined ? [] : [{ severity, type, reason, message }];
  });
}

const revisionOf = ({ metadata }: KubeObject) => Number(metadata.annotations?.['deployment.kubernetes.io/revision']);

/**
 * Returns a test for pods of the current template. An old, broken pod stays until its replacement is ready, and must
 * not fail the fix.
 */
function isOfCurrentTemplate(workload: KubeObject | undefined, between: readonly KubeObject[]): (pod: Pod) => boolean {
  if (workload?.kind === 'StatefulSet') {
    const revision = member(workload, 'status', 'updateRevision');
    return ({ metadata }) => metadata.labels?.['controller-revision-hash'] === revision;
  }
  if (workload?.kind !== 'Deployment') return () => true;
  const [newest] = between
    .filter((set) => controllerUid(set)[0] === workload.metadata.uid)
    .sort((a, b) => revisionOf(b) - revisionOf(a));
  return (pod) => controllerUid(pod)[0] === newest?.metadata.uid;
}
