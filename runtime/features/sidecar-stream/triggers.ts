/** Subscribes to the cache, and marks the connected pods whose documents may be different after each change. */

import type { AgentRuntime } from '../../api/agent-runtime.ts';
import type { Pod } from '../../api/kubernetes.ts';
import { annotations } from '../../api/names.ts';
import type { ConfigWatches } from '../../config/read.ts';
import type { Change, TaskContext } from '../../engine/types.ts';
import { controllerUid } from '../../workload/owner.ts';
import { isSame, namespaceOf, versionsOf } from '../../workload/trigger.ts';
import { agentRuntimes, enrolledPods, enrolledReplicaSets } from '../../workload/watches.ts';
import type { Follower } from './fan-out.ts';
import type { Followers } from './followers.ts';
import { jobs } from './observe.ts';
import { inputsOfAllTopics, type RuntimeSelector, type TopicInput } from './topics.ts';

export interface TriggerOptions {
  readonly watches: ConfigWatches;
  readonly followers: Pick<Followers, 'of' | 'in' | 'forget'>;
  readonly mark: (followers: readonly Follower[]) => void;
  /**
   * Called with the `NAMESPACE/NAME` and new resourceVersion of a changed ConfigMap. The version is undefined if it was
   * deleted.
   */
  readonly onSource: (name: string, resourceVersion: string | undefined) => void;
}

/** Returns the functions that unsubscribe. */
export function subscribeAll(context: TaskContext, options: TriggerOptions): readonly (() => void)[] {
  const { reader, subscribe } = context;
  const { watches, followers, mark, onSource } = options;

  const subscribeInput = (input: TopicInput): (() => void) =>
    subscribe(input.watch, (change) => {
      const affected = selectFollowers(followers, input.affected(change, reader));
      if (input.watch.kind.kind === 'ConfigMap') {
        const { namespace, name } = (change.now ?? change.old)?.metadata ?? {};
        onSource(`${namespace}/${name}`, change.now?.metadata.resourceVersion);
      }
      mark(affected);
    });

  const markAny = (affected: readonly Follower[]): void => {
    if (affected.length > 0) mark(affected);
  };

  /** When a ReplicaSet or Job gets another owner, for example by adoption, its pods may belong to another workload. */
  const onOwnerChange = (change: Change): void => {
    if (change.old === undefined || change.now === undefined || isSame(change, controllerUid)) return;
    markAny(followers.in(namespaceOf(change)));
  };

  return [
    ...inputsOfAllTopics(watches).map(subscribeInput),
    subscribe(agentRuntimes, (change) => {
      if (isSame(change, runtimeFields)) return;
      // Mark the pods of every AgentRuntime with the same target, because another of them may now take precedence.
      const targets = versionsOf(change).map(({ spec }) => spec?.targetRef?.name);
      const inNamespace = followers.in(namespaceOf(change));
      markAny(inNamespace.filter(({ observed }) => targets.includes(observed.runtime.spec.targetRef.name)));
    }),
    subscribe(enrolledPods, (change) => {
      const follower = followers.of(change.old?.metadata.uid ?? '');
      if (follower === undefined) return;
      if (change.now?.metadata.uid !== follower.uid) followers.forget(follower);
      else if (!isSame(change, podFields)) mark([follower]);
    }),
    ...[enrolledReplicaSets, ...jobs].map((watch) => subscribe(watch, onOwnerChange)),
    // A watch that becomes readable but has no objects reports no change, so refresh all pods whenever the state of a
    // watch changes.
    context.onWatchState(() => markAny(followers.in())),
  ];
}

function selectFollowers(followers: Pick<Followers, 'in'>, selectors: readonly RuntimeSelector[]): readonly Follower[] {
  return [...Map.groupBy(selectors, ({ namespace }) => namespace)].flatMap(([namespace, group]) => {
    const names = new Set(group.map(({ name }) => name));
    const candidates = followers.in(namespace);
    return names.has(undefined)
      ? candidates
      : candidates.filter(({ observed }) => names.has(observed.runtime.metadata.name));
  });
}

function runtimeFields({ metadata, status }: AgentRuntime): unknown {
  return [metadata.uid, metadata.generation, metadata.deletionTimestamp, status?.identity?.loginScope];
}

function podFields(pod: Pod): unknown {
  return [controllerUid(pod), pod.metadata.annotations?.[annotations.settings]];
}
