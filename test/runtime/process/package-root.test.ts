import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import test from 'node:test';
import manifest from '../../../package.json' with { type: 'json' };
import { ownPackage } from '../../../runtime/process/package-root.ts';

test('in a checkout, the root is the checkout', () => {
  const root = path.resolve(import.meta.dirname, '../../..');
  assert.deepEqual(ownPackage(), { root, version: manifest.version, isCheckout: true });
});

test('an installed package is found under any name, past other manifests, and a folder outside of one is an error', (t) => {
  const project = mkdtempSync(path.join(tmpdir(), 'rossoctl-root-'));
  t.after(() => rmSync(project, { recursive: true }));
  const root = path.join(project, 'node_modules/@team/agents');
  mkdirSync(path.join(root, 'dist/js/stacks'), { recursive: true });
  writeFileSync(path.join(root, 'package.json'), '{"version":"2.0.0","bin":{"rossoctl":"bin/rossoctl.js"}}');
  writeFileSync(path.join(root, 'dist/js/package.json'), '{"type":"commonjs"}');
  assert.deepEqual(ownPackage(path.join(root, 'dist/js/stacks')), { root, version: '2.0.0', isCheckout: false });
  assert.throws(() => ownPackage(project), /install the package again/);
});
