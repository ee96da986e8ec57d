/**
 * Checks the cluster before a stack changes anything, to find problems that would leave a first install half done. It
 * checks the Kubernetes version, the user's permissions and the storage for Keycloak.
 */

import { keycloakOf } from '../constructs/keycloak/settings.ts';
import { kinds } from '../runtime/api/kinds.ts';
import { install } from '../runtime/api/names.ts';
import type { Arguments } from '../runtime/cli/arguments.ts';
import { CliError } from '../runtime/cli/cli-error.ts';
import { type Api, ifForbidden, withApi } from '../runtime/cli/cluster/connection.ts';
import { findingForError } from '../runtime/cli/doctor/check.ts';
import { installPermissions, kubernetesVersion } from '../runtime/cli/doctor/cluster.ts';
import { storageProblem } from '../runtime/cli/keycloak/storage.ts';
import { liveReader } from '../runtime/engine/client/client.ts';
import { ApiError, ApiUnreachable } from '../runtime/engine/errors.ts';
import { resolved } from './context.ts';
import type { PlatformLayer } from './settings.ts';
import type { ClusterSettings, PlatformSettings } from './settings-schema.ts';

export interface Preflight {
  /** The problems that would make the install fail, each with its remedy. */
  readonly problems: readonly string[];
  /** Why the cluster could not be checked. */
  readonly unreachable?: string;
}

export async function preflight(settings: PlatformLayer): Promise<Preflight> {
  try {
    return { problems: await withApi(flagsOf(settings.cluster), (api) => problemsOf(api, settings.platform)) };
  } catch (error) {
    if (!(error instanceof CliError || error instanceof ApiUnreachable || error instanceof ApiError)) throw error;
    const remedy = 'Check that kubectl reaches it, or choose another context under rossoctl:cluster.';
    return { problems: [], unreachable: `The cluster cannot be used: ${error.message.replace(/\.$/, '')}. ${remedy}` };
  }
}

/** Converts the stack's cluster settings to flags, because the connection code is shared with the command line. */
function flagsOf({ context, kubeconfig }: ClusterSettings = {}): Arguments {
  const values = new Map<string, readonly string[]>();
  if (context !== undefined) values.set('context', [context]);
  if (kubeconfig !== undefined) values.set('kubeconfig', [resolved(kubeconfig)]);
  return { switches: new Set(), values, positionals: [] };
}

async function problemsOf(api: Api, platform: PlatformSettings): Promise<readonly string[]> {
  const { namespace = install.namespace, deploymentName: name = install.deployment } = platform;
  const reader = liveReader(api.client);
  const answer = (await api.transport.request({ method: 'GET', path: '/version' })) as { readonly gitVersion?: string };
  const cluster = { ...api, reader, version: answer.gitVersion ?? '', operatorNamespace: namespace };
  // Permissions are checked only for a first install. A user who updates an install need not be allowed to create its
  // objects.
  const isInstalled =
    (await reader.get(kinds.deployment, { namespace, name }).catch(ifForbidden(undefined))) !== undefined;
  const checks = [kubernetesVersion(cluster), ...(isInstalled ? [] : [installPermissions(cluster)])];
  const findings = await Promise.all(checks.map((check) => check.catch(findingForError)));
  const keycloak = keycloakOf(platform);
  const claim = { namespace, className: keycloak?.storage?.className };
  const storage = keycloak?.form === 'development' ? await storageProblem(reader, claim) : undefined;
  const failed = findings.filter(({ result }) => result === 'failed').map(({ message }) => message);
  return storage === undefined ? failed : [...failed, storage];
}
