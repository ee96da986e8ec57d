/** The examples and stack files as users run them: the commands of their READMEs, in a folder of their own. */

import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import {
  appendFileSync,
  cpSync,
  globSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import test, { after, before, describe } from 'node:test';
import { parse } from 'yaml';
import { generate } from '../../examples/gitops/generate.ts';
import { breaks, type Entry, recorded, releasesWith } from '../compatibility/facts.ts';
import { assertGolden } from '../constructs/golden.ts';

const root = path.resolve(import.meta.dirname, '../..');

const work = mkdtempSync(path.join(tmpdir(), 'rossoctl-examples-'));
after(() => rmSync(work, { recursive: true, force: true }));
symlinkSync(path.join(root, 'examples'), path.join(work, 'examples'));

/** The lines of the page's code that start Node. */
function documentedCommands(example: string): readonly string[] {
  const page = readFileSync(path.join(root, 'examples', example, 'README.md'), 'utf8');
  return page.split('\n').filter((line) => line.startsWith('node '));
}

/** Runs a command by the shell, with the Node of the checkout first. */
function shell(command: string) {
  const PATH = [path.dirname(process.execPath), process.env['PATH']].join(path.delimiter);
  return spawnSync('sh', ['-c', command], { cwd: work, encoding: 'utf8', env: { ...process.env, PATH } });
}

/** Runs a command that must succeed. */
function output(command = ''): string {
  const { status, stdout, stderr } = shell(command);
  assert.equal(status, 0, stderr);
  return stdout;
}

test('the documented command writes the agent', () => {
  const [command = '', ...others] = documentedCommands('single-agent');
  assert.deepEqual(others, []);
  output(command);
  assertGolden('example-single-agent.yaml', readFileSync(path.join(work, 'weather.yaml'), 'utf8'));
});

test('enrolling makes an AgentRuntime and touches no workload', () => {
  const stdout = output('node examples/single-agent/enrol.ts');
  assertGolden('example-enrol.yaml', stdout);
  assert.deepEqual(stdout.match(/^kind: .*/gm), ['kind: AgentRuntime']);
});

describe('multi-tenant', () => {
  const tree = path.join(work, 'dist/multi-tenant');
  const read = (file: string) => readFileSync(path.join(tree, file), 'utf8');

  before(() => void output(documentedCommands('multi-tenant')[0]));

  test('one tenant and the policies over all of them are as written', () => {
    const files = globSync(['*/atlas/*.yaml', '60-policy/*/*-tenant-*.yaml'], { cwd: tree }).sort();
    // The operator's own Role changes with its features, and has tests of its own.
    const texts = files.filter((file) => !file.includes('rossoctl-operator')).map(read);
    assertGolden('example-multi-tenant.yaml', texts.join('---\n'));
  });

  test('the platform watches the tenants’ namespaces and nothing else', () => {
    assert.match(
      read('40-operator/rossoctl-system/deployment-rossoctl-operator.yaml'),
      /name: NAMESPACES2WATCH\n\s+value: atlas,borealis,cumulus\n/,
    );
  });

  test('developers are bound in their own namespace alone', () => {
    const bindings = globSync('30-rbac/**/*binding-*.yaml', { cwd: tree }).map(
      (file) =>
        parse(read(file)) as {
          readonly metadata: { readonly namespace?: string };
          readonly subjects: readonly { readonly kind: string; readonly name: string }[];
        },
    );
    const groups = bindings.flatMap(({ metadata, subjects }) =>
      subjects.filter(({ kind }) => kind === 'Group').map(({ name }) => [metadata.namespace, name]),
    );
    assert.equal(groups.length, 6);
    for (const [namespace, group] of groups) assert.equal(group, `${namespace}-developers`);
  });
});

const header = 'namespace,name,image,model,skills,replicas,port,memory';
const row = (name: string) => `sales,${name},registry.example/a:1,,lead,,,`;

test('the documented command writes fifty agents in five namespaces, and a second time nothing', () => {
  const [command = ''] = documentedCommands('fleet');
  const { status, stdout, stderr } = shell(command);
  assert.equal(status, 0, stderr);
  assert.match(stdout, /^dist\/fleet: (\d+) files \(\1 changed, 0 removed\)\n$/);
  const files = globSync('**/*.yaml', { cwd: path.join(work, 'dist/fleet') });
  const countOf = (kind: string) => files.filter((file) => path.basename(file).startsWith(`${kind}-`)).length;
  const kinds = ['agentruntime', 'deployment', 'service', 'serviceaccount', 'namespace', 'configmap'];
  assert.deepEqual(kinds.map(countOf), [50, 50, 50, 55, 5, 2]);
  const read = (agent: string) =>
    readFileSync(path.join(work, `dist/fleet/80-workloads/${agent.replace('/', '/deployment-')}.yaml`), 'utf8');
  assertGolden('example-fleet.yaml', `${read('support/refunds')}---\n${read('operations/incidents')}`);
  assert.match(shell(command).stdout, /\(0 changed, 0 removed\)/);
});

test('a row that is gone takes its files with it, whatever the order of the others and of the columns', () => {
  const table = (...lines: readonly string[]) => writeFileSync(path.join(work, 'table.csv'), lines.join('\n'));
  const run = () => shell('node examples/fleet/main.ts dist/small table.csv').stdout;
  table(header, row('a'), row('b'));
  run();
  table(header.split(',').toReversed().join(','), row('b').split(',').toReversed().join(','));
  // Three lists of files name what is left.
  assert.match(run(), /\(3 changed, 4 removed\)/);
});

test('a table that is refused writes nothing and says so without a stack', () => {
  writeFileSync(path.join(work, 'bad.csv'), [header, row('A')].join('\n'));
  const { status, stdout, stderr } = shell('node examples/fleet/main.ts dist/bad bad.csv');
  assert.deepEqual([status, stdout, stderr.split('\n').length], [1, '', 2]);
  assert.match(stderr, /^bad\.csv:2: /);
  assert.deepEqual(globSync('dist/bad', { cwd: work }), []);
});

test('a table that is not there is named, with how to name another', () => {
  const { status, stdout, stderr } = shell('node examples/fleet/main.ts dist/none none.csv');
  assert.deepEqual([status, stdout], [1, '']);
  assert.match(
    stderr,
    /^none\.csv: the table cannot be read \(ENOENT\): node main\.ts DIR TABLE takes it as the second argument\n$/,
  );
});

test('a table that is saved as UTF-16, in either byte order, is read like UTF-8', () => {
  const text = [header, row('a')].join('\r\n');
  const run = (bytes: Buffer) => {
    writeFileSync(path.join(work, 'saved.csv'), bytes);
    return output('node examples/fleet/main.ts dist/saved saved.csv');
  };
  run(Buffer.from(text));
  const utf16 = Buffer.from(`\ufeff${text}`, 'utf16le');
  assert.match(run(utf16), /\(0 changed, 0 removed\)/);
  assert.match(run(utf16.swap16()), /\(0 changed, 0 removed\)/);
});

test('the GitOps CI script passes on what was generated and names a file that was edited', () => {
  const repository = path.join(work, 'repository');
  const clusters = path.join(repository, 'clusters');
  generate(clusters);
  const git = (...args: readonly string[]) =>
    execFileSync('git', ['-C', repository, '-c', 'user.name=t', '-c', 'user.email=t@example.test', ...args]);
  const commit = () => {
    git('add', '.');
    git('commit', '--quiet', '--no-verify', '-m', 'state');
  };
  const ci = () => spawnSync('sh', [path.join(root, 'examples/gitops/ci.sh'), clusters], { encoding: 'utf8' });
  git('init', '--quiet');
  commit();
  const clean = ci();
  assert.equal(clean.status, 0, clean.stderr);
  const [deployment = ''] = globSync('clusters/dev/weather/manifests/*/*/deployment-*.yaml', { cwd: repository });
  appendFileSync(path.join(repository, deployment), '# by hand\n');
  commit();
  const edited = ci();
  assert.equal(edited.status, 1, edited.stdout);
  assert.match(edited.stderr, /is not what its sources make: run .*generate\.ts and commit\n/);
  assert.ok(edited.stderr.includes(` M ${deployment}`), edited.stderr);
});

test('synth warns of a pasted value with its file and path, and refuses an empty file', () => {
  cpSync(path.join(root, 'stacks'), path.join(work, 'stacks'), { recursive: true });
  for (const name of ['constructs', 'images', 'runtime', 'node_modules', 'package.json']) {
    symlinkSync(path.join(root, name), path.join(work, name));
  }
  const team = { platform: 'dev', namespace: 'team1', agents: { a: { image: 'a:1', env: { MODEL: '“small”' } } } };
  writeFileSync(path.join(work, 'stacks/Pulumi.pasted.yaml'), JSON.stringify({ config: { 'rossoctl:agents': team } }));
  const { status, stdout, stderr } = shell('node stacks/synth.ts --env pasted --stdout');
  assert.equal(status, 0, stderr);
  assert.match(
    stderr,
    /^warning: stacks\/Pulumi\.pasted\.yaml: config\.rossoctl:agents\.agents\.a\.env\.MODEL: its curly quotes /,
  );
  assert.match(stdout, /“small”/);
  writeFileSync(path.join(work, 'stacks/Pulumi.pasted.yaml'), '\n');
  assert.match(
    shell('node stacks/synth.ts --env pasted --stdout --image r:1').stderr,
    /pasted\.yaml is empty; restore/,
  );
});

for (const release of releasesWith('results.txt')) {
  test(`the examples, stack files and command lines of ${release} give what they gave`, () => {
    const ran = spawnSync(process.execPath, [`${root}/test/compatibility/programs.ts`, release], { encoding: 'utf8' });
    assert.ok(ran.status === 0, `A released program or stack file fails. This breaks those like it.\n${ran.stderr}`);
    assert.deepEqual(breaks(recorded(release, 'results.txt'), JSON.parse(ran.stdout) as Entry[]), []);
  });
}
