/** Resolves the name of a caller or a host to an agent. Only agents that the viewer may see are considered. */

import type { AgentRuntime } from '../../api/agent-runtime.ts';
import type { AgentKey } from '../../api/fleet.ts';
import type { Service } from '../../api/kubernetes.ts';
import { known } from '../../api/readable.ts';
import { podsByRuntime } from '../../diagnosis/agent-states.ts';
import type { RemedyView } from '../../diagnosis/remedies/view.ts';
import { isAddress } from '../../encoding/authority.ts';
import { isReady, isRunning } from '../../workload/pods.ts';
import { selects } from '../../workload/selector.ts';
import { agentRuntimes, services } from '../../workload/watches.ts';
import { hasTarget, readNamespace } from '../read.ts';
import { covers, type Scope, type Viewer } from '../viewer.ts';
import type { Sources } from './sources.ts';

/** The look-ups for one response. Data is read on first use and then cached. */
export interface Directory extends RemedyView {
  /** Finds an agent by SPIFFE ID or OAuth client id. Returns undefined unless exactly one agent matches. */
  readonly agentNamed: (caller: string) => AgentKey | undefined;
  /**
   * Returns the earliest time at which a currently ready pod behind the host became ready, or undefined if none is
   * ready.
   */
  readonly readySince: (host: string, namespace: string) => string | undefined;
  /**
   * Returns one canonical name for all host names by which a pod in `namespace` reaches the same Service. Other hosts
   * are returned unchanged.
   */
  readonly targetOf: (host: string, namespace: string) => string;
}

/** The inputs that all views of one response share. */
export interface ViewContext {
  readonly sources: Sources;
  readonly viewer: Viewer;
  readonly directory: Directory;
}

export function createDirectory(sources: Sources, sees: Scope): Directory {
  const { reader } = sources;
  const isSeen = ({ metadata }: AgentRuntime | Service) => covers(sees, metadata.namespace ?? '');
  const runtimes = lazy(() => reader.list(agentRuntimes).filter((runtime) => hasTarget(runtime) && isSeen(runtime)));
  const byName = lazy(() => Map.groupBy(runtimes().flatMap(namesOf), ({ name }) => name));
  const byAddress = lazy(
    () =>
      new Map((known(() => reader.list(services)) ?? []).filter(isSeen).map((each) => [each.spec?.clusterIP, each])),
  );
  const podsIn = memoized((namespace: string) => podsByRuntime(readNamespace(sources, namespace)));
  const behind = memoized((service: Service | undefined) => {
    const matchLabels = service?.spec?.selector ?? {};
    if (Object.keys(matchLabels).length === 0) return [];
    return [...podsIn(service?.metadata.namespace ?? '')].filter(([, pods]) =>
      pods.some((pod) => selects({ matchLabels }, pod.metadata.labels ?? {})),
    );
  });

  function serviceAt(host: string, from: string): Service | undefined {
    if (isAddress(host)) return byAddress().get(host);
    const [name = '', namespace = from, svc = 'svc'] = host.split('.');
    return svc === 'svc' && covers(sees, namespace)
      ? known(() => reader.get(services, { namespace, name }))
      : undefined;
  }

  return {
    get runtimes() {
      return runtimes();
    },
    configOf: sources.configOf,
    agentNamed: (caller) =>
      only(
        byName()
          .get(caller)
          ?.map(({ runtime }) => runtime) ?? [],
      ),
    agentAt: (host, from) => only(behind(serviceAt(host, from)).map(([runtime]) => runtime)),
    readySince: (host, from) =>
      behind(serviceAt(host, from))
        .flatMap(([, pods]) => pods.filter((pod) => isRunning(pod) && isReady(pod)))
        .map(({ status }) => status?.conditions?.find(({ type }) => type === 'Ready')?.lastTransitionTime ?? '')
        .sort()[0],
    targetOf: (host, from) => {
      const found = serviceAt(host, from)?.metadata;
      return found === undefined
        ? host.replace(/^([^.]+\.[^.]+\.svc)\.cluster\.local$/, '$1')
        : `${found.name}.${found.namespace}.svc`;
    },
  };
}

function namesOf(runtime: AgentRuntime) {
  const { metadata, spec, status } = runtime;
  const { spiffeId, clientId = `${metadata.namespace}/${spec.targetRef.name}` } = status?.identity ?? {};
  return [...new Set([spiffeId, clientId])].map((name) => ({ name, runtime }));
}

function only([first, second]: readonly AgentRuntime[]): AgentKey | undefined {
  if (first === undefined || second !== undefined) return undefined;
  return { namespace: first.metadata.namespace ?? '', name: first.metadata.name ?? '' };
}

function lazy<T>(make: () => T): () => T {
  let value: T | undefined;
  return () => (value ??= make());
}

function memoized<Key, Value>(make: (key: Key) => Value): (key: Key) => Value {
  const values = new Map<Key, Value>();
  return (key) => {
    if (!values.has(key)) values.set(key, make(key));
    return values.get(key) as Value;
  };
}
