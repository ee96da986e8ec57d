/** Explains from a pod's status why it is not ready, and what to do next. */

import type { ContainerStatus, Pod } from '../../api/kubernetes.ts';
import { containers, protectionGate } from '../../api/names.ts';
import { isGated } from '../scheduling-gate.ts';
import { crashOf, messageTail, settingOf } from './crash.ts';

/** Most severe first. */
export const podReasons = ['ImagePullFailed', 'NotStarted', 'CrashLooping', 'NotScheduled', 'NotReady'] as const;

export interface PodTrouble {
  readonly reason: (typeof podReasons)[number];
  /** Absent if the trouble concerns the whole pod. */
  readonly container?: string;
  /** A probe of that container fails. */
  readonly isOfProbe?: true;
  /**
   * Present if the failing probe belongs to the pod's only application container. Every open port then belongs to that
   * container.
   */
  readonly application?: { readonly ports: readonly number[]; readonly startedMs: number };
  /** The application listens only on ports that its container does not declare. */
  readonly isWrongPort?: true;
  /**
   * Present if the trouble may only be a slow first start. The value says whether a startup probe limits that start.
   */
  readonly starting?: 'startup-probe' | 'unlimited';
  /** A clause that says what is wrong. It follows "Pod NAME:" in the message. */
  readonly what: string;
  /** The cause as Kubernetes or the container reported it; may be empty. */
  readonly why: string;
  /** What the user should do, as a sentence. */
  readonly step: string;
  /** The epoch time from which the trouble is reported. Until then the pod may be starting normally. */
  readonly fromMs: number;
  /** For a pod that is running again after a crash, the epoch time until which the trouble is reported. */
  readonly untilMs?: number;
  /** The epoch time from which such a pod counts as serving, so that the trouble is only a note. */
  readonly servesFromMs?: number;
}

/** Returns the epoch time until which the trouble is an error. */
export function errorUntilMs({ untilMs = Infinity, servesFromMs = Infinity }: PodTrouble): number {
  return Math.min(untilMs, servesFromMs);
}

/** A new pod has this long to become ready before it is reported. */
const startMs = 60_000;
/** A pod that was ready has this long to recover, since a probe may fail once. */
const relapseMs = 10_000;

/**
 * Returns all of the pod's troubles regardless of their time window, most severe first. A ready pod has none, unless it
 * crashed recently.
 */
export function troublesOf(pod: Pod): readonly PodTrouble[] {
  if (isGated(pod.spec)) return [gated(pod)];
  const { initContainerStatuses = [], containerStatuses = [] } = pod.status ?? {};
  const found = [...initContainerStatuses, ...containerStatuses].flatMap((container) =>
    ofContainer(container, pod).map((trouble) => ({ ...trouble, container: container.name })),
  );
  const isExplained = found.some(({ untilMs }) => untilMs === undefined);
  return [...found, ...(isExplained ? [] : ofWholePod(pod))].sort(bySeverity);
}

function gated(pod: Pod): PodTrouble {
  return {
    reason: 'NotScheduled',
    what: `it waits at the scheduling gate ${protectionGate}`,
    why: 'the injection webhook did not see it',
    step: 'The operator replaces it as soon as the webhook works; rossoctl doctor checks the webhook.',
    fromMs: dueMs(pod),
  };
}

export function bySeverity(a: PodTrouble, b: PodTrouble): number {
  return podReasons.indexOf(a.reason) - podReasons.indexOf(b.reason);
}

const imageReasons: ReadonlySet<string> = new Set([
  'ErrImagePull',
  'ImagePullBackOff',
  'ErrImageNeverPull',
  'InvalidImageName',
  'ImageInspectError',
  'RegistryUnavailable',
  'SignatureValidationFailed',
]);

function ofContainer(container: ContainerStatus, pod: Pod): readonly PodTrouble[] {
  const { name, state = {} } = container;
  const { reason = '', message = '' } = state.waiting ?? {};
  if (imageReasons.has(reason)) {
    const image = settingOf(name) === undefined ? "the image's name" : 'the setting images';
    const step = `Correct ${image}, the pull secret or the connection to the registry. Kubernetes keeps retrying.`;
    const what = `the image of container ${name} cannot be pulled`;
    return [{ reason: 'ImagePullFailed', what, why: messageTail(message.replace(backOff, '')), step, fromMs: 0 }];
  }
  if (state.waiting !== undefined && !awaited.has(reason)) {
    const step = 'Create what is missing, or correct the pod template.';
    const what = `container ${name} cannot be created`;
    return [{ reason: 'NotStarted', what, why: messageTail(message), step, fromMs: 0 }];
  }
  const crash = crashOf(container, nameOf(pod));
  return [
    ...(crash === undefined ? [] : [{ reason: 'CrashLooping', fromMs: 0, ...crash } as const]),
    ...(container.ready || state.waiting !== undefined ? [] : [notReady(container, pod)]),
  ];
}

