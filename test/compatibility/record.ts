/** Records fixtures from the checkout that this folder is in. It appends names and overwrites nothing. */

import { execFileSync } from 'node:child_process';
import { appendFileSync, globSync, mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { buildSync } from 'esbuild';
import { stringify } from 'yaml';
import { recordObjects } from './cluster/objects.ts';
import { additions, type Entry, fixture, format, read, recorded, root } from './facts.ts';
import { recordStates } from './pulumi/stacks.ts';
import { surface } from './surface.ts';

const [part = '', release = ''] = process.argv.slice(2);

function create(name: string, content: string | Buffer): void {
  mkdirSync(fixture(release), { recursive: true });
  writeFileSync(fixture(release, name), content, { flag: 'wx' });
}

function names(): void {
  if (release !== '') return create('names.txt', format(additions([], surface())));
  const added = format(additions(recorded('names.txt'), surface()));
  appendFileSync(fixture('names.txt'), added);
  process.stdout.write(added);
}

function programs(): void {
  const files = (pattern: string, name: (file: string) => string) =>
    globSync(pattern, { cwd: root })
      .sort()
      .map((file) => [name(file), read(file)]);
  const inputs = [
    ...files('examples/{agents.ts,{single-agent,fleet,multi-tenant,gitops,component}/**/*.{ts,csv}}', (file) => file),
    ...files('{stacks/Pulumi.*.yaml,test/vectors/bundles/root-ec.crt}', (file) => path.basename(file)),
    ...files('test/golden/inject/*/input.yaml', (file) => `inject/${path.basename(path.dirname(file))}.yaml`),
    ...files('test/vectors/cards/{ok-es256-direct,bad-unsigned}.json', (file) => `cards/${path.basename(file)}`),
  ];
  create('inputs.yaml', stringify(Object.fromEntries(inputs), { lineWidth: 0, blockQuote: 'literal' }));
  const results = execFileSync(process.execPath, [`${import.meta.dirname}/programs.ts`, release], { encoding: 'utf8' });
  create('results.txt', format(JSON.parse(results) as Entry[]));
}

const objects = async () =>
  create('objects.jsonl', (await recordObjects()).map((one) => `${JSON.stringify(one)}\n`).join(''));
const pulumi = async () => create('pulumi-states.json.gz', gzipSync(await recordStates(release)));

/** As a test, because Keycloak's bed stops its servers after the last one. */
async function keycloak(): Promise<void> {
  const { recordClients } = await import('./keycloak/clients.ts');
  await test('the clients are recorded', async (t) => create('keycloak.json', await recordClients(t, release)));
}

/** The whole program of the sidecar's image. Third-party packages are left out, and come from the checkout that runs it. */
function sidecar(): void {
  const { outputFiles } = buildSync({
    entryPoints: ['runtime/sidecar/main.ts'],
    absWorkingDir: root,
    bundle: true,
    packages: 'external',
    platform: 'node',
    format: 'esm',
    minify: true,
    write: false,
  });
  create('sidecar.mjs.gz', gzipSync(outputFiles.map(({ text }) => text).join(''), { level: 9 }));
}

const parts: Readonly<Record<string, () => void | Promise<void>>> = {
  names,
  programs,
  objects,
  pulumi,
  keycloak,
  sidecar,
};
const run = parts[part];
if (run === undefined || (release === '' && part !== 'names')) {
  throw new Error(`usage: node test/compatibility/record.ts names, or: ${Object.keys(parts).join('|')} RELEASE`);
}
await run();
