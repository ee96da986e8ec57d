/** Finds the login that `docker login` or `podman login` keeps for a registry, in their files or through a credential helper. */

import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import path from 'node:path';
import { savedText } from '../../runtime/encoding/saved-text.ts';
import { errorCode } from '../../runtime/process/errors.ts';
import { dockerHub } from './repository-name.ts';

export type Login =
  | { readonly kind: 'password'; readonly user: string; readonly password: string }
  /** An OAuth refresh token, which Docker calls an identity token. Azure's registries issue them. */
  | { readonly kind: 'token'; readonly token: string }
  /**
   * No login was found. `obstacle` says why, and is shown only if the registry requires a login, since public images
   * need none.
   */
  | { readonly kind: 'none'; readonly obstacle?: string };

interface LoginFile {
  readonly auths?: Readonly<Record<string, StoredLogin>>;
  readonly credsStore?: string;
  readonly credHelpers?: Readonly<Record<string, string>>;
}

interface StoredLogin {
  readonly auth?: string;
  readonly username?: string;
  readonly password?: string;
  readonly identitytoken?: string;
}

interface HelperResponse {
  readonly Username?: string;
  readonly Secret?: string;
}

export const dockerFolder = (): string => process.env['DOCKER_CONFIG'] || path.join(homedir(), '.docker');

/** Returns the login from the first file that has one for the host. */
export function loginOf(host: string): Login {
  const { REGISTRY_AUTH_FILE, XDG_RUNTIME_DIR, XDG_CONFIG_HOME } = process.env;
  const files = [
    REGISTRY_AUTH_FILE,
    path.join(dockerFolder(), 'config.json'),
    XDG_RUNTIME_DIR && path.join(XDG_RUNTIME_DIR, 'containers/auth.json'),
    path.join(XDG_CONFIG_HOME || path.join(homedir(), '.config'), 'containers/auth.json'),
  ];
  let obstacle: string | undefined;
  for (const file of files) {
    if (!file || !existsSync(file)) continue;
    const login = loginIn(file, host);
    if (login.kind !== 'none') return login;
    obstacle ??= login.obstacle;
  }
  return { kind: 'none', obstacle };
}

function loginIn(file: string, host: string): Login {
  const logins = parsed(() => savedText(readFileSync(file))) as LoginFile | undefined;
  if (logins === undefined) return { kind: 'none', obstacle: `${file} cannot be read as JSON` };
  const entryFor = <T>(entries: Readonly<Record<string, T>> | undefined): T | undefined =>
    entries?.[host] ?? Object.entries(entries ?? {}).find(([key]) => hostOfKey(key) === host)?.[1];
  const ownHelper = entryFor(logins.credHelpers);
  if (ownHelper) return askHelper(ownHelper, host);
  const stored = storedLogin(entryFor(logins.auths) ?? {});
  return stored.kind === 'none' && logins.credsStore ? askHelper(logins.credsStore, host) : stored;
}

/** A key may be a URL, and Docker Hub's is `https://index.docker.io/v1/`. */
function hostOfKey(key: string): string {
  const host = /^https?:\/\/([^/]*)/.exec(key)?.[1] ?? key;
  return host === `index.${dockerHub}` ? dockerHub : host;
}

function storedLogin({ auth, username, password, identitytoken }: StoredLogin): Login {
  if (identitytoken) return { kind: 'token', token: identitytoken };
  if (username && password) return { kind: 'password', user: username, password };
  if (!auth) return { kind: 'none' };
  const [user = '', ...rest] = Buffer.from(auth, 'base64').toString().split(':');
  return { kind: 'password', user, password: rest.join(':') };
}

function askHelper(helper: string, host: string): Login {
  const program = `docker-credential-${helper}`;
  const input = host === dockerHub ? 'https://index.docker.io/v1/' : host;
  const { status, stdout, stderr, error } = spawnSync(program, ['get'], { input, encoding: 'utf8', timeout: 120_000 });
  if (errorCode(error) === 'ENOENT')
    return { kind: 'none', obstacle: `the credential helper ${program} is not on the PATH` };
  const given = status === 0 ? (parsed(() => stdout) as HelperResponse | undefined) : undefined;
  if (given?.Secret) {
    const { Username: user = '', Secret: secret } = given;
    return user === '<token>' ? { kind: 'token', token: secret } : { kind: 'password', user, password: secret };
  }
  // Quote the helper's output only if it failed. After a success, the output may contain a secret.
  const output = status === 0 ? '' : `${stdout ?? ''} ${stderr ?? ''}`.trim().slice(0, 200);
  return { kind: 'none', obstacle: `${program} gave no login${output === '' ? '' : ` (${output})`}` };
}

function parsed(read: () => string | undefined): unknown {
  try {
    return (JSON.parse(read() ?? '') as unknown) ?? undefined;
  } catch {
    return undefined;
  }
}
