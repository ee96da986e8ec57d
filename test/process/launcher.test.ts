/** The launcher of the npm scripts, in small checkouts of its own: with the real npm, and with a PATH that lacks tools. */

import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { after, describe, test } from 'node:test';
import { canRunNode } from '../lab/up.ts';
import { eventually } from '../support/engine-bed.ts';

const root = path.resolve(import.meta.dirname, '../..');
const work = fs.mkdtempSync(path.join(tmpdir(), 'launcher-'));
fs.chmodSync(work, 0o755);
after(() => fs.rmSync(work, { recursive: true, force: true }));

function write(file: string, text: string): void {
  fs.mkdirSync(path.dirname(file), { recursive: true });
  fs.writeFileSync(file, text, { mode: 0o755 });
}

/** The only dependency stands for the checkout's Node: it runs this one, and tells the script its own version. */
const nodePackage = `node-${process.platform}-${process.arch}`;

function lock(checkout: string, version: string): void {
  const source = path.join(checkout, 'vendor');
  write(path.join(source, 'package/package.json'), JSON.stringify({ name: nodePackage, version }));
  write(path.join(source, 'package/bin/node'), `#!/bin/sh\nOWN_NODE=${version} exec '${process.execPath}' "$@"\n`);
  execFileSync('tar', ['-czf', `${version}.tgz`, 'package'], { cwd: source });
  const resolved = `file:vendor/${version}.tgz`;
  const manifest = { name: 'checkout', devDependencies: { [nodePackage]: resolved } };
  const packages = { '': manifest, [`node_modules/${nodePackage}`]: { version, resolved, dev: true } };
  write(path.join(checkout, 'package.json'), JSON.stringify(manifest));
  write(path.join(checkout, 'package-lock.json'), JSON.stringify({ lockfileVersion: 3, packages }));
}

const script = `
console.log(JSON.stringify({ node: process.env.OWN_NODE, args: process.argv.slice(2) }));
if (process.argv[2] === 'wait') { process.on('SIGTERM', () => process.exit(42)); setInterval(() => {}, 1000); console.error('waiting'); }
else process.exitCode = Number(process.env.EXIT ?? 0);`;

function freshCheckout(name: string): string {
  const checkout = path.join(work, name);
  for (const file of ['scripts/launch.js', 'scripts/launch', '.npmrc']) {
    fs.cpSync(path.join(root, file), path.join(checkout, file), { recursive: true });
  }
  write(path.join(checkout, 'scripts/package.json'), '{"type":"module"}');
  write(path.join(checkout, 'script.js'), script);
  lock(checkout, '1.0.0');
  return checkout;
}

type Variables = Readonly<Record<string, string>>;

function start(checkout: string, words: readonly string[], env: Variables = {}) {
  const options = { cwd: checkout, env: { ...process.env, npm_config_offline: 'true', ...env } };
  const child = spawn(process.execPath, ['scripts/launch.js', ...words], options);
  const seen = { out: '', err: '' };
  child.stdout.on('data', (text) => (seen.out += text));
  child.stderr.on('data', (text) => (seen.err += text));
  return { child, seen, ended: once(child, 'close').then(([code]) => ({ code, ...seen })) };
}

const launch = (checkout: string, words: readonly string[], env?: Variables) => start(checkout, words, env).ended;
const printed = (node: string, ...args: readonly string[]) => `${JSON.stringify({ node, args })}\n`;

/** A folder of shell scripts that stand for programs. */
function programs(name: string, scripts: Variables): string {
  const folder = path.join(work, name);
  fs.mkdirSync(folder);
  for (const [program, text] of Object.entries(scripts)) write(path.join(folder, program), `#!/bin/sh\n${text}\n`);
  return folder;
}

