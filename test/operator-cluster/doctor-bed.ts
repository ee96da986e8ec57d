/** An install in which `rossoctl doctor` finds nothing, and the means to break its parts. */

import assert from 'node:assert/strict';
import { mkdtempSync } from 'node:fs';
import path from 'node:path';
import { after, before } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import type { CheckOutcome } from '../../runtime/api/checks.ts';
import { kinds } from '../../runtime/api/kinds.ts';
import { install, webhookConfigurations } from '../../runtime/api/names.ts';
import { makeAuthority, makeLeaf } from '../../runtime/engine/certificates/authority.ts';
import { exposeFleet } from '../fleet-cluster/bed.ts';
import { findFreePort } from '../lab/ports.ts';
import { cli } from '../runtime/cli/run-cli.ts';
import type { OperatorBed } from '../support/operator-bed.ts';
import { applyAll, kindOf } from '../support/operator-platform.ts';
import type { OperatorProcess } from '../support/operator-process.ts';
import { type OutsideFaults, startOutsideServers } from '../support/outside-servers.ts';
import { untilSucceeds } from '../support/until.ts';
import { platformConfig, putConfigMap, type Written } from '../support/workload-objects.ts';
import { replaceFile } from './objects.ts';

type Checks = readonly (CheckOutcome & { readonly id: string })[];
export type Undo = () => unknown;

const days = (count: number) => new Date(Date.now() + count * 86_400_000);
export const object = (apiVersion: string, kind: string, metadata: Written['metadata'], rest = {}): Written => ({
  apiVersion,
  kind,
  metadata,
  ...rest,
});

export const trustBundle = { namespace: 'default', name: 'spire-bundle' };

/** For the tests of one `describe`. Expects the platform installed with `trustBundle`, and no operator running. */
export async function useSoundInstall(bed: OperatorBed) {
  const { client } = bed;
  const outside = await startOutsideServers();
  const authority = await makeAuthority('test', { notBefore: days(-100), notAfter: days(100) });
  const folder = mkdtempSync(path.join(bed.dir, 'certificate-'));
  let operator: OperatorProcess;

  const doctor = (...flags: readonly string[]) => cli(['doctor', ...flags, '--kubeconfig', bed.plane.kubeconfigPath]);
  const configure = (realm = 'default', more = '') =>
    putConfigMap(
      client,
      platformConfig(
        `identity: {url: "${outside.url}", realm: ${realm}}\ntrace: {endpoint: "${outside.grpcEndpoint}"}\n${more}`,
      ),
    );
  const remove = (it: Written) => client.remove({ kind: kindOf(it), ...it.metadata, name: it.metadata.name ?? '' });
  const added = async (it: Written): Promise<Undo> => {
    await applyAll(client, [it]);
    return () => remove(it);
  };
  const removed = async (it: Written): Promise<Undo> => {
    await remove(it);
    return () => applyAll(client, [it]);
  };
  const outsideWith = (faults: OutsideFaults): Undo => {
    outside.set(faults);
    return () => outside.set({});
  };
  const mount = async (daysLeft: number) => {
    const dnsNames = [`${install.webhookService}.${install.namespace}.svc`];
    const leaf = await makeLeaf({ authority, dnsNames, notBefore: days(daysLeft - 90), notAfter: days(daysLeft) });
    replaceFile(path.join(folder, 'tls.key'), leaf.key);
    replaceFile(path.join(folder, 'tls.crt'), leaf.certificate);
  };
  /** Every webhook trusts our authority, but `except`. */
  const publish = async (except = '') => {
    const other = await makeAuthority('other', { notBefore: days(-1), notAfter: days(1) });
    for (const [kind, name] of [
      [kinds.mutatingWebhookConfiguration, webhookConfigurations.injector],
      [kinds.validatingWebhookConfiguration, webhookConfigurations.validator],
    ] as const) {
      const operations = ((await client.get(kind, { name })).webhooks ?? []).map((hook, at) => ({
        op: 'add',
        path: `/webhooks/${at}/clientConfig/caBundle`,
        value: btoa((hook.name === except ? other : authority).certificate),
      }));
      await client.jsonPatch({ kind, name }, operations);
    }
  };
  const nodeLease = (name: string, aheadMs: number) =>
    object(
      'coordination.k8s.io/v1',
      'Lease',
      { namespace: 'kube-node-lease', name },
      { spec: { renewTime: new Date(Date.now() + aheadMs).toISOString().replace('Z', '000Z') } },
    );
  const bundle = object('v1', 'ConfigMap', trustBundle, { data: { 'bundle.crt': authority.certificate } });
  const driver = object(
    'storage.k8s.io/v1',
    'CSIDriver',
    { name: 'csi.spiffe.io' },
    { spec: { volumeLifecycleModes: ['Ephemeral'] } },
  );

  /** Waits until exactly these checks have failed or warn, and returns all. `agents` sums up the others. */
  const untilNames = (faults: Readonly<Record<string, RegExp>>) =>
    untilSucceeds(async () => {
      const { checks } = JSON.parse((await doctor('--json')).out) as { readonly checks: Checks };
      const named = checks.filter(({ id, result }) => id !== 'agents' && (result === 'failed' || result === 'warning'));
      const isRight =
        named.length === Object.keys(faults).length &&
        named.every(({ id, result, message }) => faults[id]?.test(`${result}: ${message}`));
      // The operator keeps its answer for two seconds, so more rounds would only cost CPU.
      if (!isRight) await sleep(1_000);
      assert.ok(isRight, JSON.stringify(named));
      return checks;
    });

  const streamPort = await findFreePort();
  before(async () => {
    for (const each of (await client.list(kinds.agentRuntime)).items) await remove({ ...each });
    await Promise.all([configure(), mount(80), publish(), applyAll(client, [bundle, driver, nodeLease('exact', 0)])]);
    const flags = {
      'leader-elect': 'true',
      'lease-renew-deadline-seconds': 100,
      'lease-duration-seconds': 120,
      'stream-port': streamPort,
      certificates: 'files',
      'certificate-dir': folder,
      'require-a2a-signature': 'true',
      'spire-trust-bundle-configmap-namespace': trustBundle.namespace,
    };
    operator = await bed.startWorking('examined', { flags });
    await exposeFleet(bed, operator);
  });
  after(outside.close);

  return {
    outside,
    doctor,
    configure,
    added,
    removed,
    outsideWith,
    mount,
    publish,
    nodeLease,
    bundle,
    driver,
    untilNames,
    streamPort,
    stopOperator: () => operator.stop(),
  };
}
