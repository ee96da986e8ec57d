/** The agent's OAuth client: its credential files and its authentication. */

import { credentialFiles } from '../../api/names.ts';
import type { ClientAuthMethod } from '../../oauth/token-request.ts';
import type { OwnAuth } from './fetch.ts';

export type Credentials =
  /** `secret` is undefined where a client proves itself with its SPIFFE identity. `nextSecret` is there during a rotation. */
  | { readonly kind: 'held'; readonly id: string; readonly secret: string | undefined; readonly nextSecret?: string }
  /** `why` is a sentence for the administrator. `isAbsent`: there is no file, as opposed to a wrong one. */
  | { readonly kind: 'missing'; readonly why: string; readonly isAbsent?: boolean };

/** No directory is mounted. */
export const noCredentials: Credentials = {
  kind: 'missing',
  why: 'this pod has no OAuth client: CREDENTIALS_DIR is not set; turn client registration on for it',
};

export interface CredentialTexts {
  readonly id: string | undefined;
  readonly secret: string | undefined;
  readonly nextSecret?: string | undefined;
}

const longest = 4_096;

/** Says who creates the credential files. `secret` is the mounted Secret; undefined if a container writes them. */
export function makerOf(namespace: string, secret: string | undefined): string {
  if (secret === undefined) return 'the log of container client-registration says what it waits for';
  return `Secret ${secret} in namespace ${namespace} must hold ${credentialFiles.id} and ${credentialFiles.secret}; where the operator registers clients, see condition ClientRegistered of the AgentRuntime, else create it`;
}

/** Ignores a byte order mark and trailing whitespace. `maker` is appended to the message if the id is missing. */
export function credentialsOf(texts: CredentialTexts, directory: string, maker?: string): Credentials {
  const [id, secret, nextSecret = ''] = [texts.id, texts.secret, texts.nextSecret].map((text) =>
    text?.replace(/^\uFEFF/, '').trimEnd(),
  );
  const missing = (why: string): Credentials => ({ kind: 'missing', why, isAbsent: id === undefined });
  if (id === undefined || id === '') {
    const state = id === undefined ? 'is not there yet' : 'is empty';
    const next = maker === undefined ? '' : `: ${maker}`;
    return missing(`the OAuth client of this pod is not known: ${directory}/${credentialFiles.id} ${state}${next}`);
  }
  for (const [file, value] of Object.entries({ [credentialFiles.id]: id, [credentialFiles.secret]: secret ?? '' })) {
    const problem = problemOf(value);
    if (problem !== undefined) return missing(`${directory}/${file} ${problem}`);
  }
  return { kind: 'held', id, secret: secret === '' ? undefined : secret, ...rotation(secret, nextSecret) };
}

/** A next secret that cannot be used is left out, so that the current one goes on working. */
function rotation(secret: string | undefined, nextSecret: string): { readonly nextSecret?: string } {
  return nextSecret === '' || nextSecret === secret || problemOf(nextSecret) !== undefined ? {} : { nextSecret };
}

function problemOf(value: string): string | undefined {
  if (value.length > longest) return `is longer than ${longest} characters`;
  // oxlint-disable-next-line no-control-regex -- they are what is looked for
  return /[\x00-\x1f\x7f]/.test(value) ? 'holds control characters' : undefined;
}

/** A JWT-SVID or a ServiceAccount token for an audience; `unavailable`: why there is none, in a sentence. */
export type Assertion = (audience: string) => Promise<{ readonly token: string } | { readonly unavailable: string }>;

export interface OwnAuthOptions {
  readonly method: ClientAuthMethod;
  readonly credentials: () => Credentials;
  /** Not asked with the method `client_secret_basic`. */
  readonly assertion: Assertion;
  /** The audience of the assertion: what the identity provider calls itself. */
  readonly issuer: string;
}

/** Reads the current credentials at each call. Of two secrets, the one that the identity provider last accepted comes first. */
export function createOwnAuth({ method, credentials, assertion, issuer }: OwnAuthOptions): () => Promise<OwnAuth> {
  if (method !== 'client_secret_basic') {
    return async () => {
      const answer = await assertion(issuer);
      return 'unavailable' in answer ? { missing: answer.unavailable } : { method, assertion: answer.token };
    };
  }
  let accepted: string | undefined;
  return async () => {
    const held = credentials();
    if (held.kind === 'missing') return { missing: held.why };
    if (held.secret === undefined)
      return { missing: `the OAuth client of this pod has no secret: ${credentialFiles.secret} is not there yet` };
    const { id, secret, nextSecret } = held;
    if (nextSecret === undefined) return { method, id, secret };
    const [first, second] = accepted === nextSecret ? [nextSecret, secret] : [secret, nextSecret];
    const prefer = () => void (accepted = second);
    return { method, id, secret: first, fallback: { auth: { method, id, secret: second }, prefer } };
  };
}
