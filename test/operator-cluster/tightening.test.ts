/** A withdrawal and a quarantine reach a running pod whatever else is broken. Where they cannot, the user is told at once. */

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { after, before, describe, test } from 'node:test';
import { promisify } from 'node:util';
import { conditionOf } from '../../runtime/api/conditions.ts';
import { kinds } from '../../runtime/api/kinds.ts';
import { configMaps, install } from '../../runtime/api/names.ts';
import { member } from '../../runtime/encoding/json.ts';
import { mergePatched } from '../../runtime/encoding/merge-patch.ts';
import type { Kind } from '../../runtime/engine/types.ts';
import { ensureBinaries, pathOf } from '../lab/build.ts';
import { findFreePort } from '../lab/ports.ts';
import { reportToStderr } from '../lab/progress.ts';
import { kubectl } from '../policy-cluster/kubectl.ts';
import { assertUsageError, cli } from '../runtime/cli/run-cli.ts';
import { eventually } from '../support/engine-bed.ts';
import { type Answering, type Follower, followAsPod } from '../support/followers.ts';
import { untilIdle, useOperatorBed } from '../support/operator-bed.ts';
import type { OperatorProcess } from '../support/operator-process.ts';
import { untilSucceeds } from '../support/until.ts';
import {
  createNamespace,
  featureGates,
  namespaceDefaults,
  platformConfig,
  putConfigMap,
  workload,
} from '../support/workload-objects.ts';
import { enrol, markReady } from './objects.ts';

const bed = await useOperatorBed('tightening');
const { client } = bed;
const port = await findFreePort();
const namespace = 'team1';
const runtime = { kind: kinds.agentRuntime, namespace, name: 'weather' };
const list = { kind: kinds.configMap, namespace: install.namespace, name: configMaps.quarantine.name };

const route = (audience: string) => `tokenExchange: { routes: [{ host: tool.example.test, audience: ${audience} }] }\n`;
const setPlatform = (text: string) => putConfigMap(client, platformConfig(text));
const setDefaults = (text: string) => putConfigMap(client, namespaceDefaults(namespace, text));
const setGates = (text: string) => putConfigMap(client, featureGates(text));
const goodDefaults = 'identity: { clockSkewSeconds: 7 }\n';
const propagated = async () => conditionOf((await client.get(kinds.agentRuntime, runtime)).status, 'ConfigPropagated');

let operator: OperatorProcess;
let sidecar: Follower;
let answer: Answering = () => ({ outcome: 'in-force' });
const inForce = answer;

/** A sidecar that cannot take any document that has one of these variables. */
const failingAt =
  (outcome: 'refused' | 'waiting', ...variables: readonly string[]): Answering =>
  (topic, body) => {
    const setting = variables.find((name) => topic === 'settings' && name in (body as object));
    return setting === undefined
      ? { outcome: 'in-force' }
      : { outcome, fault: { setting, sentence: 'it does not work' } };
  };

async function restart(): Promise<void> {
  await untilIdle(operator);
  await operator.stop();
  await start();
}

async function start(): Promise<void> {
  operator = await bed.startWorking('holder', { flags: { 'stream-port': port } });
}

interface Row {
  readonly fault: string;
  readonly cause?: () => unknown;
  /** More of the edit that withdraws the audience. */
  readonly edit?: Readonly<Record<string, unknown>>;
  /** Whether a route can be withdrawn in the platform's ConfigMap meanwhile, and what else that then holds. */
  readonly platform?: string;
  readonly warns?: RegExp;
  readonly says?: RegExp;
}

