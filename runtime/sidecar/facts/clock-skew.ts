/**
 * Measures how far the issuer's clock is from the pod's. It sends no requests of its own, but reads the time from the
 * responses to key and token requests.
 */

import { member } from '../../encoding/json.ts';
import { parseStrictJson } from '../../encoding/strict-json.ts';
import { unverifiedClaims } from '../../oauth/bearer.ts';
import type { IdpAnswer, IdpClient } from '../../oauth/fetch.ts';
import type { Clock } from '../../process/clock.ts';
import { type ClockOffset, offsetOf } from '../../process/clock-offset.ts';

export interface ClockSkew {
  /** Wraps `client` so that each response from `url` updates the measurement. */
  watched(client: IdpClient, url: string): IdpClient;
  /**
   * Returns how far the issuer's clock is ahead of the pod's, in milliseconds rounded to whole seconds. Undefined until
   * a response has stated the time.
   */
  readonly ms: () => number | undefined;
}

export function createClockSkew(clock: Clock): ClockSkew {
  let skewMs: number | undefined;
  return {
    ms: () => skewMs,
    watched: (client, url) => ({
      close: () => client.close(),
      ask: async (request) => {
        const asked = clock.now();
        const answer = await client.ask(request);
        const toldMs = request.url === url && answer.kind === 'answer' ? timeOf(answer) : undefined;
        const offset = offsetOf(toldMs, asked, clock.now());
        if (offset !== undefined) skewMs = smallestSkewMs(offset);
        return answer;
      },
    }),
  };
}

/** Keycloak sends no `Date` header, so the fallback is the `iat` claim of the token in the response. */
function timeOf({ dateMs, body }: IdpAnswer): number | undefined {
  if (dateMs !== undefined) return dateMs;
  const parsed = parseStrictJson(body, { bytes: 65_536, depth: 8 });
  const token = 'value' in parsed ? member(parsed.value, 'access_token') : undefined;
  const issuedAt = typeof token === 'string' ? unverifiedClaims(token)?.['iat'] : undefined;
  return typeof issuedAt === 'number' ? Math.floor(issuedAt) * 1000 : undefined;
}

/** Returns the smallest difference between the whole seconds of the two clocks that the offset allows. */
function smallestSkewMs({ minMs, maxMs }: ClockOffset): number {
  const aheadSeconds = Math.max(0, Math.ceil(minMs / 1000));
  const behindSeconds = Math.max(0, 1 - Math.ceil(maxMs / 1000));
  return (aheadSeconds - behindSeconds) * 1000;
}
