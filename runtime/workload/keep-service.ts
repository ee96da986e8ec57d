/**
 * Strips Services and EndpointSlices down to their selectors, addresses and ports before they are cached, to save
 * memory.
 */

import type { EndpointSlice, Service } from '../api/kubernetes.ts';
import { annotations } from '../api/names.ts';
import type { ObjectMeta } from '../engine/types.ts';

/** The label of an EndpointSlice that names its Service. */
export const serviceLabel = 'kubernetes.io/service-name';

const serviceAnnotations: readonly string[] = [annotations.port, annotations.cardPath];

export function keepService({ apiVersion, kind, metadata, spec }: Service): Service {
  const ours = Object.entries(metadata.annotations ?? {}).filter(([name]) => serviceAnnotations.includes(name));
  return {
    apiVersion,
    kind,
    metadata: {
      ...identity(metadata),
      ...(ours.length === 0 ? {} : { annotations: Object.fromEntries(ours) }),
    },
    spec: present({
      type: spec?.type,
      clusterIP: spec?.clusterIP,
      selector: spec?.selector,
      ports: spec?.ports?.map(({ name, port, targetPort, protocol }) => present({ name, port, targetPort, protocol })),
    }),
  };
}

export function keepEndpointSlice({ apiVersion, kind, metadata, ...slice }: EndpointSlice): EndpointSlice {
  const service = metadata.labels?.[serviceLabel];
  return {
    apiVersion,
    kind,
    metadata: { ...identity(metadata), ...(service === undefined ? {} : { labels: { [serviceLabel]: service } }) },
    addressType: slice.addressType,
    endpoints: (slice.endpoints ?? []).map(({ addresses, conditions }) => ({
      addresses,
      ...(conditions?.ready === undefined ? {} : { conditions: { ready: conditions.ready } }),
    })),
    ports: (slice.ports ?? []).map(({ name, port, protocol }) => present({ name, port, protocol })),
  };
}

function identity({ name, namespace, uid, resourceVersion, deletionTimestamp }: ObjectMeta): ObjectMeta {
  return present({ name, namespace, uid, resourceVersion, deletionTimestamp });
}

/** Drops the members that are undefined, null or an empty string. */
function present<T extends object>(members: T): T {
  return Object.fromEntries(
    Object.entries(members).filter(([, value]) => value !== undefined && value !== null && value !== ''),
  ) as T;
}
