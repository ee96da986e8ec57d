/** Validates the flags of `prepare-realm`, and reads the files that they name. */

import path from 'node:path';
import { HttpUrl, Realm } from '../../api/agent-runtime.ts';
import { install, nameOfInstance } from '../../api/names.ts';
import { authoritiesProblem } from '../../config/schema/authorities.ts';
import { plainText } from '../../encoding/plain-text.ts';
import { instanceText, trustDomain } from '../../operator/option-values.ts';
import { type Arguments, checked, givenNamespace, required, valueOf } from '../arguments.ts';
import { CliError } from '../cli-error.ts';
import type { Terminal } from '../command.ts';
import { readInput, refuseRepeatedStdin } from '../input/files.ts';

export interface Account {
  readonly namespace: string;
  readonly name: string;
}

export interface RealmOptions {
  /** The URL at which pods reach Keycloak. Neither it nor `adminUrl` has a trailing slash. */
  readonly url: string;
  readonly adminUrl: string;
  readonly realm: string;
  /** Additional CA certificates in PEM, or an empty string. */
  readonly ca: string;
  readonly admin: { readonly kind: 'user' | 'client'; readonly name: string; readonly password: string };
  readonly operator: Account;
  /** Set if the registrar logs in with a secret. `name` is the name of both its client and its Secret. */
  readonly secret: { readonly file: string; readonly name: string } | undefined;
  readonly spiffe: { readonly trustDomain: string; readonly bundleUrl: string } | undefined;
  readonly callerFile: string | undefined;
  /** For the bundled Keycloak: the ServiceAccount that `rossoctl call` logs in as. */
  readonly callerAccount?: Account & { readonly isWanted: boolean };
  /** Additional fields for the realm, if it has to be created. */
  readonly realmFields?: Readonly<Record<string, unknown>>;
  /** Set if the client for editors is wanted. `redirectUris` are allowed in addition to the loopback addresses. */
  readonly mcpClient: { readonly redirectUris: readonly string[] } | undefined;
  /** Whether missing things are created (`--apply`) or only reported. */
  readonly applies: boolean;
}

/** Throws `CliError` if a flag or a file is invalid. */
export async function readOptions(given: Arguments, terminal: Terminal): Promise<RealmOptions> {
  // The message does not quote the argument, because it may be a password.
  if (given.positionals.length > 0) throw new CliError('prepare-realm takes flags only');
  const url = checked(given, 'url', baseUrl) ?? required(given, 'url', 'where pods reach Keycloak');
  const instance = checked(given, 'instance', instanceText);
  const [secretFile, callerFile] = outputFiles(given);
  refuseRepeatedStdin(['ca', 'admin-password-file'].map((flag) => valueOf(given, flag) ?? ''));
  return {
    url,
    adminUrl: checked(given, 'admin-url', baseUrl) ?? url,
    realm: checked(given, 'realm', realmName) ?? required(given, 'realm', 'the realm of the agents'),
    operator: {
      namespace: givenNamespace(given, 'operator-namespace') ?? install.namespace,
      name: checked(given, 'service-account', accountName) ?? nameOfInstance(install.serviceAccount, instance),
    },
    secret:
      secretFile === undefined ? undefined : { file: secretFile, name: nameOfInstance('rossoctl-registrar', instance) },
    spiffe: spiffeOf(given),
    callerFile,
    mcpClient: mcpClientOf(given),
    applies: given.switches.has('apply'),
    ca: await readAuthorities(valueOf(given, 'ca'), terminal),
    admin: await readAdmin(given, terminal),
  };
}

function httpUrl(text: string): string {
  if (matches(HttpUrl, text) && URL.canParse(text)) return text;
  throw new Error('an http or https URL without user name and query is expected');
}

function baseUrl(text: string): string {
  if (/\/(realms\/|admin(\/|$))/.test(new URL(httpUrl(text)).pathname))
    throw new Error("Keycloak's base URL is expected, without /realms/… or /admin");
  return text.replace(/\/+$/, '');
}

