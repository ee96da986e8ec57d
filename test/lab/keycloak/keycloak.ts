// Starts a Keycloak on free ports, with a database of its own.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { endProcesses } from '../component.ts';
import { type Owner, thisProcess } from '../owner.ts';
import { findFreePort } from '../ports.ts';
import { signalProcess } from '../process-identity.ts';
import { reportToStderr } from '../progress.ts';
import { type KeycloakAdmin, keycloakAdmin } from './admin.ts';
import { runKeycloak } from './command.ts';
import { adminClient, adminFile, ensureDatabase, ensureKeycloak, ensureKeycloakWith } from './distribution.ts';

/** A running Keycloak. It ends with `stop()` or with the process that started it, whichever comes first. */
export interface Keycloak {
  /** Without a trailing slash: `http://127.0.0.1:20001`. */
  readonly url: string;
  /** By HTTPS, if it has a certificate for that: `https://localhost:20002`. */
  readonly secureUrl: string | undefined;
  readonly logPath: string;
  readonly admin: KeycloakAdmin;
  /** Suspends the process. Connections are still accepted, but get no response. */
  freeze(): void;
  thaw(): void;
  /** Ends the server: its port is free, and refuses connections. Realms and keys stay. */
  end(): Promise<void>;
  /** Restarts the server on the same ports, and resolves when it is ready. */
  start(): Promise<void>;
  /** Ends the server for good; nothing of it is left. */
  stop(): Promise<void>;
}

export interface KeycloakOptions {
  /** Where to listen. Default 127.0.0.1. */
  readonly host?: string;
  /**
   * The public URL that Keycloak puts into tokens, such as `http://keycloak.idp.svc:8080`. Defaults to the address in
   * each request.
   */
  readonly hostname?: string;
  /** Default: this process. A database in the owner's folder is used again. */
  readonly owner?: Owner;
  /** A PEM certificate and key for `localhost`. If set, Keycloak serves HTTPS as well as HTTP. */
  readonly serving?: { readonly certificate: string; readonly key: string };
  /** PEM files of authorities that it trusts, besides Java's own, such as that of a SPIFFE bundle's endpoint. */
  readonly trusted?: readonly string[];
  /** Further features, for which it is built a second time. */
  readonly features?: readonly string[];
  /** Variables of its process, as `NAME=value`. */
  readonly environment?: readonly string[];
}

/** Starts it and resolves when it is ready. The first time it is fetched and built. */
export async function startKeycloak(options: KeycloakOptions = {}): Promise<Keycloak> {
  const { host = '127.0.0.1', hostname, serving, trusted = [], features, environment = [] } = options;
  const home = await (features ? ensureKeycloakWith(features, reportToStderr) : ensureKeycloak(reportToStderr));
  const owner = options.owner ?? thisProcess('keycloak');
  const { dir } = owner;
  ensureDatabase(dir);
  const { secret } = readAdmin(dir);
  writeAdmin(dir, { secret });
  const [port, management] = [await findFreePort(), await findFreePort()];
  const secure = serving === undefined ? undefined : { port: await findFreePort(), ...writeServing(dir, serving) };
  const run = () => runKeycloak(home, owner, { host, hostname, port, secure, management, trusted, environment });
  let server = await run();
  const end = (): Promise<void> => endProcesses([server], 0);
  const url = `http://${host}:${port}`;
  writeAdmin(dir, { secret, url });
  return {
    url,
    secureUrl: secure === undefined ? undefined : `https://localhost:${secure.port}`,
    logPath: server.logPath,
    admin: keycloakAdmin(url, { id: adminClient, secret }, hostname),
    freeze: () => signalProcess(server, 'SIGSTOP'),
    thaw: () => signalProcess(server, 'SIGCONT'),
    end,
    start: async () => {
      server = await run();
    },
    stop: () => end().then(owner.release),
  };
}

type Serving = NonNullable<KeycloakOptions['serving']>;

/** Writes the certificate and key to files, and returns their paths. */
function writeServing(dir: string, { certificate, key }: Serving): Serving {
  const files = { certificate: join(dir, 'serving.crt'), key: join(dir, 'serving.key') };
  writeFileSync(files.certificate, certificate);
  writeFileSync(files.key, key, { mode: 0o600 });
  return files;
}

interface AdminFile {
  readonly secret: string;
  /** Undefined until the server is ready. */
  readonly url?: string;
}

function writeAdmin(dir: string, admin: AdminFile): void {
  writeFileSync(join(dir, adminFile), JSON.stringify(admin));
}

/** The secret of the server's administrator, and where this machine reaches the server. */
export function readAdmin(dir: string): AdminFile {
  return JSON.parse(readFileSync(join(dir, adminFile), 'utf8')) as AdminFile;
}

/** Talks to the server that another process started in `dir`; undefined when it has not become ready. */
export function adminIn(dir: string, hostname: string): KeycloakAdmin | undefined {
  const { url, secret } = readAdmin(dir);
  return url === undefined ? undefined : keycloakAdmin(url, { id: adminClient, secret }, hostname);
}
