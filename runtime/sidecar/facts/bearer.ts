/**
 * Extracts the user and the client from a token's claims, for audit lines and spans. No other claim is ever recorded.
 */

import { sha256Hex } from '../../encoding/digest.ts';
import type { Json, JsonObject } from '../../encoding/strict-json.ts';
import type { Bearer } from '../decision.ts';
import { cleanText, copyOf } from './text.ts';

/** This runs once for each token, because the callers cache the result. */
export function bearerOf(claims: JsonObject): Bearer {
  const client = textOf(claims['azp']) ?? textOf(claims['client_id']);
  const id = textOf(claims['sub']);
  const name = textOf(claims['preferred_username']) ?? id;
  if (name === undefined || isClientsOwn(claims)) return { user: undefined, client };
  const hash = sha256Hex(JSON.stringify([claims['iss'], claims['sub'] ?? name])).slice(0, 16);
  return { user: { name, id: id ?? '', hash }, client };
}

/**
 * Returns whether a client got the token for itself and not for a user. By RFC 9068, section 2.2, `sub` is then the
 * client. Keycloak instead uses a user named `service-account-CLIENT`. A person could choose that name too, but a
 * person's tokens have a session (`sid`).
 */
function isClientsOwn({ sub, azp, client_id: clientId, preferred_username: name, sid }: JsonObject): boolean {
  const client = azp ?? clientId;
  if (typeof client !== 'string') return false;
  return sub === client || (sid === undefined && name === `service-account-${client.toLowerCase()}`);
}

function textOf(claim: Json | undefined): string | undefined {
  const text = typeof claim === 'string' ? cleanText(claim) : '';
  return text === '' ? undefined : copyOf(text);
}
