/** Running pods take changed settings and a quarantine from the operator, under steady calls on a network that enforces policies. */

import assert from 'node:assert/strict';
import { after, before, type TestContext, test } from 'node:test';
import { conditionOf } from '../../runtime/api/conditions.ts';
import { kinds } from '../../runtime/api/kinds.ts';
import type { Pod } from '../../runtime/api/kubernetes.ts';
import type { Step } from '../../runtime/cli/why/steps.ts';
import { restartsOf, untilInjected } from '../node-cluster/node-bed.ts';
import { cli } from '../runtime/cli/run-cli.ts';
import { eventually } from '../support/engine-bed.ts';
import { applyAll } from '../support/operator-platform.ts';
import { untilSucceeds } from '../support/until.ts';
import { namespaceDefaults, putConfigMap, runtimeFor } from '../support/workload-objects.ts';
import { bedIn, type SidecarBed, type SidecarNode, startIssuerAndTool } from './bed.ts';
import { deployment, service } from './objects.ts';
import { agent } from './programs.ts';
import { callerOf, callsTo, untilAnswered } from './steady-calls.ts';

const namespace = 'live';
const urlOf = (path: string) => `http://agent.${namespace}.svc.cluster.local.:8080/${path}`;
/** `kept` has a token that all settings accept, `opened` has none, and `added` has one for a further audience. */
const urls = { kept: urlOf('kept'), opened: urlOf('opened'), added: urlOf('added') };
const readinessProbe = { httpGet: { path: '/ready', port: 8080 } };
const own = deployment({ namespace, name: 'agent', program: ['-e', agent], readinessProbe });

/** Lets the agent reach DNS and the pods of this namespace, but not the operator. */
const cutOff = {
  apiVersion: kinds.networkPolicy.apiVersion,
  kind: kinds.networkPolicy.kind,
  metadata: { namespace, name: 'cut-off' },
  spec: {
    podSelector: { matchLabels: { app: 'agent' } },
    policyTypes: ['Egress'],
    egress: [{ ports: [{ port: 8080 }, { port: 53 }, { port: 53, protocol: 'UDP' }] }],
  },
};

/** Succeeds once that policy holds. */
const operatorIsSilent = `require('node:tls')
  .connect({ host: 'rossoctl-webhook.rossoctl-system.svc', port: 443, rejectUnauthorized: false }, () => process.exit(1))
  .on('error', () => process.exit())
  .setTimeout(1000, () => process.exit());`;

