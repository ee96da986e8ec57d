/** Loads the API server's address and our credentials from a kubeconfig or from the pod's service account. */

import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { Clock } from '../../process/clock.ts';
import { sentenceOf } from '../../process/errors.ts';
import { InvalidKubeconfig } from '../errors.ts';
import { type TlsMaterial, trustedAuthorities } from './connector.ts';
import { type Credentials, credentialsOf, impersonationOf, rereadMs } from './credentials.ts';
import { type Context, type Environment, type KubeconfigSource, readContext } from './kubeconfig-files.ts';
import { parseProxy, proxyExpected, proxyFromEnvironment } from './proxy-choice.ts';

/** How to reach one API server. */
export interface Connection {
  /** `https://host:port`, with a path prefix when the server has one; no trailing slash. */
  readonly server: string;
  /** Namespace of the kubeconfig's context or of the pod. */
  readonly currentNamespace: string | undefined;
  readonly proxy?: URL | undefined;
  /** The impersonation headers to send with every request. */
  readonly impersonation?: Readonly<Record<string, readonly string[]>>;
  /**
   * Returns the `Authorization` header, or undefined if only a client certificate is used. It waits for a login if one
   * is needed.
   */
  authorization(): Promise<string | undefined>;
  /** Called for each new connection, so that rotated certificates are picked up. */
  tls(): Promise<TlsMaterial>;
  /**
   * Called after a 401 with the header that was rejected. Discards the cached credentials, unless they have been
   * replaced since.
   */
  refresh(rejected?: string): void;
}

export interface InCluster {
  /** `KUBERNETES_SERVICE_HOST` and `KUBERNETES_SERVICE_PORT`. */
  readonly host: string;
  readonly port: string;
  /** Default: where the kubelet mounts the service account. */
  readonly directory?: string;
}

const serviceAccountDirectory = '/var/run/secrets/kubernetes.io/serviceaccount';

/**
 * Connects as the pod's service account. The token is read again when its file changes, every 60 s, and after a 401.
 */
export function inClusterConnection({ host, port, directory = serviceAccountDirectory }: InCluster, clock: Clock) {
  const read = (name: string): string => readOrExplain(join(directory, name));
  const tokenPath = join(directory, 'token');
  let token: { readonly text: string; readonly mtimeMs: number; readonly at: number } | undefined;
  const connection: Connection = {
    server: `https://${host.includes(':') ? `[${host}]` : host}:${port}`,
    currentNamespace: read('namespace').trim(),
    authorization: () => {
      const mtimeMs = statSync(tokenPath, { throwIfNoEntry: false })?.mtimeMs ?? 0;
      const at = clock.monotonicMs();
      if (token === undefined || token.mtimeMs !== mtimeMs || at - token.at > rereadMs) {
        token = { text: read('token').trim(), mtimeMs, at };
      }
      return Promise.resolve(`Bearer ${token.text}`);
    },
    tls: () => Promise.resolve({ ca: read('ca.crt') }),
    refresh: () => (token = undefined),
  };
  return connection;
}

function readOrExplain(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch (cause) {
    throw new InvalidKubeconfig(
      `cannot read ${path} (${sentenceOf(cause)}): outside a pod pass --kubeconfig; inside one set automountServiceAccountToken: true`,
      { cause },
    );
  }
}

/**
 * Reads kubeconfigs as kubectl does. Credentials are loaded again when they expire or are rejected, and concurrent
 * requests share one login. This function and the connection's methods reject with `InvalidKubeconfig`.
 */
export function kubeconfigConnection(given: Partial<KubeconfigSource>, clock: Clock): Promise<Connection> {
  return new Promise((resolve) => resolve(connectionOf({ env: process.env, ...given }, clock)));
}

function connectionOf(source: KubeconfigSource, clock: Clock): Connection {
  let context = readContext(source);
  let known: Credentials | undefined;
  let login: Promise<Credentials> | undefined;
  const logIn = async (): Promise<Credentials> => {
    context = readAgain(source, context);
    known = await credentialsOf(context, source.env, clock);
    return known;
  };
  const credentials = (): Promise<Credentials> => {
    if (known !== undefined && clock.now().getTime() < known.untilMs) return Promise.resolve(known);
    login ??= logIn().finally(() => (login = undefined));
    return login;
  };
  return {
    server: context.server,
    currentNamespace: context.namespace,
    proxy: proxyOf(context, source.env),
    impersonation: impersonationOf(context.user),
    authorization: async () => (await credentials()).authorization,
    tls: async () => {
      const { cert, key } = known ?? (await credentials());
      return { ...trustOf(context), cert, key };
    },
    refresh: (rejected = known?.authorization) => {
      if (rejected === known?.authorization) known = undefined;
    },
  };
}

/**
 * Reads the context again to pick up new credentials. Returns the old context if the file is missing, half written or a
 * pipe. It also does so if the context now names another server or user, because their credentials must not be sent to
 * this server.
 */
function readAgain(source: KubeconfigSource, old: Context): Context {
  try {
    if (!statSync(old.user.file).isFile()) return old;
    const now = readContext({ ...source, context: old.name });
    return now.server === old.server && now.user.place === old.user.place ? now : old;
  } catch {
    return old;
  }
}

function proxyOf({ cluster, server }: Context, env: Environment): URL | undefined {
  const text = cluster.text('proxy-url');
  if (text === undefined) return proxyFromEnvironment(new URL(server), env);
  const proxy = parseProxy(text);
  if (proxy === undefined) throw cluster.error(`proxy-url ${proxyExpected}`);
  return proxy;
}

function trustOf({ cluster, server }: Context): TlsMaterial {
  if (!server.startsWith('https:')) return {};
  const servername = cluster.text('tls-server-name');
  if (cluster.flag('insecure-skip-tls-verify')) return { servername, rejectUnauthorized: false };
  return { servername, ca: cluster.content('certificate-authority') ?? trustedAuthorities() };
}
