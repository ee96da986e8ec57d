/** Runs the examples, stack files and command lines of the release in its argument on this checkout, and prints what users rely on. */

import { globSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { Readable } from 'node:stream';
import { mock } from 'node:test';
import type { App } from 'cdk8s';
import { parseAllDocuments } from 'yaml';
import { main } from '../../runtime/cli/main.ts';
import { buildApp } from '../../stacks/app.ts';
import { parseSettings } from '../../stacks/settings.ts';
import { type Manifest, manifestsOf } from '../../stacks/tree.ts';
import { makeOwnedDir } from '../lab/owned-dir.ts';
import { type Entry, leaves, read, unpackInputs } from './facts.ts';

const dir = makeOwnedDir('compatibility');
process.on('exit', () => rmSync(dir, { recursive: true, force: true }));
process.chdir(dir);
const inputs = unpackInputs(process.argv[2] ?? '', dir);

const entries: Entry[] = [];
const documents = (text: string) => parseAllDocuments(text).map((document) => document.toJS() as Manifest);
const tree = (pattern: string) => globSync(pattern).flatMap((file) => documents(read(path.resolve(file))));
const example = <T>(file: string) => import(path.resolve('examples', file)) as Promise<T>;

/** What cannot be changed in place, and what the program asked for. Rules, probes and the like may be corrected. */
const held: Readonly<Record<string, RegExp>> = {
  AgentRuntime: /^spec/,
  AgentCard: /^spec/,
  Service: /^spec/,
  // The JSON files are the dashboards.
  ConfigMap: /^data(?![^=]*\.json=)/,
  Namespace: /^metadata\.labels/,
  Deployment: /^spec\.(selector|replicas)|serviceAccountName|envFrom|containerPort/,
};

function add(program: string, manifests: readonly Manifest[]): void {
  for (const manifest of manifests) {
    const { kind, metadata } = manifest;
    const facts = leaves(manifest).filter((leaf) => (held[kind] ?? /^roleRef\.name/).test(leaf));
    entries.push([`object ${kind} ${path.join(metadata.namespace ?? '', metadata.name)} of ${program}`, ...facts]);
  }
}

/** Runs an example in this process, which has loaded the libraries already. Returns what it prints. */
async function run(file: string, ...argv: string[]): Promise<string> {
  process.argv.splice(2, Infinity, ...argv);
  const write = mock.method(process.stdout, 'write', () => true);
  await example(file).finally(() => write.mock.restore());
  return write.mock.calls.map((call) => String(call.arguments[0])).join('');
}

for (const file of ['single-agent/main.ts', 'single-agent/enrol.ts']) add(file, documents(await run(file)));
writeFileSync(
  'few.csv',
  inputs['examples/fleet/fleet.csv']
    ?.split('\n')
    .filter((_, row) => row % 10 === 0)
    .join('\n') ?? '',
);
await run('fleet/main.ts', 'fleet', 'few.csv');
await run('multi-tenant/main.ts', 'multi-tenant');
for (const name of ['fleet', 'multi-tenant']) add(name, tree(`${name}/**/*.yaml`));
(await example<{ generate(dir: string): void }>('gitops/generate.ts')).generate('gitops');
add('gitops', tree('gitops/*/weather/**/*.yaml'));
const agents = await example<{ agentsApp(images: object): App }>('agents.ts');
add('agents.ts', manifestsOf(agents.agentsApp({ agent: 'example.test/agent:1' })));

for (const file of globSync('Pulumi.*.yaml')) {
  const environment = file.split('.')[1] ?? '';
  const image = environment === 'production' ? `example.test/rossoctl@sha256:${'0'.repeat(64)}` : undefined;
  add(file, manifestsOf(buildApp(parseSettings(inputs[file] ?? '', file, { environment, image }))));
}

const verify = '--bundle root-ec.crt --trust-domain example.org --now 2026-12-15T12:00:00Z --json';
const commands = [
  ...globSync('inject/*').flatMap((file) => [`inject -f ${file} --format json`, `explain -f ${file}`]),
  ...globSync('cards/*').map((file) => `verify ${file} ${verify}`),
  'inject -f missing.yaml',
  'status --no-such-flag',
  'sign cards/ok-es256-direct.json',
  '--version',
];
/** Of the output: the containers and labels of a pod, an admission's answer, a verdict. */
const printed = /ontainers\.\d+\.name=|\.labels\.|config-hash|^response\.allowed|^(?!message|detail)\w+=/;
for (const command of commands) {
  let out = '';
  const code = await main(command.split(' '), {
    stdin: Readable.from([]),
    out: (text) => void (out += text),
    err() {},
  });
  const facts = out.startsWith('{')
    ? leaves(JSON.parse(out)).filter((leaf) => printed.test(leaf))
    : (out.match(/\b[0-9a-f]{16,}\b/g) ?? []).map((hash) => `configuration hash ${hash}`);
  entries.push([`run rossoctl ${command}`, `exit ${code}`, ...facts]);
}

process.stdout.write(JSON.stringify(entries.sort(([a], [b]) => (a < b ? -1 : 1))));
