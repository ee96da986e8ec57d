/**
 * One attempt to bring a client and the workload's Secret up to date. It creates or corrects the client, renews a secret that is
 * about to expire, and takes the next step of a rotation. `expiry.ts` and `rotation.ts` make the decisions for the last two.
 */

import { annotations } from '../../../api/names.ts';
import { RegistrationFailure } from '../failure.ts';
import type { ClientProvider, DesiredClient, EnsuredClient, Listing } from '../provider.ts';
import type { Registration } from '../registration.ts';
import type { SecretContent, WriteMode } from '../secrets.ts';
import type { RealmContext } from './context.ts';
import type { ClientEntry } from './entry.ts';
import { expiryStep } from './expiry.ts';
import { deliveryMs, nextStep, type RotationFacts, slotSpacingMs, stagedNote } from './rotation.ts';

/** Apart from `realm` and `entry`, these values are fixed when the attempt starts. */
export interface Attempt {
  readonly realm: RealmContext;
  readonly entry: ClientEntry;
  readonly provider: ClientProvider;
  readonly listing: Listing | undefined;
  readonly desired: DesiredClient;
  /** The registrations that share the client. */
  readonly registrations: readonly Registration[];
  readonly isSuspect: boolean;
}

export interface Synced {
  readonly client: EnsuredClient;
  /** The delay before the next attempt, if it must come before the next resync. */
  readonly afterMs?: number | undefined;
}

const hourMs = 3_600_000;
const maxCorrectionsPerHour = 3;
const action = 'RegisterClient';

/** Throws if the attempt fails. `failureOf` explains the error. */
export async function syncClient(attempt: Attempt): Promise<Synced> {
  const { realm, entry, provider, desired } = attempt;
  const { client, maker } = await ensureClient(attempt);
  const { clientId, secret, expiry } = client;
  if (secret === undefined || expiry === undefined || provider.regenerateSecret === undefined)
    return rotateSecret(attempt, client, maker);

  // A new request for a rotation allows the operator to take over a Secret that somebody else created.
  const isHandedOver = ![secret.request, ''].includes(desired.rotationRequest);
  const step = expiryStep({
    clientId,
    expiry,
    nowMs: realm.clock.now().getTime(),
    cooldownLeftMs: entry.noRenewalBeforeMs - realm.clock.monotonicMs(),
    maker: isHandedOver ? undefined : maker,
  });
  if (step.kind === 'fail') throw new RegistrationFailure('SecretExpired', step.message);
  if (step.kind === 'wait') {
    const synced = await rotateSecret(attempt, withNote(client, step.note), maker);
    return { ...synced, afterMs: Math.min(synced.afterMs ?? Infinity, step.afterMs) };
  }
  // Take the Secret over first, so that the next attempt may write it if this one is interrupted.
  if (maker !== undefined) await writeSecret(attempt, { clientId, secret: secret.value }, 'take');
  await writeSecret(attempt, { clientId, secret: await provider.regenerateSecret(client, !step.isExpired) }, 'take');
  entry.noRenewalBeforeMs = realm.clock.monotonicMs() + step.cooldownMs;
  entry.events.push(step.event);
  // The next attempt reads the new secret and its expiry date.
  return { client, afterMs: 0 };
}

/** Creates, adopts or corrects the client. `maker` is the field manager that created the Secret, if the operator did not. */
async function ensureClient(attempt: Attempt): Promise<{ client: EnsuredClient; maker: string | undefined }> {
  const { realm, entry, desired, registrations } = attempt;
  const checkRequest = registrations.map((each) => each.checkRequest).join();
  if (checkRequest !== entry.checkRequest) entry.correctionsAtMs = [];
  entry.checkRequest = checkRequest;
  const wasRegistered = registrations.some((each) => each.wasRegistered);
  const desiredText = JSON.stringify(desired);
  // If we want the same as last time, then somebody else has caused any difference.
  const isDesiredSame = entry.appliedClient === undefined ? wasRegistered : entry.appliedClient === desiredText;
  let maker: string | undefined;
  let corrected: readonly string[] | undefined;
  const client = await (attempt.listing ?? attempt.provider).ensure(desired, {
    isExpected: entry.appliedClient !== undefined || wasRegistered,
    isSuspect: attempt.isSuspect,
    newSecret: () => entry.podsSecret ?? realm.newSecret(),
    deliver: async (credentials, isNew) => {
      restartRotationIfRegenerated(entry, credentials.secret);
      maker = await writeSecret(attempt, { ...credentials, nextSecret: stagedSecret(entry) }, isNew ? 'new' : 'keep');
    },
    correcting: (fields) => {
      if (!isDesiredSame) return;
      if (fields.length > 0) limitCorrections(attempt, fields);
      corrected = fields;
    },
  });
  entry.appliedClient = desiredText;
  if (corrected !== undefined) {
    entry.correctionsAtMs = [...entry.correctionsAtMs, realm.clock.monotonicMs()];
    const note =
      corrected.length === 0
        ? `Client ${client.clientId} was gone. The operator created it again, without what people had added.`
        : `Somebody had changed client ${client.clientId}. The operator put back: ${corrected.join(', ')}.`;
    entry.events.push({ type: 'Normal', reason: 'ClientCorrected', action, note });
  }
  return { client, maker };
}