/** Matches `Back-off pulling image "x": ErrImagePull: `, which precedes the cause since Kubernetes 1.32. */
const backOff = /^Back-off pulling image "[^"]*"(?:: )?(?:\w+: )?/;
/** Waiting reasons that do not mean a failure to create the container. */
const awaited: ReadonlySet<string> = new Set(['', 'ContainerCreating', 'PodInitializing', 'CrashLoopBackOff']);

function notReady(container: ContainerStatus, pod: Pod): PodTrouble {
  const { name, state: { terminated } = {}, started } = container;
  const own = nameOf(pod);
  const isInitContainer =
    pod.spec.initContainers?.some((init) => init.name === name && init.restartPolicy !== 'Always') === true;
  const logs = `See its log: kubectl logs ${own} -c ${name}`;
  const probes = `See the probe's result: kubectl describe pod ${own}`;
  const common = { reason: 'NotReady', fromMs: dueMs(pod) } as const;
  if (terminated !== undefined) {
    return { ...common, what: `container ${name} has ended`, why: `exit code ${terminated.exitCode}`, step: logs };
  }
  const starting =
    container.restartCount > 0
      ? {}
      : ({ starting: started === false && !isInitContainer ? 'startup-probe' : 'unlimited' } as const);
  if (isInitContainer)
    return { ...common, ...starting, what: `init container ${name} has not ended yet`, why: '', step: logs };
  const why = started === false ? 'its startup probe has not succeeded yet' : 'its readiness probe fails';
  return {
    ...common,
    ...starting,
    ...asOnlyApplication(container, pod),
    what: `container ${name} runs and is not ready`,
    why,
    step: probes,
    isOfProbe: true,
  };
}

const injected: ReadonlySet<string> = new Set(Object.values(containers));

function asOnlyApplication({ name, state }: ContainerStatus, { spec }: Pod): Pick<PodTrouble, 'application'> {
  const sidecars = (spec.initContainers ?? []).filter(({ restartPolicy }) => restartPolicy === 'Always');
  const [only, ...others] = [...sidecars, ...spec.containers].filter((each) => !injected.has(each.name));
  if (only?.name !== name || only.ports === undefined || others.length > 0) return {};
  const ports = only.ports.map(({ containerPort }) => containerPort);
  return { application: { ports, startedMs: Date.parse(state?.running?.startedAt ?? '') || 0 } };
}

/** Returns the troubles that no container status explains. */
function ofWholePod(pod: Pod): readonly PodTrouble[] {
  const { conditions = [] } = pod.status ?? {};
  const stateOf = (type: string) => conditions.find((condition) => condition.type === type);
  const [ready, scheduled] = [stateOf('Ready'), stateOf('PodScheduled')];
  if (ready?.status === 'True') return [];
  const fromMs = dueMs(pod);
  const describe = `kubectl describe pod ${nameOf(pod)}`;
  if (scheduled?.status !== 'True') {
    const why =
      scheduled === undefined ? 'no scheduler has looked at it' : messageTail(withoutCounts(scheduled.message ?? ''));
    const step =
      scheduled === undefined
        ? 'That is usual for a moment; if it lasts, check the scheduler.'
        : 'Request fewer resources in the pod template, or add a node that fits.';
    return [{ reason: 'NotScheduled', what: 'it cannot be scheduled', why, step, fromMs }];
  }
  if (stateOf('ContainersReady')?.status !== 'True') {
    const step = `See what it waits for, such as a volume or its network: ${describe}`;
    return [
      {
        reason: 'NotStarted',
        what: 'its containers are not created yet',
        why: '',
        step,
        fromMs,
        starting: 'unlimited',
      },
    ];
  }
  const why =
    ready?.reason === 'ReadinessGatesNotReady' ? messageTail(ready.message ?? '') : 'its node does not answer';
  const what = 'its containers are ready, but the pod is not';
  return [{ reason: 'NotReady', what, why, step: `See its conditions and its node: ${describe}`, fromMs }];
}

/**
 * Reduces the scheduler's message to its causes, because the counts change with every node that comes or goes. For
 * example, `0/3 nodes are available: 3 Insufficient cpu. preemption: …` becomes `Insufficient cpu`.
 */
function withoutCounts(message: string): string {
  const [, causes] = /^0\/\d+ nodes are available: (.*?)(?:\.(?: .*)?)?$/s.exec(message) ?? [];
  if (causes === undefined) return message;
  return causes
    .split(/, (?=\d+ )/)
    .map((cause) => cause.replace(/^\d+ /, ''))
    .sort()
    .join(', ');
}

/** Returns the epoch time from which an unready pod is reported. */
function dueMs({ metadata, status }: Pod): number {
  const ready = status?.conditions?.find(({ type }) => type === 'Ready');
  const sinceMs = Date.parse(ready?.lastTransitionTime ?? '') || 0;
  return Math.max((Date.parse(metadata.creationTimestamp ?? '') || 0) + startMs, sinceMs + relapseMs);
}

/** Formats the pod's name and namespace as arguments for kubectl. */
export function nameOf({ metadata: { namespace = '', name = '' } }: Pod): string {
  return `${name} -n ${namespace}`;
}
