/** The npm package as a consumer has it: unpacked from its tarball in a folder outside of the checkout, beside the packages it asks for. */

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import test, { after } from 'node:test';
import { manifestsOf, streamOf } from '../../stacks/tree.ts';
import { exampleApp } from '../constructs/documented-example.ts';
import { askedFor, installPacked, packed } from '../support/packed.ts';
import { shownTexts } from './hover.ts';

const root = path.resolve(import.meta.dirname, '../..');
const work = mkdtempSync(path.join(tmpdir(), 'rossoctl-package-'));
after(() => rmSync(work, { recursive: true, force: true }));

const made = packed();
const names = (section: string) => Object.keys((made.manifest[section] ?? {}) as object);

/** A folder of a consumer: the tarball, and symbolic links to what it asks for. */
function consumer(name: string, packages?: readonly string[]): string {
  const folder = path.join(work, name);
  installPacked(folder, packages);
  writeFileSync(path.join(folder, 'package.json'), '{"type":"module"}\n');
  return folder;
}

const run = (folder: string, ...args: readonly string[]) =>
  spawnSync(process.execPath, args, { cwd: folder, encoding: 'utf8' });

interface Versioned {
  readonly version: string;
}

/** The app of docs/reference/synthesis.md, as a reader has it. */
const example = readFileSync(path.join(root, 'test/constructs/documented-example.ts'), 'utf8').replace(
  "'../../constructs/index.ts'",
  "'rossoctl'",
);

test('an app outside of the checkout synthesizes to the same bytes as in it, with one copy of cdk8s and constructs', () => {
  const folder = consumer('synthesis');
  writeFileSync(path.join(folder, 'example.ts'), example);
  writeFileSync(
    path.join(folder, 'main.ts'),
    `import { ApiObject } from 'cdk8s';
import { Construct } from 'constructs';
import { AgentRuntime } from 'rossoctl';
import { manifestsOf, streamOf } from 'rossoctl/stacks/tree';
import { exampleApp } from './example.ts';
const app = exampleApp();
const runtimes = app.node.findAll().filter((each) => each instanceof AgentRuntime);
if (runtimes.length === 0) throw new Error('another AgentRuntime');
for (const { apiObject } of runtimes) if (!(apiObject instanceof ApiObject)) throw new Error('another cdk8s');
for (const each of runtimes) if (!(each instanceof Construct)) throw new Error('another constructs');
process.stdout.write(streamOf(manifestsOf(app)));
`,
  );
  const { status, stdout, stderr } = run(folder, 'main.ts');
  assert.equal(status, 0, stderr);
  assert.equal(stdout, streamOf(manifestsOf(exampleApp())));
  assert.deepEqual(globSync('node_modules/rossoctl/**/node_modules', { cwd: folder }), []);
});

/** A compiler, how the consumer uses it, and whether it skips checking declarations. TypeScript 5.9 comes with the tools around cdk8s. */
const compilers = [
  { name: 'typescript', type: 'module', module: 'nodenext', skipLibCheck: false },
  { name: 'typescript', type: 'commonjs', module: 'nodenext', skipLibCheck: true },
  { name: 'jsii/node_modules/typescript', type: 'module', module: 'nodenext', skipLibCheck: true },
  { name: 'jsii/node_modules/typescript', type: 'commonjs', module: 'commonjs', skipLibCheck: false },
] as const;
const correct = `import { App, Chart } from 'cdk8s';
import { Agent } from 'rossoctl';
import { buildApp } from 'rossoctl/stacks/app';
import { parseSettings } from 'rossoctl/stacks/settings';
const chart = new Chart(new App(), 'chart');
// @ts-expect-error A text is no port.
new Agent(chart, 'a', { image: 'registry.example/a:1', port: '8080' });
// @ts-expect-error Read-only.
new Agent(chart, 'b', { image: 'registry.example/b:1' }).runtime.name = 'c';
buildApp(parseSettings('', 'here', { environment: 'x', image: 'registry.example/r:1' }));
`;

for (const { name, type, module, skipLibCheck } of compilers) {
  const compiler = path.join(root, 'node_modules', name);
  const { version } = JSON.parse(readFileSync(path.join(compiler, 'package.json'), 'utf8')) as Versioned;
  test(`the types compile strictly under TypeScript ${version}, a ${type} with module ${module}`, () => {
    const folder = consumer(`types-${version}-${type}-${module}`);
    const files = { 'example.ts': example, 'more.ts': correct, 'package.json': JSON.stringify({ type }) };
    for (const [file, text] of Object.entries(files)) writeFileSync(path.join(folder, file), text);
    const options = {
      module,
      target: 'es2022',
      strict: true,
      noEmit: true,
      skipLibCheck,
      types: [],
    };
    const config = { compilerOptions: options, files: ['example.ts', 'more.ts'] };
    writeFileSync(path.join(folder, 'tsconfig.json'), JSON.stringify(config));
    const { status, stdout } = run(folder, path.join(compiler, 'bin/tsc'), '-p', '.');
    assert.equal(stdout, '');
    assert.equal(status, 0);
  });
}

test('the editor explains every prop of every construct, and every setting in them', () => {
  const folder = consumer('hover');
  const exported = readFileSync(path.join(made.folder, made.manifest['types'] as string), 'utf8');
  const interfaces = new Set(exported.match(/\b\w+Props\b/g));
  const shown = shownTexts(folder, path.join(root, 'node_modules/jsii/node_modules/typescript'), [...interfaces]);
  const textOf = (name: string) => shown.find((each) => each.path === name)?.text;
  assert.equal(textOf('AgentProps.runtime.mtlsMode'), 'Mutual TLS between agents; strict requires SPIFFE.');
  assert.equal(textOf('AgentPlatformProps.featureGates.injectTools'), 'Inject workloads of type tool as well.');
  assert.deepEqual(
    shown.filter(({ text }) => text === '').map((each) => each.path),
    [],
  );
});

