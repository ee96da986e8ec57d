/** Commands, flags, input files and help. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test from 'node:test';
import { commands } from '../../../runtime/cli/commands.ts';
import { assertUsageError, cli, podYaml, runtimeYaml, stream } from './run-cli.ts';
import { scratch } from './scratch.ts';

const { directory, file } = scratch();
const oddName = file('=pod.yaml', podYaml);

for (const argv of [
  ['-f', '-'],
  ['-f-'],
  ['-f=-'],
  ['--filename', '-'],
  ['--filename=-'],
  ['-f=-', '-n=team1'],
  [`-f=${oddName}`],
  [`-f${oddName}`],
]) {
  for (const command of ['inject', 'explain']) {
    test(`${command} reads ${argv.join(' ').replace(directory, '…')}`, async () => {
      const { code, err } = await cli([command, ...argv], podYaml);
      assert.equal(code, 0, err);
    });
  }
}

test('several files, with -f each or after one -f', async () => {
  const [pod, runtime] = [file('pod.yaml', podYaml), file('runtime.yaml', runtimeYaml)];
  for (const argv of [
    ['-f', pod, '-f', runtime],
    ['-f', pod, runtime],
    [`--filename=${pod}`, '-f', runtime],
  ]) {
    const { code, err } = await cli(['inject', ...argv]);
    assert.equal(code, 0, err);
    assert.match(err, /: injected/);
  }
});

test('mounted files are layers', async () => {
  const pod = file('all.yaml', stream(runtimeYaml, podYaml));
  const gates = file('gates.yaml', 'globalEnabled: false\n');
  assert.match((await cli(['inject', '-f', pod, '--gates', gates])).err, /InjectionOff/);
  const config = file('config.yaml', 'imagse: {}\n');
  const broken = await cli(['inject', '-f', pod, '--config', config]);
  assert.equal(broken.code, 1);
  assert.match(broken.err, /config.yaml.*imagse: unknown key; did you mean images/);
});

test('JSON in, JSON out; --format decides otherwise', async () => {
  const json = '{"apiVersion":"v1","kind":"Pod","metadata":{"name":"p"},"spec":{"containers":[{"name":"c"}]}}';
  assert.match((await cli(['inject', '-f', '-'], json)).out, /^\{/);
  assert.match((await cli(['inject', '-f', '-', '--format', 'yaml'], json)).out, /^apiVersion: v1\n/);
  assert.match((await cli(['inject', '-f', '-'], `${json}\n---\n${podYaml}`)).out, /^apiVersion: v1\nkind: List\n/);
});

const usage: readonly (readonly [readonly string[], RegExp])[] = [
  [[], /no command given; use one of init, image, synth, call, inject/],
  [['injct'], /unknown command injct; did you mean inject\?/],
  [['--hepl'], /unknown flag --hepl/],
  [['inject'], /name the input with -f FILE/],
  [['inject', 'pod.yaml'], /name the input with -f/],
  [['inject', '-f'], /--filename needs a value/],
  [['inject', '-f', '-', '-f', '-'], /standard input can be read only once/],
  [['inject', '-f', 'missing.yaml'], /missing.yaml cannot be read: there is no such file/],
  [['inject', '-f', 'bin'], /the folder bin holds no \.yaml, \.yml or \.json file/],
  [['inject', '-f', '-', '--format', 'xml'], /--format must be yaml or json, not "xml"/],
  [['inject', '-f', '-', '--server-version', 'new'], /--server-version must be like 1.31/],
  [['inject', '-f', '-', '--explain=yes'], /--explain takes no value/],
  [['inject', '-f', '-', '-n', 'a', '-n', 'b'], /--namespace can be given only once/],
  [
    ['inject', '-f', '-', '--operator-namespace', 'Team2'],
    /--operator-namespace: "Team2" is not a valid namespace name/,
  ],
  [['explain', '-f', '-', '-n', 'a/b'], /--namespace: "a\/b" is not a valid namespace name/],
  [['inject', '-f', '-', '--config', 'missing.yaml'], /missing.yaml cannot be read/],
  [['inject', '-f='], /--filename needs a value/],
  [['inject', '-f', '=-'], /=- cannot be read: there is no such file/],
  [['inject', '-f==-'], /=- cannot be read: there is no such file/],
  [['inject', '--filename==-'], /=- cannot be read: there is no such file/],
  [['inject', '-f=-', '-f=-'], /standard input can be read only once/],
  [['install'], /^(?!.*uninstall).*pulumi up, or by rossoctl synth and kubectl apply/],
  [['completion', 'tcsh'], /: name one shell: bash, zsh or fish$/m],
  [['explain'], /name the input with -f FILE/],
];
for (const [argv, message] of usage) {
  test(`wrong usage, exit code 2: rossoctl ${argv.join(' ')}`, async () => {
    assertUsageError(await cli(argv, 'x: 1'), message);
  });
}

test('binary input is refused', async () => {
  assertUsageError(
    await cli(['inject', '-f', file('binary', new Uint8Array([0x66, 0xc3, 0x28]))]),
    /is not UTF-8 text/,
  );
});

test('--version and --help', async () => {
  const { version } = JSON.parse(readFileSync('package.json', 'utf8')) as { readonly version: string };
  assert.equal((await cli(['--version'])).out, `${version}\n`);
  for (const argv of [['--help'], ['help']])
    assert.match((await cli(argv)).out, /inject .*\n {2}explain .*\n {2}status /);
});

for (const { name, flags, help } of commands) {
  test(`the help of ${name} has its text and every flag`, async () => {
    const { code, out } = await cli([name, '--help']);
    assert.equal(code, 0);
    for (const part of [help, '--help', '--debug', ...flags.map((flag) => `--${flag.name}`)])
      assert.ok(out.includes(part), part);
    assert.equal((await cli(['help', name])).out, out);
    assert.equal((await cli([name, '-h'])).out, out);
  });
}
