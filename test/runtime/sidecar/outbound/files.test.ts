/** Tests reading the agent's OAuth client credentials from mounted files that appear late, change and disappear. */

import assert from 'node:assert/strict';
import { mkdirSync, renameSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  type Credentials,
  type CredentialTexts,
  createOwnAuth,
  credentialsHint,
  credentialsOf,
} from '../../../../runtime/sidecar/outbound/credentials.ts';
import { openCredentials } from '../../../../runtime/sidecar/outbound/files.ts';
import { telemetry, tempDir, until } from '../../process/fixtures.ts';

/** Updates the files as the kubelet does: it writes a new folder, and then replaces the link `..data` with a rename. */
function project(dir: string, version: string, files: Readonly<Record<string, string>>): void {
  const folder = join(dir, `..${version}`);
  mkdirSync(folder);
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  symlinkSync(`..${version}`, join(dir, '..data_tmp'));
  renameSync(join(dir, '..data_tmp'), join(dir, '..data'));
}

const held = (id: string, secret: string | undefined): Credentials => ({ kind: 'held', id, secret });

test('the files appear late, change together, and disappear', async (t) => {
  const directory = join(tempDir(t), 'mounted');
  const live = await openCredentials({ ...telemetry(), directory, debounceMs: 5, pollMs: 50 });
  t.after(() => live.stop());
  assert.match(live.current.kind === 'missing' ? live.current.why : '', /client-id\.txt is not there yet/);
  mkdirSync(directory);
  for (let i = 1; i < 30; i++) {
    project(directory, String(i), { 'client-id.txt': `id-${i}\n`, 'client-secret.txt': `of-${i}\n` });
    await sleep(5);
    if (live.current.kind === 'held') assert.equal(live.current.secret, live.current.id.replace('id', 'of'));
  }
  await until(() => live.current.kind === 'held' && live.current.id === 'id-29');
  assert.deepEqual({ ...live.current }, held('id-29', 'of-29'));
  project(directory, 'gone', {});
  await until(() => live.current.kind === 'missing');
});

test('the contents of the id and secret files are validated', () => {
  const of = (id?: string, secret?: string) => credentialsOf({ id, secret }, '/dir');
  assert.deepEqual(of('a', 'b'), held('a', 'b'));
  assert.deepEqual(of('a\r\n', undefined), held('a', undefined));
  assert.deepEqual(of('a', '\n'), held('a', undefined));
  assert.deepEqual(of('\uFEFFa\r\n', '\uFEFFb'), held('a', 'b'));
  for (const [wrong, expected] of [
    [of(), /\/dir\/client-id\.txt is not there yet/],
    [of('\n', 'b'), /client-id\.txt is empty/],
    [of('a\nb', 'c'), /client-id\.txt contains control characters/],
    [of('a', 'b\u0000c'), /client-secret\.txt contains control characters/],
    [of('a', 'x'.repeat(5_000)), /client-secret\.txt is longer/],
  ] as const) {
    assert.match(wrong.kind === 'missing' ? wrong.why : 'held', expected);
  }
});

test('a next secret is used only if it is valid and differs from the current one', () => {
  const withNext = (nextSecret: string) => credentialsOf({ id: 'a', secret: 's', nextSecret }, '/dir');
  assert.deepEqual(withNext('n\n'), { ...held('a', 's'), nextSecret: 'n' });
  for (const text of ['', 's', 'a\u0000b']) assert.deepEqual(withNext(text), held('a', 's'));
});

test('the source of the files is named only while they are missing', () => {
  const hint = credentialsHint('team1', 'credentials-of-weather');
  const why = (texts: CredentialTexts) => {
    const read = credentialsOf(texts, '/dir', hint);
    return read.kind === 'missing' ? read.why : '';
  };
  assert.equal(
    why({ id: undefined, secret: undefined }),
    'the OAuth client of this pod is not known: /dir/client-id.txt is not there yet: Secret credentials-of-weather in namespace team1 must hold client-id.txt and client-secret.txt; if the operator registers clients, see condition ClientRegistered of the AgentRuntime; otherwise create the Secret',
  );
  assert.equal(why({ id: 'a\nb', secret: 'c' }), '/dir/client-id.txt contains control characters');
  assert.equal(credentialsHint('team1', undefined), 'the log of container client-registration says what it waits for');
});

test('the client authenticates with each supported method', async () => {
  let credentials: Credentials = { kind: 'missing', why: 'not yet' };
  const asked: string[] = [];
  const base = {
    credentials: () => credentials,
    issuer: 'https://idp',
    assertion: async (audience: string) => (asked.push(audience), { token: 'a.b.c' }),
  };
  const bySecret = createOwnAuth({ ...base, method: 'client_secret_basic' });
  assert.deepEqual(await bySecret(), { missing: 'not yet' });
  credentials = held('a', undefined);
  assert.match(JSON.stringify(await bySecret()), /client-secret\.txt/);
  credentials = held('a', 's');
  assert.deepEqual(await bySecret(), { method: 'client_secret_basic', id: 'a', secret: 's' });
  assert.deepEqual(asked, []);
  const bySvid = createOwnAuth({ ...base, method: 'jwt-spiffe' });
  assert.deepEqual(await bySvid(), { method: 'jwt-spiffe', assertion: 'a.b.c' });
  assert.deepEqual(asked, ['https://idp']);
  const without = createOwnAuth({
    ...base,
    method: 'jwt-spiffe',
    assertion: async () => ({ unavailable: 'no entry' }),
  });
  assert.deepEqual(await without(), { missing: 'no entry' });
});
