/** An install from a Git URL, by the real npm, gives the same files and the same packages beside them as one from the packed file. */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import test, { after } from 'node:test';
import { release } from '../../../runtime/api/release.ts';
import { packed } from '../../support/packed.ts';

const root = path.resolve(import.meta.dirname, '../../..');
const work = mkdtempSync(path.join(tmpdir(), 'rossoctl-git-'));
after(() => rmSync(work, { recursive: true, force: true }));

const run = (cwd: string, program: string, ...args: readonly string[]) =>
  execFileSync(program, args, { cwd, encoding: 'utf8', stdio: 'pipe' });

/** A repository with the checkout's files as they are now, whether they are committed or not. */
function repository(): string {
  const folder = path.join(work, 'repository');
  for (const file of run(root, 'git', 'ls-files', '-co', '--exclude-standard', '-z').split('\0'))
    if (file !== '' && existsSync(path.join(root, file))) cpSync(path.join(root, file), path.join(folder, file));
  run(folder, 'git', 'init');
  run(folder, 'git', 'add', '--all');
  run(
    folder,
    'git',
    '-c',
    'user.name=test',
    '-c',
    'user.email=test@example.com',
    'commit',
    '--no-gpg-sign',
    '-m',
    'Test',
  );
  return folder;
}

function install(name: string, source: string) {
  const project = path.join(work, name);
  mkdirSync(project);
  writeFileSync(path.join(project, 'package.json'), '{}\n');
  run(project, 'npm', 'install', '--no-audit', '--no-fund', '--no-update-notifier', source);
  const own = path.join(project, 'node_modules/rossoctl');
  const files = globSync('**/*', { cwd: own }).filter((file) => statSync(path.join(own, file)).isFile());
  const hashOf = (file: string) =>
    createHash('sha256')
      .update(readFileSync(path.join(own, file)))
      .digest('hex');
  return {
    project,
    files: Object.fromEntries(files.map((file) => [file, hashOf(file)])),
    packages: globSync(['[!@]*', '@*/*'], { cwd: path.join(project, 'node_modules') }).sort(),
  };
}

test('an install from Git is the same as one from the packed file, and works', () => {
  const fromFile = install('from-file', packed().tarball);
  const fromGit = install('from-git', `git+file://${repository()}`);
  assert.deepEqual(fromGit.files, fromFile.files);
  assert.deepEqual(fromGit.packages, fromFile.packages);
  assert.ok('dist/programs/operator.mjs' in fromGit.files);
  assert.equal(run(fromGit.project, 'node_modules/.bin/rossoctl', '--version').trim(), release);
  assert.equal(run(fromGit.project, process.execPath, '-p', "require('rossoctl').Agent.name"), 'Agent\n');
});
