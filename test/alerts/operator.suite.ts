/** Faults of the operator and of what it manages, on a real API server. Pods are objects that no node runs. */

import { mkdtempSync, writeFileSync } from 'node:fs';
import http from 'node:http';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { kinds } from '../../runtime/api/kinds.ts';
import type { Pod } from '../../runtime/api/kubernetes.ts';
import { credentialFiles, install, webhookConfigurations, webhooks } from '../../runtime/api/names.ts';
import { keyOf } from '../../runtime/encoding/object-key.ts';
import { makeAuthority, makeLeaf } from '../../runtime/engine/certificates/authority.ts';
import { newLease } from '../../runtime/engine/controller/lease-record.ts';
import { findFreePort } from '../lab/ports.ts';
import { createWithRuntime, markReady } from '../operator-cluster/objects.ts';
import { listening } from '../runtime/process/fixtures.ts';
import { eventually } from '../support/engine-bed.ts';
import type { FaultProxy } from '../support/fault-proxy.ts';
import { followAsPod } from '../support/followers.ts';
import { type OperatorBed, startOperatorBed, untilLeading, untilWebhooksAnswer } from '../support/operator-bed.ts';
import { applyAll } from '../support/operator-platform.ts';
import { type OperatorProcess, startOperatorProcess } from '../support/operator-process.ts';
import { untilFound } from '../support/until.ts';
import {
  createNamespace,
  namespaceDefaults,
  platformConfig,
  putConfigMap,
  runtimeFor,
  workload,
} from '../support/workload-objects.ts';
import type { AlertsBed } from './bed.ts';

const lease = { kind: kinds.lease, namespace: install.namespace, name: install.lease };
const validator = { kind: kinds.validatingWebhookConfiguration, name: webhookConfigurations.validator };
const patientLease = { 'lease-duration-seconds': 600, 'lease-renew-deadline-seconds': 500 };

