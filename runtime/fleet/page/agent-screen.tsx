/**
 * The screen for one agent. It shows the verdict on its card, its problems, its callers and targets, and its refusals,
 * pods and tools.
 */

import type { AgentAnswer, AgentKey, AgentRow, PodRow } from '../../api/fleet.ts';
import { AgentSuccess, Latency } from './figures.tsx';
import { rate } from './format.ts';
import { Icon } from './icon.tsx';
import { Live } from './live.tsx';
import { Minutes } from './minutes.tsx';
import { Callees, Callers, Tools } from './neighbours.tsx';
import { Facts, Mark, None, Section, stateWords, When } from './parts.tsx';
import { Refusals } from './refusals-screen.tsx';
import { Remedy } from './remedy.tsx';
import { type Column, Table } from './table.tsx';
import { Trouble } from './trouble.tsx';
import { trustMarks } from './trust.ts';

export function AgentScreen({ agent: { namespace, name } }: { readonly agent: AgentKey }) {
  return (
    <Live<AgentAnswer> path={`agents/${encodeURIComponent(namespace)}/${encodeURIComponent(name)}`}>
      {(answer) => <Agent {...answer} />}
    </Live>
  );
}

function Agent(answer: AgentAnswer) {
  const { agent, refusalsByOthers = [], pods, hasDetails } = answer;
  const refusals = [...answer.refusals, ...refusalsByOthers].sort((a, b) =>
    (b.lastAt ?? '').localeCompare(a.lastAt ?? ''),
  );
  return (
    <>
      <p class="above">
        {agent.type === 'tool' ? 'Tool' : 'Agent'} in {agent.namespace}
      </p>
      <div class="title">
        <h1>{agent.name}</h1>
        <Mark icon={agent.state}>{stateWords[agent.state]}</Mark>
      </div>
      <ProblemsAndTrust {...answer} />
      <Traffic {...answer} />
      <Callees {...answer} />
      <div class="pair">
        <Callers {...answer} />
        <Tools {...answer} />
      </div>
      {refusals.length > 0 && (
        <Section title="Refusals">
          <Refusals groups={refusals} hasDetails={hasDetails} />
        </Section>
      )}
      <Section title="Pods">
        <Table label="Pods" columns={podColumns} rows={pods} keyOf={({ name }) => name} empty="No pod is running." />
      </Section>
      <Identity {...answer} />
    </>
  );
}

function ProblemsAndTrust({ trust, agent }: AgentAnswer) {
  const hasCard = trust.state !== 'no-card';
  if (!hasCard && agent.troubles.length === 0) return null;
  return (
    <ul class="card items">
      {agent.troubles.map((trouble) => (
        <Trouble of={trouble} />
      ))}
      {hasCard && (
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
            {/* A card with a wrong URL must be corrected before it is worth signing. */}
            {!isUnreachable(agent) && <Remedy text={trust.remedy} />}
          </div>
        </li>
      )}
    </ul>
  );
}

const isUnreachable = ({ troubles }: AgentRow): boolean => troubles.some(({ type }) => type === 'Reachable');

function Traffic({ agent, minutes }: AgentAnswer) {
  const { callsPerMinute, inbound, pods } = agent;
  const figures = {
    Success: <AgentSuccess agent={agent} direction="inbound" />,
    P50: <Latency of={inbound} at="p50" />,
    P95: <Latency of={inbound} at="p95" />,
    P99: <Latency of={inbound} at="p99" />,
    'Calls a minute': callsPerMinute === undefined ? <None why="not known yet" /> : rate(callsPerMinute),
    'Pods up to date': `${pods.inForce} of ${pods.total}`,
  };
  return (
    <div class="card traffic">
      <Facts of={figures} />
      {minutes.some((each) => each.calls > 0) && <Minutes minutes={minutes} />}
    </div>
  );
}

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
      const problems = [...(silent ? ['Silent: its calls are not counted'] : []), ...degraded];
      if (problems.length === 0) return <span class="quiet">{state === 'no-proxy' ? 'None' : 'Reporting'}</span>;
      return problems.map((problem) => (
        <p>
          <Mark icon="warning">{problem}</Mark>
        </p>
      ));
    },
  },
];

function Identity({ agent, target, clientId, spiffeId, card = {} }: AgentAnswer) {
  const facts = {
    Workload: `${target.kind} ${target.name}`,
    'OAuth client': clientId,
    'SPIFFE ID': spiffeId,
    'Card name': card.name,
    'Card version': card.version,
    'Card URL':
      card.url && isUnreachable(agent) ? (
        <Mark icon="error">{card.url} (the card has a URL that no caller can reach)</Mark>
      ) : (
        card.url
      ),
    'Card description': card.description,
  };
  return (
    <Section title="Identity">
      <div class="card padded">
        <Facts of={facts} />
      </div>
    </Section>
  );
}