describe('the dependencies', () => {
  const checkout = freshCheckout('installing');

  test('two commands at once on a fresh clone install once, whatever NODE_ENV says, and both run under the checkout’s Node', async () => {
    const runs = await Promise.all(
      ['a b', '--c'].map((word) => launch(checkout, ['--no-warnings', 'script.js', word], { NODE_ENV: 'production' })),
    );
    assert.deepEqual(
      runs.map(({ code, out }) => [code, out]),
      [
        [0, printed('1.0.0', 'a b')],
        [0, printed('1.0.0', '--c')],
      ],
    );
    assert.equal(runs.filter(({ err }) => err.includes('Installing the dependencies')).length, 1);
  });

  test('a copied install and a lock file with a newer time start the script without a word, and its exit code is kept', async () => {
    const copy = path.join(work, 'copied');
    fs.cpSync(checkout, copy, { recursive: true });
    fs.utimesSync(path.join(copy, 'package-lock.json'), new Date(), new Date(Date.now() + 60_000));
    assert.deepEqual(await launch(copy, ['script.js'], { EXIT: '7' }), { code: 7, out: printed('1.0.0'), err: '' });
  });

  test('a signal reaches the script', async () => {
    const { child, seen, ended } = start(checkout, ['script.js', 'wait']);
    await eventually(() => assert.match(seen.err, /waiting/));
    child.kill('SIGTERM');
    assert.equal((await ended).code, 42);
  });

  test('an install that is shared with another checkout is never replaced', async () => {
    const installed = path.join(checkout, 'node_modules');
    for (const how of ['-al', '-s']) {
      const other = freshCheckout(`shared${how}`);
      execFileSync(how === '-s' ? 'ln' : 'cp', [how, installed, other]);
      lock(other, '2.0.0');
      const { out, err } = await launch(other, ['script.js']);
      assert.equal(out, printed('1.0.0'));
      assert.match(err, /^warning: node_modules is shared/);
      fs.rmSync(other, { recursive: true });
    }
  });

  test('a changed lock file is installed; a failed, an interrupted and a killed install are repeated, but not while npm still runs', async () => {
    lock(checkout, '2.0.0');
    const withNpm = (name: string, npm: string) => ({ PATH: `${programs(name, { npm })}:${process.env['PATH']}` });
    const failed = await launch(checkout, ['script.js'], withNpm('failing', 'exit 3'));
    assert.deepEqual([failed.code, failed.out], [3, '']);
    assert.match(failed.err, /is not what package-lock\.json names[\s\S]*exit code 3\. Run the same command again/);

    const stubborn = withNpm('stubborn', 'trap "" INT; echo downloading; exec sleep 600');
    const interrupted = start(checkout, ['script.js'], stubborn);
    await eventually(() => assert.match(interrupted.seen.err, /downloading/));
    await eventually(() => assert.equal(fs.readdirSync(path.join(checkout, '.cache/installing')).length, 2));
    interrupted.child.kill('SIGINT');
    assert.equal((await interrupted.ended).code, 130);

    const killed = start(checkout, ['script.js'], withNpm('hanging', 'echo "npm is $$"; exec sleep 600'));
    await eventually(() => assert.match(killed.seen.err, /npm is \d+\n/));
    const npm = Number(/npm is (\d+)/.exec(killed.seen.err)?.[1]);
    await eventually(() => assert.equal(fs.readdirSync(path.join(checkout, '.cache/installing')).length, 2));
    killed.child.kill('SIGKILL');
    await once(killed.child, 'exit');
    const next = start(checkout, ['script.js']);
    try {
      await eventually(() => assert.match(next.seen.err, new RegExp(`^Waiting for process ${npm},`)));
    } finally {
      process.kill(npm, 'SIGKILL');
    }
    assert.equal((await next.ended).out, printed('2.0.0'));
  });
});

