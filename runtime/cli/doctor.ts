/** `rossoctl doctor`: runs the checks in order and prints one line for each. */

import { kinds } from '../api/kinds.ts';
import { install } from '../api/names.ts';
import { plainText } from '../encoding/plain-text.ts';
import { liveReader } from '../engine/client/client.ts';
import { ApiError, ApiUnreachable, isNotFound } from '../engine/errors.ts';
import { type Arguments, givenNamespace } from './arguments.ts';
import { agents, issuerKeys } from './checks/agents.ts';
import { type Check, type Cluster, type Outcome, unknown } from './checks/check.ts';
import { installRights, kubernetesVersion, spire } from './checks/cluster.ts';
import { dns } from './checks/dns.ts';
import { oauthClients } from './checks/oauth-clients.ts';
import { openShift } from './checks/openshift.ts';
import { configuration, crds, leader, operatorHealth, operatorReady } from './checks/operator.ts';
import { webhookReachable } from './checks/webhook.ts';
import { CliError, exitCodes } from './cli-error.ts';
import { unreadable, withApi } from './cluster/connection.ts';
import type { Terminal } from './command.ts';
import { withProgress } from './progress.ts';

/** Checks by id, ordered so that causes come before their effects. */
type Checks = Readonly<Record<string, Check>>;

const beforeInstall: Checks = {
  'kubernetes-version': kubernetesVersion,
  'install-rights': installRights,
  openshift: openShift,
  spire,
};

const installed: Checks = {
  'kubernetes-version': kubernetesVersion,
  crds,
  'operator-ready': operatorReady,
  'operator-health': operatorHealth,
  leader,
  'webhook-reachable': webhookReachable,
  configuration,
  openshift: openShift,
  spire,
  dns,
  'oauth-clients': oauthClients,
  'issuer-keys': issuerKeys,
  agents,
};

export async function run(given: Arguments, terminal: Terminal): Promise<number> {
  const [unexpected] = given.positionals;
  if (unexpected !== undefined) throw new CliError(`unexpected argument ${unexpected}; doctor takes flags only`);
  const namespace = givenNamespace(given);
  const operatorNamespace = givenNamespace(given, 'operator-namespace') ?? install.namespace;
  const isJson = given.switches.has('json');
  const checks: ({ readonly id: string } & Outcome)[] = [];
  await withApi(given, async (api) => {
    const version = await withProgress(terminal, 'reaching the cluster', versionOf(api));
    const where = { reader: liveReader(api.client), namespace };
    const cluster = { ...api, ...where, version, operatorNamespace, runtimes: runtimesOnce(where) };
    for (const [id, check] of Object.entries(given.switches.has('before-install') ? beforeInstall : installed)) {
      const { result, message } = await withProgress(terminal, `checking ${id}`, outcomeOf(check, cluster));
      checks.push({ id, result, message });
      if (!isJson) terminal.out(`${result.padEnd(7)}  ${id.padEnd(18)}  ${plainText(message, 2_000)}\n`);
    }
  });
  if (isJson) terminal.out(`${JSON.stringify({ checks }, undefined, 2)}\n`);
  if (checks.some(({ result }) => result === 'failed')) return exitCodes.denied;
  if (
    checks.every(({ id, result }) => result === 'unknown' || ['kubernetes-version', 'openshift', 'dns'].includes(id))
  ) {
    throw new CliError(
      'nothing of the platform could be checked; give -n with your namespace, or ask an administrator',
    );
  }
  return exitCodes.ok;
}

function runtimesOnce({ reader, namespace }: Pick<Cluster, 'reader' | 'namespace'>): Cluster['runtimes'] {
  let listed: ReturnType<Cluster['runtimes']> | undefined;
  return () =>
    (listed ??= reader.list(kinds.agentRuntime, { namespace }).catch((error: unknown) => {
      if (isNotFound(error)) return [];
      throw error;
    }));
}

/** Every user may read it, so a failure means that nothing can be checked. */
async function versionOf({ transport }: Pick<Cluster, 'transport'>): Promise<string> {
  try {
    const answer = (await transport.request({ method: 'GET', path: '/version' })) as { readonly gitVersion?: string };
    return answer.gitVersion ?? '';
  } catch (error) {
    throw unreadable(error, undefined);
  }
}

async function outcomeOf(check: Check, cluster: Cluster): Promise<Outcome> {
  try {
    return await check(cluster);
  } catch (error) {
    if (error instanceof ApiError || error instanceof ApiUnreachable) return unknown(error.message);
    throw error;
  }
}
