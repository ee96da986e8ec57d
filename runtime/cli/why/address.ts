/** `rossoctl why URL`: finds the agent behind a URL, what its callers need, and what it refused last. */

import { isIP } from 'node:net';
import type { AgentRuntime } from '../../api/agent-runtime.ts';
import type { AgentAnswer } from '../../api/fleet.ts';
import { kinds } from '../../api/kinds.ts';
import type { Pod } from '../../api/kubernetes.ts';
import { labels } from '../../api/names.ts';
import { issuerSetting } from '../../config/injection/authbridge-data.ts';
import { runtimeConfig } from '../../config/merge-cache.ts';
import { layersOf } from '../../config/namespace-layers.ts';
import type { AgentState } from '../../diagnosis/agent-state.ts';
import { agentStates, podsByRuntime } from '../../diagnosis/agent-states.ts';
import { liveReader } from '../../engine/client/client.ts';
import type { LiveReader } from '../../engine/types.ts';
import { createBypass } from '../../sidecar/inbound/bypass.ts';
import { selects } from '../../workload/services.ts';
import { readPlatformConfigMaps } from '../cluster/configuration.ts';
import { ifForbidden } from '../cluster/connection.ts';
import { findOperatorNamespace } from '../cluster/operator-namespace.ts';
import { listView } from '../cluster/status-read.ts';
import { withProgress } from '../progress.ts';
import { type Asking, askOperator, searchLogs } from './sources.ts';
import { merged } from './steps.ts';

/** By the configuration as it is stored. */
export interface Needs {
  readonly issuer: string;
  /** Any one suffices. The ID of the agent's own client is among them only if the operator has registered it. */
  readonly audiences: readonly string[];
  /** GET needs no token at the URL's path. */
  readonly isOpen: boolean;
  readonly isMtlsRequired: boolean;
}

export interface LastRefusal {
  readonly reason: string;
  readonly count: number;
  readonly time?: string | undefined;
  readonly requestId?: string | undefined;
  readonly description?: string | undefined;
  readonly remedy?: string | undefined;
}

export interface Addressed {
  readonly agent: AgentState;
  /** Only its own card says that it is at this URL. */
  readonly isByCard: boolean;
  /** Or why the configuration cannot be read. */
  readonly needs: Needs | { readonly unknown: string };
  /** Of calls to the agent: one for each reason, the newest first. */
  readonly refusals: readonly LastRefusal[];
}

interface Found {
  readonly runtime: AgentRuntime;
  readonly pods: readonly Pod[];
  readonly agent: AgentState;
  readonly isByCard: boolean;
}

/** More than one agent if a Service selects the pods of several, or if a short name fits in several namespaces. */
export async function findAddress(asking: Asking, url: URL): Promise<readonly Addressed[]> {
  const all: Addressed[] = [];
  for (const found of await withProgress(asking.terminal, 'reading the cluster', agentsAt(asking, url))) {
    const needs = await needsOf(asking, found, url).catch(ifForbidden({ unknown: 'you may not read its ConfigMaps' }));
    all.push({ agent: found.agent, isByCard: found.isByCard, needs, refusals: await lastRefusals(asking, found) });
  }
  return all;
}

