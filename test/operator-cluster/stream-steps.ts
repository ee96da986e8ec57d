/** What the tests of streams do to the cluster, and what they wait for in a follower. */

import assert from 'node:assert/strict';
import { conditionOf } from '../../runtime/api/conditions.ts';
import { kinds } from '../../runtime/api/kinds.ts';
import type { Pod } from '../../runtime/api/kubernetes.ts';
import { configMaps, install } from '../../runtime/api/names.ts';
import type { Client } from '../../runtime/engine/client/client.ts';
import { eventually } from '../support/engine-bed.ts';
import type { Follower } from '../support/followers.ts';
import { untilFound } from '../support/until.ts';
import { namespaceDefaults, putConfigMap, workload } from '../support/workload-objects.ts';
import { enrol } from './objects.ts';

export const untilRefused = (follower: Follower, why: RegExp) =>
  eventually(() => assert.match(follower.problem() ?? '', why));
export const audienceOf = ({ settings }: Follower) => settings.inForce()['TARGET_AUDIENCE'];
export const untilAudience = (follower: Follower, value: string) =>
  eventually(() => assert.equal(audienceOf(follower), value));
export const audience = (value: string): string => `tokenExchange: { audience: ${value} }\n`;

export function stepsWith(client: Client) {
  const setAudience = (namespace: string, value: string) =>
    putConfigMap(client, namespaceDefaults(namespace, audience(value)));

  const podOf = (namespace: string, name: string) =>
    untilFound(async () => (await client.list(kinds.pod, { namespace, labels: `app=${name}` })).items[0]);

  /** The injected pod of an enrolled StatefulSet that never replaces it by itself. */
  async function agentIn(namespace: string, name = 'agent'): Promise<Pod> {
    await eventually(() => client.get(kinds.serviceAccount, { namespace, name: 'default' }));
    const made = workload('StatefulSet', namespace, name);
    await enrol(client, { ...made, spec: { ...(made['spec'] as object), updateStrategy: { type: 'OnDelete' } } });
    await client.mergePatch({ kind: kinds.statefulSet, namespace, name }, { spec: { replicas: 1 } });
    return podOf(namespace, name);
  }

  const close = (key: string, reason: string | null) =>
    client.mergePatch(
      { kind: kinds.configMap, namespace: install.namespace, name: configMaps.quarantine.name },
      { data: { [key]: reason } },
    );

  /** The reason of `TokensReady` of one/agent. */
  const untilTokens = (reason: string) =>
    eventually(async () => {
      const { status } = await client.get(kinds.agentRuntime, { namespace: 'one', name: 'agent' });
      assert.equal(conditionOf(status, 'TokensReady')?.reason, reason);
    });

  return { setAudience, podOf, agentIn, close, untilTokens };
}
