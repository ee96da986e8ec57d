/** The release workflow as far as it can be tried without GitHub: its syntax, its first step, and its script for signing. */

import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import test, { after } from 'node:test';
import { parse } from 'yaml';
import { release } from '../../../runtime/api/release.ts';
import { cacheDir } from '../../../scripts/cache-dir.ts';
import { condaClient, createEnvironment } from '../../lab/conda-forge.ts';

const root = path.resolve(import.meta.dirname, '../../..');
const file = path.join(root, '.github/workflows/release.yml');
const work = mkdtempSync(path.join(tmpdir(), 'rossoctl-release-'));
after(() => rmSync(work, { recursive: true, force: true }));

interface Step {
  readonly id?: string;
  readonly uses?: string;
  readonly run?: string;
}
const workflow = parse(readFileSync(file, 'utf8')) as {
  readonly permissions: object;
  readonly jobs: Readonly<Record<string, { readonly permissions: object; readonly steps: readonly Step[] }>>;
};
const steps = Object.values(workflow.jobs).flatMap((job) => job.steps);

test('actionlint, with shellcheck, finds nothing in the workflow, and does find a mistake that is put into it', async () => {
  const packages = ['actionlint=1.7.12', 'shellcheck=0.10.0'];
  const bin = path.join(cacheDir(), packages.join('-').replaceAll('=', '-'), 'bin');
  if (!existsSync(path.join(bin, 'actionlint')) || !existsSync(path.join(bin, 'shellcheck'))) {
    const client = (await condaClient()) ?? assert.fail('actionlint needs micromamba, mamba or conda on the PATH');
    await createEnvironment(client, path.dirname(bin), packages);
  }
  const lint = (input: string) =>
    spawnSync(path.join(bin, 'actionlint'), ['-shellcheck', path.join(bin, 'shellcheck'), '-'], {
      input,
      encoding: 'utf8',
    });
  const text = readFileSync(file, 'utf8');
  const { status, stdout, stderr } = lint(text);
  assert.equal(status, 0, stdout + stderr);
  assert.match(lint(text.replace('steps.sign.', 'steps.other.')).stdout, /"other" is not defined/);
  assert.match(lint(text.replace('--recursive "$reference"', '--recursive $reference')).stdout, /SC2086/);
});

test('every action is pinned to a commit, no script holds an expression, and the job that builds can only read', () => {
  for (const { uses, run = '' } of steps) {
    if (uses !== undefined) assert.match(uses, /@[0-9a-f]{40}$/);
    assert.doesNotMatch(run, /\$\{\{/);
  }
  assert.deepEqual(workflow.permissions, {});
  assert.deepEqual(workflow.jobs['pack']?.permissions, { contents: 'read' });
});

const pack = (env: Readonly<Record<string, string>>) =>
  spawnSync(process.execPath, [path.join(root, 'scripts/release.ts'), '--out', work], {
    env: { PATH: process.env['PATH'], GITHUB_REF_NAME: `v${release}`, ...env },
    encoding: 'utf8',
  });

test('without the names nothing is packed; with them the package has its name and repository, and its command runs', () => {
  const unset = pack({});
  assert.equal(unset.status, 1);
  assert.match(unset.stdout, /^::error::.*NPM_PACKAGE is not set.*\n::error::.*IMAGE_REGISTRY is not set/);
  assert.deepEqual(globSync('*.tgz', { cwd: work }), []);

  const github = { GITHUB_SERVER_URL: 'https://git.example', GITHUB_REPOSITORY: 'team/platform', GITHUB_SHA: 'c0ffee' };
  const { status, stdout, stderr } = pack({ ...github, NPM_PACKAGE: '@team/agents', IMAGE_REGISTRY: 'ghcr.io/team' });
  assert.equal(status, 0, stdout + stderr);
  const manifest = JSON.parse(
    execFileSync('tar', ['-xzOf', stdout.trim(), 'package/package.json'], { encoding: 'utf8' }),
  );
  assert.deepEqual(
    [manifest.name, manifest.version, manifest.repository.url, manifest.gitHead, manifest.private],
    ['@team/agents', release, 'git+https://git.example/team/platform.git', 'c0ffee', undefined],
  );
  const command = [path.join(work, 'package/bin/rossoctl.js'), '--version'];
  assert.equal(execFileSync(process.execPath, command, { encoding: 'utf8' }).trim(), release);
});

test('each printed image is signed by its digest, and a missing one stops the release', () => {
  const [operator, sidecar] = [`sha256:${'a'.repeat(64)}`, `sha256:${'b'.repeat(64)}`];
  const lines = [`r.example/rossoctl/rossoctl@${operator}`, `r.example/rossoctl/rossoctl-sidecar@${sidecar}`];
  const script = `cosign() { echo "$@"; }\n${steps.find(({ id }) => id === 'sign')?.run}`;
  const sign = (printed: readonly string[]) => {
    writeFileSync(path.join(work, 'images.txt'), `${printed.join('\n')}\n`);
    writeFileSync(path.join(work, 'outputs'), '');
    const env = { PATH: process.env['PATH'], GITHUB_OUTPUT: 'outputs', GITHUB_STEP_SUMMARY: 'summary' };
    return spawnSync('bash', ['--norc', '-eo', 'pipefail', '-c', script], { cwd: work, env, encoding: 'utf8' });
  };
  assert.equal(sign(lines).stdout, lines.map((line) => `sign --yes --recursive ${line}\n`).join(''));
  assert.equal(readFileSync(path.join(work, 'outputs'), 'utf8'), `rossoctl=${operator}\nrossoctl-sidecar=${sidecar}\n`);
  const { status, stdout } = sign(lines.slice(1));
  assert.deepEqual([status, stdout], [1, '::error::rossoctl image printed no digest for rossoctl.\n']);
});
