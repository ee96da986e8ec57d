/** The screen for one request id. It shows where the request was refused, why, and how to fix it. */

import type { Hop, RequestAnswer } from '../../api/fleet.ts';
import { counted, instant } from './format.ts';
import { Icon } from './icon.tsx';
import { Live } from './live.tsx';
import { AgentLink, Facts } from './parts.tsx';
import { Peer } from './peer.tsx';
import { Remedy } from './remedy.tsx';

export function RequestScreen({ id }: { readonly id: string }) {
  // The id may come from an untrusted link, so put it into the command only if it has no shell metacharacters.
  const why = <code>rossoctl why {/^\w[\w.:-]*$/.test(id) ? id : 'ID'}</code>;
  const missing = (
    <div class="blank">
      <h1>No refusal is known by this id</h1>
      <p>
        This page keeps checking for <code>{id}</code>. Each report from a pod holds at most 12 refusals, so most are
        missing here when many calls are refused.
      </p>
      <p>Allowed calls and all refusals are in the pods' logs, which {why} reads.</p>
    </div>
  );
  return (
    <Live<RequestAnswer> path={`requests/${encodeURIComponent(searchable(id))}`} missing={missing}>
      {({ hops, traceUrl }) => (
        <>
          <p class="above">
            Request <code>{id}</code>
          </p>
          <h1>{sentenceOf(hops)}</h1>
          <p class="lead">
            The operator stores only refused requests. {why} also shows the calls that were allowed on the way.{' '}
            {traceUrl && (
              <a href={traceUrl} target="_blank" rel="noreferrer">
                Open the trace
              </a>
            )}
          </p>
          <ol class="card items">
            {hops.map((hop) => (
              <Step {...hop} />
            ))}
          </ol>
        </>
      )}
    </Live>
  );
}

/**
 * Cuts the id at the first character that `rossoctl dashboard` does not forward in a path. The API also finds an id by
 * its prefix.
 */
function searchable(id: string): string {
  return /^[\w.~:=+@-]{8,}/.exec(id)?.[0] ?? id;
}

function sentenceOf([first, ...more]: readonly Hop[]): string {
  if (first === undefined || more.length > 0) return counted(more.length + 1, 'refused call');
  const { agent, line } = first;
  return `Refused on its way ${line.direction === 'inbound' ? 'into' : 'out of'} ${agent.namespace}/${agent.name}`;
}

function Step({ agent, pod, line, remedy }: Hop) {
  const [isIn, own] = [line.direction === 'inbound', <AgentLink agent={agent} />];
  const caller = line.caller ? <Peer name={line.caller} /> : <i>an unidentified caller</i>;
  const call = [line.method, `${line.host ?? ''}${line.path ?? ''}`].join(' ').trim();
  const tool = [line.mcpMethod, line.mcpName].join(' ').trim();
  return (
    <li>
      <Icon name="error" />
      <div>
        <p class="line">
          <span>
            From {isIn ? caller : own} to {isIn ? own : <Peer name={line.target} />}
          </span>
          <code>
            {line.status} {line.reason}
          </code>
          <time class="aside" dateTime={line.time} title={line.time}>
            {instant(line.time)}
          </time>
        </p>
        {line.description && <p>{line.description}</p>}
        <Remedy text={remedy} />
        <Facts
          of={{
            User: line.user,
            Client: line.client,
            Call: call,
            MCP: tool,
            Rule: line.rule,
            Pod: pod,
            'Request id': line.requestId,
            'Trace id': line.traceId,
          }}
        />
      </div>
    </li>
  );
}
