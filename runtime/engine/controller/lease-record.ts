/** Builds the Lease object for acquiring, renewing and releasing it. */

import type { models, Wire } from '../../encoding/wire.ts';
import type { Kind, KubeObject, ObjectKey, ObjectMeta } from '../types.ts';

export type LeaseSpec = Wire<models.V1LeaseSpec>;

export interface LeaseObject extends KubeObject {
  readonly spec?: LeaseSpec;
}

export const leaseKind: Kind<LeaseObject> = {
  apiVersion: 'coordination.k8s.io/v1',
  kind: 'Lease',
  plural: 'leases',
  namespaced: true,
};

/**
 * Formats a time as `metav1.MicroTime`. The API server rejects the object unless there are exactly six fractional
 * digits.
 */
export function leaseTime(at: Date): string {
  return at.toISOString().replace(/(\.\d{3})Z$/, '$1000Z');
}

export interface LeaseHolder {
  readonly identity: string;
  readonly durationSeconds: number;
  readonly annotations?: Readonly<Record<string, string>> | undefined;
}

/** Builds the first version of a Lease, held by `holder`. */
export function newLease(key: ObjectKey, holder: LeaseHolder, now: Date): LeaseObject {
  return {
    apiVersion: leaseKind.apiVersion,
    kind: leaseKind.kind,
    metadata: annotated({ namespace: key.namespace, name: key.name }, holder),
    spec: { ...heldBy(holder, now), acquireTime: leaseTime(now), leaseTransitions: 0 },
  };
}

/** Renews the lease if `holder` already holds it, and records a transition otherwise. Other fields are preserved. */
export function taken(lease: LeaseObject, holder: LeaseHolder, now: Date): LeaseObject {
  const { spec = {} } = lease;
  const metadata = annotated(lease.metadata, holder);
  if (spec.holderIdentity === holder.identity) return { ...lease, metadata, spec: { ...spec, ...heldBy(holder, now) } };
  const leaseTransitions = (spec.leaseTransitions ?? 0) + 1;
  return {
    ...lease,
    metadata,
    spec: { ...spec, ...heldBy(holder, now), acquireTime: leaseTime(now), leaseTransitions },
  };
}

/** Clears the holder, so that another replica can acquire the lease immediately. */
export function released(lease: LeaseObject, now: Date): LeaseObject {
  const spec = { ...lease.spec, holderIdentity: '', leaseDurationSeconds: 1, renewTime: leaseTime(now) };
  return { ...lease, spec };
}

function annotated(metadata: ObjectMeta, { annotations }: LeaseHolder): ObjectMeta {
  return annotations ? { ...metadata, annotations: { ...metadata.annotations, ...annotations } } : metadata;
}

function heldBy({ identity, durationSeconds }: LeaseHolder, now: Date): LeaseSpec {
  return { holderIdentity: identity, leaseDurationSeconds: durationSeconds, renewTime: leaseTime(now) };
}
