/** The components under the real CLI and its default TypeScript runtime, from the packed package to a protected call. */

import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { writeAgentImage } from '../../../examples/demo/images.ts';
import { kinds } from '../../../runtime/api/kinds.ts';
import type { AgentState } from '../../../runtime/diagnosis/agent-state.ts';
import { hostArchitecture } from '../../lab/base-images.ts';
import { provideKeycloakImage } from '../../lab/keycloak/image.ts';
import { loadImage } from '../../lab/load-image.ts';
import { ensureBusybox } from '../../lab/node/debian-program.ts';
import { reportToStderr } from '../../lab/progress.ts';
import { ensureLabRegistry } from '../../lab/registry.ts';
import { runCommand } from '../../lab/run-command.ts';
import { provideStorage } from '../../lab/storage.ts';
import { canRunNode } from '../../lab/up.ts';
import { type LabNode, startEmptyNode } from '../../node-cluster/node-bed.ts';
import { changesOf } from '../../pulumi-cluster/project.ts';
import { startTemplateProject, type TemplateProject } from './project.ts';

const keys = ['first-0a1b2c3d4e5f', 'second-6a7b8c9d0e1f'] as const;
const up = ['up', '--yes', '--skip-preview'];

describe('the components', { skip: !canRunNode() && 'a node needs root on Linux' }, () => {
  let node: LabNode;
  let project: TemplateProject;
  let dev: Awaited<ReturnType<TemplateProject['stack']>>;
  let registry: string;
  before(async () => {
    node = await startEmptyNode();
    const { address, env } = await ensureLabRegistry(node.name, reportToStderr, [hostArchitecture]);
    registry = `${address}/shop`;
    await provideStorage(node.name);
    await provideKeycloakImage(node.name);
    await loadImage(node.name, writeAgentImage(await ensureBusybox(reportToStderr), node.folder));
    project = await startTemplateProject(node.folder, { ...env, KUBECONFIG: node.kubeconfig });
    dev = await project.stack('dev');
    await dev.set('images', { registry, architectures: [hostArchitecture] });
    await dev.run('config', 'set', '--secret', 'apiKey', keys[0]);
  });
  after(() => node.stop());

  const rossoctl = (...parameters: readonly string[]) =>
    runCommand(path.join(project.folder, 'node_modules/.bin/rossoctl'), [
      ...parameters,
      '--kubeconfig',
      node.kubeconfig,
    ]);
  const planned = async () =>
    changesOf(await dev.run('preview', '--json')).map(({ op, urn }) => `${op} ${urn.replace(/.*:(\w+)::/, '$1 ')}`);
  const deployment = () => node.client.get(kinds.deployment, { namespace: 'shop', name: 'weather' });

  test('a preview lists the agent whose image is unknown, and after one up the first call works', async (t) => {
    const steps = await planned();
    assert.deepEqual(steps.filter((step) => step.includes('shop/weather')).sort(), [
      'create AgentRuntime shop/weather',
      'create Deployment shop/weather',
      'create Secret shop/weather-secret-env',
      'create Service shop/weather',
      'create ServiceAccount shop/weather',
    ]);
    const out = await dev.run(...up);
    t.diagnostic(
      out
        .split('\n')
        .filter((line) => /waiting for|warning|Pushing|Duration/.test(line))
        .join('\n'),
    );
    assert.match(out, new RegExp(`\\+ ${steps.length} created`));
    assert.match(out, /waiting for shop\/weather/);
    assert.equal((await rossoctl('call', 'weather', '--wait', '1s')).trim(), keys[0]);

    const { platform: _, ...outputs } = JSON.parse(await dev.run('stack', 'output', '--json'));
    const { status } = await node.client.get(kinds.agentRuntime, { namespace: 'shop', name: 'weather' });
    const issuer = 'http://rossoctl-keycloak.rossoctl-system.svc:8080/realms/rossoctl';
    assert.deepEqual(outputs, {
      url: 'http://weather.shop.svc:8080',
      clientId: status?.identity?.clientId,
      issuer,
      tokenUrl: `${issuer}/protocol/openid-connect/token`,
    });
    const operator = await node.kubectl(
      'get',
      'pods',
      '-n',
      'rossoctl-system',
      '-o',
      'jsonpath={..spec.containers[*].image}',
    );
    assert.ok(operator.includes(`${registry}/rossoctl@sha256:`), operator);
    assert.deepEqual(await planned(), []);
  });

  test('a new secret replaces the pods but not the Deployment, and shows nowhere', async () => {
    const { metadata } = await deployment();
    await dev.run('config', 'set', '--secret', 'apiKey', keys[1]);
    const steps = await planned();
    assert.ok(steps.includes('update Deployment shop/weather'), steps.join('\n'));
    await dev.run(...up, '--diff');
    assert.equal((await rossoctl('call', 'weather', '--wait', '1s')).trim(), keys[1]);
    const changed = await deployment();
    assert.equal(changed.metadata.uid, metadata.uid);

    const stateFiles = globSync(path.join(node.folder, 'pulumi-state/.pulumi/**/*.{json,bak}'));
    assert.ok(stateFiles.length > 0);
    const texts = [...stateFiles.map((file) => readFileSync(file, 'utf8')), ...dev.printed, JSON.stringify(changed)];
    for (const form of keys.flatMap((key) => [key, btoa(key)]))
      assert.ok(
        texts.every((text) => !text.includes(form)),
        `${form} is visible`,
      );
  });

  /** Returns the stack after an update that has failed with the sentence of `rossoctl status`. */
  async function failed(name: string, agent: { readonly namespace?: string; [key: string]: unknown }, says: RegExp) {
    const stack = await project.stack(name);
    await stack.set('agent', agent);
    const { code, all } = await stack.attempt(...up);
    const diagnostics = all.slice(all.indexOf('Diagnostics:'));
    assert.notEqual(code, 0, all);
    assert.match(diagnostics, says);
    assert.equal(diagnostics.match(/^ +error: /gm)?.length, 1, diagnostics);
    assert.doesNotMatch(diagnostics, /\n +at /);
    const { agents } = JSON.parse(await rossoctl('status', name, '-n', agent.namespace ?? 'team', '-o', 'json'));
    const sentences = (agents as AgentState[]).flatMap(({ troubles }) => troubles.map(({ message }) => message));
    return {
      ...stack,
      diagnostics,
      isAsInStatus: sentences.some((sentence) => diagnostics.includes(sentence)),
      sentences,
    };
  }

  const mountPath = '/etc/keys';
  const faults: readonly (readonly [name: string, agent: Record<string, unknown>, says: RegExp])[] = [
    [
      'crashing',
      { command: ['sh', '-c', 'exit 3'] },
      /\(CrashLooping\): Pod crashing-\S+: container agent keeps crashing: exit code 3/,
    ],
    [
      'wrong-port',
      { command: ['sh', '-c', 'exec httpd -f -p 3000 -h /www'] },
      /\(WrongPort\): Pod wrong-port-\S+: .* listens on 3000\. The container declares port 8080/,
    ],
    ['refused', { priorityClassName: 'nosuch' }, /\(PodsRefused\): .*no PriorityClass with name nosuch/],
    ['no-client', { namespace: 'lost' }, /lost\/no-client does not work: (TokensReady|ClientRegistered) \(/],
  ];

  describe('a broken agent fails the update', { concurrency: 3 }, () => {
    for (const [name, agent, says] of faults) {
      test(name, async (t) => {
        const stack = await failed(name, agent, says);
        t.diagnostic(stack.diagnostics);
        assert.ok(stack.isAsInStatus, stack.sentences.join('\n'));
        await stack.run('destroy', '--yes', '--skip-preview');
      });
    }

    test('a missing Secret, also in an update that changes nothing, until the Secret exists', async (t) => {
      const env = { KEY: { secret: 'openai', key: 'key' } };
      const stack = await failed('no-secret', { env }, /\(NotStarted\): .*secret "openai" not found/);
      t.diagnostic(stack.diagnostics);
      assert.ok(stack.isAsInStatus, stack.sentences.join('\n'));
      assert.match((await stack.attempt(...up)).all, /error: team\/no-secret does not work/);
      await node.kubectl('create', 'secret', 'generic', 'openai', '-n', 'team', '--from-literal=key=k');
      assert.doesNotMatch(await stack.run(...up), /\d+ (created|updated|replaced)|pending operation/);
    });

    test('a missing Secret as a volume, which the pod’s status does not show', async (t) => {
      const volumes = [{ name: 'keys', mountPath, secret: 'keys' }];
      t.diagnostic((await failed('no-volume', { volumes }, /\(NotStarted\): .*secret "keys" not found/)).diagnostics);
    });

    test('a missing image, until it is corrected to one that ends twice before it serves', async (t) => {
      const stack = await failed(
        'no-image',
        { image: `${registry}/nosuch:1` },
        /\(ImagePullFailed\): .*nosuch:1: not found/,
      );
      t.diagnostic(stack.diagnostics);
      const twice =
        'for n in 1 2; do [ -e /tmp/$n ] || { echo > /tmp/$n; exit 1; }; done; exec httpd -f -p 8080 -h /www';
      await stack.set('agent', { command: ['sh', '-c', twice] });
      assert.match(await stack.run(...up), /~ 1 updated/);
      const pods = await node.client.list(kinds.pod, { namespace: 'team', labels: 'app.kubernetes.io/name=no-image' });
      assert.ok(pods.items.some(({ status }) => status?.containerStatuses?.[0]?.restartCount === 2));
    });

    test('also for a team that may not read pods, and whose kubeconfig is a secret text', async () => {
      const kubectl = (line: string) => node.kubectl('-n', 'team', ...line.split(' '));
      await kubectl('create serviceaccount deployer');
      await kubectl(
        'create role deployer --verb=* --resource=agentruntimes,deployments,services,serviceaccounts,events',
      );
      await kubectl('create rolebinding deployer --role=deployer --serviceaccount=team:deployer');
      const token = (await kubectl('create token deployer')).trim();
      const admin = JSON.parse(await kubectl('config view --flatten --minify -o json'));
      const kubeconfig = { ...admin, users: [{ name: admin.users[0].name, user: { token } }] };
      const stack = await project.stack('few-rights');
      await stack.run('config', 'set', '--secret', 'kubernetes:kubeconfig', JSON.stringify(kubeconfig));
      await stack.set('agent', { image: `${registry}/nosuch:1` });
      assert.match(
        (await stack.attempt(...up)).all,
        /error: team\/few-rights does not work: PodsReady \(ImagePullFailed\)/,
      );
      await stack.set('agent', {});
      await stack.run(...up);
    });

    test('but not one that --target leaves out', async () => {
      const stack = await project.stack('skipped');
      await stack.set('agent', { image: `${registry}/nosuch:1` });
      const targets = ['**pulumi:providers:**', '**:Agent::skipped', '**:ServiceAccount::**'].flatMap((urn) => [
        '--target',
        urn,
      ]);
      assert.doesNotMatch(await stack.run(...up, ...targets), /waiting for|leak/);
    });

    test('one that is only slow, when customTimeouts runs out', async () => {
      const stack = await project.stack('slow');
      await stack.set('agent', { command: ['busybox', 'sleep', '600'], timeout: '20m' });
      await stack.set('options', { customTimeouts: { create: '15s' } });
      assert.match((await stack.attempt(...up)).all, /error: team\/slow is not ready after 15 s/);
    });
  });
});
