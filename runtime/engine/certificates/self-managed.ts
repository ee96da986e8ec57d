/** Manages the webhooks' own CA and serving certificate: creates, shares, publishes and renews them in a safe order. */

import { keyText } from '../../encoding/object-key.ts';
import { type Clock, systemClock } from '../../process/clock.ts';
import { sentenceOf } from '../../process/errors.ts';
import type { Health } from '../../process/health.ts';
import { repeatTask } from '../../process/repeat.ts';
import type { ServingCertificate } from '../admission/server.ts';
import type { Client } from '../client/client.ts';
import type { Kind, Live, ObjectKey } from '../types.ts';
import type { PublicationOptions } from './ca-publication.ts';
import { publication } from './ca-publication.ts';
import { defaultLifetimes, leafDue, withAuthority, withLeaf } from './renewal.ts';
import type { CertificateSet, SecretObject } from './secret.ts';
import { certificateStore, type Stored } from './secret-store.ts';
import { serving } from './serving.ts';

/** The options that self-managed and mounted certificates share. */
export interface CommonCertificateOptions extends Omit<PublicationOptions, 'patch' | 'clock'> {
  readonly health: Health;
  readonly clock?: Clock;
  /** Delay between publishing a new CA and serving its first leaf. Default 10,000. */
  readonly settleMs?: number;
  /** See `ServingOptions`. */
  readonly newAuthorityMs?: number;
}

export interface CertificateOptions extends CommonCertificateOptions {
  readonly client: Pick<Client, 'create' | 'replace' | 'jsonPatch'>;
  readonly secret: { readonly kind: Kind<SecretObject>; readonly key: ObjectKey };
  /** Labels that mark the Secret as ours. */
  readonly labels: Readonly<Record<string, string>>;
  readonly fieldManager: string;
  readonly dnsNames: readonly string[];
  /** Default: none. */
  readonly ipAddresses?: readonly string[];
  /** Default: 365 and 90 days. `leafMs` is at most a third of `authorityMs`. */
  readonly lifetimes?: { readonly authorityMs: number; readonly leafMs: number };
  /** Polling interval. Default 30,000. */
  readonly pollMs?: number;
}

export interface CertificateManager {
  /** Resolves when there is a certificate to serve. */
  readonly certificate: Promise<Live<ServingCertificate>>;
  /** Checks immediately. Call it when the Secret or a webhook configuration may have changed. */
  refresh(): void;
  /** Stops polling and removes the health checks. */
  stop(): void;
}

/**
 * Runs on every replica. Writes carry a resourceVersion, and the replica that loses a race adopts the winner's Secret.
 *
 * Rotation never fails an admission request: a new CA is stored, then published in every `caBundle` next to the old
 * one. Its first leaf is stored and served only after the API servers have had time to notice. The old CA stays
 * published until it expires, for replicas that still serve its leaf.
 */
export function manageCertificates(options: CertificateOptions): CertificateManager {
  const parts = partsOf(options);
  let previousBundle = '';
  const task = repeatTask(parts, options.pollMs ?? 30_000, async () => {
    const certificates = await current(parts, previousBundle);
    previousBundle = certificates.bundle;
    parts.serving.setProblem(undefined);
    return isSettled(parts, certificates) ? 'done' : 'soon';
  });
  return {
    certificate: parts.serving.first,
    refresh: task.wake,
    stop: () => {
      task.stop();
      parts.serving.end();
    },
  };
}

type Parts = ReturnType<typeof partsOf>;

/** Maximum length of a common name, RFC 5280 appendix A. */
const maxCommonNameLength = 64;

