/** What `rossoctl why` has found, as lines for people. Pods and callers wrote most of it, so all of it becomes plain text. */

import { withoutMarkdown } from '../../diagnosis/meanings/meanings.ts';
import { plainText } from '../../encoding/plain-text.ts';
import { columns } from '../cluster/status-view.ts';
import type { Addressed, LastRefusal } from './address.ts';
import type { Request } from './request.ts';
import type { Step } from './steps.ts';

/** A caller may send one id with every call. */
const mostSteps = 100;

const printable = (line: string): string => `${/^ */.exec(line)?.[0]}${plainText(line, 1_000)}`;

export function requestStory({ steps, traceUrl }: Request): readonly string[] {
  const shown = steps.slice(-mostSteps);
  const rows = shown.map((step) => cellsOf(step).map((cell) => plainText(cell)));
  const row = columns(rows, 90);
  const ids = (name: 'requestId' | 'traceId') => [...new Set(shown.flatMap(({ line }) => line[name] ?? []))];
  const lines = [
    `Request ${ids('requestId').join(', ')}, ${shown[0]?.line.time.slice(0, 10)} (UTC)`,
    ...(steps.length > mostSteps ? [`The newest ${mostSteps} of ${steps.length} decisions:`] : []),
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

/** By the destination, or by the sidecar in its place. */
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
  const sentences = [description, remedy && `To do: ${withoutMarkdown(remedy)}`];
  return sentences.filter((sentence) => sentence !== undefined).map((sentence) => `${indent}${sentence}`);
}

export function addressStory(url: URL, { agent, isByCard, needs, refusals }: Addressed): readonly string[] {
  const { namespace, name, type, target, state, troubles } = agent;
  const lines = [
    `${url.host} is the ${type} ${namespace}/${name} (${target.kind} ${target.name})${isByCard ? ', by its own card' : ''}. Its state is ${state}.`,
    ...troubles.filter(({ severity }) => severity !== 'note').map(({ message }) => `  ${message}`),
    ...needsLines(url, needs, agent.clientId !== undefined),
    refusals.length === 0 ? 'No refusal is known.' : 'Refused there, the newest first:',
    ...refusals.flatMap(refusalLines),
  ];
  return lines.map(printable);
}

function needsLines({ pathname }: URL, needs: Addressed['needs'], isRegistered: boolean): readonly string[] {
  if ('unknown' in needs) return [`What a caller needs is not known: ${needs.unknown}`];
  const own = isRegistered
    ? []
    : ["the ID of the agent's OAuth client, if it has one (the operator has registered none)"];
  return [
    needs.isOpen ? `GET ${pathname} is open. Other calls need:` : 'A caller needs:',
    `  a bearer token of the issuer ${needs.issuer}`,
    `  with the audience ${[...needs.audiences, ...own].join(' or ')}`,
    ...(needs.isMtlsRequired ? ['  and mutual TLS with a SPIFFE identity'] : []),
  ];
}

function refusalLines({ reason, count, time, requestId, description, remedy }: LastRefusal): readonly string[] {
  const facts = [`${count} × ${reason}`, time && `last at ${time}`, requestId && `request ${requestId}`];
  return [`  ${facts.filter(Boolean).join(', ')}`, ...advice('    ', description, remedy)];
}
