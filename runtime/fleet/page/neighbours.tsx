/** The tables of an agent's callers, its targets and the tools that are called on it. */

import { perMinuteText } from '../../api/call-figures.ts';
import type { AgentAnswer, Neighbour, Tally } from '../../api/fleet.ts';
import { Latency, noCalls, Success } from './figures.tsx';
import { count } from './format.ts';
import { AgentLink, None, Section } from './parts.tsx';
import { Peer } from './peer.tsx';
import { type Column, Table } from './table.tsx';

/** These columns are never red, because a total does not go down when the problem is fixed. */
const tallyColumns: readonly Column<Tally>[] = [
  { title: 'Total calls', isNumber: true, cell: ({ calls }) => count(calls) },
  { title: 'Total refused', isNumber: true, cell: ({ refused }) => count(refused) },
];

function Name({ agent, peer, aliases = [] }: Neighbour) {
  const names = [peer, ...aliases];
  const shown = agent === undefined ? peer : `${agent.namespace}/${agent.name}`;
  const more = names.filter((name) => name !== shown);
  return (
    <>
      {agent === undefined ? <Peer name={peer} /> : <AgentLink agent={agent} />}
      {more.length > 0 && <small>{more.join(', ')}</small>}
    </>
  );
}

const callerColumns: readonly Column<Neighbour>[] = [{ title: 'Caller', cell: Name }, ...tallyColumns];

const calleeColumns: readonly Column<Neighbour>[] = [
  { title: 'Target', cell: Name },
  {
    title: 'Success',
    isNumber: true,
    cell: ({ recent }) => <Success of={recent} isFailing={recent?.isFailing === true} />,
  },
  {
    title: 'Calls a minute',
    isNumber: true,
    cell: ({ recent }) => (recent ? perMinuteText(recent.perMinute) : <None why={noCalls} />),
  },
  ...(['p50', 'p95', 'p99'] as const).map((at) => ({
    title: at.toUpperCase(),
    isNumber: true,
    cell: ({ recent }: Neighbour) => <Latency of={recent} at={at} />,
  })),
  ...tallyColumns,
];

function Neighbours(props: {
  readonly title: string;
  readonly columns: readonly Column<Neighbour>[];
  readonly rows: readonly Neighbour[];
}) {
  const { title, columns, rows } = props;
  return (
    <Section title={title}>
      <Table label={title} columns={columns} rows={rows} keyOf={({ peer }) => peer} empty="No call was reported." />
    </Section>
  );
}

export function Callers({ callers }: AgentAnswer) {
  return <Neighbours title="Inbound calls" columns={callerColumns} rows={callers} />;
}

export function Callees({ callees }: AgentAnswer) {
  return <Neighbours title="Outbound calls" columns={calleeColumns} rows={callees} />;
}

const toolColumns: readonly Column<AgentAnswer['tools'][number]>[] = [
  { title: 'Tool', cell: ({ name }) => <Peer name={name} /> },
  ...tallyColumns,
];

export function Tools({ tools }: AgentAnswer) {
  if (tools.length === 0) return null;
  return (
    <Section title="Tools">
      <Table label="Tools" columns={toolColumns} rows={tools} keyOf={({ name }) => name} empty="" />
    </Section>
  );
}
