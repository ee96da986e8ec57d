/**
 * Reads an API server's audit log as it grows, so that tests can check which requests a client made and how they ended.
 */

import { Buffer } from 'node:buffer';
import { closeSync, existsSync, openSync, readSync } from 'node:fs';
import { StringDecoder } from 'node:string_decoder';

/** A request in the audit log. The API server writes the entry after it has responded. */
export interface AuditRequest {
  readonly verb: string;
  readonly requestURI: string;
  readonly user: { readonly username: string };
  readonly userAgent?: string;
  readonly objectRef?: {
    readonly apiGroup?: string;
    readonly resource?: string;
    readonly subresource?: string;
    readonly namespace?: string;
    readonly name?: string;
  };
  readonly responseStatus?: { readonly code?: number };
  /** Present only for kinds whose request bodies the audit policy records. */
  readonly requestObject?: unknown;
  readonly requestReceivedTimestamp: string;
}

const writeVerbs: ReadonlySet<string> = new Set(['create', 'update', 'patch', 'delete', 'deletecollection']);

/**
 * Returns true if the request changes something. Dry runs, such as the operator's periodic webhook check, do not count.
 */
export function isWrite({ verb, objectRef }: AuditRequest): boolean {
  return writeVerbs.has(verb) && objectRef?.name !== 'rossoctl-webhook-check';
}

/** `patch apps/deployments/weather in team1`, for messages and comparisons. */
export function textOf({ verb, objectRef = {} }: AuditRequest): string {
  const { apiGroup, resource, subresource, namespace, name } = objectRef;
  const what = [apiGroup, resource, subresource].filter(Boolean).join('/');
  return [verb, what, name, namespace === undefined ? '' : `in ${namespace}`].filter(Boolean).join(' ');
}

export interface AuditLog {
  /** Returns the client's completed requests since the beginning of the log. */
  requests(): readonly AuditRequest[];
  /** Returns the requests from `position` onwards. Pass the length of an earlier `requests()` result. */
  since(position: number): readonly AuditRequest[];
  readonly position: number;
}

/** Follows the log file and keeps the requests of `who`, which is a user name or a user agent depending on `by`. */
export function followAuditLog(file: string, who: string, by: 'username' | 'userAgent' = 'username'): AuditLog {
  const kept: AuditRequest[] = [];
  const decoder = new StringDecoder('utf8');
  let offset = 0;
  let rest = '';
  const needle = JSON.stringify(who);

  const keep = (line: string): void => {
    if (!line.includes(needle)) return;
    const request = JSON.parse(line) as AuditRequest;
    if ((by === 'username' ? request.user.username : request.userAgent) === who) kept.push(request);
  };
  const read = (): readonly AuditRequest[] => {
    if (!existsSync(file)) return kept;
    const descriptor = openSync(file, 'r');
    const buffer = Buffer.alloc(1024 * 1024);
    for (;;) {
      const count = readSync(descriptor, buffer, 0, buffer.length, offset);
      if (count === 0) break;
      offset += count;
      const lines = (rest + decoder.write(buffer.subarray(0, count))).split('\n');
      rest = lines.pop() ?? '';
      lines.forEach(keep);
    }
    closeSync(descriptor);
    return kept;
  };
  return {
    requests: read,
    since: (position) => read().slice(position),
    get position() {
      return read().length;
    },
  };
}
