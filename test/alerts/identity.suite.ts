/** Faults of the issuer, of the Workload API, which the test serves, and of the way to the pod. */

import { chownSync, rmSync } from 'node:fs';
import path from 'node:path';
import { after, before, test } from 'node:test';
import { kubeTime } from '../../runtime/encoding/time.ts';
import { type Streams, scriptedAgent } from '../process/io/scripted-agent.ts';
import { tempDir } from '../runtime/process/fixtures.ts';
import { leaf, leafOf, makeKeys, svidFields, svidResponse } from '../runtime/sidecar/spiffe/answers.ts';
import type { Issued } from '../runtime/signature/pki.ts';
import { proxyUid } from '../sidecar-envoy/bed.ts';
import type { LivePod } from '../sidecar-envoy/live-bed.ts';
import type { AlertsBed } from './bed.ts';
import { metricsPort, startScrapedPod } from './pod.ts';

const agent = { namespace: 'team2', agent: 'identified' };

export function identitySuite(bed: AlertsBed): void {
  const cleanUps: (() => void)[] = [];
  const owner = { after: (cleanUp: () => void) => void cleanUps.push(cleanUp) };
  const socket = path.join(tempDir(owner), 'agent.sock');
  let pod: LivePod;
  let stream: Parameters<Streams>[0];
  const issue = (svid: Issued) => stream.write(Buffer.from(svidResponse([svidFields(svid)])));

  async function startSpireAgent(): Promise<void> {
    const follow: Streams = (call) => {
      stream = call;
      issue(leaf);
    };
    await scriptedAgent(owner, { FetchX509SVID: follow }, socket);
    for (const each of [path.dirname(socket), socket]) chownSync(each, proxyUid, proxyUid);
  }

  before(async () => {
    await startSpireAgent();
    const env = { SPIFFE_ENDPOINT_SOCKET: `unix://${socket}`, MTLS_MODE: 'strict' };
    pod = await startScrapedPod(bed, agent, env);
  });
  after(async () => {
    await pod?.stop();
    for (const cleanUp of cleanUps.toReversed()) cleanUp();
  });

  test('the sidecar starts while the issuer cannot be reached', () => {
    const rule = [
      'OUTPUT',
      '-p',
      'tcp',
      '--dport',
      new URL(pod.idpUrl).port,
      '-j',
      'REJECT',
      '--reject-with',
      'tcp-reset',
    ];
    return bed.expectAlerts({
      alerts: { IssuerKeysMissing: agent },
      make: () => {
        pod.namespace.run('iptables', ['-A', ...rule]);
        // As in a new pod.
        rmSync(path.join(pod.folder, 'issuer-keys.json'), { force: true });
        return pod.restart();
      },
      mend: () => pod.namespace.run('iptables', ['-D', ...rule]),
    });
  });

  test('an identity has five minutes left', () =>
    bed.expectAlerts({
      alerts: { IdentityEnds: agent },
      make: () => issue(leafOf({ notAfter: kubeTime(new Date(Date.now() + 300_000)) })),
      mend: () => issue(leaf),
    }));

  test('an identity has a key that is too weak for Envoy', () =>
    bed.expectAlerts({
      alerts: { EnvoyRefuses: { ...agent, type: 'Secret' } },
      make: () => issue(leafOf({ keys: makeKeys('RSA-1024') })),
    }));

  test('the SPIRE agent ends', () =>
    bed.expectAlerts({ alerts: { SpireAgentAway: agent }, make: () => cleanUps.pop()?.(), mend: startSpireAgent }));

  test('the port of the metrics is closed to Prometheus', () => {
    const rule = ['INPUT', '-i', 'eth0', '-p', 'tcp', '--dport', metricsPort, '-j', 'DROP'];
    return bed.expectAlerts({
      alerts: { SidecarsNotScraped: { namespace: agent.namespace } },
      make: () => pod.namespace.run('iptables', ['-A', ...rule]),
      mend: () => pod.namespace.run('iptables', ['-D', ...rule]),
    });
  });
}
