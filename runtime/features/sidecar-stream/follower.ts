/** A pod that has connected to this holder of the Lease. It is kept without its stream until the pod is gone. */

import type { Topic } from '../../api/sidecar-stream.ts';
import type { Stream, StreamPod } from '../../engine/types.ts';
import type { Observed } from './observe.ts';

export interface Follower extends StreamPod {
  readonly level: number;
  readonly takesKeys?: boolean | undefined;
  stream: Stream | undefined;
  observed: Observed;
  /** For each topic that a change has not reached yet: the monotonic time at which the change was seen. */
  readonly changedMs: Partial<Record<Topic, number>>;
}
