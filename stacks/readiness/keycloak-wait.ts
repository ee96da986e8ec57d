/** Waits until the bundled Keycloak is ready, and gives up early if it cannot start. */

import { setTimeout as sleep } from 'node:timers/promises';
import { bundledKeycloak } from '../../runtime/api/bundled-keycloak.ts';
import { kinds } from '../../runtime/api/kinds.ts';
import { type KeycloakState, readKeycloakState } from '../../runtime/cli/keycloak/state.ts';
import { plainText } from '../../runtime/encoding/plain-text.ts';
import { type Client, liveReader } from '../../runtime/engine/client/client.ts';
import type { LiveReader } from '../../runtime/engine/types.ts';
import { sentenceOf } from '../../runtime/process/errors.ts';
import { deploymentRollout } from '../../runtime/workload/rollout.ts';
import { connect } from './connect.ts';
import { isPermanent, progressOf, unreadableResult, type WaitOptions, type WaitResult } from './waiting.ts';

const label = 'Keycloak';
/**
 * Polling is simpler than watching here, because the state depends on four kinds of objects and the wait is usually
 * short.
 */
const periodMs = 1_500;
/** How long Keycloak may be stuck, for example on an image pull or its database, before the update fails. */
const graceMs = 45_000;

/** `namespace` is the operator's namespace, where Keycloak runs. */
export async function waitForKeycloak(namespace: string, options: WaitOptions): Promise<WaitResult> {
  let client: Client | undefined;
  try {
    client = await connect(options.cluster);
    return await poll(liveReader(client), namespace, options);
  } catch (error) {
    options.signal.throwIfAborted();
    return unreadableResult(label, sentenceOf(error));
  } finally {
    await client?.close();
  }
}

async function poll(reader: LiveReader, namespace: string, options: WaitOptions): Promise<WaitResult> {
  const { timeoutMs, signal, report } = options;
  const progress = progressOf(label, report);
  const beganMs = Date.now();
  let [readMs, notStuckMs] = [beganMs, beganMs];
  while (Date.now() - beganMs < timeoutMs) {
    const found = await stateOf(reader, namespace).catch((error: unknown) => {
      if (isPermanent(error, readMs)) throw error;
    });
    if (found !== undefined) {
      readMs = Date.now();
      const message = plainText(found.message, 2_000);
      if (found.state === 'ready') return { warnings: message === '' ? [] : [`${label}: ${message}`] };
      if (found.state === 'starting') notStuckMs = readMs;
      if (readMs - notStuckMs >= graceMs) return { failure: `${label} cannot start: ${message}` };
      progress.notify(message);
    }
    await sleep(periodMs, undefined, { signal });
  }
  return { failure: progress.timedOut(timeoutMs) };
}

async function stateOf(reader: LiveReader, namespace: string): Promise<Pick<KeycloakState, 'state' | 'message'>> {
  const deployment = await reader.get(kinds.deployment, { namespace, name: bundledKeycloak.name });
  const found = await readKeycloakState(reader, namespace);
  if (deployment === undefined || found === undefined) {
    const message =
      "Its Deployment is in the stack's state, but not in the cluster. Run pulumi up --refresh to create it again.";
    return { state: 'stuck', message };
  }
  const isRolling = found.state === 'ready' && deploymentRollout(deployment) === 'running';
  return isRolling ? { state: 'starting', message: "Keycloak's pods are being replaced." } : found;
}
