/** Names the differences between a message with and without the sidecar, in the words of the list in `docs/reference/enrolment.md`. */

import { isDeepStrictEqual } from 'node:util';
import type { Field } from './wire.ts';

/** A request as the server saw it, or a response as the client saw it. Each client reports the parts that it knows. */
export interface Message {
  readonly method?: string;
  readonly path?: string;
  readonly version?: string;
  readonly peer?: string;
  /** The heads of 1xx responses. */
  readonly interim?: readonly string[];
  readonly status?: number;
  readonly reason?: string;
  readonly headers?: readonly Field[];
  readonly body?: string;
  readonly trailers?: readonly Field[];
  readonly error?: string;
}

export interface Difference {
  readonly what: string;
  readonly change: string;
  /** The values without and with the sidecar. */
  readonly values: readonly [unknown, unknown];
}

const parts = ['method', 'path', 'version', 'peer', 'interim', 'status', 'reason', 'body', 'error'] as const;
export type Part = (typeof parts)[number];

export function differences(without: Message, withSidecar: Message): Difference[] {
  return [
    ...parts
      .filter((part) => !isDeepStrictEqual(without[part], withSidecar[part]))
      .map((part): Difference => ({ what: part, change: 'changed', values: [without[part], withSidecar[part]] })),
    ...ofFields(without.headers ?? [], withSidecar.headers ?? []),
    ...ofFields(without.trailers ?? [], withSidecar.trailers ?? []).map((it) => ({
      ...it,
      what: `trailer ${it.what}`,
    })),
  ];
}

/** These have a new value in every handshake. The client checks that the second fits the first. */
const random = ['sec-websocket-key', 'sec-websocket-accept'];

const namesOf = (fields: readonly Field[]) => [...new Set(fields.map(([name]) => name.toLowerCase()))];
const named = (fields: readonly Field[], name: string) => fields.filter(([each]) => each.toLowerCase() === name);

function ofFields(before: readonly Field[], after: readonly Field[]): Difference[] {
  const found = namesOf([...before, ...after]).flatMap((name): Difference[] => {
    const values = [named(before, name), named(after, name)] as const;
    const change = changeOf(name, ...values);
    return change === undefined ? [] : [{ what: name, change, values }];
  });
  // HTTP/2's pseudo-headers have no order that a program could see.
  const isKept = (name: string) => !name.startsWith(':') && !found.some(({ what }) => what === name);
  const orderOf = (fields: readonly Field[]) => fields.map(([name]) => name.toLowerCase()).filter(isKept);
  return [...found, ...moved(orderOf(before), orderOf(after))];
}

function changeOf(name: string, before: readonly Field[], after: readonly Field[]): string | undefined {
  if (before.length === 0) return 'added';
  if (after.length === 0) return 'removed';
  if (before[0]?.[0] !== after[0]?.[0]) return 'respelled';
  if (random.includes(name) || isDeepStrictEqual(before, after)) return undefined;
  const joined = before.map(([, value]) => value).join(name === 'cookie' ? '; ' : ',');
  return after.length === 1 && after[0]?.[1] === joined ? 'joined' : 'changed';
}

/** Names the headers that a proxy writes itself if only they have moved, and else the order as a whole. */
function moved(before: readonly string[], after: readonly string[]): Difference[] {
  const but = (names: readonly string[], left: readonly string[]) => names.filter((name) => !left.includes(name));
  const suspects = [[], ['host'], ['transfer-encoding'], ['host', 'transfer-encoding']];
  const names = suspects.find((left) => isDeepStrictEqual(but(before, left), but(after, left))) ?? ['order'];
  return names.map((what) => ({ what, change: 'moved', values: [before, after] }));
}
