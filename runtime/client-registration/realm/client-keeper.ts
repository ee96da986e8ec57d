/** Keeps one client and its Secret as desired, and remembers what spans attempts: a rotation under way, and recent corrections. */

import type { Clock, KubeEvent, OwnerReference } from '../../engine/types.ts';
import { RegistrationFailure } from '../failure.ts';
import type { ClientProvider, DesiredClient, EnsuredClient, EnsureSteps } from '../provider.ts';
import type { Secrets } from '../secrets.ts';
import { deliveryMs, rotationNeed } from './rotation.ts';

export interface KeeperOptions {
  readonly secrets: Secrets;
  readonly clock: Clock;
  readonly newSecret: () => string;
  /** Reserves the realm's next turn for a scheduled rotation, as a monotonic time. */
  readonly reserveRotation: () => number;
  readonly emit: (event: KubeEvent) => void;
}

export interface Attempt {
  readonly desired: DesiredClient;
  readonly namespace: string;
  readonly owners: readonly OwnerReference[];
  readonly secretDays: number;
  /** The status says that the client exists. */
  readonly wasRegistered: boolean;
  /** The secret that the pods have, if it is known. A new client gets it, so that they go on working. */
  readonly podsSecret: string | undefined;
  readonly unfitPods: () => readonly string[];
  readonly provider: Pick<ClientProvider, 'ensure' | 'replaceSecret'>;
}

export interface Kept {
  readonly client: EnsuredClient;
  /** When to attempt again, sooner than the next resync. */
  readonly afterMs?: number | undefined;
}

const hourMs = 3_600_000;
const mostCorrections = 3;
const action = 'RegisterClient';

export function createClientKeeper(options: KeeperOptions): (attempt: Attempt) => Promise<Kept> {
  const { secrets, clock, newSecret, emit } = options;
  /** The desired client of the last success. */
  let done: string | undefined;
  let corrections: readonly number[] = [];
  let turnMs: number | undefined;
  let rotation: { readonly next: string; readonly dueMs: number } | undefined;

  function refuseFight(fields: readonly string[]): void {
    corrections = corrections.filter((atMs) => clock.monotonicMs() - atMs < hourMs);
    if (corrections.length < mostCorrections) return;
    const message = `Somebody keeps changing ${fields.join(', ')}, which the operator put back ${mostCorrections} times within an hour. It now waits: stop the other tool from managing this client.`;
    throw new RegistrationFailure('ClientConflict', message);
  }

  async function ensure(attempt: Attempt) {
    const { desired, namespace, owners, wasRegistered, provider } = attempt;
    const text = JSON.stringify(desired);
    const isUnchanged = done === undefined ? wasRegistered : done === text;
    let maker: string | undefined;
    let corrected: readonly string[] | undefined;
    const steps: EnsureSteps = {
      isExpected: done !== undefined || wasRegistered,
      newSecret: () => attempt.podsSecret ?? newSecret(),
      deliver: async (credentials, isNew) => {
        const content = { ...credentials, namespace, owners, nextSecret: rotation?.next };
        maker = await secrets.write(content, isNew ? 'new' : 'keep');
      },
      correcting: (fields) => {
        if (!isUnchanged) return;
        if (fields.length > 0) refuseFight(fields);
        corrected = fields;
      },
    };
    const client = await provider.ensure(desired, steps);
    done = text;
    if (corrected !== undefined) {
      corrections = [...corrections, clock.monotonicMs()];
      const note =
        corrected.length === 0
          ? `Client ${client.clientId} was gone. The operator created it again, without what people had added.`
          : `Somebody had changed client ${client.clientId}. The operator put back: ${corrected.join(', ')}.`;
      emit({ type: 'Normal', reason: 'ClientCorrected', action, note });
    }
    return { client, maker };
  }

  return async (attempt) => {
    const { desired, namespace, owners, provider } = attempt;
    const { client, maker } = await ensure(attempt);
    const { clientId, secret } = client;
    if (secret === undefined || provider.replaceSecret === undefined) return { client };
    const request = desired.rotationRequest;
    const wallMs = clock.now().getTime();
    const need = rotationNeed({ ...attempt, secret, request, nowMs: wallMs, maker });
    const noting = (note: string) => ({ ...client, notes: [...client.notes, note] });
    /** Leaves the Secret with the provider's secret alone. That is the next one also if the answer to its replacement was lost. */
    async function endRotation(current: string): Promise<void> {
      const next = rotation?.next;
      [rotation, turnMs] = [undefined, undefined];
      if (next === current)
        emit({ type: 'Normal', reason: 'SecretRotated', action, note: `Client ${clientId} has a new secret.` });
      // `keep` would not notice that only a key is too many.
      if (next !== undefined) await secrets.write({ namespace, owners, clientId, secret: current }, 'take');
    }
    if (need.kind === 'none' || need.kind === 'held') {
      await endRotation(secret.value);
      return need.kind === 'none' ? { client } : { client: noting(need.note), afterMs: need.retryMs };
    }
    const nowMs = clock.monotonicMs();
    if (rotation === undefined) {
      turnMs = need.kind === 'requested' ? nowMs : (turnMs ?? options.reserveRotation());
      if (nowMs < turnMs) return { client, afterMs: turnMs - nowMs };
      const next = newSecret();
      await secrets.write({ namespace, owners, clientId, secret: secret.value, nextSecret: next }, 'take');
      rotation = { next, dueMs: clock.monotonicMs() + deliveryMs };
    }
    if (nowMs < rotation.dueMs) {
      return {
        client: noting('Its secret is being rotated, which takes three minutes.'),
        afterMs: rotation.dueMs - nowMs,
      };
    }
    const { next } = rotation;
    await provider.replaceSecret(client, next, request);
    await endRotation(next);
    return { client: { ...client, secret: { value: next, sinceMs: wallMs, request } } };
  };
}
