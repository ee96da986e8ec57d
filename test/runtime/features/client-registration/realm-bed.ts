/** A realm on a fake clock, with an identity provider and Secrets in memory. */

import type { ClientProvider, EnsuredClient } from '../../../../runtime/features/client-registration/provider.ts';
import { createRealm } from '../../../../runtime/features/client-registration/realm/realm.ts';
import type { Secrets } from '../../../../runtime/features/client-registration/secrets.ts';
import { type FakeClock, fakeClock } from '../../../support/fake-clock.ts';
import { clientOf, logOfLevels, registrar } from './fixtures.ts';

export const resyncMs = 600_000;

/** The state outside the realm, which tests read and change. */
export interface World {
  readonly clients: Map<string, EnsuredClient>;
  /** Every change of a client or a Secret, in order. */
  readonly writes: string[];
  /** Every listing, and every look-up of one client. */
  readonly reads: string[];
  readonly woken: string[];
  readonly logLevels: string[];
  /** Returns the error that an operation throws for an identity, if any. */
  errorOf?: ((operation: string, identity: string) => Error | undefined) | undefined;
  /** The fields that the provider finds changed on each client. */
  drift: readonly string[];
  /** The field manager of the Secrets, until the operator takes them over. */
  maker?: string | undefined;
  unfitPods: readonly string[];
  hasNewCredentials: boolean;
}

function providerIn(world: World, clock: FakeClock): ClientProvider {
  const { clients, writes, reads } = world;
  const failIfAsked = (operation: string, identity = ''): void => {
    const error = world.errorOf?.(operation, identity);
    if (error !== undefined) throw error;
  };
  const secretOf = (value: string, request: string) => ({ value, request, sinceMs: clock.now().getTime() });
  const ensure: ClientProvider['ensure'] = async ({ identity, audiences, rotationRequest }, steps) => {
    failIfAsked('ensure', identity);
    const live = clients.get(identity);
    if (live === undefined && steps.isExpected) steps.correcting([]);
    const secret = live?.secret ?? secretOf(steps.newSecret(), rotationRequest);
    await steps.deliver({ clientId: identity, secret: secret.value }, live === undefined);
    if (world.drift.length > 0) steps.correcting(world.drift);
    if (live?.audiences?.join() !== audiences.join()) writes.push(`client ${identity} [${audiences.join()}]`);
    const client = { ...clientOf(identity), ...live, audiences, secret, notes: [] };
    clients.set(identity, client);
    return client;
  };
  return {
    explain: () => ({ scope: 'client', reason: 'ClientRefused', next: '' }),
    list: async () => {
      reads.push('list');
      failIfAsked('list');
      return { issuer: 'issuer', clients: [...clients.values()], audiences: [], requests: 1, ensure };
    },
    ensure: (desired, steps) => {
      reads.push(`${desired.identity}${steps.isSuspect ? ' closely' : ''}`);
      return ensure(desired, steps);
    },
    replaceSecret: async (client, value, request) => {
      writes.push(`replace ${value}`);
      clients.set(client.identity, { ...client, secret: secretOf(value, request) });
      failIfAsked('replaced');
    },
    regenerateSecret: async (client, keepsOld) => {
      writes.push(keepsOld ? 'regenerate' : 'regenerate and revoke');
      clients.set(client.identity, { ...client, expiry: undefined, secret: secretOf('generated', '') });
      return 'generated';
    },
    revoke: async ({ identity }, audiences) => void writes.push(`revoke ${identity} [${audiences.join()}]`),
    remove: async ({ identity }) => void (clients.delete(identity) && writes.push(`remove ${identity}`)),
  };
}

function secretsIn(world: World): Secrets {
  const stored = new Map<string, string>();
  return {
    write: async ({ clientId, secret, nextSecret }, mode) => {
      if (mode === 'take') world.maker = undefined;
      if (world.maker !== undefined) return { maker: world.maker, isChanged: false };
      const text = nextSecret === undefined ? secret : `${secret}+${nextSecret}`;
      const isChanged = stored.get(clientId) !== text;
      stored.set(clientId, text);
      if (isChanged) world.writes.push(`Secret ${text}`);
      return { isChanged };
    },
    remove: async () => {},
  };
}

/** New secrets are `s1`, `s2` and so on. Delays have no jitter. */
export function realmBed() {
  const clock = fakeClock();
  const lists = { writes: [], reads: [], woken: [], logLevels: [], drift: [], unfitPods: [] };
  const world: World = { ...lists, clients: new Map(), hasNewCredentials: false };
  const provider = providerIn(world, clock);
  let secretCount = 0;
  const realm = createRealm(
    { registrar, provider, hasNewCredentials: async () => world.hasNewCredentials, close: () => {} },
    {
      secrets: secretsIn(world),
      releases: { isReleased: () => true, release: async () => true },
      newSecret: () => `s${(secretCount += 1)}`,
      unfitPods: () => world.unfitPods,
      wake: ({ name }) => void world.woken.push(name),
      requestsAtOnce: 1,
      resyncMs,
      removalMs: resyncMs,
      random: () => 0,
      clock,
      log: logOfLevels(world.logLevels),
    },
  );
  /** Advances the clock second by second, and lets all work finish at each step. Returns the writes since the last call. */
  async function pass(ms = 0): Promise<readonly string[]> {
    await new Promise(setImmediate);
    for (let leftMs = ms; leftMs > 0; leftMs -= 1_000) {
      await clock.advance(Math.min(leftMs, 1_000));
      await new Promise(setImmediate);
    }
    return world.writes.splice(0);
  }
  return { realm, world, clock, pass };
}
