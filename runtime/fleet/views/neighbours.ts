/** Finds the agent behind the name of a caller or of a host, among those that the viewer sees. */

import type { AgentRuntime } from '../../api/agent-runtime.ts';
import type { AgentKey } from '../../api/fleet.ts';
import { known } from '../../api/readable.ts';
import { podsByRuntime } from '../../diagnosis/agent-states.ts';
import { selects } from '../../workload/selector.ts';
import { agentRuntimes, services } from '../../workload/watches.ts';
import { hasTarget, readNamespace } from '../read.ts';
import { covers, type Scope } from '../viewer.ts';
import type { Sources } from './sources.ts';

/** Undefined unless exactly one agent has the name. */
export type FindAgent = (peer: string) => AgentKey | undefined;

/** By SPIFFE ID or OAuth client. */
export function callerFinder({ reader }: Sources, sees: Scope): FindAgent {
  const names = reader
    .list(agentRuntimes)
    .filter((runtime) => hasTarget(runtime) && covers(sees, runtime.metadata.namespace ?? ''))
    .flatMap((runtime) => {
      const { metadata, spec, status } = runtime;
      const { spiffeId, clientId = `${metadata.namespace}/${spec.targetRef.name}` } = status?.identity ?? {};
      return [...new Set([spiffeId, clientId])].map((name) => ({ name, runtime }));
    });
  const byName = Map.groupBy(names, ({ name }) => name);
  return (peer) => only(byName.get(peer)?.map(({ runtime }) => runtime) ?? []);
}

/** By the Service that a pod in namespace `from` reaches under that host, and the pods that it selects. */
export function hostFinder(sources: Sources, sees: Scope, from: string): FindAgent {
  const pods = new Map<string, ReturnType<typeof podsByRuntime>>();
  return (host) => {
    const [name = '', namespace = from, svc = 'svc'] = host.split('.');
    if (svc !== 'svc' || !covers(sees, namespace)) return undefined;
    const matchLabels = known(() => sources.reader.get(services, { namespace, name }))?.spec?.selector ?? {};
    if (Object.keys(matchLabels).length === 0) return undefined;
    const there = pods.get(namespace) ?? podsByRuntime(readNamespace(sources, namespace));
    pods.set(namespace, there);
    const behind = [...there].filter(([, own]) =>
      own.some(({ metadata }) => selects({ matchLabels }, metadata.labels ?? {})),
    );
    return only(behind.map(([runtime]) => runtime));
  };
}

function only([first, second]: readonly AgentRuntime[]): AgentKey | undefined {
  if (first === undefined || second !== undefined) return undefined;
  return { namespace: first.metadata.namespace ?? '', name: first.metadata.name ?? '' };
}
