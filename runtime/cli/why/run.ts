/** `rossoctl why`: explains what happened to a request, or which calls to and from an agent were refused. */

import type { AgentKey } from '../../api/fleet.ts';
import { suggestion } from '../../config/suggest.ts';
import { parseDuration } from '../../encoding/duration.ts';
import { keyText } from '../../encoding/object-key.ts';
import { plainText } from '../../encoding/plain-text.ts';
import { type Arguments, givenNamespace, valueOf } from '../arguments.ts';
import { CliError, exitCodes } from '../cli-error.ts';
import { ifForbidden, unreadable, withApi } from '../cluster/connection.ts';
import { textIn } from '../cluster/report-flags.ts';
import type { Terminal } from '../command.ts';
import { findAddress, findNamed } from './address.ts';
import type { Asking } from './asking.ts';
import { reachOfLogs } from './log-reach.ts';
import { findRequest } from './request.ts';
import { addressStory, requestStory } from './story.ts';
import { type AgentName, subjectOf, type Word } from './subject.ts';

export function run(given: Arguments, terminal: Terminal): Promise<number> {
  const subject = subjectOf(given.positionals);
  const where = { namespace: givenNamespace(given), operatorNamespace: givenNamespace(given, 'operator-namespace') };
  const since = valueOf(given, 'since') ?? '1h';
  const sinceMs = parseDuration(since);
  if (!sinceMs) throw new CliError(`--since: ${JSON.stringify(since)} is no duration, such as 30m or 24h`);
  return withApi(given, async (api) => {
    const asking = { ...where, api, terminal, sinceMs, wantsLogs: given.switches.has('logs') };
    const told = await (subject instanceof URL ? ofAddress(asking, subject) : ofWord(asking, subject, given));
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
  /** The message to print if `lines` is empty. */
  readonly otherwise: string;
}

async function ofRequest(asking: Asking, id: string, given: Arguments): Promise<Told> {
  const request = await findRequest(asking, id);
  const { read, pods, ...json } = request;
  const searched = `${read} ${read === 1 ? 'pod' : 'pods'} of the last ${valueOf(given, 'since') ?? '1h'}`;
  if (request.steps.length > 0) return { json, lines: requestStory(request), otherwise: '' };
  const { oldest, rotation } = await reachOfLogs(asking, pods);
  const sentences = [
    `Nothing is known of ${id} in the logs of ${searched}.`,
    oldest === undefined ? 'Look further back with --since.' : `The oldest log begins at ${oldest}.`,
    rotation,
    'If the pod is gone, search your log store for the id.',
  ];
  return { json, lines: [], otherwise: sentences.filter((each) => each !== undefined).join(' ') };
}

async function ofAddress(asking: Asking, url: URL): Promise<Told> {
  const agents = await findAddress(asking, url);
  return {
    json: { agents },
    lines: agents.flatMap((agent) => addressStory(url, agent)),
    otherwise: `${url.host} is no Service, pod or card's URL of an agent. If a gateway serves it, ask for the Service behind it: rossoctl why http://SERVICE.NAMESPACE.svc`,
  };
}

/** Tries the argument as an agent's name first, and then as an id. */
async function ofWord(asking: Asking, { agent, id }: Word, given: Arguments): Promise<Told> {
  if (agent === undefined) return ofRequest(asking, id ?? '', given);
  const finding = findNamed(asking, agent);
  // A user who may only read logs can still look for an id.
  const { agents = [], names = [] } =
    (await (id === undefined ? finding : finding.catch(ifForbidden(undefined)))) ?? {};
  const told = {
    json: { agents },
    lines: agents.flatMap((each) => addressStory(undefined, each)),
    otherwise: noAgent(agent, names),
  };
  if (agents.length > 0 || id === undefined) return told;
  const request = await ofRequest(asking, id, given);
  // Ids contain digits, so a word without any was most likely meant as a name.
  return { ...request, otherwise: /\d/.test(agent.name) ? `${request.otherwise} ${told.otherwise}` : told.otherwise };
}

function noAgent({ namespace, name }: AgentName, all: readonly AgentKey[]): string {
  const meant = suggestion(
    name,
    all.map((each) => each.name),
  );
  const near = all.find((each) => each.name === meant);
  const next = near === undefined ? 'See all with: rossoctl status' : `Did you mean ${keyText(near)}?`;
  return `No agent or tool is named ${namespace === undefined ? '' : `${namespace}/`}${name}. ${next}`;
}
