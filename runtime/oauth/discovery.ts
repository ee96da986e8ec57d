/** Reads an issuer's OpenID Connect discovery document. Each caller decides for itself whether to trust the URLs in it. */

import { member } from '../encoding/json.ts';
import { ProviderError, type Send, successOf } from './admin-session.ts';
import type { IdpAnswer, NoAnswer } from './fetch.ts';

export const discoveryPath = '/.well-known/openid-configuration';

/** A field is empty if the document does not have it. */
export interface Discovered {
  readonly issuer: string;
  readonly tokenUrl: string;
  readonly registrationUrl: string;
  /** The response that contained the document, for a caller that rejects it with a `ProviderError`. */
  readonly answer: IdpAnswer | NoAnswer;
}

export function discoveryUrl(issuerUrl: string): string {
  return `${issuerUrl.replace(/\/+$/, '')}${discoveryPath}`;
}

/** Throws `ProviderError` with this `operation`. */
export function discover(send: Send, issuerUrl: string, operation = 'discovery'): Promise<Discovered> {
  return readDocument(send, discoveryUrl(issuerUrl), operation);
}

/** Like `discover`, but after a 404 it reads the metadata of a plain OAuth server instead (RFC 8414). */
export function discoverOAuthServer(send: Send, issuerUrl: string): Promise<Discovered> {
  return discover(send, issuerUrl).catch((error: unknown) => {
    if (!(error instanceof ProviderError && error.status === 404)) throw error;
    // RFC 8414, section 3.1: the well-known path goes between the host and the issuer's own path.
    const url = issuerUrl.replace(/\/+$/, '').replace(/^\w+:\/\/[^/]+/, '$&/.well-known/oauth-authorization-server');
    return readDocument(send, url, 'discovery');
  });
}

async function readDocument(send: Send, url: string, operation: string): Promise<Discovered> {
  const answer = await send(operation, { method: 'GET', url });
  const document = successOf(operation, answer);
  const text = (name: string): string => {
    const value = member(document, name);
    return typeof value === 'string' ? value : '';
  };
  return {
    issuer: text('issuer'),
    tokenUrl: text('token_endpoint'),
    registrationUrl: text('registration_endpoint'),
    answer,
  };
}
