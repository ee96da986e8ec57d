/**
 * Validates the id and secret of the agent's OAuth client, and chooses how the sidecar authenticates to the identity
 * provider. `files.ts` reads the credentials from disk.
 */

import { credentialFiles } from '../../api/names.ts';
import type { ClientAuthMethod } from '../../oauth/token-request.ts';
import type { OwnAuth } from './fetch.ts';

export type Credentials =
  /** `secret` is undefined if the client authenticates with a JWT instead. `nextSecret` is set during a rotation. */
  | { readonly kind: 'held'; readonly id: string; readonly secret: string | undefined; readonly nextSecret?: string }
  /**
   * `why` is a message for the administrator. `isAbsent` means that the id file does not exist, as opposed to being
   * invalid.
   */
  | { readonly kind: 'missing'; readonly why: string; readonly isAbsent?: boolean };

/** The state of a pod that has no credentials directory. */
export const noCredentials: Credentials = {
  kind: 'missing',
  why: 'this pod has no OAuth client: CREDENTIALS_DIR is not set; turn client registration on for it',
};

export interface CredentialTexts {
  readonly id: string | undefined;
  readonly secret: string | undefined;
  readonly nextSecret?: string | undefined;
}

const maxLength = 4_096;

/**
 * Returns a hint about where the credential files should come from. `secret` is the name of the mounted Secret, or
 * undefined if a container writes the files.
 */
export function credentialsHint(namespace: string, secret: string | undefined): string {
  if (secret === undefined) return 'the log of container client-registration says what it waits for';
  return `Secret ${secret} in namespace ${namespace} must hold ${credentialFiles.id} and ${credentialFiles.secret}; if the operator registers clients, see condition ClientRegistered of the AgentRuntime; otherwise create the Secret`;
}

/**
 * Validates the contents of the credential files, ignoring a byte order mark and trailing whitespace. If the id is
 * missing, the hint `hint` is appended to the message.
 */
export function credentialsOf(texts: CredentialTexts, directory: string, hint?: string): Credentials {
  const [id, secret, nextSecret = ''] = [texts.id, texts.secret, texts.nextSecret].map((text) =>
    text?.replace(/^\uFEFF/, '').trimEnd(),
  );
  const missing = (why: string): Credentials => ({ kind: 'missing', why, isAbsent: id === undefined });
  if (id === undefined || id === '') {
    const state = id === undefined ? 'is not there yet' : 'is empty';
    const next = hint === undefined ? '' : `: ${hint}`;
    return missing(`the OAuth client of this pod is not known: ${directory}/${credentialFiles.id} ${state}${next}`);
  }
  for (const [file, value] of Object.entries({ [credentialFiles.id]: id, [credentialFiles.secret]: secret ?? '' })) {
    const problem = problemOf(value);
    if (problem !== undefined) return missing(`${directory}/${file} ${problem}`);
  }
  return { kind: 'held', id, secret: secret === '' ? undefined : secret, ...rotation(secret, nextSecret) };
}

/** An invalid next secret is ignored, so that the current secret keeps working. */
function rotation(secret: string | undefined, nextSecret: string): { readonly nextSecret?: string } {
  return nextSecret === '' || nextSecret === secret || problemOf(nextSecret) !== undefined ? {} : { nextSecret };
}

function problemOf(value: string): string | undefined {
  if (value.length > maxLength) return `is longer than ${maxLength} characters`;
  // oxlint-disable-next-line no-control-regex -- they are what is looked for
  return /[\x00-\x1f\x7f]/.test(value) ? 'contains control characters' : undefined;
}

/**
 * Gets the JWT with which the client authenticates: a JWT-SVID or a ServiceAccount token. `unavailable` says why there
 * is none.
 */
export type Assertion = (audience: string) => Promise<{ readonly token: string } | { readonly unavailable: string }>;

export interface OwnAuthOptions {
  readonly method: ClientAuthMethod;
  readonly credentials: () => Credentials;
  /** Not used with the method `client_secret_basic`. */
  readonly assertion: Assertion;
  /** The identity provider's issuer name, which is the audience of the assertion. */
  readonly issuer: string;
}

/**
 * Returns a function that reads the current credentials each time. During a rotation there are two secrets, and the one
 * that the identity provider last accepted is tried first.
 */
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
