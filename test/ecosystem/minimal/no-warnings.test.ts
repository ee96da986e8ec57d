/** The development stack on a cluster without SPIRE, a collector or Prometheus has no warning anywhere, and a serving workload joins it. */

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import type { AgentsAnswer } from '../../../runtime/api/fleet.ts';
import { kinds } from '../../../runtime/api/kinds.ts';
import { withApi } from '../../../runtime/cli/cluster/connection.ts';
import { openFleet } from '../../../runtime/cli/fleet/client.ts';
import { severityOf } from '../../../runtime/features/agent-runtime/conditions/healthy.ts';
import { buildApp } from '../../../stacks/app.ts';
import { notesOf } from '../../../stacks/notes.ts';
import { settingsOf } from '../../../stacks/settings.ts';
import { manifestsOf, streamOf } from '../../../stacks/tree.ts';
import { provideKeycloakImage } from '../../lab/keycloak/image.ts';
import { provideStorage } from '../../lab/storage.ts';
import { canRunNode } from '../../lab/up.ts';
import { type LabNode, loadOwnImage, operatorImage, startEmptyNode } from '../../node-cluster/node-bed.ts';
import { cli } from '../../runtime/cli/run-cli.ts';
import { deployment, service, sidecarImage } from '../../sidecar-cluster/objects.ts';
import { tool } from '../../sidecar-cluster/programs.ts';
import { eventually } from '../../support/engine-bed.ts';
import { applyAll } from '../../support/operator-platform.ts';

const namespace = 'agents';
const hello = { image: sidecarImage, command: ['/usr/bin/node', '-e', tool], user: 1000, protocols: [] };
const config = {
  'rossoctl:platform': {
    image: operatorImage,
    config: { images: { envoyProxy: sidecarImage, proxyInit: sidecarImage, sidecar: sidecarImage } },
    keycloak: true,
    replicas: 1,
    namespaces: [{ name: namespace }],
    featureGates: { injectTools: true },
  },
  'rossoctl:agents': { namespace, agents: { hello } },
};

describe('a minimal install', { skip: !canRunNode() && 'a node needs root on Linux' }, () => {
  const settings = settingsOf({ config }, 'the test', { environment: 'dev' });
  const app = buildApp(settings);
  const notes = notesOf(app, settings, undefined);
  let node: LabNode;
  const rossoctl = (...words: readonly string[]) => cli([...words, '--kubeconfig', node.kubeconfig]);

  before(async () => {
    node = await startEmptyNode();
    await loadOwnImage(node, 'operator', operatorImage);
    await loadOwnImage(node, 'sidecar', sidecarImage);
    await provideKeycloakImage(node.name);
    await provideStorage(node.name);
    const file = path.join(node.folder, 'app.yaml');
    writeFileSync(file, streamOf(manifestsOf(app)));
    await eventually(async () => {
      await node.kubectl('apply', '--server-side', '-f', file);
    }, 300_000);
    const { code, out, err } = await rossoctl('status', '--wait', '10m');
    assert.equal(code, 0, out + err);
  });
  after(() => node?.stop());

  test('synthesis, status and the conditions have no warning', async () => {
    assert.deepEqual(notes, { warnings: [], notes: [] });
    const { code, out } = await rossoctl('status', '--strict', '--wait', '2m');
    assert.deepEqual([code, /^ +! /m.test(out)], [0, false], out);
    const { status } = await node.client.get(kinds.agentRuntime, { namespace, name: 'hello' });
    assert.deepEqual(
      status?.conditions?.filter((condition) => severityOf(condition) !== undefined),
      [],
    );
  });

  test('doctor has no warning', async (t) => {
    const { code, out } = await rossoctl('doctor', '--wait', '2m');
    t.diagnostic(out);
    assert.deepEqual([code, /^(warning|failed)/m.test(out)], [0, false], out);
  });

  test('the fleet page has no warning', async () => {
    const given = {
      switches: new Set<string>(),
      values: new Map([['kubeconfig', [node.kubeconfig]]]),
      positionals: [],
    };
    const answer = await withApi(given, async (api) => (await openFleet(api)).json<AgentsAnswer>('agents'));
    assert.ok('value' in answer, JSON.stringify(answer));
    assert.deepEqual([answer.value.agents.map(({ state }) => state), answer.value.gaps], [['ok'], []]);
  });

  test('the operator has recorded no warning event', async (t) => {
    const { items } = JSON.parse(
      await node.kubectl('get', 'events', '-A', '--field-selector=type=Warning', '-o', 'json'),
    );
    const all = items.map(
      (event: { involvedObject: { kind: string }; reason: string; message: string }) =>
        `${event.involvedObject.kind} ${event.reason}: ${event.message}`,
    );
    t.diagnostic(all.join('\n'));
    // The kubelet warns whenever a probe fails, which it does while any program starts.
    assert.deepEqual(
      all.filter((line: string) => /^Agent(Runtime|Card) /.test(line)),
      [],
    );
  });

  test('a serving workload is enrolled with one command, and is then restarted for a larger sidecar', async (t) => {
    const readinessProbe = { tcpSocket: { port: 8080 } };
    await applyAll(node.client, [
      service(namespace, 'older'),
      deployment({ namespace, name: 'older', program: ['-e', tool], readinessProbe }),
    ]);
    await node.kubectl('rollout', 'status', '-n', namespace, 'deployment/older', '--timeout=3m');
    const { code, out, err } = await rossoctl('enrol', 'older', '--apply');
    t.diagnostic(err + out);
    assert.equal(code, 0, err + out);
    assert.match(err, /registers the OAuth client system:serviceaccount:agents:default/);

    const limits = async (name: string) =>
      (await node.podsOf(namespace))
        .filter(({ metadata }) => metadata.name?.startsWith(name) && metadata.deletionTimestamp === undefined)
        .map(({ metadata, spec }) => [metadata.uid, spec.initContainers?.at(-1)?.resources?.limits?.['memory']]);
    const untouched = await limits('hello');
    await node.client.mergePatch(
      { kind: kinds.agentRuntime, namespace, name: 'older' },
      { spec: { sidecarResources: { limits: { memory: '768Mi' } } } },
    );
    await eventually(
      async () =>
        assert.deepEqual(
          (await limits('older')).map(([, memory]) => memory),
          ['768Mi'],
        ),
      180_000,
    );
    assert.equal((await rossoctl('status', '--wait', '3m')).code, 0);
    assert.deepEqual(await limits('hello'), untouched);
  });
});
