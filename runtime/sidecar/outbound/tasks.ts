/**
 * Lets a long task keep acting for its user after the caller's token has expired (`identity.taskMinutes`). For each
 * token that it accepts, the sidecar gets its own token for the same user and keeps renewing it. The application only
 * ever sees the caller's token. When it sends that token in an outbound call, the sidecar exchanges the renewed token
 * instead.
 */

import type { TokenSpec } from '../../oauth/token-request.ts';
import type { Clock } from '../../process/clock.ts';
import type { Metrics } from '../../process/metrics.ts';
import type { Decide } from '../decision.ts';
import { andThen } from './and-then.ts';
import type { HeldTokens, Renew } from './renewal.ts';
import { createSubjectOf, type Subject } from './subject.ts';

export interface TasksOptions {
  readonly renew: Renew;
  readonly clock: Clock;
  readonly metrics: Metrics;
  /** How many callers' tokens are kept at once. Default 2,000. */
  readonly maxTasks?: number;
}

/**
 * Why the sidecar has no valid token for a task: the time limit has passed, the user's session has ended, or the
 * renewal failed.
 */
export type TaskEnd = 'limit' | 'session' | 'not-renewed';

export interface Tasks {
  /** Sets how long after its last inbound call a token is renewed. With 0, all held tokens are dropped. */
  setLimit(minutes: number): void;
  /** Records that an inbound call with this token was accepted. */
  accepted(subject: Subject): void;
  /**
   * Returns the token to exchange in place of the caller's, or why there is none. Returns undefined if the caller's
   * token is unknown.
   */
  readonly tokenFor: (digest: string) => NonNullable<TokenSpec['subject']> | { readonly ended: TaskEnd } | undefined;
  stop(): void;
}

interface Task {
  readonly user: string;
  /** The time of the last inbound call with this token, on the monotonic clock. */
  lastCallMs: number;
  /** The caller's own token until the first renewal. Dropped when the task ends. */
  held: HeldTokens | { readonly ended: TaskEnd };
  cancelTimer: () => void;
}

/** After a failure, renewal is tried again this soon, or sooner if the token lives only for seconds. */
const retryMs = 10_000;
const minDelayMs = 1_000;

export function createTasks({ renew, clock, metrics, maxTasks = 2_000 }: TasksOptions): Tasks {
  /** The tasks, keyed by the digest of the caller's token and ordered by their last inbound call. */
  const tasks = new Map<string, Task>();
  let limitMs = 0;
  const renewals = metrics.counter<'result'>({
    name: 'rossoctl_sidecar_task_renewals_total',
    help: 'Renewals of the tokens that are held for long tasks, by result: renewed, ended, failed, or evicted for lack of room.',
    labels: ['result'],
  });

  const isOverLimit = (task: Task): boolean => clock.monotonicMs() >= task.lastCallMs + limitMs;

  function forget(digest: string): void {
    tasks.get(digest)?.cancelTimer();
    tasks.delete(digest);
  }

  async function keepRenewing(digest: string, task: Task): Promise<void> {
    if ('ended' in task.held) return;
    if (isOverLimit(task)) {
      task.held = { ended: 'limit' };
      return;
    }
    const result = await renew(task.held);
    if (tasks.get(digest) !== task) return;
    renewals.inc({ result: result.kind });
    if (result.kind === 'ended') {
      task.held = { ended: task.held.isRenewed ? 'session' : 'not-renewed' };
      return;
    }
    if (result.kind === 'renewed') task.held = result.held;
    const halfLifeMs = (task.held.access.expiresAtMs - clock.now().getTime()) / 2;
    const retryInMs = halfLifeMs > 0 ? Math.min(retryMs, halfLifeMs) : retryMs;
    const delayMs = result.kind === 'renewed' ? result.renewInMs : retryInMs;
    task.cancelTimer = clock.after(Math.max(minDelayMs, delayMs), () => void keepRenewing(digest, task));
  }

  function makeRoom(): void {
    const ended = [...tasks].find(([, task]) => 'ended' in task.held);
    if (ended === undefined) renewals.inc({ result: 'evicted' });
    forget(ended?.[0] ?? oldestOfBusiestUser(tasks));
  }

  function stop(): void {
    limitMs = 0;
    for (const digest of tasks.keys()) forget(digest);
  }

  return {
    stop,
    setLimit: (minutes) => {
      if (minutes === 0) stop();
      limitMs = minutes * 60_000;
    },
    accepted: ({ digest, token, claimed }) => {
      if (limitMs === 0) return;
      const known = tasks.get(digest);
      tasks.delete(digest);
      // A token that outlives the limit can begin another task. One that the identity provider has refused stays refused.
      if (known !== undefined && !('ended' in known.held && known.held.ended === 'limit')) {
        known.lastCallMs = clock.monotonicMs();
        tasks.set(digest, known);
        return;
      }
      if (tasks.size >= maxTasks) makeRoom();
      const task: Task = {
        user: claimed.user?.hash ?? claimed.client ?? '',
        lastCallMs: clock.monotonicMs(),
        held: { access: token, refreshToken: undefined, isRenewed: false },
        cancelTimer: () => undefined,
      };
      tasks.set(digest, task);
      void keepRenewing(digest, task);
    },
    tokenFor: (digest) => {
      const task = tasks.get(digest);
      if (task === undefined) return undefined;
      if ('ended' in task.held) return task.held;
      if (isOverLimit(task)) return { ended: 'limit' };
      const { access } = task.held;
      return access.expiresAtMs > clock.now().getTime() ? access : { ended: 'not-renewed' };
    },
  };
}

/**
 * Picks the task to evict. It belongs to the user with the most tasks, so a user who sends many tokens only evicts
 * their own.
 */
function oldestOfBusiestUser(tasks: ReadonlyMap<string, Task>): string {
  const byUser = Map.groupBy(tasks, ([, task]) => task.user);
  const busiest = [...byUser.values()].reduce((largest, each) => (each.length > largest.length ? each : largest));
  return busiest[0]?.[0] ?? '';
}

/** Wraps the inbound rules, so that `tasks` is told about every token that they accept. */
export function withTasks(inbound: Decide, tasks: Pick<Tasks, 'accepted'>, issuer: string): Decide {
  const subjectOf = createSubjectOf([issuer]);
  return (head, signal) =>
    andThen(inbound(head, signal), (decision) => {
      const digest = decision.kind === 'pass' ? decision.facts?.tokenDigest : undefined;
      const subject = digest === undefined ? undefined : subjectOf(head.values('authorization')[0]);
      if (subject !== undefined && subject.digest === digest) tasks.accepted(subject);
      return decision;
    });
}
