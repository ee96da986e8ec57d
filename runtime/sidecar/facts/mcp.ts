/**
 * Reads the MCP method, name and protocol version from the headers of a Streamable HTTP request, for audit lines and
 * spans. The sidecar does not read the body, so the values are only what the caller claims.
 */

import type { RequestHead } from '../decision.ts';
import { cleanText, hostOf, pathOf } from './text.ts';

export interface Mcp {
  readonly method: string | undefined;
  /** The name of a tool or prompt, or the scheme, host and path of a resource. */
  readonly name: string | undefined;
  readonly version: string | undefined;
}

/**
 * The methods whose `Mcp-Name` is recorded as it is. For other methods it may be an id that grants access, such as that
 * of a task.
 */
const named: readonly unknown[] = ['tools/call', 'prompts/get'];

export function mcpOf({ values }: Pick<RequestHead, 'values'>): Mcp {
  const method = textOf(values('mcp-method'));
  const version = textOf(values('mcp-protocol-version'));
  const [sent] = method === undefined ? [] : values('mcp-name');
  if (sent !== undefined && method === 'resources/read') return { method, name: resourceOf(decoded(sent)), version };
  return { method, name: named.includes(method) ? textOf(values('mcp-name').map(decoded)) : undefined, version };
}

/** All values of a repeated header are recorded, because servers differ in which one they use. */
function textOf(values: readonly string[]): string | undefined {
  return values.length === 0 ? undefined : cleanText(values.join(',')) || undefined;
}

/** MCP sends a value that is not plain ASCII as `=?base64?…?=`. */
function decoded(value: string): string {
  const isEncoded = value.startsWith('=?base64?') && value.endsWith('?=');
  return isEncoded ? Buffer.from(value.slice(9, -2), 'base64').toString() : value;
}

/** A URI without `//`, such as a `data:` URI, may contain the content itself, so only its scheme is kept. */
function resourceOf(uri: string): string | undefined {
  const [, scheme, authority, path = ''] = /^([a-z][a-z\d+.-]*:)(?:\/\/([^/?#]*)(.*))?/is.exec(uri) ?? [];
  if (scheme === undefined) return undefined;
  return cleanText(authority === undefined ? scheme : `${scheme}//${hostOf(authority)}${pathOf(path)}`);
}
