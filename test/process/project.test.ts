/** `rossoctl init`, `image` and `synth` in a folder of the user's, as far as they need neither a registry nor a cluster. */

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import test, { after } from 'node:test';
import { parse } from 'yaml';
import { buildApp } from '../../stacks/app.ts';
import { withBuiltImages } from '../../stacks/built-images.ts';
import { readSettings } from '../../stacks/environments.ts';
import { notesOf } from '../../stacks/notes.ts';
import { findProject } from '../../stacks/project.ts';
import { manifestsOf } from '../../stacks/tree.ts';

const cli = path.resolve(import.meta.dirname, '../../bin/rossoctl.js');
const work = mkdtempSync(path.join(tmpdir(), 'rossoctl-project-'));
after(() => rmSync(work, { recursive: true, force: true }));

/** A new folder. Its `bin` is all of the PATH, so that no real package manager or Pulumi runs. */
function folder(files: Record<string, string | Uint8Array> = {}, name = 'shop') {
  const home = mkdtempSync(path.join(work, 'home-'));
  const dir = path.join(home, name);
  const put = (file: string, content: string | Uint8Array) => {
    mkdirSync(path.dirname(path.join(dir, file)), { recursive: true });
    writeFileSync(path.join(dir, file), content, { mode: 0o755 });
  };
  mkdirSync(dir);
  for (const [file, content] of Object.entries(files)) put(file, content);
  const env = { HOME: home, PATH: path.join(home, 'bin'), KUBECONFIG: path.join(home, 'kubeconfig') };
  const runIn = (cwd: string, ...args: string[]) =>
    spawnSync(process.execPath, [cli, ...args], { cwd: path.join(dir, cwd), env, encoding: 'utf8' });
  return {
    dir,
    put,
    runIn,
    run: (...args: string[]) => runIn('.', ...args),
    read: (file: string) => readFileSync(path.join(dir, file), 'utf8'),
    files: () => globSync(['**/*.*', '.*'], { cwd: dir }).sort(),
  };
}

const init = ['init', '--registry', 'registry.example/team', '--files-only'];
const recording = (name: string, then = '') => `#!/bin/sh\necho "${name} $*" >> ../calls\n${then}\n`;

test('both environments of a new project synthesize without a warning, and protect tools', async () => {
  const { dir, run, files, read } = folder({}, 'My Shop (ü)');
  const { status, stdout, stderr } = run(...init);
  assert.equal(status, 0, stderr);
  assert.match(stdout, /pulumi up\n {2}npx rossoctl call hello/);
  assert.deepEqual(files(), [
    '.gitignore',
    'Pulumi.dev.yaml',
    'Pulumi.production.yaml',
    'Pulumi.yaml',
    'hello/agent.js',
    'hello/package.json',
    'rossoctl-stack.cjs',
  ]);
  assert.equal(parse(read('Pulumi.yaml')).name, 'My-Shop');
  const project = findProject(dir);
  const image = `registry.example/team/x@sha256:${'c'.repeat(64)}`;
  const build = () => Promise.resolve({ operator: image, sidecar: image, programs: { hello: image } });
  for (const environment of ['dev', 'production']) {
    const written = readSettings(environment, {}, project);
    assert.ok('platform' in written);
    assert.equal(written.platform.images?.registry, 'registry.example/team');
    assert.equal(written.platform.featureGates?.injectTools, true);
    const settings = await withBuiltImages(written, { platform: undefined, project: () => project, build });
    const app = buildApp(settings);
    assert.deepEqual(notesOf(app, settings, undefined), { warnings: [], notes: [] });
    assert.ok(manifestsOf(app).some(({ kind, metadata }) => kind === 'AgentRuntime' && metadata.name === 'hello'));
  }
});

test('init adds the missing packages with the project’s own manager, and selects the stack', () => {
  const manifest = { type: 'module', dependencies: { cdk8s: '2', constructs: '10' } };
  const { run, read, files } = folder({
    'package.json': `\uFEFF${JSON.stringify(manifest)}\r\n`,
    'pnpm-lock.yaml': '',
    '.gitignore': 'node_modules/\r\n*.log',
    'node_modules/rossoctl/stacks/program.js': '',
    '../bin/pnpm': recording('pnpm'),
    '../bin/pulumi': recording('pulumi'),
  });
  const { status, stderr } = run('init', '--load', 'minikube');
  assert.equal(status, 0, stderr);
  assert.match(
    read('../calls'),
    /^pnpm add --ignore-scripts @pulumi\/pulumi@\^3\S+ @pulumi\/kubernetes@\^4\S+\npulumi stack select --create dev --non-interactive\n$/,
  );
  assert.ok(files().includes('rossoctl-stack.mjs') && read('Pulumi.yaml').includes('main: rossoctl-stack.mjs'));
  assert.equal(read('.gitignore'), 'node_modules/\r\n*.log\n/dist/\n');
});

