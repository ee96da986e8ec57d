/** What is injected, on a real kubelet, in both modes: the pod's calls are decided, and its own probes and code stay as they were. */

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { before, describe, test } from 'node:test';
import { kinds } from '../../runtime/api/kinds.ts';
import type { Pod } from '../../runtime/api/kubernetes.ts';
import { eventually } from '../support/engine-bed.ts';
import { credentialsSecret } from '../support/identity-provider.ts';
import { applyAll } from '../support/operator-platform.ts';
import { untilSucceeds } from '../support/until.ts';
import { runtimeFor } from '../support/workload-objects.ts';
import { type Answer, assertEcho, bedIn, type SidecarBed, type SidecarNode, startIssuerAndTool } from './bed.ts';
import { deployment, service, sidecarImage } from './objects.ts';
import { agent, askingOnce } from './programs.ts';

const readinessProbe = { httpGet: { path: '/ready', port: 8080 } };

export function podSuite(node: () => SidecarNode): void {
  describe('in mode envoy-sidecar', () => {
    const namespace = 'captured';
    let bed: SidecarBed;
    let pod: Pod;
    let tokenFor: (audience: string) => Promise<string>;

    before(async () => {
      bed = await bedIn(node(), namespace);
      tokenFor = await startIssuerAndTool(bed);
      const own = deployment({ namespace, name: 'agent', program: ['-e', agent], readinessProbe });
      await applyAll(bed.client, [
        own,
        service(namespace, 'agent'),
        runtimeFor(own, { type: 'agent', identity: { allowedAudiences: ['agent'] } }),
      ]);
      pod = await bed.untilInjected('agent');
      await bed.untilServed('tool', 'http://agent:8080/', await tokenFor('agent'));
    });

    test('without a token nobody reaches the agent, and the answer says what to send', async () => {
      const answer = await bed.ask('tool', 'http://agent:8080/x');
      assert.equal(answer.status, 401);
      const metadata = 'http://agent:8080/.well-known/oauth-protected-resource/x';
      assert.equal(answer.challenge, `Bearer realm="rossoctl", resource_metadata="${metadata}"`);
      assert.match(answer.body ?? '', /"error":"missing_token".*Authorization: Bearer/);
    });

    test('a token for somebody else is refused with what it should have been', async () => {
      const answer = await bed.ask('tool', 'http://agent:8080/x', await tokenFor('another'));
      assert.equal(answer.status, 401);
      assert.match(answer.challenge ?? '', /error="invalid_token"/);
      assert.match(answer.body ?? '', /agent/);
    });

    test('with a token for it the agent is reached, and sees the token', async () => {
      const token = await tokenFor('agent');
      const answer = await bed.ask('tool', 'http://agent:8080/x?y=1', token);
      assertEcho(answer, '/x?y=1', token);
    });

    test('the card is open, the address of the pod is not', async () => {
      assert.equal((await bed.ask('tool', 'http://agent:8080/.well-known/agent-card.json')).status, 200);
      assert.equal((await bed.ask('tool', `http://${pod.status?.podIP}:8080/x`)).status, 401);
    });

    test("the proxy's own ports cannot be dialled, its health can", async () => {
      const address = pod.status?.podIP;
      for (const port of [15123, 15124]) {
        const { error, status } = await bed.ask('tool', `http://${address}:${port}/`);
        // Refused by the kernel, or closed or reset by Envoy, as it comes: no answer in any case.
        assert.match(error ?? '', /^(?:ECONNREFUSED|ECONNRESET|UND_ERR_SOCKET)$/, `${port}: ${status}`);
      }
      assert.equal((await bed.ask('tool', `http://${address}:9901/`)).status, 401);
      assert.equal((await bed.ask('tool', `http://${address}:15125/readyz`)).status, 200);
    });

    test('events arrive while they are made', async () => {
      const answer = await bed.ask('tool', 'http://agent:8080/events', await tokenFor('agent'));
      assert.equal(answer.body, 'data: 1\n\ndata: 2\n\ndata: 3\n\n');
    });

    test("the agent's own calls pass, by TLS too; its caller's token does not", async () => {
      assertEcho(await bed.ask('agent', 'http://tool:8080/plain'), '/plain');
      assert.equal((await bed.ask('agent', 'https://kubernetes.default.svc/version')).status, 200);
      const answer = await bed.ask('tool', 'http://agent:8080/call?u=http://tool:8080/t', await tokenFor('agent'));
      const seen = JSON.parse(answer.body ?? '') as { readonly status: number; readonly body: string };
      assert.equal(seen.status, 503);
      assert.match(seen.body, /"error":"idp_unavailable".*client-id\.txt/);
    });

    test("nothing of a token is in the sidecar's log", async () => {
      const token = await tokenFor('agent');
      await bed.ask('tool', `http://agent:8080/logged?access_token=${token}`, token);
      for (const line of [/"log":"audit".*"path":"\/logged"/, /"log":"access".*"path":"\/logged"/]) {
        await untilSucceeds(async () => assert.match(await bed.logOf('agent', 'envoy-proxy'), line));
      }
      const log = await bed.logOf('agent', 'envoy-proxy');
      assert.ok(!log.includes(token.slice(0, 40)), 'the token is in the log');
    });

    test('a debug container that is the proxy’s user calls out past the proxy; the application does not', async () => {
      const token = await tokenFor('agent');
      const url = 'http://tool:8080/t';
      assert.equal((await bed.ask('agent', url, token)).status, 503);
      const profile = path.join(bed.folder, 'profile.json');
      writeFileSync(profile, JSON.stringify({ securityContext: { runAsUser: 1337 } }));
      const container = ['-c', 'debugger', `--image=${sidecarImage}`, '--image-pull-policy=IfNotPresent'];
      const program = ['--', '/usr/bin/node', '-e', askingOnce, url, token];
      const name = pod.metadata.name ?? '';
      await bed.kubectl('debug', name, ...container, '--profile=general', `--custom=${profile}`, ...program);
      await untilSucceeds(async () => {
        const answer = JSON.parse(await bed.logOf('agent', 'debugger')) as Answer;
        assertEcho(answer, '/t', token);
      });
    });

    test('a pod whose redirects are flushed refuses calls, and the status says why until it is replaced', async () => {
      const name = pod.metadata.name ?? '';
      const captured = async () => {
        const { status } = (await bed.client.get(kinds.agentRuntime, { namespace, name: 'agent' })) ?? {};
        return status?.conditions?.find(({ type }) => type === 'TrafficCaptured');
      };
      assert.equal(await captured(), undefined);
      const profile = path.join(bed.folder, 'root.json');
      writeFileSync(profile, JSON.stringify({ securityContext: { runAsUser: 0 } }));
      const container = ['-c', 'flusher', `--image=${sidecarImage}`, '--image-pull-policy=IfNotPresent'];
      const flush = `for (const backend of ['nft', 'legacy'])
        require('child_process').spawnSync('/usr/sbin/iptables-' + backend + '-restore', { input: '*nat\\nCOMMIT\\n' })`;
      const program = ['--', '/usr/bin/node', '-e', flush];
      await bed.kubectl('debug', name, ...container, '--profile=netadmin', `--custom=${profile}`, ...program);
      await untilSucceeds(async () => {
        const { reason, message } = (await captured()) ?? {};
        assert.match(`${reason} ${message}`, new RegExp(`^CaptureLost Pod ${name}: .*redirects were removed`));
      });
      assert.equal((await bed.ask('tool', `http://${pod.status?.podIP}:8080/x`)).error, 'ECONNREFUSED');
      assert.equal((await bed.ask('agent', 'https://kubernetes.default.svc/version')).error, 'ECONNREFUSED');
      assert.equal((await bed.ask('tool', `http://${pod.status?.podIP}:15125/readyz`)).status, 503);

      await bed.kubectl('delete', 'pod', name);
      await bed.untilServed('tool', 'http://agent:8080/', await tokenFor('agent'));
      await untilSucceeds(async () => assert.equal(await captured(), undefined));
    });
  });

  describe('in mode proxy-sidecar where Pod Security is restricted', () => {
    const namespace = 'restricted';
    const toTool = `http://tool.${namespace}.svc:8080/t`;
    let bed: SidecarBed;
    let pod: Pod;
    let token: string;

    before(async () => {
      bed = await bedIn(node(), namespace, { 'pod-security.kubernetes.io/enforce': 'restricted' });
      const routes = `tokenExchange: { routes: [{ host: tool.${namespace}.svc, audience: tool }] }`;
      const tokenFor = await startIssuerAndTool(bed, routes);
      token = await tokenFor('agent');
      const own = deployment({ namespace, name: 'agent', program: ['-e', agent], readinessProbe });
      await applyAll(bed.client, [
        service(namespace, 'agent', { targetPort: 15_124 }),
        credentialsSecret(namespace, 'agent', { id: 'agent', secret: 'agent-secret' }),
        own,
        runtimeFor(own, { type: 'agent', authBridgeMode: 'proxy-sidecar', identity: { allowedAudiences: ['agent'] } }),
      ]);
      pod = await bed.untilInjected('agent');
      await bed.untilServed('tool', 'http://agent:8080/', token);
      await bed.untilServed('agent', toTool, token);
    });

    test('it runs without any init container but the proxy itself, and status says that nothing is enforced', async () => {
      assert.deepEqual(
        pod.spec.initContainers?.map(({ name }) => name),
        ['envoy-proxy'],
      );
      await eventually(async () => {
        const { status } = await bed.client.get(kinds.agentRuntime, { namespace, name: 'agent' });
        assert.equal(status?.phase, 'Active');
        const found = status?.conditions?.find(({ type }) => type === 'TrafficCaptured');
        assert.deepEqual([found?.status, found?.reason], ['False', 'ExplicitProxy']);
      });
    });

    test('a Service that leads past the proxy is reported until it is corrected', async () => {
      for (const [targetPort, reason, code] of [
        [8080, 'ProxyBypassed', 200],
        [15_124, undefined, 401],
      ] as const) {
        await applyAll(bed.client, [service(namespace, 'agent', { targetPort })]);
        await eventually(async () => {
          const { status } = await bed.client.get(kinds.agentRuntime, { namespace, name: 'agent' });
          assert.equal(status?.conditions?.find(({ type }) => type === 'ServiceReady')?.reason, reason);
          assert.equal((await bed.ask('tool', 'http://agent:8080/x')).status, code);
        });
      }
    });

    test('by the Service every caller is asked for a token', async () => {
      const refused = await bed.ask('tool', 'http://agent:8080/x');
      assert.equal(refused.status, 401);
      assert.match(refused.body ?? '', /"error":"missing_token"/);
      const answer = await bed.ask('tool', 'http://agent:8080/x?y=1', token);
      assertEcho(answer, '/x?y=1', token);
      assert.equal((await bed.ask('tool', 'http://agent:8080/.well-known/agent-card.json')).status, 200);
    });

    test("an unmodified client's call is exchanged: the tool sees a token for itself", async () => {
      const answer = await bed.ask('tool', `http://agent:8080/call?u=${toTool}`, token);
      assertEcho(JSON.parse(answer.body ?? '') as Answer, '/t', 'for-tool-by-agent');
    });

    test('without a token the route refuses, and TLS to the API server goes past the proxy', async () => {
      const answer = await bed.ask('agent', toTool);
      assert.deepEqual([answer.status, JSON.parse(answer.body ?? '').error], [401, 'missing_token']);
      assert.equal((await bed.ask('agent', 'https://kubernetes.default.svc/version')).status, 200);
      const direct = await bed.runNode('agent', '-p', 'process.env.NO_PROXY');
      assert.match(direct, /^\S*,kubernetes\.default\.svc,\S*,\d+\.\d+\.\d+\.\d+\n$/);
    });

    test('nobody outside of the pod uses its proxy; the application’s own port is open, as is said', async () => {
      const address = pod.status?.podIP;
      assert.equal((await bed.ask('tool', `http://${address}:15123/`)).error, 'ECONNREFUSED');
      assert.equal((await bed.ask('tool', `http://${address}:15125/readyz`)).status, 200);
      assert.equal((await bed.ask('tool', `http://${address}:15124/x`)).status, 401);
      assert.equal((await bed.ask('tool', `http://${address}:8080/x`)).status, 200);
    });
  });
}
