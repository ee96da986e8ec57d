/** Sends commands to the application in the pod and returns their results. */

import { once } from 'node:events';
import type { IncomingHttpHeaders } from 'node:http';
import path from 'node:path';
import type { Namespace } from './namespace.ts';

export interface Call {
  readonly url: string;
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string | string[]>>;
  readonly body?: string;
  /** By the connection of the last such call, while that is open. */
  readonly isKeptAlive?: boolean;
  /** By HTTP/2, as gRPC does. */
  readonly isHttp2?: boolean;
  /** By HTTP/2 alone: the proxy that is asked for a tunnel first. */
  readonly tunnel?: { readonly host: string; readonly port: number };
}

/** One of these. */
export interface Order {
  /** Serve HTTP/1 on this port and HTTP/2 on the next. */
  readonly listen?: number;
  readonly call?: Call;
  readonly connect?: {
    readonly host: string;
    readonly port: number;
    readonly isTls?: boolean;
    readonly send?: string;
    /** Asked for by CONNECT first. */
    readonly tunnel?: string;
  };
  /** Sends these one after the other, each when there was an answer to the one before, and reads until the other side closes. */
  readonly converse?: { readonly host: string; readonly port: number; readonly send: readonly string[] };
  /** Send this to whoever asked for `?held=…`. */
  readonly push?: { readonly held: string; readonly text: string; readonly isLast?: boolean };
}

export interface Result {
  readonly status?: number | undefined;
  readonly headers?: IncomingHttpHeaders;
  readonly body?: string;
  readonly error?: string;
  /** SHA-256 of the certificate that was shown. */
  readonly peer?: string;
}

export type Agent = Awaited<ReturnType<typeof startAgent>>;

const applicationUid = 1000;

export async function startAgent(namespace: Namespace, port = 8080) {
  const program = path.join(import.meta.dirname, 'application.ts');
  const child = namespace.start(applicationUid, process.execPath, [program], ['ignore', 'inherit', 'inherit', 'ipc']);
  const answers = new Map<number, (result: Result) => void>();
  const held = new Map<string, PromiseWithResolvers<void>>();
  const holding = (name: string) => {
    const known = held.get(name) ?? Promise.withResolvers<void>();
    held.set(name, known);
    return known;
  };
  child.on('message', (message: { readonly id?: number; readonly result?: Result; readonly held?: string }) => {
    if (message.held !== undefined) holding(message.held).resolve();
    if (message.id !== undefined) answers.get(message.id)?.(message.result ?? {});
  });
  let count = 0;
  const order = (what: Order): Promise<Result> => {
    const id = (count += 1);
    return new Promise((resolve) => {
      answers.set(id, resolve);
      child.send({ id, order: what });
    });
  };
  await order({ listen: port });
  return {
    port,
    call: (call: Call) => order({ call }),
    connect: (connect: NonNullable<Order['connect']>) => order({ connect }),
    converse: async (converse: NonNullable<Order['converse']>) => (await order({ converse })).body ?? '',
    push: (name: string, text: string, isLast = false) => order({ push: { held: name, text, isLast } }),
    /** Resolves when a request with `?held=…` has reached the application. */
    untilHeld: (name: string) => holding(name).promise,
    end: async () => {
      if (!child.connected) return;
      child.disconnect();
      await once(child, 'exit');
    },
  };
}
