/** Bad input at the process: what cannot be used is refused with a sentence, what can be corrected is waited for, and nothing running changes. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import path from 'node:path';
import { describe, test } from 'node:test';
import { kinds } from '../../runtime/api/kinds.ts';
import { configMaps, install } from '../../runtime/api/names.ts';
import { keyOf } from '../../runtime/encoding/object-key.ts';
import { eventually } from '../support/engine-bed.ts';
import { carriedBy, untilSays } from '../support/enrolments.ts';
import { useOperatorBed } from '../support/operator-bed.ts';
import { startOperatorProcess } from '../support/operator-process.ts';
import {
  createNamespace,
  featureGates,
  namespaceDefaults,
  platformConfig,
  putConfigMap,
  type Written,
  workload,
} from '../support/workload-objects.ts';
import { enrol, replaceFile } from './objects.ts';

const bed = await useOperatorBed('bad-input');
const { client } = bed;

describe('starts that are refused', () => {
  const cases: readonly (readonly [string, readonly string[], Readonly<Record<string, string>>, number, RegExp])[] = [
    ['an unknown flag', ['--webhook-prot=1'], {}, 2, /unknown argument "--webhook-prot=1".*--help/],
    [
      'a flag of manifests that are newer',
      ['--from-the-future'],
      { ROSSOCTL_MANIFESTS_RELEASE: '99.0.0' },
      2,
      /unknown argument "--from-the-future".*from the newer release 99\.0\.0: set the image to that of 99\.0\.0/,
    ],
    ['no kubeconfig there', ['--kubeconfig=/nonexistent/kubeconfig'], {}, 1, /\/nonexistent\/kubeconfig/],
    ['no kubeconfig and no cluster', [], {}, 1, /serviceaccount/],
  ];
  for (const [name, argv, env, code, words] of cases) {
    test(`${name}: exit code ${code} and a sentence`, async () => {
      const end = await startOperatorProcess({ name: 'refused', argv, env });
      assert.equal((await end.exit).code, code, end.stderr);
      assert.match(end.stderr, words);
      assert.doesNotMatch(end.stderr, /\n\s+at /, 'no stack trace');
    });
  }
});

describe('bad input while it runs', () => {
  test('a malformed kubeconfig and a port in use: exit code 1 and a sentence', async (t) => {
    const file = path.join(bed.dir, 'malformed');
    writeFileSync(file, 'clusters: [');
    const malformed = await bed.start('malformed', { flags: { kubeconfig: file } });
    assert.equal((await malformed.exit).code, 1);
    assert.ok(malformed.stderr.includes(file), malformed.stderr);
    const server = createServer().listen(0, '::');
    t.after(() => server.close());
    await once(server, 'listening');
    const address = server.address();
    assert.ok(address !== null && typeof address === 'object');
    const taken = await bed.start('taken', { flags: { 'health-port': address.port } });
    assert.equal((await taken.exit).code, 1);
    assert.match(taken.stderr, new RegExp(`rossoctl-operator: .*EADDRINUSE.*${address.port}`));
  });

  test('SIGTERM is heard while the API server does not answer yet', async () => {
    const proxy = await bed.faultProxy();
    proxy.set({ mode: 'black-hole' });
    const starting = await bed.start('starting', { port: proxy.port });
    await eventually(async () => assert.equal((await starting.readiness())?.ok, false));
    assert.deepEqual(await starting.stop(), { code: 0, signal: null });
  });

  test('malformed ConfigMaps and files: named in the status, or kept as they were; no pod template changes; corrected ones count', async () => {
    const files = { config: path.join(bed.dir, 'config.yaml'), gates: path.join(bed.dir, 'feature-gates.yaml') };
    replaceFile(files.config, 'trace:\n  endpoint: file:4317\n');
    replaceFile(files.gates, 'skillDiscovery: true\n');
    const operator = await bed.startWorking('op', {
      flags: { 'config-path': files.config, 'feature-gates-path': files.gates },
    });
    const ns = await createNamespace(client, 'bad');
    const runtime = await enrol(client, workload('Deployment', ns, 'weather'));
    const key = { namespace: ns, name: 'weather' };
    const good = await client.get(kinds.deployment, key);
    const { hash } = carriedBy(good);
    const own = install.namespace;
    const bad: readonly (readonly [Written, string | RegExp])[] = [
      [platformConfig('trace: [\n'), `${own}/${configMaps.platform.name}`],
      [platformConfig('trace:\n  endpiont: x\n'), /trace\.endpiont.*did you mean endpoint/],
      [featureGates('envoyProxy: "false"\n'), `${own}/${configMaps.gates.name}`],
      [namespaceDefaults(ns, 'images:\n  envoyProxy: evil/image:1\n'), `${ns}/defaults`],
    ];
    for (const [configMap, words] of bad) {
      await putConfigMap(client, configMap);
      const { status } = await untilSays(client, runtime, 'Error/ConfigInvalid');
      if (typeof words === 'string') assert.ok(status?.message?.includes(words), words);
      else assert.match(status?.message ?? '', words);
      await client.remove({ kind: kinds.configMap, ...keyOf(configMap) });
      await untilSays(client, runtime, 'Active/Configured');
    }

    replaceFile(files.config, 'trace: [\n');
    replaceFile(files.gates, 'envoyProxy: maybe\n');
    await eventually(async () => {
      const { degraded = [], ok } = (await operator.readiness()) ?? {};
      assert.equal(ok, true);
      assert.ok(degraded.find(({ name }) => name === 'configuration-files')?.reason?.includes(files.config));
    });
    replaceFile(files.gates, 'skillDiscovery: true\n');
    const { metadata } = await client.get(kinds.deployment, key);
    assert.equal(metadata.generation, good.metadata.generation, 'nothing running changed');

    replaceFile(files.config, 'trace:\n  endpoint: corrected:4317\n');
    await eventually(async () => {
      const now = await client.get(kinds.deployment, key);
      assert.notEqual(carriedBy(now).hash, hash);
      assert.deepEqual((await operator.readiness())?.degraded, []);
    });
  });
});
