/**
 * Builds the page `/sidecars`, which reports the state of every sidecar. Anybody on the network can request it, so the
 * result is cached to limit its cost.
 */

import { readable } from '../api/readable.ts';
import type { ConfigMapVersion, SidecarsPage } from '../api/sidecars-page.ts';
import type { Manager } from '../engine/controller/manager.ts';
import type { Reader, Watch } from '../engine/types.ts';
import { observe } from '../features/agent-runtime/observe.ts';
import { runtimeSidecars } from '../features/agent-runtime/propagation/page.ts';
import type { LedgerReader } from '../workload/sidecars/ledger-types.ts';
import { agentRuntimes } from '../workload/watches.ts';
import type { Shared } from './controllers.ts';

export interface SidecarsPageOptions extends Pick<Shared, 'settings' | 'layers' | 'watches' | 'clock'> {
  readonly reader: Reader;
  readonly ledger: LedgerReader;
  readonly manager: Pick<Manager, 'health'>;
}

/**
 * A page is cached for this many times as long as it took to build, so building pages uses at most a tenth of a core.
 */
const cacheFactor = 10;

/** Returns the handler of the page. A replica that is not the leader responds with an empty object. */
export function createSidecarsPage(options: SidecarsPageOptions) {
  const { clock, manager } = options;
  let last: { readonly page: SidecarsPage; readonly untilMs: number } | undefined;
  return ({ namespace }: Readonly<Record<string, unknown>>): Partial<SidecarsPage> => {
    if (!manager.health().controllers.some(({ name, state }) => name === 'agentruntime' && state === 'running'))
      return {};
    const beganMs = clock.monotonicMs();
    if (last === undefined || beganMs >= last.untilMs) {
      const page = pageOf(options);
      last = { page, untilMs: beganMs + cacheFactor * (clock.monotonicMs() - beganMs) };
    }
    const { page } = last;
    return namespace === undefined
      ? page
      : { ...page, runtimes: page.runtimes.filter((each) => each.namespace === namespace) };
  };
}

/**
 * AgentRuntimes in a namespace that cannot be read are omitted. The command line reports them as not read by the
 * operator.
 */
function pageOf(options: SidecarsPageOptions): SidecarsPage {
  const { reader, ledger, clock, layers, watches, settings } = options;
  const { namespaces, namespace: operatorNamespace, requireNamespaceLabel: needsEnabledNamespace } = settings;
  const by = { layers, watches, operatorNamespace, needsEnabledNamespace };
  const now = clock.now();
  const runtimes = reader.list(agentRuntimes).flatMap((runtime) => {
    const read = readable(() => runtimeSidecars(observe(runtime, reader, by), ledger, now));
    return 'value' in read ? [read.value] : [];
  });
  const keyOf = ({ namespace, name }: ConfigMapVersion) => `${namespace} ${name}`;
  return {
    namespaces,
    configMaps: configMapsOf(options),
    runtimes: runtimes.sort((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1)),
  };
}

/**
 * Returns the versions of the ConfigMaps that the operator has acted on. The stream processes a change slightly later
 * than the cache receives it, so the stream's versions are used whenever it is running.
 */
function configMapsOf({ reader, ledger, watches, settings }: SidecarsPageOptions): readonly ConfigMapVersion[] {
  const own = [watches.platform, watches.gates, watches.quarantine];
  const versions = new Map<string, string | undefined>(
    own.map(({ name }) => [`${settings.namespace}/${name}`, undefined]),
  );
  const read =
    ledger.openedMs() === undefined
      ? cachedVersions(reader, [...own, watches.defaults])
      : Object.entries(ledger.madeFrom());
  for (const [key, resourceVersion] of read) versions.set(key, resourceVersion);
  return [...versions].map(([key, resourceVersion]) => {
    const [namespace = '', name = ''] = key.split('/');
    return { namespace, name, resourceVersion };
  });
}

function cachedVersions(reader: Reader, watches: readonly Watch[]) {
  return watches
    .map((watch) => readable(() => reader.list(watch)))
    .flatMap((read) => ('value' in read ? read.value : []))
    .map(({ metadata: { namespace, name, resourceVersion } }) => [`${namespace}/${name}`, resourceVersion] as const);
}
