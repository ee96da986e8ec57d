/** Waits until the agent of `rossoctl call` is ready, and finds its address and the scope for its token. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { AgentRuntime } from '../../api/agent-runtime.ts';
import { bundledKeycloak } from '../../api/bundled-keycloak.ts';
import { undelivered } from '../../api/carried-resources.ts';
import { kinds } from '../../api/kinds.ts';
import { configMaps } from '../../api/names.ts';
import type { PlatformConfig } from '../../config/schema/platform.ts';
import { suggestion } from '../../config/suggest.ts';
import { agentStates, podsByRuntime } from '../../diagnosis/agent-states.ts';
import { liveReader } from '../../engine/client/client.ts';
import type { LiveReader } from '../../engine/types.ts';
import { CliError } from '../cli-error.ts';
import { readPlatformSettings } from '../cluster/configuration.ts';
import { type Api, ifForbidden, unreadable } from '../cluster/connection.ts';
import { readOperators } from '../cluster/lease.ts';
import { findOperatorNamespace } from '../cluster/operator-namespace.ts';
import { listView, refuseUnknownNamespace } from '../cluster/status-read.ts';
import { type KeycloakState, readKeycloakState } from '../keycloak/state.ts';
import { CallFailure } from './failure.ts';
import type { CallOptions } from './options.ts';
import { agentHindrance, type Hindrance, podHindrance } from './readiness.ts';
import { requireRights } from './rights.ts';
import { type Address, addressOf } from './service.ts';

export interface Target extends Address {
  readonly namespace: string;
  readonly operatorNamespace: string;
  readonly config: PlatformConfig;
  /** The OAuth scope that puts the agent's audience into a token. */
  readonly scope: string;
}

const pollMs = 1_000;
/** How long a `suspect` obstacle may last. A status can lag behind the cluster by a few seconds. */
const doubtMs = 10_000;

/**
 * Throws `CallFailure` if waiting cannot help or `--wait` expires, and `CliError` if the command cannot work with this
 * install.
 */
export async function awaitTarget(api: Api, options: CallOptions, onWait: (why: string) => void): Promise<Target> {
  const look = looker(api, options);
  const endMs = performance.now() + options.waitMs;
  let doubtSinceMs: number | undefined;
  for (;;) {
    const found = await look();
    if (!('kind' in found)) return found;
    const nowMs = performance.now();
    doubtSinceMs = found.kind === 'doubtful' ? (doubtSinceMs ?? nowMs) : undefined;
    const head = `${options.name} cannot be called`;
    if (found.kind === 'lasting' || nowMs - (doubtSinceMs ?? nowMs) > doubtMs)
      throw new CallFailure(`${head}. ${found.message}`);
    if (nowMs >= endMs) throw new CallFailure(`${head} yet, and the time of --wait is up. ${found.message}`);
    onWait(found.message);
    await sleep(pollMs);
  }
}

function looker(api: Api, options: CallOptions): () => Promise<Target | Hindrance> {
  const reader = liveReader(api.client);
  let known: { readonly namespace: string | undefined; readonly install: Install | undefined } | undefined;
  return async () => {
    const runtimes = await reader.list(kinds.agentRuntime, { namespace: options.namespace }).catch((error: unknown) => {
      throw unreadable(error, options.namespace);
    });
    const runtime = onlyOne(runtimes, options.name);
    const namespace = runtime?.metadata.namespace ?? options.namespace;
    if (known === undefined || known.namespace !== namespace)
      known = { namespace, install: await installOf(api, options, namespace) };
    const { install } = known;
    const keycloak = install && (await readKeycloakState(reader, install.operatorNamespace));
    if (keycloak?.state === 'stuck') return { kind: 'doubtful', message: keycloak.message };
    if (runtime === undefined || install === undefined || keycloak === undefined)
      return (await delivery(reader, install, options)) ?? absence(reader, runtimes, options);
    return judge(reader, { runtime, install, keycloak }, options);
  };
}

function onlyOne(runtimes: readonly AgentRuntime[], name: string): AgentRuntime | undefined {
  const named = runtimes.filter(({ metadata }) => metadata.name === name);
  if (named.length <= 1) return named[0];
  const namespaces = named.map(({ metadata }) => metadata.namespace).join(', ');
  throw new CliError(`there is an AgentRuntime ${name} in each of the namespaces ${namespaces}; choose one with -n`);
}

type Install = Pick<Target, 'operatorNamespace' | 'config'>;

/**
 * Finds the install that serves the agent and checks that it supports this command. Returns undefined while it is
 * unknown which of several installs that is.
 */
