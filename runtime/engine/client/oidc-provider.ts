/** Gets the ID token of a kubeconfig's `oidc` auth provider, and refreshes and saves it as kubectl does. */

import { accessSync, constants, readFileSync, writeFileSync } from 'node:fs';
import { Agent, request } from 'undici';
import { isMap, visit } from 'yaml';
import { member } from '../../encoding/json.ts';
import { kubeconfigDocument } from '../../encoding/kubeconfig-text.ts';
import type { Clock } from '../../process/clock.ts';
import { sentenceOf } from '../../process/errors.ts';
import { createConnector, trustedAuthorities } from './connector.ts';
import type { Environment } from './kubeconfig-files.ts';
import type { Section } from './kubeconfig-section.ts';
import { proxyFromEnvironment } from './proxy-choice.ts';

const marginMs = 10_000;
const answerMs = 30_000;

/**
 * Returns a valid ID token. A refresh token may work only once, so it is used only if the kubeconfig is writable and
 * the next one can be saved.
 */
export async function oidcToken(config: Section, env: Environment, clock: Clock): Promise<string> {
  const stored = config.text('id-token');
  if (stored !== undefined && !(endOf(stored) < clock.now().getTime() + marginMs)) return stored;
  const refreshToken = config.text('refresh-token');
  if (refreshToken === undefined) throw config.error('there is no valid id-token and no refresh-token: log in again');
  try {
    accessSync(config.file, constants.W_OK);
    const answer = await refresh(config, refreshToken, env);
    const [idToken, next] = [member(answer, 'id_token'), member(answer, 'refresh_token') || refreshToken];
    if (typeof idToken !== 'string') throw new Error('the issuer sent no id_token');
    save(config.file, refreshToken, { 'id-token': idToken, 'refresh-token': next });
    return idToken;
  } catch (cause) {
    throw config.error(`the id-token cannot be refreshed: ${sentenceOf(cause)}; log in again`, cause);
  }
}

/** Returns the token's expiry in milliseconds since 1970, or NaN if it has none. */
function endOf(token: string): number {
  try {
    return Number(member(JSON.parse(Buffer.from(token.split('.')[1] ?? '', 'base64url').toString()), 'exp')) * 1000;
  } catch {
    return Number.NaN;
  }
}

type Fields = Readonly<Record<string, string>>;

async function refresh(config: Section, refreshToken: string, env: Environment): Promise<unknown> {
  const ca = config.content('idp-certificate-authority') ?? trustedAuthorities();
  const ask = async (url: string, form?: Fields, more: Fields = {}): Promise<unknown> => {
    const proxy = proxyFromEnvironment(new URL(url), env);
    const connect = createConnector({ tls: () => Promise.resolve({ ca }), proxy, allowH2: false, connectMs: answerMs });
    const dispatcher = new Agent({ connect });
    const headers = { 'content-type': 'application/x-www-form-urlencoded', ...more };
    const post = form && { method: 'POST', headers, body: new URLSearchParams(form).toString() };
    try {
      const { statusCode, body } = await request(url, { ...post, dispatcher, signal: AbortSignal.timeout(answerMs) });
      if (statusCode !== 200) throw new Error(`${url} answered ${statusCode}`);
      return await body.json();
    } finally {
      await dispatcher.destroy();
    }
  };
  const [issuer, id, secret] = ['idp-issuer-url', 'client-id', 'client-secret'].map((key) => config.text(key));
  if (issuer === undefined || id === undefined) throw new Error('idp-issuer-url or client-id is missing');
  const endpoint = member(await ask(`${issuer.replace(/\/$/, '')}/.well-known/openid-configuration`), 'token_endpoint');
  if (typeof endpoint !== 'string') throw new Error(`${issuer} names no token_endpoint`);
  const grant = { grant_type: 'refresh_token', refresh_token: refreshToken };
  if (secret === undefined) return ask(endpoint, { ...grant, client_id: id });
  // Some issuers take the secret only in the header, others only in the form.
  const pair = Buffer.from([id, secret].map(encodeURIComponent).join(':')).toString('base64');
  return ask(endpoint, grant, { authorization: `Basic ${pair}` }).catch(() =>
    ask(endpoint, { ...grant, client_id: id, client_secret: secret }),
  );
}

/** Saves the new tokens in every entry that holds the used refresh token. Comments and other entries are preserved. */
function save(file: string, used: string, tokens: Readonly<Record<string, unknown>>): void {
  const document = kubeconfigDocument(readFileSync(file));
  if (document === undefined) return;
  visit(document, (_, node) => {
    if (isMap(node) && node.get('refresh-token') === used)
      for (const [key, value] of Object.entries(tokens)) node.set(key, value);
  });
  writeFileSync(file, document.toString({ lineWidth: 0 }));
}
