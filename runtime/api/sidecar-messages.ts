/**
 * Parses and validates the messages on the stream between a sidecar and the operator. Unknown members, topics and kinds
 * of message are ignored, so that the two ends can be of different releases.
 */

import { isObject, type JsonRecord, member } from '../encoding/json.ts';
import { plainText } from '../encoding/plain-text.ts';
import {
  type HandedKeys,
  type Hello,
  type Topic,
  type TopicAnswer,
  type TopicBodies,
  topics,
} from './sidecar-stream.ts';

const maxSentenceLength = 300;

const isVersion = (value: unknown): value is string => typeof value === 'string' && /^[0-9a-f]{16}$/.test(value);

const topicOf = (message: unknown): Topic | undefined => topics.find((topic) => topic === member(message, 'topic'));

/** Returns undefined if the message is malformed. */
export function readHello({ release, level, has, takesKeys }: JsonRecord): Hello | undefined {
  if (typeof release !== 'string' || typeof level !== 'number' || !isObject(has)) return undefined;
  const named = topics.filter((topic) => has[topic] !== undefined).map((topic) => [topic, has[topic]] as const);
  if (!Number.isInteger(level) || level < 1 || !named.every(([, version]) => isVersion(version))) return undefined;
  return {
    release: plainText(release, 64),
    level,
    has: Object.fromEntries(named),
    ...(takesKeys === true && { takesKeys }),
  };
}

/**
 * Returns undefined unless the message is an answer about a known topic. Text from the pod is untrusted, so it is
 * sanitised and truncated.
 */
export function readAnswer(message: unknown): TopicAnswer | undefined {
  const topic = topicOf(message);
  if (topic === undefined || !isObject(message)) return undefined;
  const { version, has, outcome, fault } = message;
  if (!isVersion(version) || !isVersion(has)) return undefined;
  if (outcome === 'in-force') return { topic, version, has, outcome };
  if (outcome !== 'waiting' && outcome !== 'refused') return undefined;
  const [setting, sentence] = [member(fault, 'setting'), member(fault, 'sentence')];
  const isVariable = typeof setting === 'string' && /^[A-Z][A-Z0-9_]{0,63}$/.test(setting);
  const said = typeof sentence === 'string' ? plainText(sentence, maxSentenceLength) : '';
  const cleaned = { setting: isVariable ? setting : undefined, sentence: said || 'the pod gives no reason' };
  return { topic, version, has, outcome, fault: cleaned };
}

/** One version of a topic, as the operator sends it. `body` has not been validated yet; see `isBodyOf`. */
export interface Document {
  readonly topic: Topic;
  readonly version: string;
  readonly body: unknown;
}

/** Returns undefined unless the message is a document of a known topic. */
export function readDocument(message: unknown): Document | undefined {
  const [topic, version] = [topicOf(message), member(message, 'version')];
  return topic !== undefined && isVersion(version) ? { topic, version, body: member(message, 'body') } : undefined;
}

/** Parses a message with the issuer's keys, without validating the key set. Returns undefined for any other message. */
export function readHandedKeys(message: unknown): HandedKeys | undefined {
  const [source, keySet, ageMs] = ['source', 'keySet', 'ageMs'].map((name) => member(message, 'issuerKeys', name));
  const isWhole = typeof source === 'string' && typeof keySet === 'string' && typeof ageMs === 'number';
  return isWhole ? { source, keySet, ageMs } : undefined;
}

/**
 * Validates the body of each topic. A missing quarantine body is invalid, because treating it as null would release the
 * agent.
 */
export const isBodyOf: { readonly [T in Topic]: (body: unknown) => body is TopicBodies[T] } = {
  quarantine: (body): body is TopicBodies['quarantine'] => body === null || typeof member(body, 'reason') === 'string',
  settings: (body): body is TopicBodies['settings'] =>
    isObject(body) && Object.values(body).every((value) => typeof value === 'string'),
};

/** Parses the message with which the operator refuses a connection. Returns undefined for any other message. */
export function readRefusal(message: unknown): { readonly cause: string; readonly sentence: string } | undefined {
  const refused = member(message, 'refused');
  if (!isObject(refused)) return undefined;
  const text = (value: unknown): string => (typeof value === 'string' ? plainText(value, maxSentenceLength) : '');
  return { cause: text(refused['cause']), sentence: text(refused['sentence']) };
}
