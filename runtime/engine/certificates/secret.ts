/** Encodes and decodes the certificate Secret: CA and serving certificate with their keys, and the CA bundle. */

import { Buffer } from 'node:buffer';
import type { Fields, models } from '../../encoding/wire.ts';
import type { ServingCertificate } from '../admission/server.ts';
import type { KubeObject, ObjectKey } from '../types.ts';
import { certificatesIn, keyPairProblem } from './authority.ts';
import { issuerIn } from './ca-bundle.ts';

/** The parts of a Secret that are read and written here. */
export type SecretObject = KubeObject & Fields<models.V1Secret, 'type' | 'data'>;

/** A part that is missing or damaged is undefined. */
export interface CertificateSet {
  /** The newest CA, which signs new leaves. */
  readonly authority: ServingCertificate | undefined;
  readonly leaf: ServingCertificate | undefined;
  /** The CAs to trust, as PEM, newest first. */
  readonly bundle: string;
}

export const noCertificates: CertificateSet = { authority: undefined, leaf: undefined, bundle: '' };

/** Decodes a Secret. Damaged parts are reported and omitted. */
export function certificatesInSecret({ data = {} }: SecretObject) {
  const text = (key: string): string => Buffer.from(data[key] ?? '', 'base64').toString('utf8');
  const bundle = certificatesIn(text('ca.crt')).join('');
  const authority = { certificate: certificatesIn(bundle)[0]?.toString() ?? '', key: text('ca.key') };
  const leaf = { certificate: text('tls.crt'), key: text('tls.key') };
  const authorityProblem = keyPairProblem(authority);
  const leafProblem =
    keyPairProblem(leaf) ??
    (issuerIn(bundle, leaf.certificate) === undefined ? 'no CA in ca.crt signed the certificate' : undefined);
  return {
    certificates: {
      authority: authorityProblem === undefined ? authority : undefined,
      leaf: leafProblem === undefined ? leaf : undefined,
      bundle,
    },
    problems: [
      ...(authorityProblem === undefined ? [] : [`ca.crt and ca.key: ${authorityProblem}`]),
      ...(leafProblem === undefined ? [] : [`tls.crt and tls.key: ${leafProblem}`]),
    ],
  };
}

/** Whether we may write the Secret: it has our labels or is still empty. */
export function isCertificateSecret(
  { metadata, data = {} }: SecretObject,
  labels: Readonly<Record<string, string>>,
): boolean {
  if (Object.values(data).every((value) => value === '')) return true;
  return Object.entries(labels).every(([key, value]) => metadata.labels?.[key] === value);
}

export interface SecretNames {
  readonly key: ObjectKey;
  readonly labels: Readonly<Record<string, string>>;
}

/** Encodes the Secret. The metadata of `live`, including its resourceVersion, is preserved. */
export function secretOf(
  certificates: CertificateSet,
  { key, labels }: SecretNames,
  live?: SecretObject,
): SecretObject {
  const encode = (text = ''): string => Buffer.from(text).toString('base64');
  const { managedFields: _, ...metadata } = live?.metadata ?? {};
  return {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { ...metadata, ...key, labels: { ...metadata.labels, ...labels } },
    type: live?.type ?? 'kubernetes.io/tls',
    data: {
      'tls.crt': encode(certificates.leaf?.certificate),
      'tls.key': encode(certificates.leaf?.key),
      'ca.crt': encode(certificates.bundle),
      'ca.key': encode(certificates.authority?.key),
    },
  };
}
