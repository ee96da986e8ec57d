/**
 * Implements `ClientProvider` with dynamic client registration (RFC 7591). If the provider also offers client
 * management (RFC 7592), the operator reads, corrects and deletes its clients too.
 */

import type { Registrar } from '../../../config/registrars.ts';
import type { Json } from '../../../encoding/strict-json.ts';
import { ProviderError, type Send } from '../../../oauth/admin-session.ts';
import { RegistrationFailure } from '../failure.ts';
import type { OperatorAccount } from '../operator-account.ts';
import type { ClientProvider, DesiredClient, EnsuredClient, EnsureSteps, OwnClient } from '../provider.ts';
import {
  driftOf,
  type IssuedClient,
  isRenewalDue,
  issuedClient,
  statedMetadata,
  statedPart,
  textIn,
  updateOf,
} from './client-information.ts';
import { createEndpoints, hasStatus } from './endpoints.ts';
import { explainOidcError } from './errors.ts';
import { clientNotes, obstacles, replacement, unconfirmedNote } from './notes.ts';
import type { ClientRecord, Records } from './records.ts';

export interface DynamicRegistrationOptions extends Pick<OperatorAccount, 'readCredentials'> {
  readonly registrar: Registrar;
  readonly records: Records;
  readonly send: Send;
  readonly now: () => Date;
}

type Registered = ClientRecord & { readonly client: IssuedClient };
/** `obstacle` says why the client could not be checked. */
type Checked = { readonly record: Registered; readonly obstacle?: string };
type Managed = { readonly answer: Json } | { readonly obstacle: string } | 'gone';

const tokenKey = 'initial-access-token.txt';
/**
 * A registration has no idempotency key, so each request without a response may have created a client. This caps how
 * many can.
 */
const maxUnconfirmed = 3;

