/** Turns an identity provider's error response into one short line, with secrets and tokens redacted. */

import { isObject } from '../encoding/json.ts';
import { plainText } from '../encoding/plain-text.ts';
import { type Json, parseStrictJson } from '../encoding/strict-json.ts';
import type { IdpAnswer } from './fetch.ts';

const limits = { bytes: 262_144, depth: 8 };
const maxLength = 300;
const redacted = '[redacted]';

/** Matches a JWT, even a truncated one, and any word as long as a key. */
const secretLooking = /\beyJ[\w.-]+|\w{32,}/g;

/**
 * Returns a line such as `400 invalid_request: Client session not found in user session`. It may name users and
 * sessions, so it must not be sent to an agent's callers. Each dot-separated part of the `secrets` is redacted.
 */
export function redactedError({ status, body }: IdpAnswer, secrets: readonly string[]): string {
  const parsed = parseStrictJson(body, limits);
  const said = 'value' in parsed && isObject(parsed.value) ? parsed.value : {};
  // Keycloak's admin API uses `errorMessage`.
  const sentence = textOf(said['error_description']) || textOf(said['errorMessage']);
  const words = [textOf(said['error']), sentence].filter((text) => text !== '').join(': ');
  const parts = secrets.flatMap((secret) => secret.split('.')).filter((part) => part !== '');
  const clean = parts
    .reduce((text, part) => text.replaceAll(part, redacted), words)
    .replaceAll(secretLooking, redacted);
  return plainText(`${status} ${clean}`, maxLength);
}

function textOf(value: Json | undefined): string {
  return typeof value === 'string' ? plainText(value, limits.bytes) : '';
}
