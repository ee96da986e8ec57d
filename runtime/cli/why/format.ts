/**
 * Formats the results of `rossoctl why` for the terminal. Much of the text comes from pods and their callers, so every
 * line is sanitised.
 */

import { remedyParts } from '../../api/manual.ts';
import { withoutMarkdown } from '../../diagnosis/meanings/meanings.ts';
import { plainText } from '../../encoding/plain-text.ts';
import { columns } from '../columns.ts';
import type { AgentReport } from './address.ts';
import type { LastRefusal } from './refusals.ts';
import type { RequestHistory } from './request.ts';
import type { Step } from './steps.ts';

/** The output is limited because a caller may send the same id with every call. */
const maxSteps = 100;

/** The limit is high because a command that the user will paste must never be truncated. */
const maxLineLength = 20_000;

const printable = (line: string): string => `${/^ */.exec(line)?.[0]}${plainText(line, maxLineLength)}`;

export function requestLines({ steps, traceUrl }: RequestHistory): readonly string[] {
  const shown = steps.slice(-maxSteps);
  const rows = shown.map((step) => cellsOf(step).map((cell) => plainText(cell)));
  const row = columns(rows, 90);
  const ids = (name: 'requestId' | 'traceId') => [...new Set(shown.flatMap(({ line }) => line[name] ?? []))];
  const lines = [
    `Request ${ids('requestId').join(', ')}, ${shown[0]?.line.time.slice(0, 10)} (UTC)`,
    ...(steps.length > maxSteps ? [`The newest ${maxSteps} of ${steps.length} decisions:`] : []),
    ...shown.flatMap((step, at) => [row(rows[at] ?? []), ...adviceOf(step)]),
    ...(traceUrl === undefined ? ids('traceId') : [traceUrl]).slice(0, 3).map((trace) => `Trace ${trace}`),
  ];
  return lines.map(printable);
}

