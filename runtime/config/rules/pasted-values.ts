/**
 * Detects values that are valid but look like mistakes, mostly from copy and paste. They cause warnings and not errors,
 * because stored objects may already contain them.
 */

import { stringsOf } from '../overlay.ts';
import { providerOf } from '../providers.ts';
import { anyBlank } from '../yaml-errors.ts';
import { lowMemory } from './low-memory.ts';

/** Returns one warning for each suspicious value. Each warning starts with the value's path. */
export function pastedValues(value: unknown, path = ''): readonly string[] {
  const strings = stringsOf(value, path);
  // With a provider that has no realms, the URL is the issuer's and may have any path.
  const isIssuerUrl = (url: string) =>
    strings.some(
      ([at, provider]) => at === url.replace(/(keycloak\.)?url$/, 'provider') && !providerOf({ provider }).hasRealms,
    );
  return strings.flatMap(([at, text]) => {
    const problem = problemIn(text, /(identity|keycloak)\.url$/.test(at) && !isIssuerUrl(at)) ?? lowMemory(at, text);
    return problem === undefined ? [] : [`${at}: ${problem}`];
  });
}

function problemIn(text: string, isKeycloakUrl: boolean): string | undefined {
  if (/^[“”„‘’«].*[“”‘’»]$/.test(text))
    return 'its curly quotes are part of the value; remove them, or type straight ones';
  const [hidden] = anyBlank.exec(text) ?? [];
  if (hidden !== undefined) {
    const code = hidden.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0');
    return `it holds the invisible character U+${code}; type the value again`;
  }
  const hasRealm = isKeycloakUrl && /\/realms\/[^/]+\/?$/.test(text);
  return hasRealm
    ? 'it ends in a realm, but /realms/REALM is appended automatically; use the base URL of Keycloak'
    : undefined;
}