const held = /^HeldBack: .* All other live settings are in force in every pod\.$/;
const rows: readonly Row[] = [
  { fault: "a typo in the platform's ConfigMap", cause: () => setPlatform('trace:\n\tendpoint: x\n'), says: held },
  { fault: 'a typo in the feature gates', cause: () => setGates('envoyProxi: true\n'), platform: '', says: held },
  { fault: "a typo in the namespace's defaults", cause: () => setDefaults('identiti: {}\n'), platform: '', says: held },
  {
    fault: 'defaults whose values conflict',
    cause: () => setDefaults('resources: { envoyProxy: { requests: { memory: 9Gi } } }\n'),
    platform: '',
  },
  {
    fault: 'broken defaults and gates, and a restart of the operator',
    cause: () => Promise.all([setDefaults('['), setGates('[')]).then(restart),
    platform: '',
    says: held,
  },
  {
    fault: 'a broken platform, and a restart of the operator',
    cause: () => setPlatform('[').then(restart),
    says: held,
  },
  {
    fault: 'a paused rollout of a new image',
    platform: 'rollout: { paused: true }\nimages: { envoyProxy: example.test/proxy:2 }\n',
  },
  {
    fault: 'a change in the same edit that only new pods take, which would be refused',
    edit: { mtlsMode: 'strict' },
    platform: '',
  },
  {
    fault: 'an invalid field in the same edit',
    edit: { identity: { clientRegistration: { provider: 'oidc' } } },
    platform: '',
    warns: /is invalid, so running pods get only allowedAudiences.*\n.*rossoctl quarantine weather -n team1/,
  },
  {
    fault: 'a setting that the sidecar waits for',
    cause: () => (answer = failingAt('waiting', 'JWKS_URL')),
    platform: '',
    says: /^Waiting: .*it does not work/,
  },
  {
    fault: 'two settings that the sidecar refuses',
    cause: () => (answer = failingAt('refused', 'IDP_CA', 'BYPASS_PATHS')),
    platform: '',
    says: /^Refused: .*identity\.ca/,
  },
];

before(async () => {
  await start();
  await createNamespace(client, namespace);
  await Promise.all([setPlatform(route('first')), setDefaults(goodDefaults)]);
  await enrol(client, workload('StatefulSet', namespace, runtime.name));
  const onDelete = { replicas: 1, updateStrategy: { type: 'OnDelete', rollingUpdate: null } };
  await client.mergePatch({ ...runtime, kind: kinds.statefulSet }, { spec: onDelete });
  const pod = await untilSucceeds(() => client.get(kinds.pod, { namespace, name: 'weather-0' }));
  sidecar = await followAsPod(bed, pod, { port, answer: (topic, body) => answer(topic, body) });
  await markReady(client, pod);
});
after(() => sidecar.stop());

describe('an audience and a route are withdrawn, and the agent is closed, despite', () => {
  for (const [index, { fault, cause, edit = {}, platform, warns, says }] of rows.entries()) {
    test(fault, async () => {
      answer = inForce;
      await client.mergePatch(list, { data: { 'team1.weather': null } });
      await Promise.all([setPlatform(route('first')), setDefaults(goodDefaults), setGates('{}\n')]);
      const identity = { allowedAudiences: ['kept', 'withdrawn'], clientRegistration: null };
      await client.mergePatch(runtime, { spec: { identity, mtlsMode: null } });
      await eventually(async () => assert.equal((await propagated())?.reason, 'InForce'));
      await eventually(() => assert.match(JSON.stringify(sidecar.settings.inForce()), /withdrawn.*first/));
      await untilIdle(operator);

      await cause?.();
      const spec = mergePatched({ identity: { allowedAudiences: ['kept'] } }, edit);
      const patch = ['patch', 'agentruntime', runtime.name, '--type=merge', '-p', JSON.stringify({ spec })];
      const { code, stderr } = await kubectl(bed.plane, [...patch, '-n', namespace]);
      assert.equal(code, 0, stderr);
      if (warns !== undefined) assert.match(stderr, warns);
      if (platform !== undefined) await setPlatform(route(`other-${index}`) + platform);
      await eventually(() => {
        const { ALLOWED_AUDIENCES, ROUTES = '', CLOCK_SKEW_SECONDS = '7' } = sidecar.settings.inForce();
        assert.deepEqual([ALLOWED_AUDIENCES, CLOCK_SKEW_SECONDS], ['["kept"]', '7']);
        assert.ok(ROUTES.includes(platform === undefined ? 'first' : `other-${index}`), ROUTES);
      });
      await eventually(async () => {
        const { reason, message } = (await propagated()) ?? {};
        assert.match(`${reason}: ${message}`, says ?? /./);
      });
      await client.mergePatch(list, { data: { 'team1.weather': fault } });
      await eventually(() => assert.deepEqual(sidecar.quarantine.inForce(), { reason: fault }));
    });
  }
});

