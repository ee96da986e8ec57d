/** Turns the user entry of a kubeconfig into credentials and impersonation headers. */

import type { Clock } from '../../process/clock.ts';
import type { Context, Environment } from './kubeconfig-files.ts';
import type { Section } from './kubeconfig-section.ts';
import { runLoginPlugin } from './login-plugin.ts';
import { oidcToken } from './oidc-provider.ts';
import { commandToken, type ProviderToken } from './token-command.ts';

export interface Credentials {
  /** The value of the `Authorization` header. */
  readonly authorization?: string | undefined;
  readonly cert?: string | Buffer | undefined;
  readonly key?: string | Buffer | undefined;
  /** The time at which the credentials must be loaded again, in milliseconds since 1970. */
  readonly untilMs: number;
}

/** Files are read again after this long, because tokens and certificates in them are rotated. */
export const rereadMs = 60_000;

/**
 * As in kubectl, no credentials are sent over plain HTTP, and a login plugin runs only if the user has no other
 * credentials.
 */
export async function credentialsOf(context: Context, env: Environment, clock: Clock): Promise<Credentials> {
  const { user, server } = context;
  if (!server.startsWith('https:')) return { untilMs: Infinity };
  const cert = user.content('client-certificate');
  const key = cert && user.content('client-key');
  if (cert !== undefined && key === undefined) throw user.error('a client certificate needs client-key: add it');
  const provider = user.section('auth-provider');
  const exec = user.section('exec');
  const stored = { authorization: storedAuthorization(user), cert, key, untilMs: clock.now().getTime() + rereadMs };
  if (stored.authorization !== undefined) return stored;
  if (provider !== undefined) {
    const { token, untilMs = stored.untilMs } = await tokenOf(provider, env, clock);
    return { ...stored, authorization: `Bearer ${token}`, untilMs };
  }
  if (exec === undefined || cert !== undefined) return stored;
  const { token, ...rest } = await runLoginPlugin(exec, context, env);
  return { authorization: token && `Bearer ${token}`, ...rest };
}

function storedAuthorization(user: Section): string | undefined {
  const token = tokenFileOf(user) ?? user.text('token');
  if (token !== undefined) return `Bearer ${token.trim()}`;
  const pair = `${user.text('username') ?? ''}:${user.text('password') ?? ''}`;
  return pair.startsWith(':') ? undefined : `Basic ${Buffer.from(pair).toString('base64')}`;
}

/** The file wins over `token` if it can be read. `token-file` is the JavaScript client's spelling. */
function tokenFileOf(user: Section): string | undefined {
  try {
    return (user.content('tokenFile') ?? user.content('token-file'))?.toString();
  } catch (error) {
    if (user.text('token') === undefined) throw error;
    return undefined;
  }
}

/**
 * Gets a token from an `auth-provider`. kubectl supports only `oidc`, but providers such as `gcp` and `azure` also work
 * here if they have a valid token or a command.
 */
async function tokenOf(provider: Section, env: Environment, clock: Clock): Promise<ProviderToken> {
  const name = provider.text('name');
  const config = provider.section('config');
  if (config === undefined) throw provider.error('config is missing: log in again');
  if (name === 'oidc') return { token: await oidcToken(config, env, clock) };
  const expiresMs = Date.parse(config.text('expiry') ?? '') || Number(config.text('expires-on')) * 1000;
  const token = tokenFileOf(config)?.trim() ?? config.text('access-token');
  if (token !== undefined && !(expiresMs < clock.now().getTime())) return { token };
  if (config.text('cmd-path') !== undefined) return commandToken(config, env);
  throw provider.error(
    `${name ?? 'it'} has no valid token: switch to a login plugin (exec), such as gke-gcloud-auth-plugin or kubelogin`,
  );
}

/** The `Impersonate-*` headers for `as`, `as-uid`, `as-groups` and `as-user-extra`. */
export function impersonationOf(user: Section): Readonly<Record<string, readonly string[]>> {
  const extra = user.section('as-user-extra');
  const rows: (readonly [string, readonly (string | undefined)[]])[] = [
    ['user', [user.text('as')]],
    ['uid', [user.text('as-uid')]],
    ['group', user.texts('as-groups')],
    ...Object.keys(extra?.fields ?? {}).map((key) => [`extra-${escaped(key)}`, extra?.texts(key) ?? []] as const),
  ];
  const headers = rows
    .map(([name, values]) => [`impersonate-${name}`, values.filter((v) => v !== undefined).map(asBytes)] as const)
    .filter(([, values]) => values.length > 0);
  if (headers.length > 0 && user.text('as') === undefined)
    throw user.error('as-uid, as-groups and as-user-extra need a user to impersonate: set as');
  return Object.fromEntries(headers);
}

function escaped(key: string): string {
  return encodeURIComponent(key).replaceAll('(', '%28').replaceAll(')', '%29');
}

/** Node sends one byte for each character of a header, and the API server reads UTF-8. */
function asBytes(value: string): string {
  return Buffer.from(value).toString('latin1');
}
