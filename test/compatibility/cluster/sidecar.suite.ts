/** A pod that a release injected goes on running that release's sidecar, and follows this checkout's operator. */

import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { conditionOf } from '../../../runtime/api/conditions.ts';
import type { AgentAnswer } from '../../../runtime/api/fleet.ts';
import { kinds } from '../../../runtime/api/kinds.ts';
import { member } from '../../../runtime/encoding/json.ts';
import { exposeFleet, viewOf } from '../../fleet-cluster/bed.ts';
import { markReady } from '../../operator-cluster/objects.ts';
import { cli } from '../../runtime/cli/run-cli.ts';
import { eventually } from '../../support/engine-bed.ts';
import type { OperatorBed } from '../../support/operator-bed.ts';
import type { OperatorProcess } from '../../support/operator-process.ts';
import { ownAddress } from '../../support/own-address.ts';
import { startReleasedSidecar } from './released-sidecar.ts';

/** The release's objects are stored in `bed`, and `operator` has taken them over. */
export interface Upgraded {
  readonly bed: OperatorBed;
  readonly operator: OperatorProcess;
  readonly streamPort: number;
}

const key = { namespace: 'team1', name: 'ledger' };
const podKey = { ...key, name: 'ledger-0' };

export function describeSidecar(release: string, upgraded: () => Upgraded): void {
  let sidecar: Awaited<ReturnType<typeof startReleasedSidecar>>;
  let uid: string | undefined;
  const client = () => upgraded().bed.client;
  const rossoctl = (...argv: readonly string[]) =>
    cli([...argv, '-n', key.namespace, '--kubeconfig', upgraded().bed.plane.kubeconfigPath]);
  const untilSays = (type: string, says: RegExp) =>
    eventually(async () => {
      const { reason, message } = conditionOf((await client().get(kinds.agentRuntime, key)).status, type) ?? {};
      assert.match(`${reason}: ${message}`, says, `${reason}: ${message}\n${sidecar.log()}`);
    });
  const edit = (identity: object) => client().mergePatch({ kind: kinds.agentRuntime, ...key }, { spec: { identity } });
  const untilAudience = (audience: string) =>
    eventually(async () =>
      assert.equal(member((await sidecar.page()).settings, 'ALLOWED_AUDIENCES'), `["${audience}"]`),
    );

  void describe('its sidecar', () => {
    before(async () => {
      const { bed, streamPort } = upgraded();
      const pod = await bed.client.get(kinds.pod, podKey);
      uid = pod.metadata.uid;
      sidecar = await startReleasedSidecar(release, bed, pod, streamPort);
      await eventually(async () => assert.ok(await sidecar.isReady().catch(() => false), sidecar.log()));
      const containerStatus = { name: 'envoy-proxy', ready: true, started: true, state: { running: {} } };
      await markReady(bed.client, pod, { podIP: ownAddress(), initContainerStatuses: [containerStatus] });
    });
    after(() => sidecar.stop());

    test('connects, and takes the settings that it knows', async () => {
      await untilSays('ConfigPropagated', /^InForce/);
      await edit({ allowedAudiences: ['books'] });
      await untilAudience('books');
      await untilSays('ConfigPropagated', new RegExp(`^InForce: Version ${(await sidecar.page()).version} `));
    });

    test('reports its refusals', async () => {
      assert.equal(await sidecar.call(), 401);
      const fleet = await exposeFleet(upgraded().bed, upgraded().operator);
      await eventually(async () => {
        const { refusals } = await viewOf<AgentAnswer>(fleet, 'agents/team1/ledger');
        assert.deepEqual(
          refusals.map(({ reason, count }) => [reason, count]),
          [['no-token', 1]],
        );
      });
    });

    test('confirms a quarantine and its release', async () => {
      const closed = await rossoctl('quarantine', key.name, '--reason', 'leaks data');
      assert.match(closed.out, /is closed\. 1 of 1 pods confirmed/, closed.err);
      assert.equal(await sidecar.call(), 403);
      const released = await rossoctl('release', key.name);
      assert.equal(released.code, 0, released.err);
      assert.equal(await sidecar.call(), 401);
    });

    test("says that it lacks the issuer's keys, and is understood", () =>
      untilSays('TokensReady', /^IssuerKeysMissing/));

    test('is sent no setting and no topic that it does not know, and keeps running', async () => {
      await edit({ allowedAudiences: ['accounts'], taskMinutes: 5 });
      await untilAudience('accounts');
      await untilSays('PodsInjected', /^PodsOutdated: .*taskMinutes/);
      const known = Object.keys((await sidecar.page()).settings);
      const documents = sidecar.received().filter(({ accepted }) => accepted === undefined);
      assert.deepEqual(new Set(documents.map(({ topic }) => topic)), new Set(['settings', 'quarantine']));
      const sent = documents.flatMap(({ topic, body }) => (topic === 'settings' ? Object.keys(body ?? {}) : []));
      assert.deepEqual(
        sent.filter((name) => !known.includes(name)),
        [],
      );
      assert.equal((await client().get(kinds.pod, podKey)).metadata.uid, uid);
    });
  });
}