async function installOf(
  { client, transport }: Api,
  options: CallOptions,
  namespace: string | undefined,
): Promise<Install | undefined> {
  const reader = liveReader(client);
  if (options.namespace !== undefined) await refuseUnknownNamespace(reader, options.namespace);
  const operatorNamespace = options.operatorNamespace ?? (await findOperatorNamespace(client, namespace));
  await requireRights(transport, operatorNamespace, namespace);
  if ((await readKeycloakState(reader, operatorNamespace)) === undefined) {
    if (namespace === undefined) return undefined;
    throw new CliError(
      `the platform in namespace ${operatorNamespace} has no Keycloak of its own, so call cannot get a token. For your own Keycloak, create a client with rossoctl prepare-realm --caller-file, and call from a pod as docs/identity.md shows`,
    );
  }
  const { config } = await readPlatformSettings(reader, operatorNamespace);
  if (config.oauthClients.registrars.some(({ loginClients = [] }) => loginClients.includes(bundledKeycloak.caller)))
    return { operatorNamespace, config };
  throw new CliError(
    `the Keycloak in namespace ${operatorNamespace} has no caller, as is the default for production. Set keycloak.caller: true, which lets everybody with the Role ${bundledKeycloak.caller} get a token for every agent`,
  );
}

/**
 * Checks whether the AgentRuntime is yet to be created. If it was applied together with the platform, the operator
 * creates it after starting.
 */
async function delivery(
  reader: LiveReader,
  install: Install | undefined,
  { name, namespace }: CallOptions,
): Promise<Hindrance | undefined> {
  if (install === undefined) return undefined;
  const read = (configMap: { readonly name: string }) =>
    reader
      .get(kinds.configMap, { namespace: install.operatorNamespace, name: configMap.name })
      .catch(ifForbidden(undefined));
  const [carrier, results] = await Promise.all([read(configMaps.carried), read(configMaps.carriedResults)]);
  const found = undelivered(carrier, results).find(
    (each) =>
      each.kind === kinds.agentRuntime.kind && each.name === name && (namespace ?? each.namespace) === each.namespace,
  );
  if (found === undefined) return undefined;
  if (found.refusal !== undefined)
    return { kind: 'doubtful', message: `Its AgentRuntime is refused: ${found.refusal}` };
  return { kind: 'passing', message: 'The operator has not created its AgentRuntime yet.' };
}

async function absence(
  reader: LiveReader,
  runtimes: readonly AgentRuntime[],
  { name, namespace }: CallOptions,
): Promise<Hindrance> {
  const where = namespace === undefined ? 'The cluster' : `Namespace ${namespace}`;
  const { absentOperators } = await readOperators(reader, new Date());
  if (absentOperators.length > 0)
    return { kind: 'passing', message: `${where} has no AgentRuntime ${name} yet, and no operator runs.` };
  const close = suggestion(
    name,
    runtimes.map(({ metadata }) => metadata.name ?? ''),
  );
  const hint = close === undefined ? 'rossoctl status lists the agents.' : `did you mean ${close}?`;
  return { kind: 'doubtful', message: `${where} has no AgentRuntime ${name}; ${hint}` };
}

interface Seen {
  readonly runtime: AgentRuntime;
  readonly install: Install;
  readonly keycloak: KeycloakState;
}

async function judge(
  reader: LiveReader,
  { runtime, install, keycloak }: Seen,
  options: CallOptions,
): Promise<Target | Hindrance> {
  const { namespace = '' } = runtime.metadata;
  const view = { ...(await listView({ reader, namespace })), runtimes: [runtime] };
  const [state] = agentStates(view, new Date());
  if (state === undefined) return { kind: 'passing', message: 'Its state cannot be read yet.' };
  const ofKeycloak: Hindrance | undefined =
    keycloak.state === 'ready' ? undefined : { kind: 'passing', message: keycloak.message };
  const hindrance = podHindrance(state) ?? ofKeycloak ?? agentHindrance(state, runtime);
  if (hindrance !== undefined) {
    const cause = keycloak.state === 'ready' && keycloak.message !== '' ? ` ${keycloak.message}` : '';
    return { ...hindrance, message: `${hindrance.message}${cause}` };
  }
  const services = await reader.list(kinds.service, { namespace });
  const address = addressOf(services, podsByRuntime(view).get(runtime) ?? [], options);
  if ('kind' in address) return address;
  return { ...address, ...install, namespace, scope: runtime.status?.identity?.loginScope ?? '' };
}