test('constructs use nothing that Node 20 does not have', () => {
  const config = {
    extends: path.join(root, 'tsconfig.json'),
    include: [],
    compilerOptions: {
      noEmit: true,
      rootDir: root,
      lib: ['es2023', 'es2024.string'],
      typeRoots: [path.join(root, 'node_modules/@types')],
    },
    files: ['constructs/index.ts', 'stacks/app.ts', 'stacks/settings.ts'].map((file) => path.join(root, file)),
  };
  writeFileSync(path.join(work, 'node20.json'), JSON.stringify(config));
  const { stdout } = run(work, path.join(root, 'node_modules/typescript/bin/tsc'), '-p', 'node20.json');
  assert.equal(stdout, '');
});

test('every export loads with require, also where ES modules cannot be required, and import gives the same values', () => {
  const folder = consumer('exports');
  const paths = Object.keys(made.manifest['exports'] as object).filter((name) => !name.endsWith('.json'));
  const code = `import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
const require = createRequire(import.meta.url);
for (const name of ${JSON.stringify(paths.map((name) => path.posix.join('rossoctl', name)))})
  assert.deepEqual({ ...require(name) }, { ...(await import(name)) });
const settings = require('rossoctl/stacks/settings').parseSettings('', 'here', { environment: 'x', image: 'registry.example/r:1' });
const { buildApp } = await import('rossoctl/stacks/app');
const platforms = buildApp(settings).node.findAll().filter((each) => each instanceof require('rossoctl').AgentPlatform);
process.stdout.write(platforms.map((each) => each.constructor.name).join());`;
  writeFileSync(path.join(folder, 'main.js'), code);
  const { status, stdout, stderr } = run(folder, '--no-experimental-require-module', 'main.js');
  assert.equal(status, 0, stderr);
  assert.equal(stdout, 'AgentPlatform');
});

test('without Pulumi and cdk8s-plus, which are optional, constructs and settings still work', () => {
  const optional = names('peerDependenciesMeta');
  const needed = askedFor(made).filter((name) => !optional.includes(name));
  const folder = consumer('optional', needed);
  const code = `import { Agent } from 'rossoctl'; import { treeOf } from 'rossoctl/stacks/tree'; process.stdout.write(typeof Agent + typeof treeOf)`;
  assert.equal(run(folder, '--input-type=module', '-e', code).stdout, 'functionfunction');
  const plus = "require('rossoctl/cdk8s-plus').PlusService.of({ node: { path: 'a' } })";
  assert.match(
    run(folder, '--input-type=commonjs', '-e', plus).stderr,
    /\[a\] no release of cdk8s-plus .* is installed: run npm install/,
  );
  const { stderr } = run(folder, '--input-type=module', '-e', "import 'rossoctl/stacks/kubernetes-app'");
  assert.match(stderr, /Cannot find module '@pulumi\/pulumi'/);
});

test('the command line says its version and works offline, without any package beside it', () => {
  const folder = consumer('command', []);
  const bin = path.join(
    folder,
    'node_modules/rossoctl',
    (made.manifest['bin'] as { readonly rossoctl: string }).rossoctl,
  );
  const { status, stdout, stderr } = run(folder, bin, '--version');
  assert.equal(status, 0, stderr);
  assert.equal(stdout.trim(), made.manifest['version']);
  writeFileSync(path.join(folder, 'pod.yaml'), 'apiVersion: v1\nkind: Pod\nmetadata: {name: a}\nspec: {}\n');
  const incomplete = run(folder, bin, 'inject', '-f', 'pod.yaml', '--explain');
  assert.match(incomplete.stderr, /pod\.yaml, document 1 \(line 1\): Pod default\/a: spec\.containers is missing/);
  assert.equal(incomplete.status, 2);
});

test('the package holds code, declarations, the operator, the sidecar, monitoring and licences, and no source, test or path of this machine', () => {
  const files = globSync('**/*', { cwd: made.folder, withFileTypes: true }).filter((entry) => entry.isFile());
  const listed = files.map((entry) => path.relative(made.folder, path.join(entry.parentPath, entry.name)));
  const licences = ['LICENSE', 'dist/js/LICENSES.md', 'dist/command/LICENSES.md'];
  const template = globSync('stacks/template/**/*.*', { cwd: root });
  const programs = ['operator', 'sidecar'].flatMap((name) => [
    `dist/programs/${name}.mjs`,
    `dist/programs/${name}.packages.json`,
  ]);
  for (const file of [...licences, ...programs, ...template, 'monitoring/rules.yaml'])
    assert.ok(listed.includes(file), file);
  const strange = listed.filter(
    (file) =>
      !/\.(m?js|d\.m?ts|md)$|^(LICENSE|(dist\/js\/)?package\.json)$|^(monitoring|stacks\/template|dist\/programs)\//.test(
        file,
      ) || /(^|\/)test\//.test(file),
  );
  assert.deepEqual(strange, []);
  const naming = listed.filter((file) => readFileSync(path.join(made.folder, file), 'utf8').includes(root));
  assert.deepEqual(naming, []);
  assert.deepEqual(
    names('dependencies').filter((name) => names('peerDependencies').includes(name)),
    [],
  );
});