/** Throws after too many corrections, so that the operator and another tool do not overwrite each other without end. */
function limitCorrections({ realm, entry }: Attempt, fields: readonly string[]): void {
  entry.correctionsAtMs = entry.correctionsAtMs.filter((atMs) => realm.clock.monotonicMs() - atMs < hourMs);
  if (entry.correctionsAtMs.length < maxCorrectionsPerHour) return;
  const message = `Somebody keeps changing ${fields.join(', ')}, which the operator put back ${maxCorrectionsPerHour} times within an hour. The operator has paused its corrections. Stop the other tool from managing this client, then set the annotation ${annotations.checkClient} to a new value.`;
  throw new RegistrationFailure('ClientConflict', message);
}

/** An administrator may have regenerated the secret because the workload's Secret leaked. The staged secret has then leaked too. */
function restartRotationIfRegenerated(entry: ClientEntry, providerSecret: string): void {
  const { rotation } = entry;
  if (rotation.phase === 'staged' && ![rotation.current, rotation.next].includes(providerSecret))
    entry.rotation = { phase: 'waiting', slotMs: -Infinity };
}

async function rotateSecret(attempt: Attempt, client: EnsuredClient, maker: string | undefined): Promise<Synced> {
  const { realm, entry, provider, registrations } = attempt;
  const { clientId, secret } = client;
  if (secret === undefined || provider.replaceSecret === undefined) return { client };
  const facts: RotationFacts = {
    secret,
    request: attempt.desired.rotationRequest,
    secretDays: registrations[0]?.secretDays ?? 0,
    nowMs: realm.clock.now().getTime(),
    monotonicMs: realm.clock.monotonicMs(),
    maker,
    unfitPods: () => registrations.flatMap(realm.unfitPods),
  };
  const step = nextStep(entry.rotation, facts);
  if (step.kind === 'reserve-slot') {
    realm.lastRotationSlotMs = Math.max(facts.monotonicMs, realm.lastRotationSlotMs + slotSpacingMs);
    entry.rotation = { phase: 'waiting', slotMs: realm.lastRotationSlotMs };
    return rotateSecret(attempt, client, maker);
  }
  if (step.kind === 'stage') {
    const next = realm.newSecret();
    await writeSecret(attempt, { clientId, secret: secret.value, nextSecret: next }, 'take');
    const switchAtMs = realm.clock.monotonicMs() + deliveryMs;
    entry.rotation = { phase: 'staged', current: secret.value, next, switchAtMs };
    return { client: withNote(client, stagedNote), afterMs: switchAtMs - facts.monotonicMs };
  }
  if (step.kind === 'switch') {
    await provider.replaceSecret(client, step.next, facts.request);
    await endRotation(attempt, clientId, step.next);
    return { client: { ...client, secret: { value: step.next, sinceMs: facts.nowMs, request: facts.request } } };
  }
  if (step.kind === 'stop') await endRotation(attempt, clientId, secret.value);
  return { client: withNote(client, step.note), afterMs: step.afterMs };
}

/**
 * Leaves only the provider's secret in the workload's Secret. The rotation has succeeded if that is the staged secret, which also
 * covers a switch whose response was lost.
 */
async function endRotation(attempt: Attempt, clientId: string, providerSecret: string): Promise<void> {
  const { entry } = attempt;
  const staged = stagedSecret(entry);
  entry.rotation = { phase: 'idle' };
  if (staged === providerSecret)
    entry.events.push({
      type: 'Normal',
      reason: 'SecretRotated',
      action,
      note: `Client ${clientId} has a new secret.`,
    });
  // The mode `keep` would skip a write that only removes a key.
  if (staged !== undefined) await writeSecret(attempt, { clientId, secret: providerSecret }, 'take');
}

/** Resolves to the field manager that created the Secret, if the operator did not. */
async function writeSecret(
  { realm, entry, registrations }: Attempt,
  values: Pick<SecretContent, 'clientId' | 'secret' | 'nextSecret'>,
  mode: WriteMode,
): Promise<string | undefined> {
  const owners = registrations.map(({ workload }) => workload);
  const { maker, isChanged } = await realm.secrets.write({ ...values, namespace: entry.namespace, owners }, mode);
  entry.isSecretNew ||= isChanged;
  return maker;
}

function stagedSecret({ rotation }: ClientEntry): string | undefined {
  return rotation.phase === 'staged' ? rotation.next : undefined;
}

function withNote(client: EnsuredClient, note: string | undefined): EnsuredClient {
  return note === undefined ? client : { ...client, notes: [...client.notes, note] };
}
