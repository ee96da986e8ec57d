/** Stores the last valid platform configuration in a ConfigMap, so that a new replica can fall back on it. */

import { kinds } from '../api/kinds.ts';
import type { ConfigMap } from '../api/kubernetes.ts';
import { configMaps, fieldManagers, labels, managedBy } from '../api/names.ts';
import { readable } from '../api/readable.ts';
import { platformData } from '../config/last-good.ts';
import type { Layers } from '../config/layers.ts';
import type { ConfigWatches, PlatformReader } from '../config/read.ts';
import { canonicalJson } from '../encoding/canonical-json.ts';
import type { Controller, KubeObject, Live, ObjectKey, Plan, Reader, Watch } from '../engine/types.ts';
import { fileSources, isNewData, trigger } from '../workload/trigger.ts';
import { agentRuntimes } from '../workload/watches.ts';

interface Options {
  readonly layers: PlatformReader;
  readonly watches: ConfigWatches;
  /** The mounted files, by name. */
  readonly files: Readonly<Record<string, Live<unknown>>>;
  readonly operatorNamespace: string;
}

interface Observed {
  readonly namespace: string;
  readonly layers: Layers;
  readonly kept: ConfigMap | undefined;
}

const { name } = configMaps.lastGood;

/**
 * A controller needs a primary object to reconcile. This one uses the operator's namespace, because that always exists.
 */
export function createLastGoodController({ layers, watches, files, operatorNamespace }: Options): Controller {
  const own: readonly ObjectKey[] = [{ name: operatorNamespace }];
  const ofConfigMap = (watch: Watch<ConfigMap>) => trigger(watch, (change) => (isNewData(change) ? own : []));
  const controller: Controller<KubeObject, Observed> = {
    name: 'last-good-configuration',
    fieldManager: fieldManagers.configuration,
    primary: watches.ownNamespace,
    triggers: [watches.platform, watches.gates, watches.lastGood].map(ofConfigMap),
    sources: fileSources(files, () => own),
    wakeOn: 'spec',
    observe: async (_, { reader }) => ({
      namespace: operatorNamespace,
      layers: layers.readPlatform(reader),
      kept: reader.get(watches.lastGood, { namespace: operatorNamespace, name }),
    }),
    decide,
  };
  return controller as Controller;
}

/** Never overwrites a ConfigMap that the operator did not create. */
function decide({ namespace, layers, kept }: Observed): Plan {
  const data = platformData(layers, kept?.data);
  const isForeign = kept !== undefined && kept.metadata.labels?.[labels.managedBy] !== managedBy;
  if (isForeign || (kept !== undefined && canonicalJson(kept.data ?? {}) === canonicalJson(data))) return {};
  const metadata = { namespace, name, labels: { [labels.managedBy]: managedBy } };
  const { apiVersion, kind } = kinds.configMap;
  return { apply: [{ kind: kinds.configMap, body: { apiVersion, kind, metadata, data } }] };
}

/**
 * Returns why a standby replica must stay unready during an upgrade, or undefined if it need not. If the leader has not
 * stored the last valid configuration, it runs a release that keeps it only in memory. While a layer is invalid, the
 * older replicas then admit pods that this one would reject, so a rolling update must not replace them.
 */
export function upgradeObstacle(options: Omit<Options, 'files'>, reader: Reader): string | undefined {
  const { layers, watches, operatorNamespace } = options;
  const read = readable(() => {
    if (reader.get(watches.lastGood, { namespace: operatorNamespace, name }) !== undefined) return [];
    const namespaces = new Set(reader.list(agentRuntimes).map(({ metadata }) => metadata.namespace ?? ''));
    return [...namespaces].flatMap((namespace) => layers.lastGood(reader, namespace).problems);
  });
  const [problem] = 'value' in read ? read.value : [];
  return (
    problem &&
    `${problem.message}; only the older replicas have the last good values, so the upgrade waits until you correct this`
  );
}
