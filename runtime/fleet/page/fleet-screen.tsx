/** The start screen. It shows a one-line summary, the agents that need attention, and a table of all agents. */

import type { AgentRow, AgentsAnswer } from '../../api/fleet.ts';
import { AgentSuccess, Latency } from './figures.tsx';
import { count, counted, rate } from './format.ts';
import { Live } from './live.tsx';
import { AgentLink, Mark, None, Notice, Section, stateWords } from './parts.tsx';
import { type Column, Table } from './table.tsx';
import { Trouble } from './trouble.tsx';
import { trustMarks } from './trust.ts';

interface Props {
  readonly namespace: string;
  readonly filter: string;
  readonly onFilter: (text: string) => void;
}

export function FleetScreen(props: Props) {
  const { namespace } = props;
  return (
    <Live<AgentsAnswer> path={namespace ? `agents?namespace=${encodeURIComponent(namespace)}` : 'agents'}>
      {({ sentence, agents, gaps }) => (
        <>
          <h1>{sentence}</h1>
          {agents.length > 0 && <Totals agents={agents} />}
          {gaps.map((gap) => (
            <Notice level="warning">{gap}</Notice>
          ))}
          <Troubled title="Needs you" agents={agents.filter(({ state }) => state === 'error' || state === 'warning')} />
          <Troubled title="Waiting" agents={agents.filter(({ state }) => state === 'waiting')} />
          {agents.length > 0 ? <AgentTable agents={agents} {...props} /> : <FirstAgent namespace={namespace} />}
        </>
      )}
    </Live>
  );
}

const keyOf = ({ namespace, name }: AgentRow): string => `${namespace}/${name}`;

function Totals({ agents }: { readonly agents: readonly AgentRow[] }) {
  const sum = (part: keyof AgentRow['pods']) => agents.reduce((all, { pods }) => all + pods[part], 0);
  const silent = sum('silent');
  const unverified = agents.filter(({ trust }) => trust === 'not-verified').length;
  return (
    <p class="lead">
      The current settings are in effect in {count(sum('inForce'))} of {counted(sum('total'), 'pod')}.
      {unverified > 0 && ` ${counted(unverified, 'card')} ${unverified === 1 ? 'is' : 'are'} not verified.`}
      {silent > 0 && ` The counts do not include the calls of ${counted(silent, 'silent pod')}.`}
    </p>
  );
}

const maxTroubled = 5;

function Troubled({ title, agents }: { readonly title: string; readonly agents: readonly AgentRow[] }) {
  if (agents.length === 0) return null;
  return (
    <Section title={title}>
      <ul class="card items">
        {agents.slice(0, maxTroubled).map((agent) => {
          const [first, ...others] = agent.troubles;
          return first && <Trouble key={keyOf(agent)} of={first} agent={agent} more={others.length} />;
        })}
      </ul>
      {agents.length > maxTroubled && (
        <p class="quiet">{count(agents.length - maxTroubled)} more in the table below.</p>
      )}
    </Section>
  );
}

const columns: readonly Column<AgentRow>[] = [
  {
    title: 'Name',
    cell: (agent) => (
      <>
        <AgentLink agent={agent} /> {agent.type !== 'agent' && <span class="tag">{agent.type}</span>}
      </>
    ),
  },
  { title: 'State', cell: ({ state }) => <Mark icon={state}>{stateWords[state]}</Mark> },
  {
    title: 'Trust',
    cell: ({ type, trust }) =>
      type === 'tool' && trust === 'no-card' ? (
        <None why="a tool has no card" />
      ) : (
        <Mark icon={trustMarks[trust].icon}>{trustMarks[trust].word}</Mark>
      ),
  },
  {
    title: 'Calls a minute',
    isNumber: true,
    cell: ({ callsPerMinute: calls }) => (calls === undefined ? <None why="not known yet" /> : rate(calls)),
  },
  { title: 'Success', isNumber: true, cell: (agent) => <AgentSuccess agent={agent} direction="inbound" /> },
  { title: 'Latency P95', isNumber: true, cell: ({ inbound }) => <Latency of={inbound} at="p95" /> },
  {
    title: 'Outbound success',
    isNumber: true,
    cell: (agent) => <AgentSuccess agent={agent} direction="outbound" />,
  },
  {
    title: 'Pods up to date',
    isNumber: true,
    cell: ({ pods: { inForce, total, silent } }) => (
      <>
        {silent > 0 && <span class="tag">{silent} silent</span>} {inForce} of {total}
      </>
    ),
  },
];

function AgentTable({ agents, filter, onFilter }: Props & { readonly agents: readonly AgentRow[] }) {
  const words = filter.toLowerCase().split(/\s+/);
  const rows = agents.filter((agent) => {
    const text = `${keyOf(agent)} ${agent.type} ${agent.state} ${agent.trust}`;
    return words.every((word) => text.includes(word));
  });
  return (
    <section>
      <div class="bar">
        <h2>Agents and tools</h2>
        <span role="status" class="quiet">
          {filter && `${count(rows.length)} of ${count(agents.length)}`}
        </span>
        <input
          type="search"
          aria-label="Filter by name, state or trust"
          placeholder="Filter by name, state or trust"
          value={filter}
          onInput={({ currentTarget }) => onFilter(currentTarget.value)}
        />
      </div>
      <Table label="Agents and tools" {...{ columns, rows, keyOf }} step={100} empty="Nothing matches the filter." />
    </section>
  );
}

function FirstAgent({ namespace }: { readonly namespace: string }) {
  const manifest = `apiVersion: agent.rossoctl.dev/v1alpha1
kind: AgentRuntime
metadata:
  name: weather
  namespace: ${namespace || 'team1'}
spec:
  type: agent
  targetRef:
    apiVersion: apps/v1
    kind: Deployment
    name: weather`;
  return (
    <>
      <p class="lead">
        Put the name of your Deployment into this manifest and apply it with <code>kubectl apply -f</code>. The agent
        appears here within seconds.
      </p>
      <pre class="card">{manifest}</pre>
    </>
  );
}
