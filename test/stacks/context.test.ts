/** A missing context or kubeconfig is refused, but only if that can be determined. */

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import test, { after } from 'node:test';
import { areDifferentClusters, clusterProblem } from '../../stacks/context.ts';

const folder = mkdtempSync(path.join(tmpdir(), 'rossoctl-context-'));
after(() => rmSync(folder, { recursive: true, force: true }));

function file(name: string, text: string): string {
  const at = path.join(folder, name);
  writeFileSync(at, text);
  return at;
}
const two = file('two', 'contexts:\n- name: prod\n  context: {}\n- name: staging\n');
const other = file('other', 'contexts:\n- name: lab\n');

const problemOf = (context: string | undefined, shell: string) => clusterProblem({ context }, shell);

test('a context in any kubeconfig file is accepted, and so is no context', () => {
  assert.equal(problemOf('prod', two), undefined);
  assert.equal(problemOf('lab', [two, other].join(path.delimiter)), undefined);
  assert.equal(problemOf(undefined, two), undefined);
});

test('a missing context is reported with the existing ones', () => {
  assert.match(problemOf('prd', two) ?? '', /context: .*two has no context "prd": did you mean prod\?/);
  assert.match(problemOf('nope', two) ?? '', /has no context "nope": there are prod, staging/);
  assert.match(problemOf('nope', file('empty', 'kind: Config\n')) ?? '', /there are none/);
});

test('as with kubectl, missing and empty files of a list are skipped, and the last of two equal keys counts', () => {
  const twice = file('twice', 'contexts: []\ncontexts:\n- name: lab\n---\n');
  assert.match(problemOf('nope', `${folder}/absent:${file('nothing', '')}:${twice}`) ?? '', /there are lab$/);
});

test('an unreadable default kubeconfig is not an error: a preview needs no cluster', () => {
  for (const shell of [`${folder}/absent`, file('broken', '{')]) {
    assert.equal(problemOf('nope', shell), undefined);
  }
});

test('a kubeconfig that the stack names is the one that counts', () => {
  assert.equal(clusterProblem({ context: 'lab', kubeconfig: other }, two), undefined);
  assert.equal(clusterProblem({ kubeconfig: other }, `${folder}/absent`), undefined);
  assert.match(clusterProblem({ context: 'prod', kubeconfig: other }, two) ?? '', /other has no context "prod"/);
});

const unusable: readonly (readonly [what: string, kubeconfig: string, says: RegExp])[] = [
  ['is not there', path.join(folder, 'absent'), /absent does not exist/],
  ['would be below a file', path.join(two, 'below'), /below does not exist/],
  ['is a folder', folder, /is a folder/],
  ['is no YAML', file('no-yaml', '{'), /no-yaml is not a kubeconfig/],
  ['is a text', file('text', 'hello'), /text is not a kubeconfig/],
  ['is below a home', '~/no-such-kubeconfig', /: \/.*\/no-such-kubeconfig does not exist/],
];
for (const [what, kubeconfig, says] of unusable) {
  test(`refused, whatever the context: a kubeconfig of the stack that ${what}`, () => {
    const problem = clusterProblem({ kubeconfig }) ?? '';
    assert.match(
      problem,
      /^config\.rossoctl:cluster\.kubeconfig: .*: write the path of a kubeconfig, or leave the key out/,
    );
    assert.match(problem, says);
  });
}

const entries = {
  old: { server: 'https://a.test', 'certificate-authority-data': 'A' },
  renamed: { server: 'https://a.test' },
  private: { server: 'https://private.a.test', 'certificate-authority-data': 'A' },
  other: { server: 'https://b.test', 'certificate-authority-data': 'B' },
};
const clusters = Object.entries(entries).map(([name, cluster]) => ({ name, cluster }));
const contexts = clusters.map(({ name }) => ({ name, context: { cluster: name } }));
const current = file('current', 'current-context: old\n');
const kubeconfig = [current, file('all', JSON.stringify({ clusters, contexts }))].join(path.delimiter);

test('two clusters are different only if both are known, and share neither address nor certificate authority', () => {
  const differs = (context: string) => areDifferentClusters({ kubeconfig }, { kubeconfig, context });
  assert.deepEqual([...Object.keys(entries), 'gone'].filter(differs), ['other']);
  assert.equal(areDifferentClusters({ kubeconfig: `${folder}/absent` }, { kubeconfig }), false);
});
