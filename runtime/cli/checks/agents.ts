/** The checks that rely on running agents, through the conditions of their AgentRuntimes. */

import { states } from '../../diagnosis/agent-state.ts';
import { agentStates } from '../../diagnosis/agent-states.ts';
import { listView } from '../cluster/status-read.ts';
import { summary } from '../cluster/status-view.ts';
import { type Cluster, failed, type Outcome, ok, unknown, warning } from './check.ts';

/** Only the pods' view of the identity provider matters, so the CLI does not contact it. */
export async function issuerKeys(cluster: Cluster): Promise<Outcome> {
  const { seen, missing } = await byCondition(cluster, 'TokensReady', {
    seen: ['TokensChecked', 'OAuthClientMissing', 'NoAudience', 'IssuerMismatch', 'OAuthClientRefused'],
    missing: 'IssuerKeysMissing',
  });
  if (missing !== undefined) return failed(missing);
  return seen ? ok("Running agents have the issuer's keys.") : unknown('No agent has reported on them yet.');
}

const byState = { error: failed, waiting: unknown, warning, ok } as const;

export async function agents(cluster: Cluster): Promise<Outcome> {
  if ((await cluster.runtimes()).length === 0) return unknown('There are no AgentRuntimes.');
  const all = agentStates(await listView(cluster), new Date());
  const worst = states.find((state) => all.some((agent) => agent.state === state)) ?? 'ok';
  return byState[worst](`${summary(all)}.${worst === 'ok' ? '' : ' See why: rossoctl status'}`);
}

/** The condition reasons that prove a pod has something, and the one that says it is missing. */
interface Reasons {
  readonly seen: readonly string[];
  readonly missing: string;
}

/** Whether any agent has it, and the message of the first that has not. */
export async function byCondition(
  cluster: Cluster,
  type: string,
  reasons: Reasons,
): Promise<{ readonly seen: boolean; readonly missing: string | undefined }> {
  const all = (await cluster.runtimes()).flatMap(({ metadata: { namespace, name }, status }) =>
    (status?.conditions ?? [])
      .filter((condition) => condition.type === type)
      .map(({ reason, message }) => ({ reason, message: `AgentRuntime ${namespace}/${name}: ${message}` })),
  );
  return {
    seen: all.some(({ reason }) => reasons.seen.includes(reason)),
    missing: all.find(({ reason }) => reason === reasons.missing)?.message,
  };
}
