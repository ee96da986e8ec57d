/**
 * The checks `issuer` and `issuer-keys`: fetch the identity provider's discovery document and signing keys, and name
 * the setting that is wrong.
 */

import { type CheckOutcome, failed, ok, unknown, warning } from '../../api/checks.ts';
import { issuerSetting, jwksUrlSetting } from '../../config/injection/sidecar-variables.ts';
import { defaultIssuer, providerOf } from '../../config/providers.ts';
import type { PlatformConfig } from '../../config/schema/platform.ts';
import { member } from '../../encoding/json.ts';
import { plainText } from '../../encoding/plain-text.ts';
import { parseStrictJson } from '../../encoding/strict-json.ts';
import { discoveryUrl } from '../../oauth/discovery.ts';
import { createIdpClient, type IdpAnswer, type NoAnswer } from '../../oauth/fetch.ts';
import { type ClockOffset, offsetOf } from '../../process/clock-offset.ts';
import { readKeySet } from '../../sidecar/inbound/jwks.ts';
import type { ServerCheckInput, Unresolved } from './names.ts';

export interface IssuerFindings {
  readonly discovery: CheckOutcome;
  readonly keys: CheckOutcome;
  readonly time: ClockOffset | undefined;
}

/** The keys are fetched from the URL that sidecars use, and never from a URL that the discovery document names. */
export async function askIssuer({ config, unresolved, clock, timeoutMs }: ServerCheckInput): Promise<IssuerFindings> {
  const { identity } = config;
  const http = createIdpClient({ authorities: identity.ca, userAgent: 'rossoctl-operator' });
  const ask = async (setting: string, url: string) =>
    unresolved.find((each) => each.setting === setting) ?? (await http.ask({ method: 'GET', url, timeoutMs }));
  const documentUrl = discoveryUrl(defaultIssuer(identity));
  const keysUrl = jwksUrlSetting.value(config);
  const keysFrom = identity.jwksUrl === '' ? 'identity.url' : 'identity.jwksUrl';
  const asked = clock.now();
  const [document, keySet] = await Promise.all([ask('identity.url', documentUrl), ask(keysFrom, keysUrl)]);
  const time = 'status' in document ? offsetOf(document.dateMs, asked, clock.now()) : undefined;
  await http.close();
  const discovery = discoveryOf(document, documentUrl, config);
  const keys = keysOf(keySet, keysUrl, keysFrom);
  const isSameServer = new URL(keysUrl).origin === new URL(documentUrl).origin;
  const isSameFault = keys.result === 'failed' && discovery.result === 'failed' && isSameServer && !isServed(document);
  return { discovery, keys: isSameFault ? unknown('Not checked: see issuer.') : keys, time };
}

type Answer = IdpAnswer | NoAnswer | Unresolved;

const isServed = (answer: Answer): boolean => textIn(answer, 'issuer') !== undefined;

function discoveryOf(answer: Answer, url: string, config: PlatformConfig): CheckOutcome {
  const { identity } = config;
  if ('host' in answer) {
    if (!answer.isDefault) return unknown('Not checked: see dns-names.');
    return warning(
      `No identity provider is at the default address: ${answer.host} ${answer.why}. Agents accept no token until you set identity.url, for the platform or for their namespace.`,
    );
  }
  if (answer.kind === 'no-answer') {
    return failed(
      `The identity provider at ${identity.url} ${answer.why}. If it runs, check identity.url, and that the operator's pods may reach it.`,
    );
  }
  const stated = textIn(answer, 'issuer');
  return stated === undefined ? undiscovered(answer, url, config) : compared(stated, config);
}

function undiscovered(answer: IdpAnswer, url: string, { identity }: PlatformConfig): CheckOutcome {
  const { status } = answer;
  if (status >= 500 || status === 429) return failed(`The identity provider answers ${status} at ${url}. See its log.`);
  if (textIn(answer, 'error') === 'Realm does not exist') {
    return failed(
      `Keycloak at ${identity.url} has no realm ${identity.realm}. Correct identity.realm, or create the realm.`,
    );
  }
  const { hasRealms, wording } = providerOf(identity);
  const message = `${url} answers ${status} without a discovery document. ${wording.urlRemedy}`;
  // Sidecars do not read the document. They derive their endpoints from identity.url only if the provider has realms.
  return hasRealms ? failed(message) : warning(message);
}

function compared(stated: string, config: PlatformConfig): CheckOutcome {
  const wanted = issuerSetting.value(config);
  if (stated === wanted) return ok(`The identity provider answers as ${wanted}.`);
  const named = plainText(stated, 300);
  const said = `The identity provider calls itself ${named}, but agents accept only tokens of ${wanted}.`;
  // Without a fixed host name, Keycloak derives its issuer from the address of each request. Agents request their
  // tokens at the expected issuer's address, so those tokens are still accepted.
  if (config.tokenExchange.tokenUrl.startsWith(`${wanted}/`))
    return warning(`${said} Give the provider a fixed host name.`);
  return failed(
    `${said} Set identity.issuer: ${named}, or configure the provider with the host name that agents expect.`,
  );
}

function keysOf(answer: Answer, url: string, setting: string): CheckOutcome {
  if ('host' in answer) return unknown(`Not checked: see ${answer.isDefault ? 'issuer' : 'dns-names'}.`);
  const wrong = (why: string) => failed(`${url} ${why}. New pods of agents cannot verify tokens. Check ${setting}.`);
  if (answer.kind === 'no-answer') return wrong(answer.why);
  if (answer.status !== 200) return wrong(`answers ${answer.status}`);
  const read = readKeySet(answer.body);
  return 'problem' in read ? wrong(read.problem) : ok(`${url} has keys that can verify tokens.`);
}

function textIn(answer: Answer, name: 'issuer' | 'error'): string | undefined {
  if (!('body' in answer)) return undefined;
  const parsed = parseStrictJson(answer.body, { bytes: 262_144, depth: 8 });
  const value = 'value' in parsed ? member(parsed.value, name) : undefined;
  return typeof value === 'string' ? value : undefined;
}
