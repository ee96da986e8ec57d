/** A cluster with every kind of object that users and the operator store, and how it is recorded. */

import assert from 'node:assert/strict';
import { globSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { kinds } from '../../../runtime/api/kinds.ts';
import { buildApp } from '../../../stacks/app.ts';
import { readSettings } from '../../../stacks/environments.ts';
import type { PlatformLayer } from '../../../stacks/settings.ts';
import { manifestsOf } from '../../../stacks/tree.ts';
import { findFreePort } from '../../lab/ports.ts';
import { kubectl } from '../../policy-cluster/kubectl.ts';
import { cli } from '../../runtime/cli/run-cli.ts';
import { eventually } from '../../support/engine-bed.ts';
import { type OperatorBed, startOperatorBed, untilIdle } from '../../support/operator-bed.ts';
import { applyAll } from '../../support/operator-platform.ts';
import { untilSucceeds } from '../../support/until.ts';
import { root } from '../facts.ts';
import type { Stored } from './restore.ts';

export const verifying = {
  verification: { requireSignature: true, trustBundle: { namespace: 'default' } },
  networkPolicies: { enforce: true },
};
export const flags = {
  'require-a2a-signature': 'true',
  'enforce-network-policies': 'true',
  'spire-trust-bundle-configmap-namespace': 'default',
};

/** What Kubernetes makes, and what an install brings and no program changes. */
const unrecorded = /^(default|kube-root-ca.crt|rossoctl-operator|rossoctl-fleet-viewer|rossoctl-dashboard-.*)$/;

/** Owners come before what they own. */
export async function storedIn({ plane }: OperatorBed): Promise<Stored[]> {
  const stored = 'secrets,configmaps,serviceaccounts,deployments,statefulsets,agentruntimes,agentcards,networkpolicies';
  const { stdout } = await kubectl(plane, ['get', stored, '-A', '-o', 'json', '--show-managed-fields']);
  return (JSON.parse(stdout) as { items: Stored[] }).items.filter(
    ({ metadata: { namespace = '', name = '' } }) =>
      ['team1', 'rossoctl-system'].includes(namespace) && !unrecorded.test(name),
  );
}

/** Has the operator issue certificates from the year 2020 for a century, so that no test depends on the date. */
async function issueCertificates(bed: OperatorBed): Promise<void> {
  const preload = path.join(bed.dir, 'century.mjs');
  const program = `import { mock } from 'node:test';
    import { defaultLifetimes } from '${globSync(`${root}/runtime/engine/**/*renewal.ts`).join()}';
    mock.timers.enable({ apis: ['Date'], now: new Date('2020-01-01') });
    Object.assign(defaultLifetimes, { authorityMs: 1e13, leafMs: 3.2e12 });`;
  writeFileSync(preload, program);
  await (await bed.startReady('issuer', { flags, env: { NODE_OPTIONS: `--import=${preload}` } })).stop();
}

/** A pod as the release injected it. It has no owner and is restored first, so that its StatefulSet adopts it and makes no other. */
async function recordPod({ client, plane }: OperatorBed): Promise<Stored> {
  await client.mergePatch({ kind: kinds.statefulSet, namespace: 'team1', name: 'ledger' }, { spec: { replicas: 1 } });
  const get = ['get', 'pod/ledger-0', '-n', 'team1', '-o', 'json', '--show-managed-fields'];
  const pod = await untilSucceeds(async () => JSON.parse((await kubectl(plane, get)).stdout) as Stored);
  const { ownerReferences: _, ...metadata } = pod.metadata;
  return { ...pod, metadata };
}

export async function recordObjects(): Promise<Stored[]> {
  const { config, featureGates, namespaces } = (readSettings('dev') as PlatformLayer).platform;
  const bed = await startOperatorBed('record', { platform: { ...verifying, config, featureGates, namespaces } });
  try {
    await issueCertificates(bed);
    const operator = await bed.startReady('recorded', { flags: { ...flags, 'stream-port': await findFreePort() } });
    const plain = { image: 'example.test/agent:1', user: 1000, replicas: 0 };
    const runtime = {
      mtlsMode: 'strict',
      skills: ['forecast'] as string[],
      identity: { allowedAudiences: ['weather'] as string[], spiffe: { trustDomain: 'team1.example' } },
      trace: { endpoint: 'traces.team1:4318', protocol: 'http', sampling: { rate: 0.5 } },
    } as const;
    const agents = {
      weather: { ...plain, runtime, card: { syncPeriod: '1m', identityBinding: { scope: 'workload' } } },
      billing: { ...plain, kind: 'StatefulSet' },
      ledger: { ...plain, kind: 'StatefulSet' },
      tickets: plain,
    } as const;
    const team = { platform: 'dev', namespace: 'team1', agents, tools: { search: plain } };
    await applyAll(bed.client, manifestsOf(buildApp({ environment: 'team1', agents: team })) as Stored[]);
    await eventually(async () => {
      const text = JSON.stringify(await storedIn(bed));
      assert.equal(text.match(/"type":"NetworkPolicyReady"|"phase":"Active"/g)?.length, 9);
    });
    const closing = ['quarantine', 'tickets', '-n', 'team1', '--reason', 'leaks data'];
    const closed = await cli([...closing, '--kubeconfig', bed.plane.kubeconfigPath]);
    assert.equal(closed.code, 0, closed.err);
    const pod = await recordPod(bed);
    await untilIdle(operator);
    return [pod, ...(await storedIn(bed))];
  } finally {
    await bed.stop();
  }
}
