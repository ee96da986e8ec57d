/** What `rossoctl doctor` must say on a node. */

import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { kinds } from '../../runtime/api/kinds.ts';
import { configMaps, install } from '../../runtime/api/names.ts';
import { systemClock } from '../../runtime/process/clock.ts';
import { type CliResult, cli } from '../runtime/cli/run-cli.ts';
import { untilFound, untilSucceeds } from '../support/until.ts';
import { createNamespace, platformConfig, putConfigMap } from '../support/workload-objects.ts';
import { type NodeBed, operatorImage } from './node-bed.ts';

const doctor = (bed: NodeBed, ...flags: readonly string[]) =>
  cli(['doctor', '--verbose', ...flags, '--kubeconfig', bed.kubeconfig]);

/** Waits until these checks of `rossoctl doctor` have these results. */
export async function untilDoctorSays(
  bed: NodeBed,
  results: Readonly<Record<string, string>>,
  exitCode: number,
): Promise<void> {
  await untilSucceeds(async () => {
    const { code, out } = await doctor(bed);
    for (const [id, result] of Object.entries(results)) assert.match(out, new RegExp(`^${result} +${id} `, 'm'));
    assert.equal(code, exitCode, out);
  });
}

export async function findsNewInstallSound(bed: NodeBed): Promise<void> {
  const sound =
    'crds operator-ready operator-health leader rights webhook-certificate webhook-reachable configuration clocks';
  const unset = { issuer: 'warning', 'issuer-keys': 'unknown', collector: 'warning' };
  await untilDoctorSays(bed, { ...Object.fromEntries(sound.split(' ').map((id) => [id, 'ok'])), ...unset }, 0);
}

export async function namesUnknownHost(bed: NodeBed): Promise<void> {
  const where = { namespace: install.namespace, name: configMaps.platform.name };
  const text = (await bed.client.get(kinds.configMap, where)).data?.[configMaps.platform.key] ?? '';
  await putConfigMap(bed.client, platformConfig(`${text}\nidentity: {url: "http://nobody.default.svc"}\n`));
  await untilDoctorSays(bed, { 'dns-names': 'failed', issuer: 'unknown' }, 1);
  await putConfigMap(bed.client, platformConfig(text));
}

export async function probesNetwork(bed: NodeBed, t: TestContext): Promise<void> {
  const namespace = await createNamespace(bed.client, 'probed', {
    'pod-security.kubernetes.io/enforce': 'restricted',
  });
  const probe = () => doctor(bed, '--before-install', '--probe', namespace, '--probe-image', operatorImage);
  const policies = async () => (await bed.client.list(kinds.networkPolicy, { namespace })).items.length;
  await untilSucceeds(async () => assert.match((await probe()).out, /^ok +network-enforced /m));
  assert.deepEqual([await bed.podsOf(namespace), await policies()], [[], 0]);

  await bed.kubectl('delete', 'daemonset/network-policies', '-n', 'kube-system', '--cascade=foreground');
  // Its half minute passes at once, as soon as it has a policy to wait for.
  let skippedMs = 0;
  t.mock.method(systemClock, 'monotonicMs', () => performance.now() + skippedMs);
  let result: CliResult | undefined;
  void probe().then((ended) => (result = ended));
  const { code, out } = await untilFound(async () => {
    if ((await policies()) > 0) skippedMs += 10_000;
    return result;
  });
  assert.match(out, /^failed +network-enforced .*enforces no policies/m);
  assert.deepEqual([code, await bed.podsOf(namespace), await policies()], [1, [], 0]);
}
