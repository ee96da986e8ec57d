/**
 * Reads the configuration layers from the operator's watch cache. Each text is parsed once, and the layers of a
 * namespace are rebuilt only when one of their sources changes.
 */

import { kinds } from '../api/kinds.ts';
import type { ConfigMap } from '../api/kubernetes.ts';
import { annotations, configMaps, labels } from '../api/names.ts';
import { known } from '../api/readable.ts';
import { withoutUndefined } from '../encoding/json.ts';
import { createLru } from '../encoding/lru.ts';
import type { Live, Reader, Watch } from '../engine/types.ts';
import { lastGoodLayers, type StoredConfigMaps } from './last-good.ts';
import type { Layers } from './layers.ts';
import { assembled, type FileText, type FoundSources, type Parsers } from './namespace-layers.ts';
import { createParseCache } from './parse-cache.ts';

export type { FileText } from './namespace-layers.ts';

export interface ConfigWatches {
  readonly platform: Watch<ConfigMap>;
  readonly gates: Watch<ConfigMap>;
  readonly defaults: Watch<ConfigMap>;
  /** The stored last good platform layers. */
  readonly lastGood: Watch<ConfigMap>;
  /**
   * The list of quarantined agents. The RBAC roles of an earlier release may not allow this watch, and nothing may wait
   * for it to sync in that case.
   */
  readonly quarantine: Watch<ConfigMap>;
  /**
   * The operator's Namespace. Controllers that manage a ConfigMap reconcile this object, because the ConfigMap itself
   * may not exist.
   */
  readonly ownNamespace: Watch;
}

/**
 * Watches the ConfigMap that the controller creates in each namespace with agents. That ConfigMap also stores the
 * namespace's last good configuration.
 */
export const authBridgeConfigMaps: Watch<ConfigMap> = Object.freeze({
  id: 'authbridge-configmaps',
  kind: kinds.configMap,
  name: configMaps.authBridge.name,
});

export interface LayerReader {
  /**
   * Returns the current layers, with unusable ones listed only in `problems`. The same object is returned until a
   * source changes. Throws `NotSynced` if the cache is not ready.
   */
  read(reader: Reader, namespace: string): Layers;
  /**
   * Returns the layers that pods are built from. It is like `read`, but replaces unusable layers (see
   * `lastGoodLayers`).
   */
  lastGood(reader: Reader, namespace: string): Layers;
}

export interface PlatformReader extends LayerReader {
  /** Like `read`, but without the defaults of any namespace. */
  readPlatform(reader: Reader): Layers;
}

export interface LayerReaderOptions {
  readonly watches: ConfigWatches;
  readonly operatorNamespace: string;
  readonly configFile: Live<FileText>;
  readonly gatesFile: Live<FileText>;
}

/** The capacity of each cache. Evicted entries are parsed or assembled again. */
const cacheSize = 16_384;

/**
 * Creates the watches on the configuration. Call it once for each install, because the cache identifies a watch by
 * object identity.
 */
export function configWatches(operatorNamespace: string): ConfigWatches {
  const kind = kinds.configMap;
  const own = { kind, namespace: operatorNamespace, keep };
  return Object.freeze({
    platform: Object.freeze({ id: 'platform-configmap', name: configMaps.platform.name, ...own }),
    gates: Object.freeze({ id: 'gates-configmap', name: configMaps.gates.name, ...own }),
    quarantine: Object.freeze({ id: 'quarantine-configmap', name: configMaps.quarantine.name, ...own }),
    defaults: Object.freeze({ id: 'defaults-configmaps', kind, labels: `${labels.defaults}=true`, keep }),
    ownNamespace: Object.freeze({
      id: 'own-namespace',
      kind: kinds.namespace,
      name: operatorNamespace,
      metadataOnly: true,
    }),
    lastGood: Object.freeze({
      id: 'last-good-configmap',
      name: configMaps.lastGood.name,
      kind,
      namespace: operatorNamespace,
    }),
  });
}

/**
 * Creates a reader that caches parsed texts and each namespace's layers. It also remembers last good layers that may
 * not be stored in the cluster yet.
 */
