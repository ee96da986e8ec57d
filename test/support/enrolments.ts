/**
 * Test helpers that read the pod template of an enrolled workload and the status of its AgentRuntime, and wait for them
 * to change.
 */

import { strict as assert } from 'node:assert';
import type { AgentRuntime } from '../../runtime/api/agent-runtime.ts';
import { kinds } from '../../runtime/api/kinds.ts';
import { annotations, labels } from '../../runtime/api/names.ts';
import { keyOf } from '../../runtime/encoding/object-key.ts';
import type { Client } from '../../runtime/engine/client/client.ts';
import { liveReader } from '../../runtime/engine/client/client.ts';
import type { KubeObject, ObjectRef } from '../../runtime/engine/types.ts';
import { rowOf } from '../../runtime/workload/kinds.ts';
import { eventually, waitTimeoutMs } from './engine-bed.ts';

/** The values that the operator sets on a workload, independent of the workload's kind. */
export interface Carried {
  readonly label: string | undefined;
  readonly templateLabel: string | undefined;
  readonly hash: string | undefined;
  readonly managedBy: string | undefined;
}

export function carriedBy(object: KubeObject): Carried {
  const template = rowOf(object)?.template(object);
  return {
    label: object.metadata.labels?.[labels.type],
    templateLabel: template?.metadata?.labels?.[labels.type],
    hash: template?.metadata?.annotations?.[annotations.configHash],
    managedBy: object.metadata.labels?.[labels.managedBy],
  };
}

export const nothingCarried: Carried = {
  label: undefined,
  templateLabel: undefined,
  hash: undefined,
  managedBy: undefined,
};

/** Returns the phase and the reason of the `Ready` condition, such as `Active/Configured`. */
export function standingOf({ status }: AgentRuntime): string {
  const ready = status?.conditions?.find(({ type }) => type === 'Ready');
  return `${status?.phase ?? '-'}/${ready?.reason ?? '-'}`;
}

/** Waits until the AgentRuntime reports the expected status. */
export async function untilSays(
  client: Client,
  { metadata: { namespace, name = '' } }: KubeObject,
  wanted: string,
  withinMs = waitTimeoutMs,
): Promise<AgentRuntime> {
  let found: AgentRuntime | undefined;
  await eventually(async () => {
    found = await client.get(kinds.agentRuntime, { namespace, name });
    assert.equal(standingOf(found), wanted, JSON.stringify(found.status ?? null));
  }, withinMs);
  if (found === undefined) throw new Error('unreachable');
  return found;
}

/** Waits until the object does not exist. */
export function untilGone(client: Client, ref: ObjectRef, withinMs = waitTimeoutMs): Promise<void> {
  return eventually(
    async () => assert.equal((await liveReader(client).get(ref.kind, ref))?.metadata, undefined),
    withinMs,
  );
}

/** Deletes the AgentRuntime and waits until it is gone. */
export async function untilDeleted(client: Client, runtime: KubeObject, withinMs = waitTimeoutMs): Promise<void> {
  const ref = { kind: kinds.agentRuntime, ...keyOf(runtime) };
  await client.remove(ref);
  await untilGone(client, ref, withinMs);
}
