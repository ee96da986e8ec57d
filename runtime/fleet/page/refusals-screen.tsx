/** Refusals by reason and target, the most frequent first. */

import type { RefusalGroup, RefusalsAnswer } from '../../api/fleet.ts';
import { Live } from './live.tsx';
import { AgentLink, When } from './parts.tsx';
import { Peer } from './peer.tsx';
import { linkTo } from './place.ts';
import { Remedy } from './remedy.tsx';
import { count, counted } from './words.ts';

export function RefusalsScreen({ namespace }: { readonly namespace: string }) {
  return (
    <Live<RefusalsAnswer> path={namespace ? `refusals?namespace=${encodeURIComponent(namespace)}` : 'refusals'}>
      {({ refusals, more, hasDetails }) => {
        const all = refusals.reduce((sum, each) => sum + each.count, 0);
        return all === 0 ? (
          <>
            <h1>No refused calls</h1>
            <p class="lead">
              Sidecars report every 30 seconds. What they refuse appears here, with what to do about it.
            </p>
          </>
        ) : (
          <>
            <h1>
              {more > 0 && 'More than '}
              {counted(all, 'refused call')}
            </h1>
            <p class="lead">
              By reason and target, the most frequent first.
              {more > 0 && ` Left out: ${counted(more, 'rarer group')}. Choose a namespace to see more of its own.`}
            </p>
            <Refusals groups={refusals} hasDetails={hasDetails} />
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
  return (
    <>
      <ul class="card items refusals">
        {groups.map((group) => (
          <Refusal key={[group.agent.namespace, group.agent.name, group.target, group.reason].join()} {...group} />
        ))}
      </ul>
      {!hasDetails && (
        <p class="quiet">
          Request ids and messages need the permission <code>get agentruntimes/activity</code>.
        </p>
      )}
    </>
  );
}

function Refusal({ agent, direction, reason, target, count: times, callers, remedy, newest }: RefusalGroup) {
  return (
    <li>
      <p class="figure">
        <b>{count(times)}</b> {times === 1 ? 'call' : 'calls'}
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
          {newest && <Newest {...newest} />}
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