export function operatorSuite(alerts: AlertsBed): void {
  const provider = http.createServer((_request, response) => response.writeHead(503).end());
  let bed: OperatorBed;
  let network: FaultProxy;
  let leader: OperatorProcess;
  let streamPort: number;
  let registrar: { readonly url: string; readonly realm: string; readonly credentialsSecret: string };

  const configure = (more: object = {}) =>
    putConfigMap(bed.client, platformConfig(JSON.stringify({ oauthClients: { registrars: [registrar] }, ...more })));
  const scrape = ({ name, healthPort }: OperatorProcess) =>
    alerts.scrape({ namespace: install.namespace, pod: name, port: 'metrics', address: `127.0.0.1:${healthPort}` });
  const podIn = (namespace: string) =>
    untilFound(async () => (await bed.client.list(kinds.pod, { namespace })).items[0]);

  /** The one pod of a new agent in a namespace of its own. The AgentRuntime comes first, so no restart is needed. */
  async function injectedPodIn(namespace: string): Promise<Pod> {
    const agent = workload('StatefulSet', await createNamespace(bed.client, namespace), 'agent', { replicas: 1 });
    await applyAll(bed.client, [runtimeFor(agent)]);
    await eventually(async () => (await bed.client.get(kinds.agentRuntime, keyOf(agent))).status !== undefined);
    await applyAll(bed.client, [agent]);
    return podIn(namespace);
  }

  before(async () => {
    const port = await listening({ after: () => {} }, provider, '127.0.0.1');
    registrar = { url: `http://127.0.0.1:${port}`, realm: 'agents', credentialsSecret: 'registrar' };
    bed = await startOperatorBed('alerts', { platform: { config: { oauthClients: { registrars: [registrar] } } } });
    const stringData = { [credentialFiles.id]: 'registrar', [credentialFiles.secret]: 'secret' };
    const metadata = { namespace: install.namespace, name: registrar.credentialsSecret };
    await applyAll(bed.client, [{ apiVersion: 'v1', kind: 'Secret', metadata, stringData }]);
    [network, streamPort] = await Promise.all([bed.faultProxy(), findFreePort()]);
  });
  after(async () => {
    provider.close();
    await bed?.stop();
  });

  test('no replica runs', () =>
    alerts.expectAlerts({
      alerts: { OperatorDown: {} },
      mend: async () => {
        await bed.client.create(kinds.lease, newLease(lease, { identity: 'gone', durationSeconds: 3_600 }, new Date()));
        const flags = { ...patientLease, 'stream-port': streamPort };
        leader = await bed.startReady('leader', { port: network.port, flags });
        await scrape(leader);
      },
    }));

  test('a replica that is gone holds the Lease', async () => {
    await alerts.expectAlerts({ alerts: { NoLeader: {} }, mend: () => bed.client.remove(lease) });
    await untilLeading(leader);
    await untilWebhooksAnswer(bed.client, 'default');
  });

  describe('beside each other', { concurrency: true }, () => {
    test('a mounted certificate has ten days left', async (t) => {
      const dir = mkdtempSync(path.join(bed.dir, 'certificate-'));
      const validity = { notBefore: new Date(0), notAfter: new Date(Date.now() + 10 * 86_400_000) };
      const authority = await makeAuthority('issuer', validity);
      const { certificate, key } = await makeLeaf({ authority, dnsNames: ['localhost'], ...validity });
      writeFileSync(path.join(dir, 'tls.crt'), certificate);
      writeFileSync(path.join(dir, 'tls.key'), key);
      const flags = { kubeconfig: bed.kubeconfigOf(bed.token), certificates: 'files', 'certificate-dir': dir };
      const standby = await startOperatorProcess({ name: 'standby', flags });
      t.after(() => standby.kill());
      await alerts.expectAlerts({
        alerts: { CertificateNotRenewed: {} },
        make: () => scrape(standby),
        mend: () => standby.kill(),
      });
    });

    test('another install has left its webhooks', async () => {
      const { apiVersion, kind, webhooks: entries = [] } = await bed.client.get(validator.kind, validator);
      const ignored = entries.map((entry) => ({ ...entry, failurePolicy: 'Ignore' as const }));
      const left = { apiVersion, kind, metadata: { name: 'left-behind' }, webhooks: ignored };
      await alerts.expectAlerts({
        alerts: { InstallationFault: { kind, name: 'left-behind' } },
        make: () => bed.client.create(validator.kind, left),
        mend: () => bed.client.remove({ ...validator, name: 'left-behind' }),
      });
    });

    test("a namespace's defaults have a misspelt key", async () => {
      await injectedPodIn('misspelt');
      await alerts.expectAlerts({
        alerts: { ConfigurationRefused: {}, AgentRuntimesInError: {} },
        make: () => putConfigMap(bed.client, namespaceDefaults('misspelt', 'identitty: {}')),
        mend: () => putConfigMap(bed.client, namespaceDefaults('misspelt', '{}')),
      });
    });

    test('a ready pod never reaches the operator', async (t) => {
      const pod = await injectedPodIn('cut-off');
      await alerts.expectAlerts({
        alerts: { ChangeNotInForce: { state: 'disconnected' } },
        make: () => markReady(bed.client, pod),
        mend: async () => t.after((await followAsPod(bed, pod, { port: streamPort })).stop),
      });
    });

    test('a change needs new pods while rollouts are paused', async () => {
      await injectedPodIn('paused');
      await configure({ rollout: { paused: true } });
      await alerts.expectAlerts({
        alerts: { RolloutStuck: {} },
        make: () => putConfigMap(bed.client, namespaceDefaults('paused', 'authBridge: { mode: proxy-sidecar }')),
        mend: configure,
      });
    });

    test('a StatefulSet that never replaces its pod is enrolled', async () => {
      const plain = workload('StatefulSet', await createNamespace(bed.client, 'bare'), 'agent', { replicas: 1 });
      await applyAll(bed.client, [
        { ...plain, spec: { ...(plain['spec'] as object), updateStrategy: { type: 'OnDelete' } } },
      ]);
      const pod = await podIn('bare');
      await alerts.expectAlerts({
        alerts: { PodsWithoutSidecar: { namespace: 'bare', agentruntime: 'agent' } },
        make: () => applyAll(bed.client, [runtimeFor(plain)]),
        mend: () => bed.client.remove({ kind: kinds.pod, ...keyOf(pod) }),
      });
    });

    test('the identity provider answers every request with 503', async () => {
      const namespace = await createNamespace(bed.client, 'unregistered');
      const identity = { url: registrar.url, realm: registrar.realm };
      await putConfigMap(bed.client, namespaceDefaults(namespace, JSON.stringify({ identity })));
      await alerts.expectAlerts({
        alerts: { ClientsNotRegistered: { realm: registrar.realm } },
        make: () => createWithRuntime(bed.client, workload('Deployment', namespace, 'agent')),
      });
    });
  });

  test('the webhook configuration is deleted', () =>
    alerts.expectAlerts({
      alerts: { WebhookUnusable: { name: validator.name } },
      make: () => bed.client.remove(validator),
      mend: () => applyAll(bed.client, validators(1)),
    }));

  test('the API server falls silent to the operator, which then cannot decide in time', () => {
    const runtime = runtimeFor(workload('Deployment', 'default', 'late'));
    return alerts.expectAlerts({
      alerts: { WebhookFails: { webhook: webhooks.agentRuntime.name } },
      make: () => network.set({ mode: 'black-hole' }),
      meanwhile: () => bed.client.create(kinds.agentRuntime, runtime, { dryRun: true, retries: 0 }).catch(String),
    });
  });

  function validators(timeoutSeconds: number) {
    return bed.objects
      .filter(({ kind }) => kind === validator.kind.kind)
      .map((each) => ({
        ...each,
        webhooks: (each['webhooks'] as object[]).map((hook) => ({ ...hook, timeoutSeconds })),
      }));
  }
}
