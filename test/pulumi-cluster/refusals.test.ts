/** What a preview refuses, by the real CLI and without any cluster: with the key, and what to write instead. */

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { after, before, test } from 'node:test';
import { Yaml } from 'cdk8s';
import { providerVersion } from '../lab/pulumi/pulumi.ts';
import { type Stack, startProject } from './project.ts';

const dir = mkdtempSync(path.join(tmpdir(), 'rossoctl-pulumi-refusals-'));
const kubeconfig = path.join(dir, 'kubeconfig');
let stack: Stack;
before(async () => {
  writeFileSync(kubeconfig, 'apiVersion: v1\nkind: Config\ncontexts: []\n');
  const project = await startProject({ dir, kubeconfig, hasNodes: false });
  stack = await project.stack('refused', {});
});
after(() => rmSync(dir, { recursive: true, force: true }));

const platform = { image: 'example.test/rossoctl:1' };
const team = (on: string) => ({ platform: on, namespace: 'team1', agents: { weather: { image: 'a:1' } } });

const refused: readonly (readonly [what: string, config: Readonly<Record<string, unknown>>, says: RegExp])[] = [
  [
    'a context for the default provider',
    { 'kubernetes:context': 'prod', 'rossoctl:platform': platform },
    /the configuration of stack refused: config\.kubernetes:context: .*write rossoctl:cluster: \{ context: … \}/,
  ],
  [
    'a context that is not there',
    { 'rossoctl:platform': platform, 'rossoctl:cluster': { kubeconfig, context: 'nope' } },
    /config\.rossoctl:cluster\.context: .* has no context .*nope.*: there are none/,
  ],
  [
    'a platform that is no stack',
    { 'rossoctl:agents': team('nosuch'), 'rossoctl:cluster': { providerVersion } },
    /config\.rossoctl:agents\.platform: there is no stack organization\/rossoctl\/nosuch: run pulumi stack init and pulumi up there first, or name the stack of a platform/,
  ],
];
for (const [what, config, says] of refused) {
  test(`refused: ${what}`, async () => {
    writeFileSync(path.join(dir, 'project', 'Pulumi.refused.yaml'), Yaml.stringify({ config }));
    await assert.rejects(stack.preview({ asByDefault: true }), says);
  });
}
