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
import { type Api, asCliError, ifForbidden } from '../cluster/connection.ts';
import { readOperators } from '../cluster/lease.ts';
import { findOperatorNamespace } from '../cluster/operator-namespace.ts';
import { listView, requireNamespace } from '../cluster/status-read.ts';
import { type KeycloakState, readKeycloakState } from '../keycloak/state.ts';
import { CallFailure } from './failure.ts';
import type { CallOptions } from './options.ts';
import { requirePermissions } from './permissions.ts';
import { agentObstacle, type CallObstacle, podObstacle } from './readiness.ts';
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
const suspectGraceMs = 10_000;

/**
 * Throws `CallFailure` if waiting cannot help or `--wait` expires, and `CliError` if the command cannot work with this
 * install.
 */
export async function awaitTarget(api: Api, options: CallOptions, onWait: (why: string) => void): Promise<Target> {
  const findTarget = targetFinder(api, options);
  const endMs = performance.now() + options.waitMs;
  let suspectSinceMs: number | undefined;
  for (;;) {
    const found = await findTarget();
    if (!('kind' in found)) return found;
    const nowMs = performance.now();
    suspectSinceMs = found.kind === 'suspect' ? (suspectSinceMs ?? nowMs) : undefined;
    const head = `${options.name} cannot be called`;
    if (found.kind === 'permanent' || nowMs - (suspectSinceMs ?? nowMs) > suspectGraceMs)
      throw new CallFailure(`${head}. ${found.message}`);
    if (nowMs >= endMs) throw new CallFailure(`${head} yet, and --wait has timed out. ${found.message}`);
    onWait(found.message);
    await sleep(pollMs);
  }
}

function targetFinder(api: Api, options: CallOptions): () => Promise<Target | CallObstacle> {
  const reader = liveReader(api.client);
  let known: { readonly namespace: string | undefined; readonly install: Install | undefined } | undefined;
  return async () => {
    const runtimes = await reader.list(kinds.agentRuntime, { namespace: options.namespace }).catch((error: unknown) => {
      throw asCliError(error, options.namespace);
    });
    const runtime = onlyOne(runtimes, options.name);
    const namespace = runtime?.metadata.namespace ?? options.namespace;
    if (known === undefined || known.namespace !== namespace)
      known = { namespace, install: await installOf(api, options, namespace) };
    const { install } = known;
    const keycloak = install && (await readKeycloakState(reader, install.operatorNamespace));
    if (keycloak?.state === 'stuck') return { kind: 'suspect', message: keycloak.message };
    if (runtime === undefined || install === undefined || keycloak === undefined)
      return (await pendingCreation(reader, install, options)) ?? missingRuntime(reader, runtimes, options);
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
  if (options.namespace !== undefined) await requireNamespace(reader, options.namespace);
  const operatorNamespace = options.operatorNamespace ?? (await findOperatorNamespace(client, namespace));
  await requirePermissions(transport, operatorNamespace, namespace);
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
    `the Keycloak in namespace ${operatorNamespace} has no caller client, which is the default in production. Set keycloak.caller: true, which lets everyone with the Role ${bundledKeycloak.caller} get a token for every agent`,
  );
}

/**
 * Checks whether the AgentRuntime is yet to be created. If it was applied together with the platform, the operator
 * creates it after starting.
 */
async function pendingCreation(
  reader: LiveReader,
  install: Install | undefined,
  { name, namespace }: CallOptions,
): Promise<CallObstacle | undefined> {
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
  if (found.refusal !== undefined) return { kind: 'suspect', message: `Its AgentRuntime is refused: ${found.refusal}` };
  return { kind: 'transient', message: 'The operator has not created its AgentRuntime yet.' };
}

async function missingRuntime(
  reader: LiveReader,
  runtimes: readonly AgentRuntime[],
  { name, namespace }: CallOptions,
): Promise<CallObstacle> {
  const where = namespace === undefined ? 'The cluster' : `Namespace ${namespace}`;
  const { absentOperators } = await readOperators(reader, new Date());
  if (absentOperators.length > 0)
    return { kind: 'transient', message: `${where} has no AgentRuntime ${name} yet, and no operator runs.` };
  const close = suggestion(
    name,
    runtimes.map(({ metadata }) => metadata.name ?? ''),
  );
  const hint = close === undefined ? 'rossoctl status lists the agents.' : `did you mean ${close}?`;
  return { kind: 'suspect', message: `${where} has no AgentRuntime ${name}; ${hint}` };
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
): Promise<Target | CallObstacle> {
  const { namespace = '' } = runtime.metadata;
  const view = { ...(await listView({ reader, namespace })), runtimes: [runtime] };
  const [state] = agentStates(view, new Date());
  if (state === undefined) return { kind: 'transient', message: 'Its state cannot be read yet.' };
  const ofKeycloak: CallObstacle | undefined =
    keycloak.state === 'ready' ? undefined : { kind: 'transient', message: keycloak.message };
  const obstacle = podObstacle(state) ?? ofKeycloak ?? agentObstacle(state, runtime);
  if (obstacle !== undefined) {
    const cause = keycloak.state === 'ready' && keycloak.message !== '' ? ` ${keycloak.message}` : '';
    return { ...obstacle, message: `${obstacle.message}${cause}` };
  }
  const services = await reader.list(kinds.service, { namespace });
  const address = addressOf(services, podsByRuntime(view).get(runtime) ?? [], options);
  if ('kind' in address) return address;
  return { ...address, ...install, namespace, scope: runtime.status?.identity?.loginScope ?? '' };
}
