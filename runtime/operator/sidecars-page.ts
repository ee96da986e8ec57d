/** Makes the page of sidecars on request, at a bounded cost: anybody on the network can ask for it. */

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

/** A page is kept this many times as long as it took to make, so making pages takes a tenth of a core at most. */
const keptFactor = 10;

/** A replica that does not lead answers with an empty object. */
export function createSidecarsPage(options: SidecarsPageOptions) {
  const { clock, manager } = options;
  let last: { readonly page: SidecarsPage; readonly untilMs: number } | undefined;
  return ({ namespace }: Readonly<Record<string, unknown>>): Partial<SidecarsPage> => {
    if (!manager.health().controllers.some(({ name, state }) => name === 'agentruntime' && state === 'running'))
      return {};
    const beganMs = clock.monotonicMs();
    if (last === undefined || beganMs >= last.untilMs) {
      const page = pageOf(options);
      last = { page, untilMs: beganMs + keptFactor * (clock.monotonicMs() - beganMs) };
    }
    const { page } = last;
    return namespace === undefined
      ? page
      : { ...page, runtimes: page.runtimes.filter((each) => each.namespace === namespace) };
  };
}

/** An AgentRuntime in a namespace that cannot be read is left out, which the command line reports as unread. */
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

/** The stream reads a change a moment after the cache, so its versions count while it runs. */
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
