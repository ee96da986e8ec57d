/**
 * Parses the argument of `rossoctl why` into a URL, an agent's name or a request id. It also accepts pasted header
 * lines and whole error messages.
 */

import { pastedId } from '../../api/request-id.ts';
import { CliError } from '../cli-error.ts';

export interface AgentName {
  readonly namespace: string | undefined;
  readonly name: string;
}

/** A word such as `orchestrator` can be both a name and an id. At least one of the fields is set. */
export interface NameOrId {
  readonly agent?: AgentName | undefined;
  readonly id?: string | undefined;
}

/** Throws `CliError` if the text is not a URL, a name or an id. */
export function subjectOf(words: readonly string[]): NameOrId | URL {
  const pasted = words.join(' ');
  if (pasted === '') throw new CliError('give the name or URL of an agent, a request id or a trace id');
  const text = pasted.replace(/^[\s"']+|[\s"',]+$/g, '');
  const isOneWord = !/\s/.test(text);
  if (isOneWord && /^[a-z][a-z0-9+.-]*:\/\//i.test(text)) return urlOf(text);
  if (isOneWord && /^[a-z0-9][a-z0-9.-]*(\.svc\b|:\d+(\/|$))/.test(text)) return urlOf(`http://${text}`);
  const read = pastedId(pasted);
  const agent = agentNameOf(text);
  if ('id' in read) return { agent, id: read.id };
  if (agent !== undefined) return { agent };
  // Some clients' error messages omit the id but contain the URL.
  const url = /https?:\/\/[^\s"'<>]+/.exec(text)?.[0];
  if (url !== undefined) return urlOf(url);
  throw new CliError(`${JSON.stringify(pasted.slice(0, 100))} is not a name, URL or id. ${read.problem}`);
}

function urlOf(text: string): URL {
  const url = URL.parse(text);
  if (url === null || url.hostname === '') throw new CliError(`${JSON.stringify(text)} is not a URL`);
  return url;
}

/**
 * Eight or more hexadecimal digits are treated as an id, which avoids reading the cluster. An agent with such a name
 * can still be found as NAMESPACE/NAME.
 */
function agentNameOf(text: string): AgentName | undefined {
  const [, namespace, name] = /^(?:([a-z0-9][a-z0-9-]{0,62})\/)?([a-z0-9][a-z0-9.-]{0,252})$/.exec(text) ?? [];
  return name === undefined || /^[0-9a-f-]{8,}$/.test(text) ? undefined : { namespace, name };
}
