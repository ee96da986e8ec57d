/**
 * Holds the registrations of one realm, grouped by identity, and the clients that are known to exist there. From both
 * it computes the client that each identity should have, including the audiences that it may be granted.
 */

import { sha256Hex } from '../../../encoding/digest.ts';
import type { DesiredClient, Listing, OwnClient } from '../provider.ts';
import { partsOfPath, type Registration, workloadPath } from '../registration.ts';
import { type Caller, consents } from './consent.ts';

export interface Members {
  /** Like `remove` and `learn`, this returns the identities whose desired client may have changed. */
  add(registration: Registration): readonly string[];
  remove(registration: Registration): readonly string[];
  /** Records a client that now exists. */
  learn(client: OwnClient): readonly string[];
  /** Replaces the known clients with those of a new listing. */
  reset(listing: Listing): void;
  /** Returns the registrations that share an identity, sorted by the name of the AgentRuntime. */
  of(identity: string): readonly Registration[];
  /** Merges the registrations of an identity into one client. Returns undefined if there are none. */
  desired(identity: string): DesiredClient | undefined;
  /** Returns the identities of the clients for which this identity is granted tokens. */
  calleesOf(identity: string): readonly string[];
  /** Returns the known clients that have no registration. */
  unused(): readonly OwnClient[];
  /** For an unused client, returns the audiences that it has although the called workload no longer allows it. */
  revoked(client: OwnClient): readonly string[];
}

export function createMembers(): Members {
  const byIdentity = new Map<string, readonly Registration[]>();
  const byWorkload = new Map<string, Registration>();
  /** For each audience, the identities that request it or have requested it since the last listing. */
  let callersByAudience = new Map<string, Set<string>>();
  /** The known clients, by client ID. */
  let clients = new Map<string, OwnClient>();
  /** The client ID of each identity. */
  let clientIds = new Map<string, string>();
  let platformAudiences: readonly string[] = [];

  const of = (identity: string) => byIdentity.get(identity) ?? [];
  const affectedBy = (identity: string) => [identity, ...(callersByAudience.get(clientIds.get(identity) ?? '') ?? [])];
  const others = ({ identity, key }: Registration) => of(identity).filter((each) => each.key.name !== key.name);

  function noteAudiences({ identity, audiences }: Registration): void {
    for (const audience of audiences)
      callersByAudience.set(audience, (callersByAudience.get(audience) ?? new Set<string>()).add(identity));
  }

  function isGranted(audience: string, identity: string, caller: Caller): boolean {
    if (audience === identity || platformAudiences.includes(audience)) return true;
    const callee = clients.get(audience);
    if (callee === undefined || callee.identity === identity) return callee !== undefined;
    // While a workload moves to another client, its `callers` still apply to its old client.
    const moved = byWorkload.get(callee.workload);
    return consents(byIdentity.get(callee.identity) ?? (moved === undefined ? [] : [moved]), caller);
  }

  const members: Members = {
    of,
    calleesOf: (identity) =>
      (members.desired(identity)?.audiences ?? []).flatMap((id) => clients.get(id)?.identity ?? []),
    unused: () => [...clients.values()].filter(({ identity }) => of(identity).length === 0),
    add: (registration) => {
      const all = [...others(registration), registration].sort((a, b) => (a.key.name < b.key.name ? -1 : 1));
      byIdentity.set(registration.identity, all);
      byWorkload.set(workloadPath(registration), registration);
      noteAudiences(registration);
      return affectedBy(registration.identity);
    },
    remove: (registration) => {
      const rest = others(registration);
      if (rest.length === 0) byIdentity.delete(registration.identity);
      else byIdentity.set(registration.identity, rest);
      const path = workloadPath(registration);
      if (byWorkload.get(path) === registration) byWorkload.delete(path);
      return affectedBy(registration.identity);
    },
    learn: (client) => {
      const isNew = clientIds.get(client.identity) !== client.clientId;
      clients.set(client.clientId, client);
      clientIds.set(client.identity, client.clientId);
      return isNew ? affectedBy(client.identity) : [];
    },
    reset: (listing) => {
      clients = new Map(listing.clients.map((client) => [client.clientId, client]));
      clientIds = new Map(listing.clients.map(({ identity, clientId }) => [identity, clientId]));
      platformAudiences = listing.audiences;
      callersByAudience = new Map();
      for (const registrations of byIdentity.values()) registrations.forEach(noteAudiences);
    },
    desired: (identity) => {
      const all = of(identity);
      const [first] = all;
      if (first === undefined) return undefined;
      const granted = all.flatMap(({ key: { namespace }, workload: { name }, audiences }) =>
        audiences.filter((audience) => isGranted(audience, identity, { namespace, name })),
      );
      const requests = all.map(({ rotationRequest }) => rotationRequest).join('');
      return {
        identity,
        method: first.method,
        spiffeId: first.spiffeId,
        logsIn: all.some(({ logsIn }) => logsIn),
        type: all.some(({ type }) => type === 'agent') ? 'agent' : 'tool',
        hasLongTasks: all.some(({ hasLongTasks }) => hasLongTasks),
        allowsToolLogin: all.every(({ allowsToolLogin }) => allowsToolLogin),
        isRetained: all.some(({ isRetained }) => isRetained),
        workloads: all.map(workloadPath).sort(),
        audiences: [...new Set(granted)].sort(),
        rotationRequest: requests === '' ? '' : sha256Hex(requests).slice(0, 16),
      };
    },
    revoked: ({ identity, workload, audiences = [] }) =>
      audiences.filter((audience) => !isGranted(audience, identity, partsOfPath(workload))),
  };
  return members;
}
