import assert from 'node:assert/strict';
import test from 'node:test';
import { parse } from 'yaml';
import { gitOpsTreeOf } from '../../stacks/gitops/index.ts';
import { isForCarrying } from '../../stacks/one-apply.ts';
import { manifestsOf, treeOf } from '../../stacks/tree.ts';
import { exampleApp } from '../constructs/documented-example.ts';

const options = { tools: ['argocd'], environment: 'prod', repo: 'https://git.example/ops', path: 'shop' } as const;

test('an app gets its tree and an Application that leads to it', () => {
  const manifests = manifestsOf(exampleApp());
  const files = gitOpsTreeOf(manifests, { ...options, namespace: 'gitops', revision: 'live' });
  const inFolder = (folder: string) => files.filter(({ path }) => path.startsWith(folder));
  assert.equal(inFolder('manifests/').length, treeOf(manifests.filter((each) => !isForCarrying(each))).length);
  const { metadata, spec } = inFolder('argocd/')
    .map(({ text }) => parse(text))
    .find(({ kind }) => kind === 'Application');
  assert.deepEqual([metadata.namespace, metadata.name], ['gitops', 'rossoctl-prod']);
  assert.deepEqual(
    [spec.source.repoURL, spec.source.path, spec.source.targetRevision],
    [options.repo, 'shop/manifests', 'live'],
  );
});

test('options that would not work once they are committed are refused', () => {
  assert.throws(() => gitOpsTreeOf([], { ...options, tools: [] }), /tools: must list/);
  assert.throws(() => gitOpsTreeOf([], { ...options, environment: 'Prod 1' }), /environment: must be/);
  assert.throws(() => gitOpsTreeOf([], { ...options, repo: 'https://me:word@git.example/ops' }), /holds a password/);
});