function cellsOf(step: Step): readonly string[] {
  const { time, user, caller, direction, target, method = '', path = '', mcpMethod, mcpName = '' } = step.line;
  const who = caller?.replace(/^spiffe:\/\/[^/]+\/ns\/([^/]+)\/sa\//, '$1/');
  const from = user === undefined ? (who ?? 'an unknown caller') : who === undefined ? user : `${who} for ${user}`;
  const call = mcpMethod === undefined ? `${method} ${path}` : `${mcpMethod} ${mcpName}`;
  const where = `${direction === 'inbound' ? 'into' : 'out of'} ${step.namespace}/${step.pod}`;
  return [time.slice(11, 23), `${from} → ${target}`, call.trim(), outcomeOf(step), where];
}

/** Whether the destination responded, or the sidecar served the resource metadata in its place. */
const isAnswered = (details: string): boolean => details === 'via_upstream' || details === 'rossoctl_resource_metadata';

function outcomeOf({ line, answer }: Step): string {
  const sum = line.count === undefined ? '' : ` (newest of ${line.count})`;
  if (line.decision === 'refuse') return `REFUSED ${line.status ?? ''} ${line.reason}${sum}`;
  const allowed = line.reason === '' ? 'allowed' : `allowed (${line.reason})`;
  if (answer === undefined) return `${allowed}${sum}`;
  return isAnswered(answer.details)
    ? `${allowed}, answered ${answer.status}`
    : `${allowed}, FAILED ${answer.status || 'without an answer'}`;
}

function adviceOf({ line, answer, remedy }: Step): readonly string[] {
  if (line.decision === 'refuse') return advice('  ', line.description, remedy);
  if (answer === undefined || isAnswered(answer.details)) return [];
  return [`  Envoy says ${answer.details}. See "Proxy errors" in docs/reference/sidecar.md.`];
}

function advice(indent: string, description: string | undefined, remedy: string | undefined): readonly string[] {
  const { text, paste } = remedyParts(remedy ?? '');
  const lines = [
    description && plainText(description, 1_000),
    text && `To do: ${withoutMarkdown(text)}`,
    paste && `  ${paste}`,
  ];
  return lines.filter(Boolean).map((line) => `${indent}${line}`);
}

/** Describes one agent. `url` is undefined if the user gave the agent's name. */
export function agentLines(url: URL | undefined, report: AgentReport): readonly string[] {
  const { agent, isByCard, needs, refusals, ownCalls, onTheWay, gaps } = report;
  const { namespace, name, type, target, state, troubles } = agent;
  const workload = `${target.kind} ${target.name}`;
  const who =
    url === undefined
      ? `${namespace}/${name} is ${type === 'agent' ? 'an' : 'a'} ${type} (${workload})`
      : `${url.host} is the ${type} ${namespace}/${name} (${workload})${isByCard ? ', by its own card' : ''}`;
  const all = [...refusals, ...ownCalls, ...onTheWay];
  // A trouble about refused calls has the same remedy as those refusals below, so the remedy is printed only there.
  const isListed = (remedy: string | undefined): boolean => all.some((refusal) => refusal.remedy === remedy);
  // A user who gives a URL is probably a caller and wants the requirements first. One who gives a name wants the
  // refusals first.
  const areRefusalsFirst = url === undefined && all.length > 0;
  const needed = needsLines(url, needs, agent.clientId !== undefined);
  const lines = [
    `${who}. Its state is ${state}.`,
    ...troubles
      .filter(({ severity }) => severity !== 'note')
      .flatMap(({ message, remedy }) => advice('  ', message, isListed(remedy) ? undefined : remedy)),
    ...(areRefusalsFirst ? [] : needed),
    ...section('Refused there', refusals, ({ caller }) => (caller === undefined ? '' : `, the last from ${caller}`)),
    ...section('Its own calls that were refused', ownCalls, (each) =>
      each.direction === 'inbound' ? ` at ${each.by}` : ` to ${each.target}`,
    ),
    ...section(
      "Calls to it that the caller's own sidecar refused",
      onTheWay,
      (each) => ` from ${each.by} to ${each.target}`,
    ),
    ...(all.length > 0
      ? []
      : [gaps.length === 0 ? 'No refusal is known.' : 'No refusal was found, but the search is incomplete.']),
    ...gaps,
    ...(areRefusalsFirst ? needed : []),
  ];
  return lines.map(printable);
}

function needsLines(url: URL | undefined, needs: AgentReport['needs'], isRegistered: boolean): readonly string[] {
  if (needs.unchecked !== undefined) return [`Callers need no token: ${needs.unchecked}.`];
  if ('unknown' in needs) return [`What a caller needs is not known: ${needs.unknown}`];
  const open = [...(needs.isOpen ? ['GET'] : []), ...(needs.isOpenForPost ? ['POST'] : [])];
  const own = isRegistered
    ? []
    : ["the ID of the agent's OAuth client, if it has one (the operator has registered none)"];
  return [
    open.length === 0 ? 'A caller needs:' : `${open.join(' and ')} ${url?.pathname} is open. Other calls need:`,
    `  a bearer token of the issuer ${needs.issuer}`,
    `  with the audience ${[...needs.audiences, ...own].join(' or ')}`,
    ...(needs.scopes.length === 0 ? [] : [`  which a client gets by asking for the scope ${needs.scopes.join(' ')}`]),
    ...(needs.isMtlsRequired ? ['  and mutual TLS with a SPIFFE identity'] : []),
  ];
}

const maxKinds = 10;

function section(
  title: string,
  refusals: readonly LastRefusal[],
  between: (refusal: LastRefusal) => string,
): readonly string[] {
  if (refusals.length === 0) return [];
  const lines = refusals.slice(0, maxKinds).flatMap((refusal) => {
    const { reason, answered, count, time, requestId, description, remedy } = refusal;
    const what = `${count} × ${answered === undefined ? reason : `answered ${answered}`}${between(refusal)}`;
    const facts = [what, time && `last at ${time}`, requestId && `request ${requestId}`];
    return [`  ${facts.filter(Boolean).join(', ')}`, ...advice('    ', description, remedy)];
  });
  const more =
    refusals.length > maxKinds ? [`  and ${refusals.length - maxKinds} older kinds, which --json lists`] : [];
  return [`${title}, the newest first:`, ...lines, ...more];
}
