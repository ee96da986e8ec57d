/** Compares the issuer's clock with the pod's, from the answers that the pod gets anyway. */

import { member } from '../../encoding/json.ts';
import { parseStrictJson } from '../../encoding/strict-json.ts';
import { unverifiedClaims } from '../../oauth/bearer.ts';
import type { IdpAnswer, IdpClient } from '../../oauth/fetch.ts';
import type { Clock } from '../../process/clock.ts';

export interface ClockSkew {
  /** The same client, whose answers from `url` are looked at. */
  watched(client: IdpClient, url: string): IdpClient;
  /** The issuer's clock less the pod's, in whole seconds. Undefined until an answer has told the time. */
  readonly ms: () => number | undefined;
}

export function createClockSkew(clock: Clock): ClockSkew {
  let skewMs: number | undefined;
  return {
    ms: () => skewMs,
    watched: (client, url) => ({
      close: () => client.close(),
      ask: async (request) => {
        const askedMs = clock.now().getTime();
        const answer = await client.ask(request);
        const toldMs = request.url === url && answer.kind === 'answer' ? timeOf(answer) : undefined;
        if (toldMs !== undefined) skewMs = leastSkew(toldMs, askedMs, clock.now().getTime());
        return answer;
      },
    }),
  };
}

/** Keycloak sends no `Date`, but a token says when it was made. */
function timeOf({ dateMs, body }: IdpAnswer): number | undefined {
  if (dateMs !== undefined) return dateMs;
  const parsed = parseStrictJson(body, { bytes: 65_536, depth: 8 });
  const token = 'value' in parsed ? member(parsed.value, 'access_token') : undefined;
  const issuedAt = typeof token === 'string' ? unverifiedClaims(token)?.['iat'] : undefined;
  return typeof issuedAt === 'number' ? issuedAt * 1000 : undefined;
}

/** The issuer read its clock between question and answer, so a slow answer is no skew. */
function leastSkew(toldMs: number, askedMs: number, answeredMs: number): number {
  const second = (ms: number): number => Math.floor(ms / 1000) * 1000;
  const told = second(toldMs);
  return told - Math.min(Math.max(told, second(askedMs)), second(answeredMs));
}
