/**
 * Forwards a fleet API request from a standby replica to the leader, because only the leader receives the sidecars'
 * reports.
 */

import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { Agent, get } from 'node:https';
import { buffer } from 'node:stream/consumers';
import type { FleetError } from '../api/fleet.ts';
import { fleet } from '../api/fleet-access.ts';
import { kinds } from '../api/kinds.ts';
import { annotations } from '../api/names.ts';
import type { SiteAnswer, SiteRequest } from '../engine/admission/site.ts';
import type { Clock, LiveReader, ObjectKey } from '../engine/types.ts';
import { createMemo } from './memo.ts';

export interface ForwardOptions {
  readonly live: LiveReader;
  readonly lease: ObjectKey;
  /** The host name in the serving certificate, which is the same for every replica. */
  readonly host: string;
  /** Returns the CA of that certificate, as PEM. */
  readonly authority: () => string | undefined;
  readonly clock: Clock;
}

/** Marks a forwarded request, so that it is never forwarded twice. */
const forwardedHeader = 'x-rossoctl-passed-on';
const forwardedHeaders = [fleet.tokenHeader, 'accept-encoding', 'if-none-match'];
const hopHeaders = new Set(['connection', 'keep-alive', 'transfer-encoding', 'content-length', 'date']);
const deadlineMs = 12_000;

const leaderless: FleetError = {
  error: 'unavailable',
  message:
    'The operator has no known leader. An election normally takes a few seconds. If this continues, run: rossoctl doctor',
};

/**
 * The leader's certificate is verified before the token is sent, because the address in the Lease may be stale and
 * belong to another pod.
 */
export function createForwarder({ live, lease, host, authority, clock }: ForwardOptions) {
  const agent = new Agent({ keepAlive: true, timeout: 30_000 });
  const addresses = createMemo<URL | null>(clock, 1_000);
  const findLeader = async () => {
    const { metadata, spec } = (await live.get(kinds.lease, lease)) ?? {};
    const address = metadata?.annotations?.[annotations.address];
    return spec?.holderIdentity && address ? URL.parse(`https://${address}`) : null;
  };
  return async ({ url: path, headers: given }: SiteRequest): Promise<SiteAnswer | FleetError> => {
    const [leader, ca] = [forwardedHeader in given ? null : await addresses.get('', findLeader), authority()];
    if (leader === null || ca === undefined) return leaderless;
    const headers = Object.fromEntries(
      forwardedHeaders.flatMap((name) => (name in given ? [[name, given[name]]] : [])),
    );
    const signal = AbortSignal.timeout(deadlineMs);
    try {
      const request = get(leader, {
        path,
        agent,
        ca,
        servername: host,
        signal,
        headers: { ...headers, [forwardedHeader]: '1' },
      });
      const [response] = (await once(
        request.on('error', () => {}),
        'response',
      )) as [IncomingMessage];
      const body = await buffer(response);
      const own = Object.entries(response.headers).filter(([name]) => !hopHeaders.has(name));
      return { status: response.statusCode ?? 502, headers: Object.fromEntries(own), body };
    } catch (error) {
      const message = `This replica cannot reach the operator's leader at ${leader.host}: ${String(error)}. If this continues, allow the operator's pods to reach each other's webhook port.`;
      return { error: 'unavailable', message };
    }
  };
}
