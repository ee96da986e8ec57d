/** An agent from its first pod on, under steady calls on a real node: which calls are answered, and what `rossoctl status` says meanwhile. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { App, Chart } from 'cdk8s';
import { Agent, type AgentProps } from '../../constructs/index.ts';
import { kinds } from '../../runtime/api/kinds.ts';
import { isReady } from '../../runtime/workload/pods.ts';
import { manifestsOf } from '../../stacks/tree.ts';
import { cli } from '../runtime/cli/run-cli.ts';
import { eventually } from '../support/engine-bed.ts';
import { applyAll } from '../support/operator-platform.ts';
import { untilSucceeds } from '../support/until.ts';
import { runtimeFor, type Written } from '../support/workload-objects.ts';
import { bedIn, type SidecarBed, type SidecarNode, startIssuerAndTool } from './bed.ts';
import { deployment, service, sidecarImage } from './objects.ts';
import { slowAgent, streamingAgent, tool } from './programs.ts';
import { callerOf, callsTo, untilAnswered } from './steady-calls.ts';

const namespace = 'rolling';
const urlOf = (name: string, path: string) => `http://${name}.${namespace}.svc.cluster.local.:8080/${path}`;
const urls = { token: urlOf('slow', 'token'), none: urlOf('slow', 'none'), earlier: urlOf('earlier', 'none') };
const earlier = deployment({ namespace, name: 'earlier', program: ['-e', tool] });

export function rolloutSuite(node: () => SidecarNode): void {
  let bed: SidecarBed;

  before(async () => {
    bed = await bedIn(node(), namespace);
    const tokenFor = await startIssuerAndTool(bed);
    const tokens = { [urls.token]: await tokenFor('slow'), [urls.none]: '', [urls.earlier]: '' };
    await applyAll(bed.client, [service(namespace, 'earlier'), earlier, callerOf(namespace, tokens)]);
    await untilAnswered(bed, urls.earlier, 200);
  });
  // Its calls would go on for as long as the other suites do.
  after(() => bed?.client.remove({ kind: kinds.deployment, namespace, name: 'caller' }));

  /** With the defaults of `Agent`, which probe by TCP. */
  async function deploy(release: string, audience: string, more: Partial<AgentProps> = {}): Promise<void> {
    const agent = new Agent(new Chart(new App(), 'agents', { namespace, disableResourceNameHashes: true }), 'slow', {
      image: sidecarImage,
      user: 1000,
      command: ['/usr/bin/node', '-e', slowAgent(15)],
      env: { RELEASE: release },
      runtime: { identity: { allowedAudiences: [audience] } },
      ...more,
    });
    await applyAll(bed.client, manifestsOf(App.of(agent)) as unknown as readonly Written[]);
  }

  const rossoctl = (...argv: readonly string[]) => cli([...argv, '-n', namespace, '--kubeconfig', bed.kubeconfig]);

  async function untilWell(): Promise<void> {
    const { code, out } = await rossoctl('status', 'slow', '--wait', '3m');
    assert.equal(code, 0, out);
  }

  async function untilHealthy(says: string): Promise<void> {
    await eventually(async () => {
      const { status } = await bed.client.get(kinds.agentRuntime, { namespace, name: 'slow' });
      const found = status?.conditions?.find(({ type }) => type === 'Healthy');
      assert.equal(`${found?.status} ${found?.reason}`, says, found?.message ?? '');
    });
  }

  test('it answers nobody without a token, from its first pod on, and is well only once it answers', async () => {
    await deploy('1', 'slow');
    assert.equal((await rossoctl('status', 'slow', '--exit-code')).code, 1);
    await untilWell();
    await untilAnswered(bed, urls.token, 200);
    const statuses = async (url: string) => [
      ...new Set((await callsTo(bed, url)).flatMap(({ status }) => status ?? [])),
    ];
    assert.deepEqual([await statuses(urls.none), await statuses(urls.token)], [[401], [200]]);
    await untilHealthy('True OAuthClientMissing');
    await untilSucceeds(async () => assert.match((await rossoctl('doctor', '--verbose')).out, /^ok +pods-injected/m));
  });

  /** The namespace has chosen its issuer itself, so the operator has no keys to hand on. */
  async function rollOutWithoutIssuer(): Promise<void> {
    await bed.kubectl('scale', 'deployment/idp', '--replicas=0');
    await bed.kubectl('wait', '--for=delete', 'pod', '-l', 'app=idp', '--timeout=2m');
    await deploy('2', 'slow');
    await eventually(async () => {
      const { items } = await bed.client.list(kinds.pod, { namespace, labels: 'app.kubernetes.io/name=slow' });
      const states = items.map(
        (pod) => `application ${pod.status?.containerStatuses?.[0]?.ready}, pod ${isReady(pod)}`,
      );
      assert.deepEqual(states.sort(), ['application true, pod false', 'application true, pod true']);
    });
    await untilSucceeds(async () => {
      const { out } = await rossoctl('status', 'slow');
      assert.match(out, /keys were never fetched: http:\/\/idp\.rolling\.svc:8080\/realms\/agents\//);
    });
    await bed.kubectl('scale', 'deployment/idp', '--replicas=1');
    await untilHealthy('True OAuthClientMissing');
  }

  test('a rollout loses no call, and waits while its new pod cannot get the keys of the issuer', async (t) => {
    const sinceMs = Date.now();
    await rollOutWithoutIssuer();
    await untilWell();
    await eventually(async () => {
      const { items } = await bed.client.list(kinds.pod, { namespace, labels: 'app.kubernetes.io/name=slow' });
      assert.equal(items.length, 1);
    });
    await untilAnswered(bed, urls.token, 200);
    const made = await callsTo(bed, urls.token, sinceMs);
    assert.deepEqual(
      made.filter(({ status }) => status !== 200),
      [],
    );
    assert.deepEqual([made[0]?.body, made.at(-1)?.body], ['1', '2']);
    // A repeat could hide a call that the rollout lost, so only the few that a stalled caller explains are allowed.
    const repeated = made.filter(({ repeatedAfter }) => repeatedAfter !== undefined);
    t.diagnostic(`${made.length} calls, of which these were repeated: ${JSON.stringify(repeated)}`);
    assert.ok(repeated.length <= 3, `${repeated.length} calls were repeated`);
  });

  test('a stream outlasts the default sleep in a pod with drainSeconds, which starts beside a Service named application', async (t) => {
    await applyAll(bed.client, [service(namespace, 'application')]);
    const agent = new Agent(new Chart(new App(), 'agents', { namespace }), 'streaming', {
      image: sidecarImage,
      user: 1000,
      command: ['/usr/bin/node', '-e', streamingAgent],
      drainSeconds: 3_600,
      runtime: { identity: { allowedAudiences: ['streaming'] } },
    });
    await applyAll(bed.client, manifestsOf(App.of(agent)) as unknown as readonly Written[]);
    const selector = ['-l', 'app.kubernetes.io/name=streaming'];
    t.after(async () => {
      await bed.kubectl(
        'delete',
        'agentruntime/streaming',
        'deployment/streaming',
        'service/application',
        '--wait=false',
      );
      await bed.kubectl('delete', 'pod', ...selector, '--force', '--grace-period=0');
    });
    const url = urlOf('streaming', '.well-known/');
    await bed.untilServed('caller', `${url}ready`);
    const stream = bed.runNode(
      'caller',
      '-e',
      'fetch(process.argv[1]).then((it) => it.text()).then(console.log)',
      `${url}stream`,
    );
    await untilSucceeds(async () => assert.equal((await bed.ask('caller', `${url}ready`)).body, 'streaming'));
    const { items } = await bed.client.list(kinds.pod, { namespace, labels: selector[1] });
    assert.deepEqual(
      items.map(({ spec }) => spec.initContainers?.at(-1)?.name),
      ['envoy-proxy'],
    );
    await bed.kubectl('scale', 'deployment/streaming', '--replicas=0');
    assert.match(await stream, /completed/);
  });

  test('a release whose image is not there is an error, and the one before it answers on', async () => {
    await deploy('3', 'slow', { image: 'lab.local/absent:1', imagePullPolicy: 'Never' });
    await untilHealthy('False ImagePullFailed');
    const { code, out } = await rossoctl('status', 'slow', '--exit-code');
    assert.equal(code, 1);
    assert.match(out, /error\n {2}! PodsReady \(ImagePullFailed\).*lab\.local\/absent:1/);
    await untilAnswered(bed, urls.token, 200);
    await deploy('2', 'slow');
    await untilWell();
  });

  test('a Service that leads to another port, or to no pod, is an error', async () => {
    const patch = (spec: object) => bed.client.mergePatch({ kind: kinds.service, namespace, name: 'slow' }, { spec });
    await patch({ ports: [{ name: 'a2a', port: 8080, targetPort: 8000 }] });
    await untilHealthy('False PortClosed');
    assert.match((await rossoctl('status', 'slow')).out, /leads to port 8000 and the application listens on 8080\./);
    await patch({ selector: { 'app.kubernetes.io/name': 'slwo' } });
    await untilHealthy('False SelectorMismatch');
    await deploy('2', 'slow');
    await untilWell();
  });

  test('a NetworkPolicy that admits nobody is an error, until another admits somebody', async () => {
    const podSelector = { matchLabels: { 'app.kubernetes.io/name': 'slow' } };
    const { apiVersion, kind } = kinds.networkPolicy;
    const policy = (name: string, ingress: readonly object[]) =>
      applyAll(bed.client, [{ apiVersion, kind, metadata: { namespace, name }, spec: { podSelector, ingress } }]);
    await policy('deny', []);
    assert.match((await rossoctl('status', 'slow')).out, /error\n {2}! NetworkPolicy deny admits no caller/);
    await policy('allow', [{}]);
    await untilWell();
  });

  test('a withdrawn audience is refused once status says that all is well', async () => {
    await deploy('2', 'another');
    await untilWell();
    const sinceMs = Date.now();
    assert.match((await rossoctl('explain', 'slow')).out, /identity\.realm = "agents" .*rolling/);
    await untilAnswered(bed, urls.token, 401);
    assert.ok((await callsTo(bed, urls.token, sinceMs)).every(({ status }) => status === 401));
  });

  test('a workload that was there before its AgentRuntime asks for a token after one rollout', async (t) => {
    const sinceMs = Date.now();
    await applyAll(bed.client, [runtimeFor(earlier, { identity: { allowedAudiences: ['earlier'] } })]);
    await bed.untilInjected('earlier');
    await untilAnswered(bed, urls.earlier, 401);
    const { items } = await bed.client.list(kinds.replicaSet, { namespace, labels: 'app=earlier' });
    assert.equal(items.length, 2);
    const last = (await callsTo(bed, urls.earlier)).findLast(({ status }) => status === 200);
    t.diagnostic(`answered without a token for ${(last?.atMs ?? 0) - sinceMs} ms more`);
  });
}
