import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isProblem, parseConfig } from '../../../../runtime/config/parse-layer.ts';
import { authoritiesProblem } from '../../../../runtime/config/schema/authorities.ts';
import { makeAuthority } from '../../../../runtime/engine/certificates/authority.ts';
import { namespaceSource } from '../layer-values.ts';

const validity = { notBefore: new Date(0), notAfter: new Date('2040-01-01') };
const { certificate, key } = await makeAuthority('ours', validity);

test('certificates with comments between them, and an empty text, are valid', () => {
  assert.equal(authoritiesProblem(''), undefined);
  assert.equal(authoritiesProblem(certificate), undefined);
  assert.equal(authoritiesProblem(`# ours\n${certificate}\nsubject=other\n${certificate}`), undefined);
});

test('anything else is refused, a private key included', () => {
  const rows: readonly (readonly [string, RegExp])[] = [
    ['/etc/ssl/ca.pem', /holds no certificate: write PEM/],
    [`${certificate}${key}`, /holds a PRIVATE KEY; only certificates belong there/],
    [certificate.slice(0, -20), /holds no certificate/],
    [`${certificate}${certificate.slice(0, -20)}`, /is cut off/],
    [certificate.replace(/\n.{20}/, '\n'), /certificate 1 cannot be read/],
    [certificate.repeat(65), /holds 65 certificates; at most 64 are allowed/],
  ];
  for (const [pem, said] of rows) assert.match(authoritiesProblem(pem) ?? '', said);
});

test('a configuration with an unreadable CA certificate is refused with its path', () => {
  const parsed = parseConfig('identity: { ca: nothing }', namespaceSource);
  assert.ok(isProblem(parsed));
  assert.match(JSON.stringify(parsed), /identity\.ca.*holds no certificate/);
});

test('a configuration may hold a multi-line certificate', () => {
  const parsed = parseConfig(JSON.stringify({ identity: { ca: certificate } }), namespaceSource);
  assert.equal(isProblem(parsed), false, JSON.stringify(parsed));
});
