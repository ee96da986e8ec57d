/** Whatever text a program gives us arrives as this text, for kubectl as for kustomize, which read YAML by different rules. */

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import test, { after } from 'node:test';
import { ApiObject, App, Chart } from 'cdk8s';
import * as fc from 'fast-check';
import { printed } from '../../runtime/cli/inject/print-objects.ts';
import { manifestsOf, streamOf, treeOf } from '../../stacks/tree.ts';
import { ensureBinaries, pathOf } from '../lab/build.ts';
import { reportToStderr } from '../lab/progress.ts';
import '../support/seed.ts';

const work = mkdtempSync(path.join(tmpdir(), 'rossoctl-text-'));
after(() => rmSync(work, { recursive: true, force: true }));
const binary = pathOf(await ensureBinaries(['kubectl'], reportToStderr), 'kubectl');

function kubectl(input: string, ...args: readonly string[]): string {
  const { status, stdout, stderr } = spawnSync(binary, args, {
    input,
    encoding: 'utf8',
    env: { KUBECONFIG: '/dev/null' },
    maxBuffer: 2 ** 28,
  });
  assert.equal(status, 0, stderr);
  return stdout;
}

type Data = Readonly<Record<string, string>>;
/** As kubectl reads it, before any server has a say. */
const readByKubectl = (yaml: string): Data =>
  (JSON.parse(kubectl(yaml, 'annotate', '--local', '-o', 'json', '-f', '-', 'a=b')) as { readonly data: Data }).data;

/** As Flux and Argo CD have it. */
function readByKustomize(yaml: string): Data {
  writeFileSync(path.join(work, 'object.yaml'), yaml);
  writeFileSync(path.join(work, 'Kustomization'), 'resources: [object.yaml]\n');
  return readByKubectl(kubectl('', 'kustomize', work));
}

const numberLike = fc.stringMatching(/^[-+.]{0,2}[0-9a-fxXoObBeE_.:+-]{1,8}$/);
const words =
  'yes no on off y n true False ~ null .nan -.inf << = 0o14 0X1F 0B1 2026-01-01 12:30 2026-01-01T00:00:00Z'.split(' ');
const text = fc.oneof(
  numberLike,
  fc.constantFrom(...words, '\tindented\nby a tab', '\n\t'),
  fc.string({ unit: 'binary', maxLength: 12 }),
  fc.stringMatching(/^[ \t\n\r'"#:{}[\],&*!|>%@`?\u0085\u2028\ufeffa-]{0,12}$/),
);

/** The ConfigMap of an app, as each of our ways writes it. */
function writtenWays(data: Data): Readonly<Record<string, string>> {
  const app = new App();
  const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a' }, data };
  new ApiObject(new Chart(app, 'c'), 'a', object);
  const manifests = manifestsOf(app);
  return {
    stream: streamOf(manifests),
    tree: treeOf(manifests).find(({ path: name }) => name.endsWith('configmap-a.yaml'))?.text ?? '',
    inject: printed([object], { format: 'yaml', asList: false }),
  };
}

/** What arrived as something else. */
const changed = (given: Data, arrived: Data) =>
  Object.keys(given)
    .filter((key) => arrived[key] !== given[key])
    .map((key) => [key, given[key], arrived[key]]);

const readers = {
  kubectl: { read: readByKubectl, texts: text },
  // It writes a next-line character itself so that the next reader takes it for a blank.
  kustomize: { read: readByKustomize, texts: text.filter((each) => !each.includes('\u0085')) },
};
for (const [reader, { read, texts }] of Object.entries(readers)) {
  test(`${reader} reads every text that we write as it was given, keys too`, () => {
    fc.assert(
      fc.property(fc.array(texts, { minLength: 300, maxLength: 400, size: 'max' }), (values) => {
        // cdk8s drops a key `__proto__` before we see it.
        const names = values.filter((each) => /^[-._a-zA-Z0-9]+$/.test(each) && each !== '__proto__');
        const data = Object.fromEntries([
          ...values.map((value, index): [string, string] => [`value-${index}`, value]),
          ...names.map((name): [string, string] => [name, 'of a key']),
        ]);
        for (const [way, yaml] of Object.entries(writtenWays(data)))
          assert.deepEqual(changed(data, read(yaml)), [], way);
      }),
      { numRuns: 3, endOnFailure: true },
    );
  });
}
