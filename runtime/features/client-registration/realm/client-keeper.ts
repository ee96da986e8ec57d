/** Keeps one client and its Secret as desired, and remembers what spans attempts: a rotation under way, and recent corrections. */

import { annotations } from '../../../api/names.ts';
import type { Clock, KubeEvent, OwnerReference } from '../../../engine/types.ts';
import { RegistrationFailure } from '../failure.ts';
import type { ClientProvider, DesiredClient, EnsuredClient, EnsureSteps } from '../provider.ts';
import type { SecretContent, Secrets, WriteMode } from '../secrets.ts';
import { createExpiryKeeper } from './expiry.ts';
import { deliveryMs, rotationNeed } from './rotation.ts';

export interface KeeperOptions {
  readonly secrets: Secrets;
  readonly clock: Clock;
  readonly newSecret: () => string;
  /** Reserves the realm's next turn for a scheduled rotation, as a monotonic time. */
  readonly reserveRotation: () => number;
  readonly emit: (event: KubeEvent) => void;
  /** The Secret has got other values. */
  readonly onNewSecret: () => void;
}

export interface Attempt {
  readonly desired: DesiredClient;
  readonly namespace: string;
  readonly owners: readonly OwnerReference[];
  readonly secretDays: number;
  /** The status says that the client exists. */
  readonly wasRegistered: boolean;
  /** A new value ends the wait that follows too many corrections. */
  readonly checkRequest: string;
  /** See `EnsureSteps`. */
  readonly isSuspect: boolean;
  /** The secret that the pods have, if it is known. A new client gets it, so that they go on working. */
  readonly podsSecret: string | undefined;
  readonly unfitPods: () => readonly string[];
  readonly provider: Pick<ClientProvider, 'ensure' | 'replaceSecret' | 'regenerateSecret'>;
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
  let checkRequest = '';
  let turnMs: number | undefined;
  let rotation: { readonly from: string; readonly next: string; readonly dueMs: number } | undefined;
  const keepFromExpiring = createExpiryKeeper(clock, emit);

  /** Resolves to the maker of a Secret that is not ours. */
  async function write(content: SecretContent, mode: WriteMode): Promise<string | undefined> {
    const { maker, isChanged } = await secrets.write(content, mode);
    if (isChanged) options.onNewSecret();
    return maker;
  }

  function refuseFight(fields: readonly string[]): void {
    corrections = corrections.filter((atMs) => clock.monotonicMs() - atMs < hourMs);
    if (corrections.length < mostCorrections) return;
    const message = `Somebody keeps changing ${fields.join(', ')}, which the operator put back ${mostCorrections} times within an hour. It now waits: stop the other tool from managing this client. A new value of the annotation ${annotations.checkClient} ends the wait.`;
    throw new RegistrationFailure('ClientConflict', message);
  }

  async function ensure(attempt: Attempt) {
    const { desired, namespace, owners, wasRegistered, provider } = attempt;
    if (attempt.checkRequest !== checkRequest) [checkRequest, corrections] = [attempt.checkRequest, []];
    const text = JSON.stringify(desired);
    const isUnchanged = done === undefined ? wasRegistered : done === text;
    let maker: string | undefined;
    let corrected: readonly string[] | undefined;
    const steps: EnsureSteps = {
      isExpected: done !== undefined || wasRegistered,
      isSuspect: attempt.isSuspect,
      newSecret: () => attempt.podsSecret ?? newSecret(),
      deliver: async (credentials, isNew) => {
        // Somebody has regenerated the secret. If that is because the Secret leaked, the next one has leaked with it.
        if (![rotation?.from, rotation?.next].includes(credentials.secret)) rotation = undefined;
        const content = { ...credentials, namespace, owners, nextSecret: rotation?.next };
        maker = await write(content, isNew ? 'new' : 'keep');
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

  async function rotate(attempt: Attempt, client: EnsuredClient, maker: string | undefined): Promise<Kept> {
    const { desired, namespace, owners, provider } = attempt;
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
      if (next !== undefined) await write({ namespace, owners, clientId, secret: current }, 'take');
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
      await write({ namespace, owners, clientId, secret: secret.value, nextSecret: next }, 'take');
      rotation = { from: secret.value, next, dueMs: clock.monotonicMs() + deliveryMs };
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
  }

  return async (attempt) => {
    const { desired, namespace, owners, provider } = attempt;
    const { client, maker } = await ensure(attempt);
    const { clientId, secret, expiry } = client;
    const { regenerateSecret } = provider;
    if (secret === undefined || expiry === undefined || regenerateSecret === undefined)
      return rotate(attempt, client, maker);
    const isHandedOver = ![secret.request, ''].includes(desired.rotationRequest);
    const { isRenewed, note, afterMs } = await keepFromExpiring({
      clientId,
      expiry,
      maker: isHandedOver ? undefined : maker,
      renew: async (isExpired) => {
        // First, so that the next attempt may write the Secret if this one is cut short.
        if (maker !== undefined) await write({ namespace, owners, clientId, secret: secret.value }, 'take');
        await write({ namespace, owners, clientId, secret: await regenerateSecret(client, !isExpired) }, 'take');
      },
    });
    // The next attempt reads the new secret and its date.
    if (isRenewed) return { client, afterMs: 0 };
    const kept = await rotate(
      attempt,
      note === undefined ? client : { ...client, notes: [...client.notes, note] },
      maker,
    );
    return { ...kept, afterMs: Math.min(kept.afterMs ?? Infinity, afterMs ?? hourMs) };
  };
}