async function agentsAt(asking: Asking, url: URL): Promise<readonly Found[]> {
  const reader = liveReader(asking.api.client);
  const [, service, named] = /^([^.]+)(?:\.([^.]+)(?:\.svc(?:\..*)?)?)?\.?$/.exec(url.hostname) ?? [];
  // Without `.svc`, two labels may as well be a public name.
  const namespace = url.hostname.includes('.svc') ? (named ?? asking.namespace) : asking.namespace;
  const [view, services, cards] = await Promise.all([
    listView({ reader, namespace }),
    reader.list(kinds.service, { namespace }),
    reader.list(kinds.agentCard, { namespace }),
  ]);
  const address = url.hostname.replace(/^\[|\]$/g, '');
  const meant = services.filter(({ metadata, spec }) =>
    isIP(address)
      ? spec?.clusterIP === address
      : metadata.name === service && metadata.namespace === (named ?? metadata.namespace),
  );
  const published = cards.filter(({ status }) => URL.parse(String(status?.card?.url))?.hostname === url.hostname);
  const podsOf = podsByRuntime(view);
  const states = agentStates(view, new Date());
  return view.runtimes.flatMap((runtime) => {
    const { metadata, spec } = runtime;
    const pods = podsOf.get(runtime) ?? [];
    const here = <T extends { metadata: { namespace?: string | undefined } }>(objects: readonly T[]) =>
      objects.filter((object) => object.metadata.namespace === metadata.namespace);
    const isSelected = here(meant).some((each) =>
      pods.length === 0
        ? each.metadata.name === spec.targetRef.name
        : pods.some((pod) => selects(each, pod.metadata.labels ?? {})),
    );
    // What a card says is the agent's own word, so a Service comes first.
    const isByCard =
      meant.length === 0 && here(published).some((card) => card.spec.targetRef.name === spec.targetRef.name);
    const agent = states.find((state) => state.namespace === metadata.namespace && state.name === metadata.name);
    const isMeant = isSelected || isByCard || pods.some(({ status }) => status?.podIP === address);
    return isMeant && agent !== undefined ? [{ runtime, pods, agent, isByCard }] : [];
  });
}

async function needsOf(asking: Asking, { runtime, agent }: Found, url: URL): Promise<Addressed['needs']> {
  const { namespace } = agent;
  const operatorNamespace = asking.operatorNamespace ?? (await findOperatorNamespace(asking.api.client, namespace));
  const configMaps = await configMapsOf(liveReader(asking.api.client), operatorNamespace, namespace);
  const layers = layersOf({ operatorNamespace, namespace, configMaps });
  const effective = layers.problems[0] ?? runtimeConfig(layers, runtime);
  if ('message' in effective) return { unknown: effective.message };
  const { config } = effective;
  const access = createBypass(config.identity.bypassPaths, [])({ method: 'GET', path: url.pathname, port: undefined });
  return {
    issuer: issuerSetting.value(config),
    audiences: [...new Set([agent.clientId ?? [], config.identity.allowedAudiences].flat())],
    isOpen: access.kind === 'bypass',
    isMtlsRequired: config.mtls.mode === 'strict',
  };
}

async function configMapsOf(reader: LiveReader, operatorNamespace: string, namespace: string) {
  const defaults = reader.list(kinds.configMap, { namespace, labels: `${labels.defaults}=true` });
  return (await Promise.all([readPlatformConfigMaps(reader, operatorNamespace), defaults])).flat();
}

async function lastRefusals(asking: Asking, { agent, pods }: Found): Promise<readonly LastRefusal[]> {
  const { namespace, name } = agent;
  const answer = await askOperator<AgentAnswer>({ ...asking, namespace }, `agents/${namespace}/${name}`);
  const refusals = typeof answer === 'string' ? await loggedRefusals(asking, pods) : reportedRefusals(answer);
  return refusals.toSorted((a, b) => (b.time ?? '').localeCompare(a.time ?? ''));
}

function reportedRefusals({ refusals }: AgentAnswer): readonly LastRefusal[] {
  const inbound = refusals.filter(({ direction }) => direction === 'inbound');
  return inbound.map(({ reason, count, newest, remedy }) => ({ reason, count, ...newest, remedy }));
}

async function loggedRefusals(asking: Asking, pods: readonly Pod[]): Promise<readonly LastRefusal[]> {
  const { steps } = await searchLogs(asking, pods, (line) => /"decision":"refuse"|"rossoctl_/.test(line));
  const refused = merged(steps, []).filter(({ line }) => line.direction === 'inbound' && line.decision === 'refuse');
  return [...Map.groupBy(refused, ({ line }) => line.reason)].map(([reason, all]) => {
    const { line, remedy } = all.at(-1) ?? {};
    // A line that sums calls up repeats those that have an access line.
    const count = all.filter((step) => step.answer !== undefined || step.line.count === undefined).length || 1;
    return { reason, count, time: line?.time, requestId: line?.requestId, description: line?.description, remedy };
  });
}
