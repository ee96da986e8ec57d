/** Detects a crash-looping container and describes its last exit. */

import type { ContainerState, ContainerStatus } from '../../api/kubernetes.ts';
import { containers } from '../../api/names.ts';
import { plainText } from '../../encoding/plain-text.ts';

/** The parts of a message about a crash loop. They have the same meaning as in `PodTrouble`. */
export interface Crash {
  readonly what: string;
  readonly why: string;
  readonly step: string;
  /**
   * Set while the container is running again. It counts as recovered at this epoch time, when it has run twice as long
   * as it did last time.
   */
  readonly untilMs?: number;
  /**
   * Set while the container is ready. From this epoch time on, the crash is only a note, because it no longer affects
   * callers.
   */
  readonly servesFromMs?: number;
}

/** A container that has run this long counts as serving, even though it may crash again. */
const servingMs = 45_000;

/** An exit after a longer run is not part of a crash loop. Kubernetes also resets its back-off after this time. */
const maxLoopRunMs = 600_000;

/** `pod` is the pod's name and namespace as arguments for kubectl. */
export function crashOf(container: ContainerStatus, pod: string): Crash | undefined {
  const last = endInLoop(container);
  if (last === undefined) return undefined;
  const { name, state: { running } = {} } = container;
  const what =
    container.ready && running?.startedAt !== undefined
      ? `container ${name} has been running since ${running.startedAt}, but crashed repeatedly before that`
      : `container ${name} keeps crashing`;
  const until = recoveryOf(container, last);
  const setting = settingOf(name);
  const shortage = memoryShortage(last, setting !== undefined);
  if (shortage !== undefined) {
    const why = `it needs more memory than its limit allows (${shortage})`;
    return { what, why, step: `Raise ${limitOf(name)}.`, ...until };
  }
  const step = `See the log of its last run: kubectl logs ${pod} -c ${name} --previous`;
  return { what, why: exitSummary(last, setting !== undefined), step, ...until };
}

function recoveryOf({ ready, state }: ContainerStatus, last: Terminated): Pick<Crash, 'untilMs' | 'servesFromMs'> {
  if (state?.running === undefined) return {};
  const startedMs = Date.parse(state.running.startedAt ?? '') || 0;
  return { untilMs: startedMs + 2 * runMs(last), ...(ready && { servesFromMs: startedMs + servingMs }) };
}

/** Node's heap is a share of the container's limit. When it is full, Node says so, prints a native stack trace and aborts. */
function memoryShortage({ reason, message = '' }: Terminated, isOurs: boolean): string | undefined {
  if (reason === 'OOMKilled') return reason;
  return isOurs && /heap out of memory|OOMErrorHandler/.test(message) ? 'Node ran out of heap' : undefined;
}

function limitOf(container: string): string {
  const setting = settingOf(container);
  if (setting === undefined) return 'its resources.limits.memory';
  const own = container === containers.envoyProxy ? ', or sidecarResources of the AgentRuntime' : '';
  return `resources.${setting} of the configuration${own}`;
}

/**
 * Returns the container's last exit if it is in a crash loop. A first exit does not count, because many applications
 * exit while a dependency is not ready.
 */
function endInLoop({ ready, restartCount, state = {}, lastState }: ContainerStatus): Terminated | undefined {
  const isHeldBack = state.waiting?.reason === 'CrashLoopBackOff';
  const isDone = state.terminated !== undefined && ready;
  const last = state.terminated ?? lastState?.terminated;
  if (last === undefined || isDone || (!isHeldBack && restartCount < 2)) return undefined;
  return runMs(last) > maxLoopRunMs ? undefined : last;
}

/** Returns an injected container's key in the configuration, or undefined for an application container. */
export function settingOf(container: string): string | undefined {
  return Object.entries(containers).find(([, name]) => name === container)?.[0];
}

type Terminated = NonNullable<ContainerState['terminated']>;

/** A container that never ran reports a start time in 1970. */
function runMs({ startedAt = '', finishedAt = '' }: Terminated): number {
  const begunMs = Date.parse(startedAt);
  return begunMs > 0 ? Math.max(0, Date.parse(finishedAt) - begunMs) || 0 : 0;
}

/**
 * An application's termination message is never copied to the status. Only our own containers' messages and the
 * kubelet's reason for a failed start are.
 */
function exitSummary({ exitCode, reason, message = '' }: Terminated, isOurs: boolean): string {
  const detail = isOurs ? lastLine(message) : reason === 'StartError' ? message : '';
  return `exit code ${exitCode}${detail === '' ? '' : `, ${messageTail(detail)}`}`;
}

const maxTailLength = 300;

/** Reduces the text to one line without a full stop. A long text keeps its end, where the cause is. */
export function messageTail(text: string): string {
  const line = plainText(text, 4 * maxTailLength).replace(/\.$/, '');
  return line.length <= maxTailLength ? line : `…${line.slice(1 - maxTailLength).toWellFormed()}`;
}

/** Extracts the message and the error or reason from the last line of a log tail. */
function lastLine(text: string): string {
  const line = text.trimEnd().split('\n').at(-1) ?? '';
  const parts = [/"msg":"((?:[^"\\]|\\.)*)"/, /"(?:reason|message)":"((?:[^"\\]|\\.)*)"/].flatMap(
    (member) => member.exec(line)?.[1]?.replaceAll(/\\(.)/g, '$1') ?? [],
  );
  return parts.length === 0 ? line : parts.join(': ');
}
