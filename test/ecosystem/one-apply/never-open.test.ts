/** A caller without a token polls from inside the cluster while platform and agents are applied, and never gets an answer from an agent. */

/* oxlint-disable no-new -- a construct adds itself to its scope */

import assert from 'node:assert/strict';
import { mkdtempSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { ApiObject, App, Chart } from 'cdk8s';
import { Agent, AgentNamespace, AgentPlatform, AgentRuntime } from '../../../constructs/index.ts';
import { kinds } from '../../../runtime/api/kinds.ts';
import { isGated } from '../../../runtime/workload/scheduling-gate.ts';
import { manifestsOf, streamOf } from '../../../stacks/tree.ts';
import { canRunNode } from '../../lab/up.ts';
import {
  type LabNode,
  loadOwnImage,
  operatorImage,
  scaleOperator,
  startEmptyNode,
} from '../../node-cluster/node-bed.ts';
import { bedIn, type SidecarBed, type SidecarNode } from '../../sidecar-cluster/bed.ts';
import { deployment, service, sidecarImage } from '../../sidecar-cluster/objects.ts';
import { tool } from '../../sidecar-cluster/programs.ts';
import { callerOf, callsTo, untilAnswered } from '../../sidecar-cluster/steady-calls.ts';
import { eventually } from '../../support/engine-bed.ts';
import { applyAll } from '../../support/operator-platform.ts';

const names = ['weather', 'once', 'everywhere'];
const urlOf = (namespace: string, name: string) => `http://${name}.${namespace}.svc.cluster.local.:8080/`;
const urlsIn = (namespace: string) => [...names, 'weather-pod'].map((name) => urlOf(namespace, name));
const control = urlOf('outside', 'plain');

/** A Deployment, a Job and a DaemonSet. Their Services also lead to pods that are not ready, as a pod's own address does. */
function addTeam(app: App, namespace: string, platform?: Chart): void {
  const chart = new Chart(app, namespace, { namespace });
  new AgentNamespace(platform ?? chart, 'namespace', { name: namespace });
  const identity = { allowedAudiences: ['agents'] };
  const command = ['/usr/bin/node', '-e', tool];
  new Agent(chart, 'weather', {
    image: sidecarImage,
    user: 1000,
    command,
    labels: { app: 'weather' },
    protocols: [],
    runtime: { identity },
  });
  const specOf = (name: string) =>
    deployment({ namespace, name, program: ['-e', tool] })['spec'] as { selector: object; template: { spec: object } };
  const { template } = specOf('once');
  const once = { backoffLimit: 0, template: { ...template, spec: { ...template.spec, restartPolicy: 'Never' } } };
  const others = [
    { apiVersion: 'batch/v1', kind: 'Job', metadata: { name: 'once' }, spec: once },
    {
      apiVersion: 'apps/v1',
      kind: 'DaemonSet',
      metadata: { name: 'everywhere' },
      spec: { ...specOf('everywhere'), replicas: undefined },
    },
  ];
  for (const object of others) {
    const target = new ApiObject(chart, object.kind, object);
    new AgentRuntime(chart, `${object.kind}-runtime`, { target, type: 'agent', identity });
  }
  for (const each of names) {
    const name = each === 'weather' ? 'weather-pod' : each;
    const { spec, ...rest } = service(namespace, each, { name });
    new ApiObject(chart, `${name}-service`, { ...rest, spec: { ...spec, publishNotReadyAddresses: true } });
  }
}

describe('agents under steady calls without a token', { skip: !canRunNode() && 'a node needs root on Linux' }, () => {
  let node: LabNode;
  let outside: SidecarBed;

  before(async () => {
    node = await startEmptyNode();
    await loadOwnImage(node, 'operator', operatorImage);
    await loadOwnImage(node, 'sidecar', sidecarImage);
    outside = await bedIn(node as SidecarNode, 'outside');
    const tokens = Object.fromEntries([control, ...urlsIn('first'), ...urlsIn('later')].map((url) => [url, '']));
    const plain = deployment({ namespace: 'outside', name: 'plain', program: ['-e', tool] });
    await applyAll(node.client, [service('outside', 'plain'), plain, callerOf('outside', tokens)]);
    // The same program without protection does answer this caller.
    await untilAnswered(outside, control, 200);
  });
  after(() => node?.stop());

  function apply(app: App): Promise<string> {
    const file = path.join(node.folder, 'app.yaml');
    writeFileSync(file, streamOf(manifestsOf(app)));
    return applyFrom(file);
  }

  function applyFrom(file: string): Promise<string> {
    // The default cache of kinds is keyed by the server's address, so it may describe an earlier lab.
    const cache = `--cache-dir=${mkdtempSync(path.join(node.folder, 'kinds-'))}`;
    return node.kubectl(cache, 'apply', '--server-side', '-f', file).then(() => 'applied', String);
  }

  async function assertOnlyRefused(namespace: string): Promise<void> {
    try {
      for (const url of urlsIn(namespace)) await untilAnswered(outside, url, 401);
    } catch (error) {
      const stdout = await node.kubectl('get', 'pods,jobs,agentruntimes,events', '-n', namespace, '-o', 'wide');
      throw new Error(stdout, { cause: error });
    }
    for (const url of urlsIn(namespace)) {
      const statuses = new Set((await callsTo(outside, url)).flatMap(({ status }) => status ?? []));
      assert.deepEqual([...statuses], [401], url);
    }
    assert.equal((await node.client.get(kinds.job, { namespace, name: 'once' })).status?.failed, undefined);
  }

  test('an app’s own output is applied once to an empty cluster, with the agents’ chart before that of their namespace', async () => {
    const app = new App({ outdir: path.join(node.folder, 'dist') });
    const platform = new Chart(app, 'platform');
    const images = { operator: operatorImage, sidecar: sidecarImage };
    new AgentPlatform(platform, 'rossoctl', { images, replicas: 1 });
    addTeam(app, 'first', platform);
    app.synth();
    assert.match(await applyFrom(app.outdir), /no matches for kind "AgentRuntime"/);
    await assertOnlyRefused('first');
  });

  test('a team’s app is applied while the operator is down, and again when it is back', async () => {
    const app = new App();
    addTeam(app, 'later');
    await scaleOperator(node, 0);
    assert.match(await apply(app), /failed calling webhook/);
    await eventually(async () => {
      const gated = (await node.podsOf('later')).map(({ spec }) => isGated(spec));
      assert.deepEqual(gated, [true, true, true]);
    });
    await scaleOperator(node, 1);
    assert.equal(await apply(app), 'applied');
    await assertOnlyRefused('later');
  });
});