test('after a failed install, init can be repeated, and keeps what was edited meanwhile', () => {
  const { dir, run, put, read } = folder({ '../bin/npm': recording('npm', 'echo "no network" >&2; exit 1') });
  const failed = run('init', '--registry', 'registry.example/team');
  assert.equal(failed.status, 1);
  assert.match(failed.stderr, /npm could not add the packages:\nno network\n.*Run init again/);
  put('hello/agent.js', 'mine');
  rmSync(path.join(dir, 'Pulumi.production.yaml'));
  put('../bin/npm', recording('npm'));
  const again = run('init', '--registry', 'registry.example/team');
  assert.equal(again.status, 0, again.stderr);
  assert.match(
    again.stderr,
    /created {2}Pulumi\.production\.yaml[^]*kept +hello\/agent\.js, which differs[^]*Pulumi is not installed/,
  );
  assert.equal(read('hello/agent.js'), 'mine');
});

test('init writes nothing into a folder that has another project, or a broken package.json', () => {
  for (const [file, says] of [
    ['Pulumi.yaml', /already has Pulumi\.yaml, so nothing was written/],
    ['hello/main.py', /already has hello, so nothing was written/],
    ['package.json', /package\.json is not a JSON object/],
  ] as const) {
    const { run, files } = folder({ [file]: 'name: other\n' });
    const { status, stderr } = run(...init);
    assert.match(stderr, says);
    assert.deepEqual([status, files()], [1, [file]]);
  }
});

test('init takes a local cluster from the current context, and otherwise asks for a registry', () => {
  const local = folder({ '../kubeconfig': 'current-context: k3d-my-lab\n' });
  assert.equal(local.run('init', '--files-only').status, 0);
  const { images } = parse(local.read('Pulumi.dev.yaml')).config['rossoctl:platform'];
  assert.deepEqual(images, { load: 'k3d', cluster: 'my-lab' });
  const remote = folder({ '../kubeconfig': 'current-context: prod\n' });
  const { status, stderr } = remote.run('init');
  assert.match(stderr, /name a registry that you can push to/);
  assert.deepEqual([status, remote.files()], [2, []]);
});

test('synth says to push first when the images of an environment have not been built', () => {
  const { run, dir } = folder();
  run(...init);
  const { status, stderr } = run('synth');
  assert.match(stderr, /rossoctl image --push/);
  assert.deepEqual([status, existsSync(path.join(dir, 'dist'))], [1, false]);
});

const named = (namespace: string) =>
  `config:\n  rossoctl:platform:\n    image: o:1\n    namespaces: [{ name: ${namespace} }]\n`;

test('synth finds the project from a folder below it, and dist holds one environment at a time', () => {
  const { runIn, run, files, read } = folder({
    'Pulumi.yml': '\uFEFFname: shop\r\nstackConfigDir: envs\r\n',
    'envs/Pulumi.dev.yml': Buffer.from(`\uFEFF${named('one').replaceAll('\n', '\r\n')}`, 'utf16le'),
    'envs/Pulumi.EU_1.yml': `${named('two')}  rossoctl:cluster: { context: eu }\n`,
    'src/a.js': '',
  });
  const namespaces = () => files().flatMap((file) => /^dist\/.*\/namespace-(one|two)\./.exec(file)?.[1] ?? []);
  assert.equal(runIn('src', 'synth').status, 0);
  assert.deepEqual(namespaces(), ['one']);
  assert.match(run('synth', '--env', 'EU_1').stderr, /note: .* kubectl --context eu\n/);
  assert.deepEqual(namespaces(), ['two']);
  const gitops = ['--gitops', 'flux', '--repo', 'https://git.example/ops.git', '--path', 'dev', '--out', 'ops'];
  assert.equal(run('synth', ...gitops).status, 0);
  assert.match(read('ops/.rossoctl-synth'), /^# tree of dev\n[^]*flux\//);
  assert.match(run('synth', '--env', 'EU_1', ...gitops).stderr, /--gitops names its objects after the environment/);
  assert.match(run('image', '--push').stderr, /envs\/Pulumi\.dev\.yml names all of its images itself/);
});

const project = { 'Pulumi.yaml': 'name: shop\n', 'Pulumi.a.yaml': named('a'), 'Pulumi.b.yaml': named('b') };
const misuse: readonly (readonly [args: string, files: Record<string, string>, code: number, says: RegExp])[] = [
  ['synth', {}, 1, /no Pulumi\.yaml in .* create a project with rossoctl init/],
  ['synth', project, 1, /no environment dev; choose one of a, b with --env/],
  ['synth a', project, 2, /unexpected argument a/],
  ['synth --env a --identities', project, 2, /add --stdout/],
  ['synth --env ../a', project, 1, /no environment "\.\.\/a"/],
  ['synth --env a', { ...project, 'dist/app.js': '' }, 1, /dist is not empty and was not written by synth/],
  ['synth --env a', { ...project, 'Pulumi.yaml': 'config:\n  rossoctl:cluster: {}\n' }, 1, /which only Pulumi reads/],
  ['init --registry https://registry.example', {}, 2, /--registry: .*https:/],
  ['init --load kinda', {}, 2, /--load: .*one of kind, k3d, minikube/],
  ['image --program a.js', {}, 2, /--program needs --registry or --load/],
  ['image --env a --registry registry.example', project, 2, /give either --env, or --registry/],
];
for (const [args, files, code, says] of misuse) {
  test(`${args} ends with ${code}: ${says.source}`, () => {
    const { status, stderr } = folder(files).run(...args.split(' '));
    assert.match(stderr, says);
    assert.equal(status, code);
  });
}
