/**
 * The screen for refused calls, grouped by reason and target, newest first. Groups without a refusal in the last five
 * minutes are collapsed.
 */

import type { RefusalGroup, RefusalsAnswer } from '../../api/fleet.ts';
import { count, counted } from './format.ts';
import { Live } from './live.tsx';
import { linkTo } from './page-route.ts';
import { AgentLink, When } from './parts.tsx';
import { Peer } from './peer.tsx';
import { Remedy } from './remedy.tsx';

export function RefusalsScreen({ namespace }: { readonly namespace: string }) {
  return (
    <Live<RefusalsAnswer> path={namespace ? `refusals?namespace=${encodeURIComponent(namespace)}` : 'refusals'}>
      {({ refusals, more, hasDetails }) => {
        const recent = refusals.filter(({ isRecent }) => isRecent).length;
        const isCut = more > 0 && recent === refusals.length;
        return (
          <>
            <h1>
              {recent === 0 ? 'No refused calls' : `${isCut ? 'More than ' : ''}${counted(recent, 'kind')} of refusal`}{' '}
              in the last five minutes
            </h1>
            <p class="lead">
              {recent === 0
                ? 'When a sidecar refuses a call, it appears here within seconds, with a suggested fix.'
                : 'Grouped by reason and target, newest first.'}
              {more > 0 &&
                ` Not shown: ${counted(more, 'older group')}. Choose a namespace to see more of its refusals.`}
            </p>
            {refusals.length > 0 && <Refusals groups={refusals} hasDetails={hasDetails} />}
          </>
        );
      }}
    </Live>
  );
}

export function Refusals({
  groups,
  hasDetails,
}: {
  readonly groups: readonly RefusalGroup[];
  readonly hasDetails: boolean;
}) {
  const [recent, earlier] = [groups.filter(({ isRecent }) => isRecent), groups.filter(({ isRecent }) => !isRecent)];
  return (
    <>
      {recent.length > 0 && <Groups groups={recent} />}
      {earlier.length > 0 && (
        <details>
          <summary>{counted(earlier.length, 'earlier kind')} of refusal, not seen for five minutes</summary>
          <Groups groups={earlier} />
        </details>
      )}
      {!hasDetails && (
        <p class="quiet">
          Request ids and messages need the permission <code>get agentruntimes/activity</code>.
        </p>
      )}
    </>
  );
}

function Groups({ groups }: { readonly groups: readonly RefusalGroup[] }) {
  return (
    <ul class="card items refusals">
      {groups.map((group) => (
        <Refusal key={[group.agent.namespace, group.agent.name, group.target, group.reason].join()} {...group} />
      ))}
    </ul>
  );
}

function Refusal({ agent, direction, reason, target, count: times, callers, remedy, newest, lastAt }: RefusalGroup) {
  return (
    <li>
      <p class="figure">
        <b>{count(times)}</b> {times === 1 ? 'call' : 'calls'} in total
      </p>
      <div>
        <p class="line">
          {direction === 'inbound' ? (
            <span>
              To <AgentLink agent={agent} />
            </span>
          ) : (
            <span>
              From <AgentLink agent={agent} /> to <Peer name={target} />
            </span>
          )}
          <code>{reason}</code>
          {lastAt && <Newest {...newest} time={lastAt} />}
        </p>
        {newest?.description && <p>{newest.description}</p>}
        {direction === 'inbound' && (
          <p class="quiet">From {callers.map((name, at) => [at > 0 && ', ', <Peer name={name} />])}</p>
        )}
        <Remedy text={remedy} />
      </div>
    </li>
  );
}

function Newest({ time, requestId: id }: NonNullable<RefusalGroup['newest']>) {
  return (
    <span class="aside">
      Newest at <When time={time} />{' '}
      {id && (
        <a class="id" href={linkTo({ screen: 'request', id })} aria-label={`Request ${id.slice(0, 8)}`} title={id}>
          {id.slice(0, 8)}
        </a>
      )}
    </span>
  );
}