export function createLayerReader(options: LayerReaderOptions): PlatformReader {
  const parsers = createParseCache(cacheSize);
  const current = assembler(parsers.current);
  const lastGood = new WeakMap<Layers, LastGood>();
  return {
    read: (reader, namespace) => current(find(options, reader, namespace)),
    readPlatform: (reader) => current(findPlatform(options, reader)),
    lastGood: (reader, namespace) => {
      const found = find(options, reader, namespace);
      const now = current(found);
      if (now.problems.length === 0) return now;
      const stored = storedIn(options, reader, namespace);
      const known = lastGood.get(now);
      const lastGoodRevision = parsers.lastGoodRevision();
      if (known?.lastGoodRevision === lastGoodRevision && isSameStored(known.stored, stored)) return known.layers;
      const layers = lastGoodLayers(found, now, parsers.lastGood, stored);
      lastGood.set(now, { stored, lastGoodRevision, layers });
      return layers;
    },
  };
}

/** A cached fallback with the inputs that invalidate it. */
interface LastGood {
  readonly stored: StoredConfigMaps;
  readonly lastGoodRevision: number;
  readonly layers: Layers;
}

function isSameStored(a: StoredConfigMaps, b: StoredConfigMaps): boolean {
  const isSameNamespace =
    typeof a.namespace === 'object' && typeof b.namespace === 'object'
      ? isSameVersion(a.namespace, b.namespace)
      : a.namespace === b.namespace;
  return isSameNamespace && isSameVersion(a.platform, b.platform);
}

function storedIn(
  { watches, operatorNamespace }: LayerReaderOptions,
  reader: Reader,
  namespace: string,
): StoredConfigMaps {
  const { lastGood, authBridge } = configMaps;
  return {
    platform: known(() => reader.get(watches.lastGood, { namespace: operatorNamespace, name: lastGood.name })),
    namespace: known(() => reader.get(authBridgeConfigMaps, { namespace, name: authBridge.name }) ?? 'none'),
  };
}

function find(options: LayerReaderOptions, reader: Reader, namespace: string): FoundSources {
  const defaults = reader.list(options.watches.defaults, { namespace });
  return { ...findPlatform(options, reader), namespace, defaults };
}

function findPlatform(options: LayerReaderOptions, reader: Reader): FoundSources {
  const { watches, operatorNamespace, configFile, gatesFile } = options;
  return {
    namespace: '',
    configFile: configFile.current,
    gatesFile: gatesFile.current,
    platform: reader.get(watches.platform, { namespace: operatorNamespace, name: configMaps.platform.name }),
    gates: reader.get(watches.gates, { namespace: operatorNamespace, name: configMaps.gates.name }),
    defaults: [],
  };
}

/**
 * Returns a function that builds the layers of a namespace, and reuses the previous result if no source has changed.
 */
function assembler(parsers: Parsers): (found: FoundSources) => Layers {
  const byNamespace = createLru<{ readonly found: FoundSources; readonly layers: Layers }>(cacheSize);
  return (found) => {
    const known = byNamespace.get(found.namespace);
    if (known !== undefined && isSame(known.found, found)) return known.layers;
    const layers = assembled(found, parsers);
    byNamespace.set(found.namespace, { found, layers });
    return layers;
  };
}

function isSame(a: FoundSources, b: FoundSources): boolean {
  return (
    isSameVersion(a.platform, b.platform) &&
    isSameVersion(a.gates, b.gates) &&
    a.configFile?.text === b.configFile?.text &&
    a.gatesFile?.text === b.gatesFile?.text &&
    a.defaults.length === b.defaults.length &&
    a.defaults.every((configMap, i) => isSameVersion(configMap, b.defaults[i]))
  );
}

function isSameVersion(a: ConfigMap | undefined, b: ConfigMap | undefined): boolean {
  if (a === b) return true;
  const version = a?.metadata.resourceVersion;
  return version !== undefined && version === b?.metadata.resourceVersion && a?.metadata.uid === b.metadata.uid;
}

function keep(configMap: ConfigMap): ConfigMap {
  const { name, namespace, uid, resourceVersion, labels } = configMap.metadata;
  const held = configMap.metadata.annotations?.[annotations.heldQuarantines];
  const ours = held === undefined ? undefined : { [annotations.heldQuarantines]: held };
  const metadata = withoutUndefined({ name, namespace, uid, resourceVersion, labels, annotations: ours });
  const { apiVersion, kind, data, binaryData } = configMap;
  const binaryKeys = binaryData && Object.fromEntries(Object.keys(binaryData).map((key) => [key, '']));
  return { apiVersion, kind, metadata, ...(data && { data }), ...(binaryKeys && { binaryData: binaryKeys }) };
}
