/** Requests a token for a viewer ServiceAccount, with which the CLI authenticates to the operator's fleet API. */

import { fleet, fleetAudience } from '../../api/fleet-access.ts';
import type { Client } from '../../engine/client/client.ts';
import { ApiError, ApiUnreachable } from '../../engine/errors.ts';
import { CliError } from '../cli-error.ts';

export interface ViewerToken {
  readonly text: string;
  /** The namespace of the ServiceAccount. */
  readonly namespace: string;
  /** A wall-clock time, because the monotonic clock stops while a laptop sleeps. */
  readonly renewAtMs: number;
}

/**
 * Tokens are valid for ten minutes, so a user who loses the permission to create them soon loses access to the page.
 */
const renewMs = 5 * 60_000;

/**
 * Tries the team's account, if a team is given, and then the platform's. `prefersPlatform` reverses the order. Throws a
 * `CliError` with the reasons if both fail.
 */
export async function firstViewerToken(
  client: Client,
  operatorNamespace: string,
  team?: string,
  prefersPlatform = false,
): Promise<ViewerToken> {
  let isTransient = false;
  const problems: string[] = [];
  const namespaces = [team ?? operatorNamespace, operatorNamespace];
  for (const namespace of new Set(prefersPlatform ? namespaces.toReversed() : namespaces)) {
    try {
      return await createViewerToken(client, operatorNamespace, namespace);
    } catch (error) {
      if (!(error instanceof CliError)) throw error;
      problems.push(error.message);
      isTransient ||= error.isTransient;
    }
  }
  const hint = team === undefined ? ['For the agents of one team, name its namespace with -n'] : [];
  throw new CliError([...new Set(problems), ...hint].join('\n'), { isTransient });
}

/** Throws a `CliError` that names the missing permission or ServiceAccount. */
export async function createViewerToken(
  client: Client,
  operatorNamespace: string,
  namespace: string,
): Promise<ViewerToken> {
  try {
    const text = await client.createToken({ namespace, name: fleet.viewer }, fleetAudience(operatorNamespace));
    return { text, namespace, renewAtMs: Date.now() + renewMs };
  } catch (error) {
    if (!(error instanceof ApiError || error instanceof ApiUnreachable)) throw error;
    throw new CliError(problemOf(error, namespace, namespace === operatorNamespace), {
      isTransient: error instanceof ApiUnreachable,
    });
  }
}

function problemOf(error: ApiError | ApiUnreachable, namespace: string, isPlatform: boolean): string {
  const account = `ServiceAccount ${namespace}/${fleet.viewer}`;
  const status = error instanceof ApiError ? error.status : undefined;
  if (status === 403) {
    const role = isPlatform ? fleet.roles.all : fleet.roles.team;
    return `you may not get a token of ${account}: you need create on serviceaccounts/token. An administrator grants it with: kubectl create rolebinding NAME -n ${namespace} --role ${role} --user YOU`;
  }
  if (status !== 404) return `a token of ${account} cannot be created: ${error.message}`;
  return isPlatform
    ? `${account} does not exist: apply the manifests of this release without fleet: false, or name another install with --operator-namespace`
    : `${account} does not exist: give the namespace an AgentNamespace with fleetViewer: true`;
}