function realmName(text: string): string {
  if (text === 'master') throw new Error("the registrar could take over Keycloak's administrators; name another realm");
  if (matches(Realm, text) && !/^\.\.?$/.test(text)) return text;
  throw new Error('a name without blanks, slashes, question marks and number signs is expected');
}

function matches(schema: object, text: string): boolean {
  return 'pattern' in schema && new RegExp(String(schema.pattern), 'u').test(text);
}

function accountName(text: string): string {
  if (/^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$/.test(text)) return text;
  throw new Error('lower-case letters, digits, dashes and dots are expected');
}

function outputFiles(given: Arguments): readonly (string | undefined)[] {
  const files = ['secret-file', 'caller-file'].map((flag) =>
    checked(given, flag, (file) => {
      if (file === '-') throw new Error('secrets are not printed; name a file');
      return file;
    }),
  );
  const [first, second] = files.map((file) => file && path.resolve(file));
  if (first !== undefined && first === second) throw new CliError('--secret-file and --caller-file name the same file');
  return files;
}

function spiffeOf(given: Arguments): RealmOptions['spiffe'] {
  if (!given.values.has('spiffe') && !given.values.has('bundle')) return undefined;
  return {
    trustDomain: checked(given, 'spiffe', trustDomain) ?? required(given, 'spiffe', 'the trust domain'),
    bundleUrl: checked(given, 'bundle', httpUrl) ?? required(given, 'bundle', "the URL of the trust domain's keys"),
  };
}

function mcpClientOf(given: Arguments): RealmOptions['mcpClient'] {
  const redirectUris = [...new Set(given.values.get('redirect-uri'))];
  for (const uri of redirectUris) {
    const problem = redirectUriProblem(uri);
    if (problem !== undefined) throw new CliError(`--redirect-uri: ${plainText(uri)}: ${problem}`);
  }
  if (given.switches.has('mcp-client')) return { redirectUris };
  if (redirectUris.length > 0) throw new CliError('--redirect-uri belongs to the client for editors; add --mcp-client');
  return undefined;
}

/** Returns the reason why the address is unsafe or invalid as a redirect URI, or undefined if it is fine. */
function redirectUriProblem(text: string): string | undefined {
  const url = /^[\x21-\x7e]{1,255}$/.test(text) ? URL.parse(text) : null;
  if (url === null || (url.host === '' && !url.pathname.startsWith('/')))
    return "the app's whole redirect URI is expected, such as https://vscode.dev/redirect";
  if (/[*#]/.test(text) || url.username !== '' || url.password !== '')
    return 'an exact address is expected, without *, # or a user name';
  if (url.protocol === 'http:' && !['127.0.0.1', 'localhost', '[::1]'].includes(url.hostname))
    return 'a login must not travel over plain HTTP; use https, or a loopback address';
  return undefined;
}

/** Returns only the certificates in the file. They are printed later, and the file may also hold a private key. */
async function readAuthorities(name: string | undefined, { stdin }: Terminal): Promise<string> {
  if (name === undefined) return '';
  const { file, text } = await readInput(name, stdin);
  const found = text.replaceAll('\r', '').match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g);
  const pem = `${found?.join('\n') ?? ''}\n`;
  const problem = found === null ? 'holds no certificate in PEM' : authoritiesProblem(pem);
  if (problem !== undefined) throw new CliError(`--ca: ${file}: ${problem}`);
  return pem;
}

async function readAdmin(given: Arguments, { stdin }: Terminal): Promise<RealmOptions['admin']> {
  const [user, client] = [valueOf(given, 'admin-user'), valueOf(given, 'admin-client')];
  if (user !== undefined && client !== undefined) throw new CliError('give --admin-user or --admin-client, not both');
  const name = required(given, 'admin-password-file', "the file with the administrator's password");
  const { file, text } = await readInput(name, stdin);
  const [password, ...more] = text.split(/[\r\n]+/).filter((line) => line.trim() !== '');
  if (password === undefined || more.length > 0)
    throw new CliError(`--admin-password-file: ${file} must hold one line, the password or secret alone`);
  return { kind: client === undefined ? 'user' : 'client', name: client ?? user ?? 'admin', password };
}
