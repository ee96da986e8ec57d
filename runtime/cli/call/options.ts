/** Validates the flags of `rossoctl call` and reads the request body. */

import { parseDuration } from '../../encoding/duration.ts';
import { type Arguments, checked, givenNamespace, valueOf } from '../arguments.ts';
import { CliError } from '../cli-error.ts';
import { waitMsOf } from '../cluster/report-flags.ts';
import type { Terminal } from '../command.ts';
import { readInput } from '../input/files.ts';

export interface CallOptions {
  readonly name: string;
  readonly namespace: string | undefined;
  readonly operatorNamespace: string | undefined;
  readonly service: string | undefined;
  readonly port: string | undefined;
  readonly waitMs: number;
  readonly timeoutMs: number;
  readonly printsHead: boolean;
  readonly request: CallRequest;
}

export interface CallRequest {
  readonly method: string;
  readonly path: string;
  /** Names are in lower case. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | undefined;
}

/** The request is passed to the pod in a Secret, and a Secret holds at most 1 MiB. */
export const maxBodyBytes = 512 * 1024;
const httpToken = /^[!#$%&'*+.^`|~\w-]+$/;

/** Throws `CliError` for an invalid argument or an unreadable body. */
export async function readOptions(given: Arguments, terminal: Terminal): Promise<CallOptions> {
  const [name, ...more] = given.positionals;
  if (name === undefined || more.length > 0)
    throw new CliError(
      'name one agent: rossoctl call NAME. A path goes into --path, and rossoctl status lists the agents',
    );
  if (!/^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$/.test(name))
    throw new CliError(
      `${JSON.stringify(name)} is not a valid AgentRuntime name; a namespace goes into -n, and a path into --path`,
    );
  const body = await readBody(given, terminal);
  return {
    name,
    namespace: givenNamespace(given),
    operatorNamespace: givenNamespace(given, 'operator-namespace'),
    service: valueOf(given, 'service'),
    port: valueOf(given, 'port'),
    waitMs: waitMsOf(given) ?? 600_000,
    timeoutMs: checked(given, 'timeout', durationOf) ?? 300_000,
    printsHead: given.switches.has('include'),
    request: {
      method: checked(given, 'method', methodOf) ?? (body === undefined ? 'GET' : 'POST'),
      path: checked(given, 'path', pathOf) ?? '/',
      headers: { ...(body !== undefined && { 'content-type': typeOf(body) }), ...headersOf(given) },
      body,
    },
  };
}

async function readBody(given: Arguments, { stdin }: Terminal): Promise<string | undefined> {
  const [text, file] = [valueOf(given, 'data'), valueOf(given, 'data-file')];
  if (text !== undefined && file !== undefined) throw new CliError('give --data or --data-file, not both');
  const body = file === undefined ? text : (await readInput(file, stdin)).text;
  if (Buffer.byteLength(body ?? '') > maxBodyBytes)
    throw new CliError(`the body is larger than ${maxBodyBytes / 1024} KiB; send it from a pod of your own`);
  return body;
}

function typeOf(body: string): string {
  try {
    JSON.parse(body);
    return 'application/json';
  } catch {
    return 'text/plain; charset=utf-8';
  }
}

function durationOf(text: string): number {
  const ms = parseDuration(text);
  if (ms === undefined || ms <= 0 || ms > 86_400_000)
    throw new Error('a duration of up to 24h is expected, such as 90s or 5m');
  return ms;
}

function methodOf(text: string): string {
  if (!/^[A-Za-z]+$/.test(text) || /^connect$/i.test(text)) throw new Error('a method such as GET or POST is expected');
  return text.toUpperCase();
}

/** Percent-encodes the characters that are not allowed in a request line, and leaves the rest unchanged. */
function pathOf(text: string): string {
  if (text.includes('://') && !text.startsWith('/'))
    throw new Error('only a path is expected, such as /forecast?city=Oslo');
  return `${text.startsWith('/') ? '' : '/'}${text}`.toWellFormed().replaceAll(/[^\x21-\x7e]+/g, encodeURIComponent);
}

function headersOf({ values }: Arguments): Readonly<Record<string, string>> {
  const headers = new Map<string, string>();
  for (const line of values.get('header') ?? []) {
    const [, written = '', value = ''] = /^([^:]*):[ \t]*([\t\x20-\x7e]*)$/.exec(line) ?? [];
    const name = written.toLowerCase();
    // The message does not quote the header, because its value may be a secret.
    if (!httpToken.test(name))
      throw new CliError('--header: NAME: VALUE in ASCII is expected, such as "Accept: text/event-stream"');
    if (['authorization', 'content-length', 'transfer-encoding', 'upgrade'].includes(name))
      throw new CliError(`--header: ${name} cannot be set; the command sends the token and the body itself`);
    headers.set(name, headers.has(name) ? `${headers.get(name)}, ${value}` : value);
  }
  return Object.fromEntries(headers);
}
