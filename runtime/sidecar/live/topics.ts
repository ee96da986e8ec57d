/**
 * The sidecar's table of the stream's topics. A row says how the state of a topic is restored when the container starts, and which
 * handler applies new documents. The operator has the matching table in `runtime/features/sidecar-stream/topics.ts`.
 */

import type { Topic, TopicBodies } from '../../api/sidecar-stream.ts';
import type { Log } from '../../process/types.ts';
import type { Environment } from '../environment.ts';
import { type SettingsParts, settingsHandler } from './apply.ts';
import type { Saved } from './files.ts';
import type { ByTopic, TopicHandler } from './handler.ts';
import { type QuarantineParts, type QuarantineState, quarantineAtStart, quarantineHandler } from './quarantine.ts';
import { type SettingsState, settingsAtStart } from './start.ts';

/** Everything that the operator can change in a running sidecar. Each member is written only by the handler of its topic. */
export type PodState = SettingsState & QuarantineState;

type HandlerParts = SettingsParts & QuarantineParts;

interface TopicRow<Body> {
  readonly restore: (env: Environment, saved: Saved, log: Log) => Partial<PodState>;
  readonly createHandler: (parts: HandlerParts) => TopicHandler<Body>;
}

const topicTable: { readonly [T in Topic]: TopicRow<TopicBodies[T]> } = {
  settings: {
    restore: (env, saved, log) => ({ inForce: settingsAtStart(env, saved, log) }),
    createHandler: settingsHandler,
  },
  quarantine: {
    restore: (env, saved) => ({ quarantine: quarantineAtStart(env, saved) }),
    createHandler: quarantineHandler,
  },
};

/** Returns the state that the previous container saved, or else that of the environment. Throws `SIDECAR_SETTINGS_INVALID`. */
export function restoreState(env: Environment, saved: Saved, log: Log): PodState {
  return Object.assign({}, ...Object.values(topicTable).map(({ restore }) => restore(env, saved, log))) as PodState;
}

export function createHandlers(parts: HandlerParts): ByTopic {
  const handlers = Object.entries(topicTable).map(([topic, { createHandler }]) => [topic, createHandler(parts)]);
  return Object.fromEntries(handlers) as ByTopic;
}
