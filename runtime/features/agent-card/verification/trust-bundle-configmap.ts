/**
 * Watches and parses the ConfigMap that holds the trust bundle. If the current version is unusable, verification fails
 * rather than falling back to an earlier version.
 */

import { kinds } from '../../../api/kinds.ts';
import type { ConfigMap } from '../../../api/kubernetes.ts';
import { readable } from '../../../api/readable.ts';
import { keyText } from '../../../encoding/object-key.ts';
import { sentence } from '../../../encoding/sentence.ts';
import type { Reader, Watch } from '../../../engine/types.ts';
import { bundleText, parseTrustBundle, type TrustBundle } from '../../../signature/x509/trust-bundle.ts';

export interface BundleLocation {
  readonly namespace: string;
  readonly name: string;
  /**
   * The key that holds the bundle. If empty, `bundle.crt`, `bundle.spiffe` and the only key are tried in that order.
   */
  readonly key: string;
}

export type TrustBundleState =
  | { readonly kind: 'usable'; readonly bundle: TrustBundle }
  /** `message` is a sentence that names the ConfigMap and says what is wrong with it. */
  | { readonly kind: 'unavailable'; readonly message: string };

/** Returns a watch on the ConfigMap by name. It works for any namespace, even one that does not exist yet. */
export function trustBundleWatch({ namespace, name }: BundleLocation): Watch<ConfigMap> {
  return Object.freeze({ id: 'trust-bundle', kind: kinds.configMap, namespace, name, keep });
}

export interface BundleReader {
  read(reader: Reader): TrustBundleState;
  /** Returns figures about the bundle that was read last, or undefined if that bundle was unusable. */
  stats(): { readonly ageSeconds: number; readonly warnings: number } | undefined;
}

/** Parses each version of the ConfigMap once. */
export function createBundleReader(location: BundleLocation, watch: Watch<ConfigMap>, now: () => Date): BundleReader {
  const parsed = new WeakMap<ConfigMap, TrustBundleState>();
  const where = `ConfigMap ${keyText(location)}`;
  let last: { readonly bundle: TrustBundle; readonly since: Date } | undefined;
  const find = (reader: Reader): TrustBundleState => {
    const looked = readable(() => reader.get(watch, { namespace: location.namespace, name: location.name }));
    if ('unreadable' in looked) return unavailable(`${where} cannot be read: ${looked.unreadable}`);
    const { value: found } = looked;
    if (found === undefined) return unavailable(`${where} does not exist`);
    const bundle = parsed.get(found) ?? bundleOf(found, location.key, where);
    parsed.set(found, bundle);
    return bundle;
  };
  return {
    read: (reader) => {
      const found = find(reader);
      if (found.kind === 'unavailable') last = undefined;
      else if (found.bundle.hash !== last?.bundle.hash) last = { bundle: found.bundle, since: now() };
      return found;
    },
    stats: () =>
      last && {
        ageSeconds: Math.max(0, now().getTime() - last.since.getTime()) / 1000,
        warnings: last.bundle.warnings.length,
      },
  };
}

const unavailable = (why: string): TrustBundleState => ({ kind: 'unavailable', message: sentence(why) });

export function bundleOf({ data = {}, binaryData = {} }: ConfigMap, key: string, where: string): TrustBundleState {
  const found = bundleText(data, key, Object.keys(binaryData));
  if ('problem' in found) return unavailable(`${where}: ${found.problem}`);
  const bundle = parseTrustBundle(found.text);
  if (bundle.anchors.length > 0) return { kind: 'usable', bundle };
  const why = bundle.warnings[0] ?? 'it is empty';
  return unavailable(`${where}, key ${found.key}, holds no certificate to trust: ${why}`);
}

/**
 * Trims the ConfigMap for the cache. The keys of `binaryData` are kept, to explain why a bundle stored there is not
 * found.
 */
function keep({ apiVersion, kind, metadata, data, binaryData }: ConfigMap): ConfigMap {
  const { name, namespace, uid, resourceVersion } = metadata;
  return {
    apiVersion,
    kind,
    metadata: { name, namespace, uid, resourceVersion } as ConfigMap['metadata'],
    ...(data && { data }),
    ...(binaryData && { binaryData: Object.fromEntries(Object.keys(binaryData).map((name) => [name, ''])) }),
  };
}
