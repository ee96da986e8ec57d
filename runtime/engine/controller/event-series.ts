/** Builds `events.k8s.io/v1` events and decides when a repeated event is written again. */

import { createHash } from 'node:crypto';
import type { KubeEvent, KubeObject, ObjectRef } from '../types.ts';
import { leaseTime } from './lease-record.ts';

/** Something that happened to an object, seen by a controller. */
export interface EventInput {
  readonly event: KubeEvent;
  readonly regarding: ObjectRef;
  readonly controller: string;
}

/** The API server rejects notes with more bytes than this. */
const longestNote = 1024;
/** An ongoing series is written again after this interval. */
const refreshMs = 30 * 60_000;
/** A series ends after this long without an occurrence; the next one starts a new event. */
export const finishedMs = 6 * 60_000;

/** One event and how often it has happened. */
export interface Series {
  readonly input: EventInput;
  /** The name of the Event object. */
  readonly name: string;
  count: number;
  /** Time of the last occurrence. */
  last: Date;
  lastMs: number;
  /** The count and the monotonic time of the last write. Both are 0 before the first write. */
  writtenCount: number;
  writtenMs: number;
}

/** Occurrences with the same key form one series. A different note makes a different event. */
export function seriesKey({ event, regarding, controller }: EventInput): string {
  const { kind, namespace, name, uid } = regarding;
  return [event.type, event.action, event.reason, event.note, controller, kind.kind, namespace, name, uid].join('\0');
}

export function objectText({ kind, namespace, name, uid }: ObjectRef): string {
  return [kind.apiVersion, kind.kind, namespace, name, uid].join('\0');
}

export function startSeries(input: EventInput, now: Date, nowMs: number): Series {
  const digest = createHash('sha256')
    .update(`${seriesKey(input)}\0${now.getTime()}\0${nowMs}`)
    .digest('hex');
  const name = `${input.regarding.name.slice(0, 230)}.${digest.slice(0, 16)}`;
  return { input, name, count: 1, last: now, lastMs: nowMs, writtenCount: 0, writtenMs: 0 };
}

/** The first two occurrences are written. After that the count grows in memory and is written every half hour. */
export function isDue(series: Series, nowMs: number): boolean {
  if (series.count === series.writtenCount) return false;
  return series.writtenCount < 2 || nowMs - series.writtenMs >= refreshMs;
}

export function isFinished(series: Series, nowMs: number): boolean {
  return nowMs - series.lastMs >= finishedMs;
}

/** Truncates a note to the API server's limit without splitting a character. */
export function fittingNote(note: string): string {
  if (Buffer.byteLength(note) <= longestNote) return note;
  let cut = note.slice(0, longestNote - 3);
  while (Buffer.byteLength(cut) > longestNote - 3) cut = cut.slice(0, -1);
  return `${cut.replace(/[\uD800-\uDBFF]$/, '')}…`;
}

/** Builds the Event object to create. Events about cluster-scoped objects go into the namespace `default`. */
export function eventObject(series: Series, instance: string): KubeObject & Readonly<Record<string, unknown>> {
  const { event, regarding, controller } = series.input;
  const { kind, namespace, name, uid } = regarding;
  return {
    apiVersion: 'events.k8s.io/v1',
    kind: 'Event',
    metadata: { name: series.name, namespace: namespace ?? 'default' },
    eventTime: leaseTime(series.last),
    type: event.type,
    reason: event.reason.slice(0, 128),
    action: event.action.slice(0, 128),
    note: fittingNote(event.note),
    reportingController: controller,
    reportingInstance: instance.slice(0, 128),
    regarding: { apiVersion: kind.apiVersion, kind: kind.kind, namespace, name, uid },
    ...(series.count > 1 ? seriesField(series) : {}),
  };
}

/** Returns the part of the Event that changes with each repetition. */
export function seriesField({ count, last }: Series): Readonly<Record<string, unknown>> {
  return { series: { count, lastObservedTime: leaseTime(last) } };
}
