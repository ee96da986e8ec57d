/** Creates a certificate authority and its serving certificates (ECDSA P-256), and inspects certificates. */

import 'reflect-metadata';
import { createPrivateKey, webcrypto, X509Certificate } from 'node:crypto';
import * as x509 from '@peculiar/x509';
import type { ServingCertificate } from '../admission/server.ts';

const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const;

export interface Validity {
  readonly notBefore: Date;
  readonly notAfter: Date;
}

export interface LeafRequest extends Validity {
  readonly authority: ServingCertificate;
  /** The first name is also the certificate's common name. */
  readonly dnsNames: readonly string[];
  readonly ipAddresses?: readonly string[];
}

/** Creates a self-signed CA that may sign only leaves. The key identifier distinguishes CAs with the same name. */
export async function makeAuthority(commonName: string, validity: Validity): Promise<ServingCertificate> {
  const keys = await generateKeys();
  const certificate = await x509.X509CertificateGenerator.createSelfSigned(
    {
      name: [{ CN: [commonName] }],
      keys,
      ...validity,
      serialNumber: serialNumber(),
      signingAlgorithm: algorithm,
      extensions: [
        new x509.BasicConstraintsExtension(true, 0, true),
        new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
        await x509.SubjectKeyIdentifierExtension.create(keys.publicKey, false, provider),
      ],
    },
    provider,
  );
  return pair(certificate, keys.privateKey);
}

/** Creates a serving certificate, which expires no later than its CA. */
export async function makeLeaf(request: LeafRequest): Promise<ServingCertificate> {
  const issuer = new x509.X509Certificate(request.authority.certificate);
  const keys = await generateKeys();
  const names = [
    ...request.dnsNames.map((value) => ({ type: 'dns' as const, value })),
    ...(request.ipAddresses ?? []).map((value) => ({ type: 'ip' as const, value })),
  ];
  const certificate = await x509.X509CertificateGenerator.create(
    {
      subject: [{ CN: [(request.dnsNames[0] ?? request.ipAddresses?.[0] ?? '').slice(0, 64)] }],
      issuer: issuer.subjectName,
      publicKey: keys.publicKey,
      signingKey: await importKey(request.authority.key),
      notBefore: request.notBefore,
      notAfter: request.notAfter < issuer.notAfter ? request.notAfter : issuer.notAfter,
      serialNumber: serialNumber(),
      signingAlgorithm: algorithm,
      extensions: [
        new x509.BasicConstraintsExtension(false, undefined, true),
        new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
        new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth]),
        new x509.SubjectAlternativeNameExtension(names),
        await x509.AuthorityKeyIdentifierExtension.create(issuer, false, provider),
        await x509.SubjectKeyIdentifierExtension.create(keys.publicKey, false, provider),
      ],
    },
    provider,
  );
  return pair(certificate, keys.privateKey);
}

const provider = webcrypto as unknown as Crypto;

function generateKeys(): Promise<webcrypto.CryptoKeyPair> {
  return provider.subtle.generateKey(algorithm, true, ['sign', 'verify']);
}

/** A random serial number that is positive, as RFC 5280 4.1.2.2 requires. */
function serialNumber(): string {
  const bytes = webcrypto.getRandomValues(new Uint8Array(16));
  bytes[0] = ((bytes[0] ?? 0) & 0x7f) | 0x40;
  return Buffer.from(bytes).toString('hex');
}

async function pair(certificate: x509.X509Certificate, key: CryptoKey): Promise<ServingCertificate> {
  const pkcs8 = await provider.subtle.exportKey('pkcs8', key);
  return {
    certificate: `${certificate.toString('pem')}\n`,
    key: `${x509.PemConverter.encode(pkcs8, 'PRIVATE KEY')}\n`,
  };
}

function importKey(pem: string): Promise<CryptoKey> {
  const der = createPrivateKey(pem).export({ type: 'pkcs8', format: 'der' });
  return provider.subtle.importKey('pkcs8', new Uint8Array(der), algorithm, false, ['sign']);
}

const pemBlock = /-----BEGIN CERTIFICATE-----[\s\S]+?-----END CERTIFICATE-----/g;

/** Parses the certificates in a PEM text, in order. Blocks that cannot be parsed are skipped. */
export function certificatesIn(pem: string): readonly X509Certificate[] {
  return [...pem.matchAll(pemBlock)].flatMap(([block]) => {
    try {
      return [new X509Certificate(block)];
    } catch {
      return [];
    }
  });
}

/** Explains why the certificate and key cannot be served, or returns undefined if they can. */
export function keyPairProblem({ certificate, key }: ServingCertificate): string | undefined {
  const [leaf] = certificatesIn(certificate);
  if (leaf === undefined) return 'there is no certificate';
  try {
    return leaf.checkPrivateKey(createPrivateKey(key)) ? undefined : 'the key does not match the certificate';
  } catch {
    return 'the key cannot be read';
  }
}

export function isValid(certificate: X509Certificate, now: Date): boolean {
  return certificate.validFromDate <= now && now < certificate.validToDate;
}

export function isIssuedBy(leaf: X509Certificate, authority: X509Certificate): boolean {
  return authority.ca && leaf.checkIssued(authority) && leaf.verify(authority.publicKey);
}
