/** `rossoctl sign`: a card that `rossoctl verify` accepts, refusals with the next step, and no key in any output. */

import assert from 'node:assert/strict';
import { existsSync, readFileSync, statSync, symlinkSync } from 'node:fs';
import { createServer } from 'node:net';
import path from 'node:path';
import test from 'node:test';
import { assertUsageError, cli } from './run-cli.ts';
import { scratch } from './scratch.ts';

const vectors = path.resolve(import.meta.dirname, '../../vectors');
const { directory, file } = scratch();

const inVectors = (file: string) => path.join(vectors, file);
const key = inVectors('keys/leaf-p256.pem');
const certificates = ['leaf-p256-ia', 'int-a'].map((name) => readFileSync(inVectors(`certs/${name}.pem`), 'utf8'));
const chain = file('svid.pem', certificates.join(''));
const card = inVectors('parse/a2a-1.0.json');
const output = path.join(directory, 'signed.json');
const now = '2026-12-15T12:00:00Z';
const trust = ['--bundle', inVectors('bundles/root-ec.crt'), '--trust-domain', 'example.org', '--now', now];
const verified = (file: string, input = '') => cli(['verify', file, ...trust, '--json'], input);
const signed = (text: string) => cli(['sign', '-', '--key', key, '--chain', chain], text);

test('what is signed is verified, from a file and from standard output', async (t) => {
  t.mock.method(Date, 'now', () => Date.parse(now));
  const toFile = await cli(['sign', card, '--key', key, '--chain', chain, '--output', output]);
  assert.deepEqual(toFile, { code: 0, out: '', err: '' });
  assert.equal(statSync(output).mode & 0o777, 0o644);
  assert.equal((await verified(output)).code, 0);
  const toOut = await signed(readFileSync(card, 'utf8'));
  assert.equal(toOut.code, 0);
  const { code, out } = await verified('-', toOut.out);
  assert.equal(code, 0);
  assert.equal((JSON.parse(out) as Record<string, unknown>)['profile'], 'jcs');
});

test('a new signature replaces the old ones, or is added', async () => {
  const count = async (...flags: readonly string[]) => {
    const { out } = await cli(['sign', output, '--key', key, '--chain', chain, ...flags]);
    return (JSON.parse(out) as { readonly signatures: readonly unknown[] }).signatures.length;
  };
  assert.equal(await count(), 1);
  assert.equal(await count('--add'), 2);
});

test('a card that the Go operator cannot verify gets a warning', async () => {
  const { code, err } = await signed('{"name":"R&D"}');
  assert.equal(code, 0);
  assert.match(err, /^warning: the Go operator cannot verify this card/);
});

test('refusals: exit code 1, the file and what to do; nothing is written', async () => {
  const secret = readFileSync(key, 'utf8').split('\n')[1] ?? '';
  assert.ok(secret.length > 40);
  const never = path.join(directory, 'never.json');
  const rows: readonly (readonly [argv: readonly string[], input: string, message: RegExp])[] = [
    [
      ['-', '--key', key, '--chain', chain],
      '{"a":1,"a":2}',
      /^rossoctl: -: the card cannot be signed: the member "a" occurs twice/,
    ],
    [
      [card, '--key', inVectors('keys/leaf-p384.pem'), '--chain', chain],
      '',
      /leaf-p384.pem: the key is not that of the first certificate/,
    ],
    [
      [card, '--key', inVectors('keys/int-a.pem'), '--chain', inVectors('certs/int-a.pem')],
      '',
      /certs\/int-a.pem: .*may not sign cards/,
    ],
  ];
  for (const [argv, input, message] of rows) {
    const { code, out, err } = await cli(['sign', ...argv, '--output', never], input);
    assert.equal(code, 1, argv.join(' '));
    assert.equal(out, '');
    assert.match(err, message);
    assert.ok(!err.includes(secret));
    assert.equal(existsSync(never), false);
  }
});

test('the key and the chain are never overwritten, under any path', async () => {
  const copy = file('key-copy.pem', readFileSync(key));
  const link = path.join(directory, 'link.pem');
  symlinkSync(copy, link);
  for (const [file, out, flag] of [
    [copy, copy, 'key'],
    [copy, link, 'key'],
    [key, chain, 'chain'],
  ] as const) {
    assertUsageError(
      await cli(['sign', card, '--key', file, '--chain', chain, '-o', out]),
      new RegExp(`--output: .* is the file of --${flag}, which would be lost; name another`),
    );
  }
  assert.deepEqual(readFileSync(copy), readFileSync(key));
  const own = file('in-place.json', readFileSync(card));
  assert.equal((await cli(['sign', own, '--key', key, '--chain', chain, '-o', own])).code, 0);
  assert.equal((await verified(own)).code, 0);
});

test('the output fits the verifiers’ size limit: compact if the indented form is too large, refused if both are', async () => {
  const cardOf = (bytes: number) => JSON.stringify({ text: 'x'.repeat(bytes), list: Array(2_000).fill(1) });
  const compact = await signed(cardOf(1_036_000));
  assert.equal(compact.code, 0);
  assert.match(compact.err, /larger than 262144 bytes: the operator verifies it, but does not store it/);
  assert.equal((await verified('-', compact.out)).code, 0);
  const large = await signed(cardOf(1_044_000));
  assert.deepEqual([large.code, large.out], [1, '']);
  assert.match(large.err, /the signed card is larger than 1048576 bytes, and no verifier reads it/);
});

test('wrong usage and files: exit code 2', async (t) => {
  t.mock.method(Date, 'now', () => Date.parse(now));
  const usual = [card, '--key', key, '--chain', chain, '--output'];
  const socket = path.join(directory, 'socket');
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(socket, resolve));
  t.after(() => server.close());
  const rows: readonly (readonly [argv: readonly string[], message: RegExp])[] = [
    [[], /name the file with the card/],
    [[card], /name the file with the private key with --key/],
    [[card, '--key', key], /name the file with the certificates with --chain/],
    [['-', '--key', '-', '--chain', chain], /standard input can be read only once/],
    [[card, '--key', '/none', '--chain', chain], /\/none cannot be read/],
    [[card, '--key', chain, '--chain', chain], /^rossoctl: .*svid.pem: the key cannot be read/m],
    [[card, '--key', key, '--chain', key], /^rossoctl: .*leaf-p256.pem: the chain holds no PEM block CERTIFICATE/m],
    [[...usual, '/none/x'], /\/none\/x cannot be written: its directory does not exist; make it first$/m],
    [[...usual, directory], /cannot be written: it is a directory; name a file in it$/m],
    [[...usual, `${card}/x`], /cannot be written: a part of its path is a file, not a directory$/m],
    [[...usual, socket], /cannot be written: nothing is behind this device or socket; name a file/],
    [[socket, '--key', key, '--chain', chain], /cannot be read: nothing is behind this device or socket; name a file/],
    [[`${card}/x`, '--key', key, '--chain', chain], /cannot be read: a part of its path is a file/],
  ];
  for (const [argv, message] of rows) {
    assertUsageError(await cli(['sign', ...argv]), message);
  }
});