/** Runs a printed command as it is pasted into a shell. */
async function shell(command: string): Promise<void> {
  const { kubeconfigPath } = bed.plane;
  const program = pathOf(await ensureBinaries(['kubectl'], reportToStderr), 'kubectl');
  const ours = `kubectl() { '${program}' --kubeconfig '${kubeconfigPath}' --cache-dir '${kubeconfigPath}.cache' "$@"; }`;
  await promisify(execFile)('sh', ['-ec', `${ours}; ${command}`]);
}

describe('without an operator', () => {
  const admin = ['-n', namespace, '--kubeconfig', bed.plane.kubeconfigPath];

  before(async () => {
    await Promise.all([setPlatform('{}\n'), setDefaults('{}\n'), setGates('{}\n')]);
    await enrol(client, workload('Deployment', namespace, 'deployed'));
    for (const kind of ['DaemonSet', 'Job', 'CronJob'] as const)
      await enrol(client, workload(kind, namespace, kind.toLowerCase()));
    await operator.stop();
    // As an operator leaves it when it is scaled to zero.
    const metadata = { namespace: install.namespace, name: install.lease };
    await client.create(kinds.lease, { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata, spec: {} });
  });

  const stops = [
    ['deployed', kinds.deployment, { replicas: 1 }, /"replicas":0/],
    ['weather', kinds.statefulSet, {}, /"replicas":0/],
    ['daemonset', kinds.daemonSet, {}, /"nodeSelector":/],
    ['job', kinds.job, { suspend: false }, /"suspend":true/],
    ['cronjob', kinds.cronJob, {}, /"suspend":true/],
  ] as const;
  for (const [name, kind, running, stopped] of stops) {
    test(`quarantine says so at once, and its command stops a ${kind.kind}`, async () => {
      await client.mergePatch({ kind, namespace, name }, { spec: running });
      const { code, err } = await cli(['quarantine', name, '--reason', 'leaks', '--wait', '1ms', ...admin]);
      assert.equal(code, 1);
      assert.match(err, /No operator is running in rossoctl-system, so the agent may still be open.*\n.*Argo CD/);
      await shell(/^kubectl .*/m.exec(err)?.[0] ?? assert.fail(err));
      assert.match(JSON.stringify(member(await client.get(kind as Kind, { namespace, name }), 'spec')), stopped);
    });
  }

  test('release says so too', async () => {
    const { code, err } = await cli(['release', 'weather', '--wait', '1ms', ...admin]);
    assert.deepEqual([code, /No operator is running.*may still be closed/.test(err)], [1, true], err);
  });

  test('a list that cannot be changed, or a cluster that cannot be reached, comes with another way', async () => {
    const close = ['quarantine', 'weather', '--reason', 'leaks'];
    const elsewhere = await cli([...close, '--operator-namespace', 'default', ...admin]);
    assertUsageError(elsewhere, /not known to be closed.* kubectl -n team1 scale statefulset weather --replicas=0\n$/);
    const away = await cli([...close, '-n', namespace, '--kubeconfig', bed.kubeconfigOf('none', await findFreePort())]);
    assertUsageError(away, /not known to be closed.*disable its OAuth client/);
  });
});