function partsOf(options: CertificateOptions) {
  const { clock = systemClock, settleMs = 10_000, lifetimes = defaultLifetimes, log, secret } = options;
  if (lifetimes.leafMs * 3 > lifetimes.authorityMs)
    throw new RangeError('leafMs must be at most a third of authorityMs');
  const commonName = keyText(secret.key).slice(0, maxCommonNameLength);
  const { client, fieldManager } = options;
  const published = publication({ ...options, clock, patch: { client, fieldManager, commonName } });
  const served = serving({ ...options, clock, settleMs, publication: published });
  return {
    policy: { commonName, dnsNames: options.dnsNames, ipAddresses: options.ipAddresses ?? [], ...lifetimes },
    settleMs,
    clock,
    log,
    store: certificateStore({ ...secret, ...options }),
    publication: published,
    serving: served,
    failed: (error: unknown) => {
      if (served.setProblem(sentenceOf(error))) log.error('certificates cannot be updated', { error });
    },
  };
}

/** Reads the stored certificates, repairs and renews them as far as is safe now, then publishes and serves them. */
async function current(parts: Parts, previousBundle: string): Promise<CertificateSet> {
  const { policy, clock, store, publication, serving } = parts;
  let stored = await store.read();
  stored = await writeIfChanged(
    parts,
    stored,
    await complete(parts, withPreviousBundle(stored.certificates, previousBundle)),
  );
  try {
    await publication.refresh(stored.certificates.bundle);
  } finally {
    // The first leaf makes the replica ready, so serve it after publishing its CA, even if that failed.
    if (serving.current === undefined && stored.certificates.leaf !== undefined)
      serving.offer(stored.certificates.leaf);
  }
  if (
    leafDue(stored.certificates, policy, clock.now()) !== undefined &&
    isAuthoritySettled(parts, stored.certificates)
  ) {
    stored = await writeIfChanged(parts, stored, await withLeaf(stored.certificates, policy, clock.now()));
  }
  if (stored.certificates.leaf !== undefined) serving.offer(stored.certificates.leaf);
  return stored.certificates;
}

/** Ensures a CA that is not due for renewal, and a leaf. */
async function complete({ policy, clock }: Parts, certificates: CertificateSet): Promise<CertificateSet> {
  const signing = await withAuthority(certificates, policy, clock.now());
  return signing.leaf === undefined ? withLeaf(signing, policy, clock.now()) : signing;
}

/** Keeps previous CAs trusted after the Secret is deleted or damaged, because a replica may still serve their leaf. */
function withPreviousBundle(certificates: CertificateSet, previousBundle: string): CertificateSet {
  return { ...certificates, bundle: `${certificates.bundle}\n${previousBundle}` };
}

/** Writes `wanted` if it differs. After a conflict it returns what the other replica wrote. */
async function writeIfChanged({ store, log }: Parts, stored: Stored, wanted: CertificateSet): Promise<Stored> {
  if (isEqual(stored.certificates, wanted)) return stored;
  const written = await store.write(stored, wanted);
  if (written === undefined) return store.read();
  log.info('certificate Secret written', {
    hasNewAuthority: stored.certificates.authority?.certificate !== wanted.authority?.certificate,
    hasNewLeaf: stored.certificates.leaf?.certificate !== wanted.leaf?.certificate,
  });
  return written;
}

function isEqual(one: CertificateSet, other: CertificateSet): boolean {
  return (
    one.bundle === other.bundle &&
    one.authority?.key === other.authority?.key &&
    one.authority?.certificate === other.authority?.certificate &&
    one.leaf?.certificate === other.leaf?.certificate
  );
}

function isAuthoritySettled({ publication, settleMs }: Parts, { authority }: CertificateSet): boolean {
  return authority !== undefined && (publication.trustedForMs(authority.certificate) ?? -1) >= settleMs;
}

/** Whether the stored leaf is served and not due, and the configurations are correct. */
function isSettled({ serving, policy, clock, publication }: Parts, certificates: CertificateSet): boolean {
  const isServed = serving.current?.certificate === certificates.leaf?.certificate;
  return isServed && leafDue(certificates, policy, clock.now()) === undefined && publication.problems?.length === 0;
}