export function liveSuite(node: () => SidecarNode): void {
  let bed: SidecarBed;
  let pod: Pod;
  let token: string;

  const rossoctl = (...argv: readonly string[]) => cli([...argv, '-n', namespace, '--kubeconfig', bed.kubeconfig]);
  const allow = (...allowedAudiences: string[]) =>
    applyAll(bed.client, [runtimeFor(own, { identity: { allowedAudiences } })]);
  const configure = (more: object) => {
    const identity = { url: `http://idp.${namespace}.svc:8080`, realm: 'agents', ...more };
    return putConfigMap(bed.client, namespaceDefaults(namespace, JSON.stringify({ identity })));
  };

  before(async () => {
    bed = await bedIn(node(), namespace);
    const tokenFor = await startIssuerAndTool(bed);
    token = await tokenFor('agent');
    const tokens = { [urls.kept]: token, [urls.opened]: '', [urls.added]: await tokenFor('added') };
    await allow('agent');
    await applyAll(bed.client, [own, service(namespace, 'agent')]);
    pod = await bed.untilInjected('agent');
    await applyAll(bed.client, [callerOf(namespace, tokens)]);
    await untilAnswered(bed, urls.kept, 200);
    await succeeds('proxy-status', '--wait');
  });
  after(() => bed?.client.remove({ kind: kinds.deployment, namespace, name: 'caller' }));

  async function succeeds(...argv: readonly string[]): Promise<void> {
    const { code, out, err } = await rossoctl(...argv);
    assert.equal(code, 0, `${out}${err}`);
  }

  const untilSays = (type: string, reason: string, message = /./) =>
    eventually(async () => {
      const { status } = await bed.client.get(kinds.agentRuntime, { namespace, name: 'agent' });
      const condition = conditionOf(status, type);
      assert.equal(condition?.reason, reason, JSON.stringify(status));
      assert.match(condition?.message ?? '', message);
    });

  /** Waits until there is one. */
  const answersSince = (url: string, sinceMs: number) =>
    untilSucceeds(async () => {
      const calls = await callsTo(bed, url, sinceMs);
      assert.notEqual(calls.length, 0, `no call to ${url} has been answered`);
      return [...new Set(calls.map(({ status, error }) => status ?? error))];
    });

  async function assertSamePod(restarts = 0): Promise<void> {
    const same = await bed.untilInjected('agent');
    assert.deepEqual([same.metadata.uid, restartsOf(same)], [pod.metadata.uid, restarts]);
  }

  /**
   * Waits for the successor of `pod` under the policy `cutOff`. The network enforces a policy on a new pod only once the kubelet has
   * reported its address. On a busy node the sidecar can connect before that and stay connected, so such a pod is replaced.
   */
  async function untilCutOffSuccessor(): Promise<void> {
    for (;;) {
      pod = await untilInjected(bed, namespace, 'agent', pod);
      const name = pod.metadata.name ?? '';
      const log = await untilSucceeds(async () => {
        const text = await bed.kubectl('logs', name, '-c', 'envoy-proxy');
        assert.match(text, /following the operator|no stream to the operator/);
        return text;
      });
      if (!log.includes('following the operator')) return;
      await bed.client.remove({ kind: kinds.pod, namespace, name });
    }
  }

  /** Once the command says so, every call is decided by the new settings; and no other call notices. */
  async function assertInForce(t: TestContext, change: () => Promise<unknown>, url: string, wanted: number) {
    const beganMs = Date.now();
    await change();
    const storedMs = Date.now();
    await succeeds('proxy-status', '--wait');
    const provenMs = Date.now();
    await untilAnswered(bed, url, wanted);
    assert.deepEqual(await answersSince(url, provenMs), [wanted]);
    assert.deepEqual(await answersSince(urls.kept, beganMs), [200]);
    await assertSamePod();
    const first = (await callsTo(bed, url, storedMs)).find(({ status }) => status === wanted);
    t.diagnostic(`seen by a caller after ${(first?.atMs ?? 0) - storedMs} ms, proven after ${provenMs - storedMs} ms`);
  }

  test('an edited ConfigMap and an edited AgentRuntime are in force in the same pod, and no call fails', async (t) => {
    const sinceMs = Date.now();
    assert.deepEqual(
      [await answersSince(urls.opened, sinceMs), await answersSince(urls.added, sinceMs)],
      [[401], [401]],
    );
    await assertInForce(t, () => configure({ bypassPaths: ['/opened'] }), urls.opened, 200);
    await assertInForce(t, () => allow('agent', 'added'), urls.added, 200);
    await untilSays('ConfigPropagated', 'InForce');
    await succeeds('config', 'diff', pod.metadata.name ?? '');
  });

  test('why tells a refusal from the log alone and from the operator alone, and what a caller of the URL needs', async () => {
    const { body = '' } = await bed.ask('tool', 'http://agent:8080/secret', 'no-jwt');
    const id = (JSON.parse(body) as { request_id: string }).request_id.slice(0, 8);
    const told =
      /an unknown caller → live\/agent +GET \/secret +REFUSED 401 malformed .*\n.*\n  To do: Send the whole access_token/;
    await untilSucceeds(async () => {
      const { out, err } = await rossoctl('why', id, '--operator-namespace', 'default');
      assert.match(err, /only logs are read/);
      assert.match(out, told);
    });
    await untilSucceeds(async () => {
      const { out, err } = await rossoctl('why', id, '--since', '1s', '--json');
      const [step, other] = (JSON.parse(out) as { steps: Step[] }).steps;
      assert.deepEqual([err, step?.line.reason, step?.answer, other], ['', 'malformed', undefined, undefined]);
    });
    await untilSucceeds(async () => {
      const { out } = await rossoctl('why', 'http://agent.live.svc:8080/');
      assert.match(out, /is the agent live\/agent[^]*with the audience agent or added[^]*1 × malformed/);
    });
  });

  test('keys that cannot be fetched are waited for: the pod says which setting is at fault, and a path is closed all the same', async () => {
    const sinceMs = Date.now();
    await configure({ jwksUrl: `http://typo.${namespace}.svc.cluster.local.:8080/keys` });
    await untilSays('ConfigPropagated', 'Waiting', /identity\.jwksUrl.*live\/defaults.*keys cannot be fetched/);
    const { code, out } = await rossoctl('config', 'diff', pod.metadata.name ?? '');
    assert.equal(code, 1);
    assert.match(out, /identity\.jwksUrl/);
    await untilAnswered(bed, urls.opened, 401);
    assert.deepEqual(await answersSince(urls.kept, sinceMs), [200]);
    await configure({});
    await untilSays('ConfigPropagated', 'InForce');
    await assertSamePod();
  });

  test('a quarantine closes the agent in both directions without a restart, and a release opens it', async () => {
    await succeeds('quarantine', 'agent', '--reason', 'leaks data');
    const answers = [
      await bed.ask('tool', 'http://agent:8080/', token),
      await bed.ask('tool', 'http://agent:8080/.well-known/agent-card.json'),
      await bed.ask('agent', 'http://tool:8080/'),
    ];
    for (const { status, body = '' } of answers) assert.match(`${status} ${body}`, /^403 .*"agent_closed"/);
    assert.equal((await bed.ask('agent', 'https://kubernetes.default.svc/version')).status, undefined);
    await untilSays('Quarantined', 'Closed', /leaks data/);
    await succeeds('release', 'agent');
    assert.equal((await bed.ask('tool', 'http://agent:8080/', token)).status, 200);
    await bed.untilServed('agent', 'https://kubernetes.default.svc/version');
    await assertSamePod();
  });

  test('without the operator a container that restarts keeps its settings; a quarantine then replaces the pod by a closed one', async () => {
    await applyAll(bed.client, [cutOff]);
    await untilSucceeds(() => bed.runNode('agent', '-e', operatorIsSilent));
    const name = pod.metadata.name ?? '';
    await bed.kubectl('exec', name, '-c', 'envoy-proxy', '--', '/usr/bin/node', '-e', 'process.kill(1)').catch(String);
    await eventually(() => assertSamePod(1));
    await untilAnswered(bed, urls.added, 200);

    assert.equal((await rossoctl('quarantine', 'agent', '--reason', 'leaks data', '--wait', '1s')).code, 1);
    await untilCutOffSuccessor();
    await untilAnswered(bed, urls.kept, 403);
    await untilSays('Quarantined', 'PodsSilent', /Started closed, but not confirmed.*9444/);
  });

  test('a pod that cannot reach the operator is restarted by a release, and by a changed ConfigMap', async () => {
    await succeeds('release', 'agent');
    await untilCutOffSuccessor();
    await untilAnswered(bed, urls.kept, 200);
    await configure({ bypassPaths: ['/opened'] });
    await untilInjected(bed, namespace, 'agent', pod);
    await untilAnswered(bed, urls.opened, 200);
  });
}
