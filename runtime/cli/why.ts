/** `rossoctl why`: what became of a request, or what a caller of a URL needs. */

import { fleet } from '../api/fleet-access.ts';
import { parseDuration } from '../encoding/duration.ts';
import { plainText } from '../encoding/plain-text.ts';
import { type Arguments, givenNamespace, valueOf } from './arguments.ts';
import { CliError, exitCodes } from './cli-error.ts';
import { unreadable, withApi } from './cluster/connection.ts';
import { textIn } from './cluster/report-flags.ts';
import type { Terminal } from './command.ts';
import { findAddress } from './why/address.ts';
import { findRequest } from './why/request.ts';
import type { Asking } from './why/sources.ts';
import { addressStory, requestStory } from './why/story.ts';

export function run(given: Arguments, terminal: Terminal): Promise<number> {
  const subject = subjectOf(given);
  const where = { namespace: givenNamespace(given), operatorNamespace: givenNamespace(given, 'operator-namespace') };
  const since = valueOf(given, 'since') ?? '1h';
  const sinceMs = parseDuration(since);
  if (!sinceMs) throw new CliError(`--since: ${JSON.stringify(since)} is no duration, such as 30m or 24h`);
  return withApi(given, async (api) => {
    const asking = { ...where, api, terminal, sinceMs };
    const told = await (typeof subject === 'string' ? ofRequest(asking, subject, given) : ofAddress(asking, subject));
    const isKnown = told.lines.length > 0;
    if (given.switches.has('json')) terminal.out(textIn('json', told.json));
    else if (isKnown) terminal.out(`${told.lines.join('\n')}\n`);
    if (!isKnown) terminal.err(plainText(told.otherwise));
    return isKnown ? exitCodes.ok : exitCodes.denied;
  }).catch((error: unknown) => {
    throw unreadable(error, where.namespace);
  });
}

interface Told {
  readonly json: object;
  readonly lines: readonly string[];
  /** For when there are no lines. */
  readonly otherwise: string;
}

async function ofRequest(asking: Asking, id: string, given: Arguments): Promise<Told> {
  const request = await findRequest(asking, id, given.switches.has('logs'));
  const { read, ...json } = request;
  const searched = `${read} ${read === 1 ? 'pod' : 'pods'} of the last ${valueOf(given, 'since') ?? '1h'}`;
  return {
    json,
    lines: request.steps.length === 0 ? [] : requestStory(request),
    otherwise: `Nothing is known of ${id} in the logs of ${searched}. Look further back with --since. If the pod is gone, search your log store for the id.`,
  };
}

async function ofAddress(asking: Asking, url: URL): Promise<Told> {
  const agents = await findAddress(asking, url);
  return {
    json: { agents },
    lines: agents.flatMap((agent) => addressStory(url, agent)),
    otherwise: `${url.host} is no Service, pod or card's URL of an agent. If a gateway serves it, ask for the Service behind it: rossoctl why http://SERVICE.NAMESPACE.svc`,
  };
}

/** People paste an id with the quotes and the comma of the JSON around it, and a host without its scheme. */
function subjectOf({ positionals }: Arguments): string | URL {
  const [word, more] = positionals;
  if (word === undefined || more !== undefined) throw new CliError('give one request id, trace id or URL');
  const text = word.replace(/^[\s"']+|[\s"',]+$/g, '');
  const traceparent = /^00-([0-9a-f]{32})-[0-9a-f]{16}-[0-9a-f]{2}$/.exec(text)?.[1];
  const isHost = /^[a-z0-9][a-z0-9.-]*(\.svc\b|:\d+(\/|$))/.test(text);
  if (!text.includes('://') && !isHost) {
    if (text.length >= fleet.shortestId) return traceparent ?? text;
    throw new CliError(`${JSON.stringify(word)} is neither a URL nor ${fleet.shortestId} characters or more of an id`);
  }
  const url = URL.parse(isHost ? `http://${text}` : text);
  if (url === null || url.hostname === '') throw new CliError(`${JSON.stringify(word)} is no URL`);
  return url;
}
