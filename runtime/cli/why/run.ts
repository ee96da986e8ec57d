/** `rossoctl why`: explains what happened to a request, or which calls to and from an agent were refused. */

import type { AgentKey } from '../../api/fleet.ts';
import { suggestion } from '../../config/suggest.ts';
import { parseDuration } from '../../encoding/duration.ts';
import { keyText } from '../../encoding/object-key.ts';
import { plainText } from '../../encoding/plain-text.ts';
import { counted } from '../../encoding/sentence.ts';
import { type Arguments, givenNamespace, valueOf } from '../arguments.ts';
import { CliError, exitCodes } from '../cli-error.ts';
import { asCliError, ifForbidden, withApi } from '../cluster/connection.ts';
import { formatReport } from '../cluster/report-flags.ts';
import type { Terminal } from '../command.ts';
import { findAddress, findNamed } from './address.ts';
import type { WhyContext } from './context.ts';
import { agentLines, requestLines } from './format.ts';
import { logCoverage } from './log-coverage.ts';
import { findRequest } from './request.ts';
import { type AgentName, type NameOrId, subjectOf } from './subject.ts';

export function run(given: Arguments, terminal: Terminal): Promise<number> {
  const subject = subjectOf(given.positionals);
  const where = { namespace: givenNamespace(given), operatorNamespace: givenNamespace(given, 'operator-namespace') };
  const since = valueOf(given, 'since') ?? '1h';
  const sinceMs = parseDuration(since);
  if (!sinceMs) throw new CliError(`--since: ${JSON.stringify(since)} is not a duration, such as 30m or 24h`);
  return withApi(given, async (api) => {
    const context = { ...where, api, terminal, sinceMs, wantsLogs: given.switches.has('logs') };
    const result = await (subject instanceof URL
      ? explainUrl(context, subject)
      : explainNameOrId(context, subject, given));
    const isKnown = result.lines.length > 0;
    if (given.switches.has('json')) terminal.out(formatReport('json', result.json));
    else if (isKnown) terminal.out(`${result.lines.join('\n')}\n`);
    if (!isKnown) terminal.err(plainText(result.emptyMessage));
    return isKnown ? exitCodes.ok : exitCodes.denied;
  }).catch((error: unknown) => {
    throw asCliError(error, where.namespace);
  });
}

interface WhyResult {
  readonly json: object;
  readonly lines: readonly string[];
  /** The message to print if `lines` is empty. */
  readonly emptyMessage: string;
}

async function explainRequest(context: WhyContext, id: string, given: Arguments): Promise<WhyResult> {
  const request = await findRequest(context, id);
  const { read, pods, ...json } = request;
  const searched = `${counted(read, 'pod')} of the last ${valueOf(given, 'since') ?? '1h'}`;
  if (request.steps.length > 0) return { json, lines: requestLines(request), emptyMessage: '' };
  const { oldest, rotation } = await logCoverage(context, pods);
  const sentences = [
    `Nothing is known of ${id} in the logs of ${searched}.`,
    oldest === undefined ? 'Look further back with --since.' : `The oldest log begins at ${oldest}.`,
    rotation,
    'If the pod is gone, search your log store for the id.',
  ];
  return { json, lines: [], emptyMessage: sentences.filter((each) => each !== undefined).join(' ') };
}

async function explainUrl(context: WhyContext, url: URL): Promise<WhyResult> {
  const agents = await findAddress(context, url);
  return {
    json: { agents },
    lines: agents.flatMap((agent) => agentLines(url, agent)),
    emptyMessage: `${url.host} does not match the Service, a pod or the card of any agent. If a gateway serves it, ask for the Service behind it: rossoctl why http://SERVICE.NAMESPACE.svc`,
  };
}

/** Tries the argument as an agent's name first, and then as an id. */
async function explainNameOrId(context: WhyContext, { agent, id }: NameOrId, given: Arguments): Promise<WhyResult> {
  if (agent === undefined) return explainRequest(context, id ?? '', given);
  const finding = findNamed(context, agent);
  // A user who may only read logs can still look for an id.
  const { agents = [], names = [] } =
    (await (id === undefined ? finding : finding.catch(ifForbidden(undefined)))) ?? {};
  const result = {
    json: { agents },
    lines: agents.flatMap((each) => agentLines(undefined, each)),
    emptyMessage: noAgent(agent, names),
  };
  if (agents.length > 0 || id === undefined) return result;
  const request = await explainRequest(context, id, given);
  // Ids contain digits, so a word without any was most likely meant as a name.
  return {
    ...request,
    emptyMessage: /\d/.test(agent.name) ? `${request.emptyMessage} ${result.emptyMessage}` : result.emptyMessage,
  };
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