describe('the tools of the machine', { skip: !canRunNode() && 'the demo needs root on Linux' }, () => {
  const checkout = freshCheckout('tools');
  const demo = 'examples/demo/main.ts';
  const emptyCache = { XDG_CACHE_HOME: path.join(work, 'no-cache') };
  const apt = { 'apt-get': 'exit 1' };
  const named = (err: string) =>
    [...err.matchAll(/^ {2}(\S.*?) {3,}.*\((.*)\)$/gm)].map(([, tool, why]) => `${tool}: ${why}`);

  test('the demo and the tests name everything that is missing, with the commands, before anything is installed', async () => {
    const env = { ...emptyCache, PATH: programs('only-apt', apt) };
    const [ofDemo, ofTests] = await Promise.all([
      launch(checkout, [demo], env),
      launch(checkout, ['test/run.ts'], env),
    ]);
    const common = ['Go 1.26 or newer', 'Python 3 with pip', 'Java 17 or newer', 'Maven', 'unzip'];
    const more = ['a C compiler', 'Python 3.11 or newer with venv', 'curl', 'git', 'tar', 'javac 17 or newer'];
    const missing = (names: readonly string[]) => names.map((name) => `${name}: not found`);
    assert.deepEqual(named(ofDemo.err), missing([...common, 'curl']));
    assert.deepEqual(named(ofTests.err), missing([...common, ...more]));
    assert.match(ofDemo.err, /apt-get install -y python3-pip default-jre-headless maven unzip curl\n.*go\.dev\/dl\//);
    for (const { code, err } of [ofDemo, ofTests]) {
      assert.equal(code, 1);
      assert.doesNotMatch(err, /^\s+at |Installing/m);
    }
  });

  test('a version that is too old counts as missing, and what only fills the cache is not asked for once that is filled', async () => {
    for (const file of ['keycloak-1/template/admin.json', 'envoy-1/envoy']) {
      write(path.join(work, 'cache/rossoctl/lab', file), '');
    }
    const PATH = programs('old', {
      ...apt,
      go: 'if [ "$1" = version ]; then echo go version go1.9.8 linux/amd64; fi',
      java: 'echo \'openjdk version "1.8.0_392"\' >&2',
      python3: 'echo Python 3.9.2',
      curl: '',
    });
    const env = { PATH, XDG_CACHE_HOME: path.join(work, 'cache') };
    assert.deepEqual(named((await launch(checkout, ['examples/demo/python-example.ts'], env)).err), [
      'Go 1.26 or newer: found 1.9.8',
      'Java 17 or newer: found 1.8.0',
      'Python 3.11 or newer with venv: found 3.9.2',
    ]);
  });

  test('help, the unit tests and taking a lab down need no tool', async () => {
    const env = { ...emptyCache, PATH: programs('none', { npm: 'exit 9' }) };
    for (const words of [
      [demo, '--help'],
      ['test/run.ts', '--unit'],
      ['test/lab/main.ts', '--name', 'up', 'down'],
    ]) {
      assert.equal((await launch(checkout, words, env)).code, 9, words.join(' '));
    }
  });

  /** Runs the demo's launcher with no tools, after `change` has altered its process. */
  function launchAfter(change: string): void {
    const source = `${change}; await import(${JSON.stringify(path.join(checkout, 'scripts/launch.js'))});`;
    const args = ['--input-type=module', '-e', source, 'launch.js', demo];
    execFileSync(process.execPath, args, { env: { ...emptyCache, PATH: '' }, stdio: 'pipe' });
  }

  test('another user than root is told so at once, together with what is missing', () => {
    assert.throws(
      () => launchAfter('process.setuid(65534)'),
      /needs root on Linux, and you are not root\. .*--context NAME\n[\s\S]*Go 1\.26[\s\S]*sudo apt-get install/,
    );
  });

  test('on another system, no tool is asked for that would not help', () => {
    assert.throws(
      () => launchAfter("Object.defineProperty(process, 'platform', { value: 'darwin' })"),
      /needs root on Linux, and this is darwin\. .*--context NAME\n$/,
    );
  });
});
