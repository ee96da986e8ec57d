/** One agent: whether it is trusted, what is wrong with it, its neighbours, refusals, pods and tools. */

import type { AgentAnswer, AgentKey, Neighbour, PodRow, Tally } from '../../api/fleet.ts';
import { Icon } from './icon.tsx';
import { Live } from './live.tsx';
import { Minutes } from './minutes.tsx';
import { AgentLink, Facts, Mark, None, RefusedShare, Section, stateWords, When } from './parts.tsx';
import { Peer } from './peer.tsx';
import { Refusals } from './refusals-screen.tsx';
import { Remedy } from './remedy.tsx';
import { type Column, Table } from './table.tsx';
import { Trouble } from './trouble.tsx';
import { trustMarks } from './trust.ts';
import { count, rate } from './words.ts';

export function AgentScreen({ agent: { namespace, name } }: { readonly agent: AgentKey }) {
  return (
    <Live<AgentAnswer> path={`agents/${encodeURIComponent(namespace)}/${encodeURIComponent(name)}`}>
      {(answer) => <Agent {...answer} />}
    </Live>
  );
}

function Agent(answer: AgentAnswer) {
  const { agent, callers, callees, refusals, pods, tools, hasDetails } = answer;
  return (
    <>
      <p class="above">
        {agent.type === 'tool' ? 'Tool' : 'Agent'} in {agent.namespace}
      </p>
      <div class="title">
        <h1>{agent.name}</h1>
        <Mark icon={agent.state}>{stateWords[agent.state]}</Mark>
      </div>
      <Standing {...answer} />
      <Traffic {...answer} />
      <div class="pair">
        <Neighbours title="Who calls it" first="Caller" rows={callers} />
        <Neighbours title="Whom it calls" first="Target" rows={callees} />
      </div>
      {refusals.length > 0 && (
        <Section title="Refusals">
          <Refusals groups={refusals} hasDetails={hasDetails} />
        </Section>
      )}
      <Section title="Pods">
        <Table label="Pods" columns={podColumns} rows={pods} keyOf={({ name }) => name} empty="No pod is running." />
      </Section>
      <div class="pair">
        {tools.length > 0 && (
          <Section title="Tools">
            <Table label="Tools" columns={toolColumns} rows={tools} keyOf={({ name }) => name} empty="" />
          </Section>
        )}
        <Identity {...answer} />
      </div>
    </>
  );
}

function Standing({ trust, agent }: AgentAnswer) {
  return (
    <ul class="card items">
      <li>
        <Icon name={trustMarks[trust.state].icon} />
        <div>
          <p class="line">
            <span>{trust.sentence}</span>
            {trust.until && (
              <span class="aside">
                Until <When time={trust.until} />
              </span>
            )}
          </p>
          <Remedy text={trust.remedy} />
        </div>
      </li>
      {agent.troubles.map((trouble) => (
        <Trouble of={trouble} />
      ))}
    </ul>
  );
}

function Traffic({ agent, minutes }: AgentAnswer) {
  const { callsPerMinute, calls, pods } = agent;
  const figures = {
    'Calls a minute': callsPerMinute === undefined ? <None why="not known yet" /> : rate(callsPerMinute),
    'Calls in all': count(calls),
    Refused: <RefusedShare {...agent} />,
    'Pods in force': `${pods.inForce} of ${pods.total}`,
  };
  return (
    <div class="card traffic">
      <Facts of={figures} />
      {minutes.some((each) => each.calls > 0) && <Minutes minutes={minutes} />}
    </div>
  );
}

const tallyColumns: readonly Column<Tally>[] = [
  { title: 'Calls', isNumber: true, cell: ({ calls }) => count(calls) },
  {
    title: 'Refused',
    isNumber: true,
    cell: ({ refused }) => <span class={refused > 0 ? 'refused' : 'quiet'}>{count(refused)}</span>,
  },
];

function Neighbours(props: { readonly title: string; readonly first: string; readonly rows: readonly Neighbour[] }) {
  const { title, first, rows } = props;
  const cell = ({ agent, peer }: Neighbour) =>
    agent === undefined ? (
      <Peer name={peer} />
    ) : (
      <>
        <AgentLink agent={agent} />
        {peer !== `${agent.namespace}/${agent.name}` && <small>{peer}</small>}
      </>
    );
  const columns = [{ title: first, cell }, ...tallyColumns];
  return (
    <Section title={title}>
      <Table label={title} columns={columns} rows={rows} keyOf={({ peer }) => peer} empty="No call was reported." />
    </Section>
  );
}

const toolColumns: readonly Column<AgentAnswer['tools'][number]>[] = [
  { title: 'Tool', cell: ({ name }) => <Peer name={name} /> },
  ...tallyColumns,
];

const passingStates: readonly PodRow['state'][] = ['starting', 'behind', 'waiting', 'unheard'];

const podColumns: readonly Column<PodRow>[] = [
  { title: 'Pod', cell: ({ name }) => name },
  {
    title: 'Settings',
    cell: ({ inForce, state, message, settings, since }) => (
      <Mark icon={inForce ? 'ok' : passingStates.includes(state) ? 'waiting' : 'warning'}>
        {message} {settings.map((setting) => [<code>{setting}</code>, ' '])}
        {since && !inForce && (
          <small>
            Since <When time={since} />
          </small>
        )}
      </Mark>
    ),
  },
  {
    title: 'Sidecar',
    cell: ({ silent, degraded, state }) => {
      const problems = [...(silent ? ['Silent: the counts lack its calls'] : []), ...degraded];
      if (problems.length === 0) return <span class="quiet">{state === 'no-proxy' ? 'None' : 'Reporting'}</span>;
      return problems.map((problem) => (
        <p>
          <Mark icon="warning">{problem}</Mark>
        </p>
      ));
    },
  },
];

function Identity({ target, clientId, spiffeId, card = {} }: AgentAnswer) {
  const facts = {
    Workload: `${target.kind} ${target.name}`,
    'OAuth client': clientId,
    'SPIFFE ID': spiffeId,
    'Card name': card.name,
    'Card version': card.version,
    'Card URL': card.url,
    'Card text': card.description,
  };
  return (
    <Section title="Identity">
      <div class="card padded">
        <Facts of={facts} />
      </div>
    </Section>
  );
}
