// Makes a private certificate authority and a server certificate from it, for a registry at an IP address.
import 'reflect-metadata';
import { KeyObject, webcrypto } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as x509 from '@peculiar/x509';

const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const;
const dayMs = 86_400_000;

export const certificateFiles = (dir: string) => ({
  authority: join(dir, 'ca.crt'),
  certificate: join(dir, 'server.crt'),
  key: join(dir, 'server.key'),
});

export async function writeRegistryCertificate(dir: string, address: string): Promise<void> {
  const newKeys = () => webcrypto.subtle.generateKey(algorithm, true, ['sign', 'verify']);
  const [authorityKeys, serverKeys] = [await newKeys(), await newKeys()];
  const now = Date.now();
  const common = {
    notBefore: new Date(now - dayMs),
    notAfter: new Date(now + 365 * dayMs),
    signingAlgorithm: algorithm,
  };
  const authority = await x509.X509CertificateGenerator.createSelfSigned({
    ...common,
    serialNumber: '01',
    // A process may trust several of these authorities, and OpenSSL tells them apart by name.
    name: `CN=rossoctl-lab-registry-${webcrypto.randomUUID()}`,
    keys: authorityKeys,
    extensions: [
      new x509.BasicConstraintsExtension(true, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign, true),
    ],
  });
  const server = await x509.X509CertificateGenerator.create({
    ...common,
    serialNumber: '02',
    subject: 'CN=registry',
    issuer: authority.subject,
    publicKey: serverKeys.publicKey,
    signingKey: authorityKeys.privateKey,
    extensions: [new x509.SubjectAlternativeNameExtension([{ type: 'ip', value: address }])],
  });
  const files = certificateFiles(dir);
  writeFileSync(files.key, KeyObject.from(serverKeys.privateKey).export({ type: 'pkcs8', format: 'pem' }), {
    mode: 0o600,
  });
  writeFileSync(files.certificate, `${server.toString('pem')}\n`);
  writeFileSync(files.authority, `${authority.toString('pem')}\n`);
}