export function createDynamicRegistration(options: DynamicRegistrationOptions): ClientProvider {
  const { registrar, records } = options;
  const endpoints = createEndpoints(registrar, options.send);
  const nowMs = () => options.now().getTime();

  async function register(record: ClientRecord): Promise<Checked> {
    const { identity, unconfirmed } = record;
    if (unconfirmed >= maxUnconfirmed) {
      const message = `The operator sends no further registration to ${registrar.url}. ${unconfirmedNote(record, records.nameOf(identity))}`;
      throw new RegistrationFailure('ClientUnconfirmed', message);
    }
    const { [tokenKey]: token } = await options.readCredentials(tokenKey).catch(forOneClient);
    // Discovery comes first each time, so that an outage fails here and does not count as an unconfirmed registration.
    const { registrationUrl: uri } = await endpoints.discover();
    await records.claim({ ...record, unconfirmed: unconfirmed + 1 });
    const answer = await endpoints
      .ask('create', { uri, token }, statedMetadata(identity))
      .catch(async (error: unknown) => {
        if (isRefusal(error)) await records.save(record);
        throw error;
      });
    const client = issuedClient(answer, nowMs());
    if (!/^[ -~]{1,255}$/.test(client.id)) {
      throw new RegistrationFailure(
        'ClientRefused',
        `${registrar.url} answers a registration without a usable client_id. Its log may say why.`,
      );
    }
    const next = { ...record, client };
    await records.save(next);
    return { record: next, ...unmanaged(client) };
  }

  function unmanaged(client: IssuedClient): { readonly obstacle: string } | undefined {
    if (client.uri === '' || client.token === '') return { obstacle: obstacles.unsupported };
    return endpoints.isTrusted(client.uri) ? undefined : { obstacle: obstacles.foreign(client) };
  }

  /**
   * Reads or deletes a client. A 401, or a 404 at some providers, can mean either that the client is gone or disabled,
   * or that its registration access token is no longer valid. A login as the client tells the two apart.
   */
  async function manage(operation: 'read' | 'delete', client: IssuedClient): Promise<Managed> {
    try {
      return unmanaged(client) ?? { answer: await endpoints.ask(operation, client) };
    } catch (error) {
      if (hasStatus(error, 403, 405, 501)) return { obstacle: obstacles.unsupported };
      if (!hasStatus(error, 401, 404)) throw error;
      return (await endpoints.isUnknown(client)) ? 'gone' : { obstacle: obstacles.refused };
    }
  }

  async function check(record: Registered, steps: EnsureSteps): Promise<Checked> {
    const found = await manage('read', record.client);
    if (found === 'gone') {
      const message = `${registrar.url} refuses client ${record.client.id}: it is disabled or deleted there, and the operator cannot tell which. Ask the provider’s administrator why. If it is enabled again, the operator notices. ${replacement(records.nameOf(record.identity))}`;
      throw new RegistrationFailure('ClientDisabled', message);
    }
    if ('obstacle' in found) return records.save(record).then(() => ({ ...found, record }));
    const read = await learn(record, found.answer);
    const drift = driftOf(found.answer, read.client);
    if (drift.length > 0) steps.correcting(drift);
    else if (!isRenewalDue(read.client, nowMs())) return { record: read };
    try {
      const answer = await endpoints.ask('update', read.client, updateOf(found.answer, record.identity));
      return { record: await learn({ ...read, client: { ...read.client, accepted: statedPart(answer) } }, answer) };
    } catch (error) {
      // A failed renewal is not an error yet, because the secret works until it expires.
      if (drift.length === 0 && (isRefusal(error) || hasStatus(error, 501))) return { record: read };
      throw error;
    }
  }

  /** Saves the new secret or token that a response may contain. */
  async function learn(record: Registered, answer: Json): Promise<Registered> {
    if (textIn(answer, 'client_id') !== record.client.id) {
      throw new Error(`${registrar.url} does not answer with client ${record.client.id}`);
    }
    const next = { ...record, client: issuedClient(answer, nowMs(), record.client) };
    await records.save(next);
    return next;
  }

  async function ensure(desired: DesiredClient, steps: EnsureSteps): Promise<EnsuredClient> {
    const { identity, workloads, isRetained, logsIn } = desired;
    const name = records.nameOf(identity);
    const known = {
      unconfirmed: 0,
      ...(await records.read(identity)),
      identity,
      workload: workloads[0] ?? '',
      isRetained,
    };
    const { record, obstacle } = await (known.client
      ? check({ ...known, client: known.client }, steps)
      : register(known));
    const { client } = record;
    if (logsIn) {
      refuseUnusable(client, nowMs(), name);
      await steps.deliver({ clientId: client.id, secret: client.secret }, known.client === undefined);
    }
    const notes = [
      ...(obstacle === undefined ? [] : [`The operator cannot check or delete it. ${obstacle} ${replacement(name)}`]),
      ...clientNotes(client, desired.rotationRequest),
      ...(record.unconfirmed > 0 ? [unconfirmedNote(record, name)] : []),
    ];
    return { ...ownClient(record), secret: undefined, notes };
  }

  return {
    ensure,
    explain: (error) => explainOidcError(error, registrar),
    list: async () => {
      const { issuer } = await endpoints.discover();
      // The listing has no client metadata, so `ensure` must still read each client. `Infinity` says that listing saves
      // no requests.
      return { issuer, clients: (await records.list()).map(ownClient), audiences: [], requests: Infinity, ensure };
    },
    remove: async ({ identity }) => {
      const record = await records.read(identity);
      if (record === undefined) return undefined;
      const name = records.nameOf(identity);
      const found = record.client === undefined ? 'gone' : await manage('delete', record.client);
      if (found !== 'gone' && 'obstacle' in found) {
        return `The operator cannot delete it. ${found.obstacle} Delete it at the provider, and then Secret ${name}.`;
      }
      await records.save({ ...record, client: undefined });
      return record.unconfirmed > 0 ? unconfirmedNote(record, name) : undefined;
    },
  };
}

/**
 * Only a 4xx proves that the request had no effect. A gateway may return any 5xx after it has forwarded the request.
 */
function isRefusal(error: unknown): boolean {
  return error instanceof ProviderError && Math.floor((error.status ?? 0) / 100) === 4;
}

/**
 * Limits a failure to one client. Existing clients do not need the initial access token, so the realm must not pause.
 */
function forOneClient(error: unknown): never {
  throw error instanceof RegistrationFailure ? new RegistrationFailure(error.reason, error.message) : error;
}

function refuseUnusable({ id, secret, expiresMs }: IssuedClient, nowMs: number, name: string): void {
  if (secret === '') {
    const message = `The provider has registered client ${id} without a secret. Let it allow client_secret_basic. ${replacement(name)}`;
    throw new RegistrationFailure('ClientRefused', message);
  }
  if (expiresMs === 0 || nowMs < expiresMs) return;
  const message = `The secret of client ${id} expired at ${new Date(expiresMs).toISOString()}, and the provider has issued no other. ${replacement(name)}`;
  throw new RegistrationFailure('SecretExpired', message);
}

/** A record that only counts unconfirmed clients has no client ID, so the identity is used in its place. */
function ownClient({ identity, workload, isRetained, client }: ClientRecord): OwnClient {
  return { identity, clientId: client?.id ?? identity, workload, isRetained, audiences: undefined };
}
