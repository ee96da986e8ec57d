/**
 * Builds the payload that a card's signature covers. Signers differ in which empty or default values they drop before
 * signing, so there are four forms, called profiles.
 */

import { canonicalJson } from '../encoding/canonical-json.ts';
import { goJson } from '../encoding/go-json.ts';
import type { Json, JsonObject } from '../encoding/strict-json.ts';
import { withoutEmpties, withoutGoEmpties } from './empties.ts';
import { createOmissions, type Omissions } from './omissions.ts';
import { withoutDefaults } from './proto-defaults.ts';

/** The profiles, in the order in which the verifier tries them. */
export const profiles = ['jcs', 'jcs-spec', 'jcs-clean', 'go-clean'] as const;
export type Profile = (typeof profiles)[number];

export interface Payload {
  readonly profile: Profile;
  readonly text: string;
  /** The text as it appears in the signing input: UTF-8, then base64url. */
  readonly encoded: string;
  /** The JSON value from which the text was written. The signature covers exactly this value. */
  readonly tree: JsonObject;
  /**
   * JSON pointers to the members of the card that `tree` omits. There are at most 64, of at most 1,024 characters each.
   */
  readonly unsigned: readonly string[];
}

interface Form {
  readonly reduce: (card: JsonObject, omissions: Omissions) => JsonObject;
  readonly write: (tree: JsonObject) => string;
}

const forms: Readonly<Record<Profile, Form>> = {
  jcs: { reduce: (card) => card, write: canonicalJson },
  'jcs-spec': { reduce: withoutDefaults, write: canonicalJson },
  'jcs-clean': { reduce: withoutEmpties, write: canonicalJson },
  'go-clean': { reduce: withoutGoEmpties, write: goJson },
};

/** Yields the distinct payloads lazily. Throws `TypeError` if the card has no canonical JSON, which cannot happen after `readCard`. */
export function* payloadsOf(card: JsonObject, which: 'all' | 'jcs'): Generator<Payload, undefined> {
  const seen = new Set<string>();
  for (const profile of which === 'jcs' ? profiles.slice(0, 1) : profiles) {
    const payload = payloadOf(card, profile);
    if (seen.has(payload.text)) continue;
    seen.add(payload.text);
    yield payload;
  }
  return undefined;
}

/** Builds the payload of one profile. Throws `TypeError` if the card has no canonical JSON. */
export function payloadOf(card: JsonObject, profile: Profile): Payload {
  const { reduce, write } = forms[profile];
  const omissions = createOmissions();
  const tree = reduce(withoutSignatures(card), omissions);
  const text = write(tree);
  return { profile, text, encoded: Buffer.from(text).toString('base64url'), tree, unsigned: omissions.pointers() };
}

/** Removes `signatures` from the top level only. Nested members of that name are part of the payload. */
function withoutSignatures(card: JsonObject): JsonObject {
  const { signatures: _, ...rest } = card;
  return rest as Record<string, Json>;
}
