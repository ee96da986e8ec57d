/** Reads what the headers of MCP's Streamable HTTP say about a call. They are the caller's word: the body is not read. */

import type { RequestHead } from '../decision.ts';
import { cleanText, hostOf, pathOf } from './text.ts';

export interface Mcp {
  readonly method: string | undefined;
  /** A tool, a prompt, or the scheme, host and path of a resource. */
  readonly name: string | undefined;
  readonly version: string | undefined;
}

/** Of other methods `Mcp-Name` may be an id that gives access, such as that of a task. */
const named: readonly unknown[] = ['tools/call', 'prompts/get'];

export function mcpOf({ values }: Pick<RequestHead, 'values'>): Mcp {
  const method = textOf(values('mcp-method'));
  const version = textOf(values('mcp-protocol-version'));
  const [sent] = method === undefined ? [] : values('mcp-name');
  if (sent !== undefined && method === 'resources/read') return { method, name: resourceOf(decoded(sent)), version };
  return { method, name: named.includes(method) ? textOf(values('mcp-name').map(decoded)) : undefined, version };
}

/** A repeated header is shown whole, since servers differ in which value they take. */
function textOf(values: readonly string[]): string | undefined {
  return values.length === 0 ? undefined : cleanText(values.join(',')) || undefined;
}

/** What is not plain ASCII is sent as `=?base64?…?=`. */
function decoded(value: string): string {
  const isEncoded = value.startsWith('=?base64?') && value.endsWith('?=');
  return isEncoded ? Buffer.from(value.slice(9, -2), 'base64').toString() : value;
}

/** A URI without `//`, such as `data:`, may be the content itself: its scheme alone is kept. */
function resourceOf(uri: string): string | undefined {
  const [, scheme, authority, path = ''] = /^([a-z][a-z\d+.-]*:)(?:\/\/([^/?#]*)(.*))?/is.exec(uri) ?? [];
  if (scheme === undefined) return undefined;
  return cleanText(authority === undefined ? scheme : `${scheme}//${hostOf(authority)}${pathOf(path)}`);
}
