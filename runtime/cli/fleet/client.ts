/**
 * A client for the operator's fleet API, which it reaches through the API server's Service proxy. It authenticates with
 * a ServiceAccount token that is valid only for that API.
 */

import { gunzipSync } from 'node:zlib';
import type { FleetError } from '../../api/fleet.ts';
import { fleet, fleetProxyName } from '../../api/fleet-access.ts';
import { plainText } from '../../encoding/plain-text.ts';
import type { ProxiedAnswer } from '../../engine/client/transport.ts';
import { ApiError, ApiUnreachable } from '../../engine/errors.ts';
import { CliError } from '../cli-error.ts';
import type { Api } from '../cluster/connection.ts';
import { findOperatorNamespace } from '../cluster/operator-namespace.ts';
import { createViewerToken, firstViewerToken } from './viewer-token.ts';

export interface FleetChoice {
  /** Defaults to the namespace of the install that watches `namespace`, or of the only install. */
  readonly operatorNamespace?: string | undefined;
  /** A team's namespace, whose viewer account is tried before the platform's. */
  readonly namespace?: string | undefined;
  /** Tries the platform's account first, which also sees the agents that a team calls in other namespaces. */
  readonly prefersPlatform?: boolean;
}

export type FleetAnswer<T> = { readonly value: T } | FleetError;

/** If the operator cannot be reached, the methods throw a `CliError` that says what is missing and how to fix it. */
export interface FleetClient {
  readonly operatorNamespace: string;
  /** The namespace whose account is used; undefined for the platform's. */
  readonly team: string | undefined;
  /**
   * Returns the operator's response unchanged, whatever its status. `path` is URL-encoded, relative to `/fleet/`, and
   * may have a query.
   */
  get(path: string, headers?: Readonly<Record<string, string>>): Promise<ProxiedAnswer>;
  /** Fetches and parses a route relative to `/fleet/api/v1/`. */
  json<T>(route: string): Promise<FleetAnswer<T>>;
}

/** Throws `CliError` if the user cannot get a viewer token. */
export async function openFleet(api: Api, choice: FleetChoice = {}): Promise<FleetClient> {
  const operatorNamespace = choice.operatorNamespace ?? (await findOperatorNamespace(api.client, choice.namespace));
  let token = await firstViewerToken(api.client, operatorNamespace, choice.namespace, choice.prefersPlatform);
  const { namespace } = token;

  const send = (path: string, headers: Readonly<Record<string, string>>) => {
    const proxy = `/api/v1/namespaces/${operatorNamespace}/services/${fleetProxyName}/proxy`;
    const request = { method: 'GET', path: `${proxy}${fleet.path}${path}`, retries: 1 } as const;
    return api.transport
      .proxied({ ...request, headers: { ...headers, [fleet.tokenHeader]: token.text } }, fleet.releaseHeader)
      .catch((error: unknown) => {
        throw describeFailure(error, operatorNamespace);
      });
  };
  const get: FleetClient['get'] = async (path, headers = {}) => {
    // The API server resolves `..`, so such a path could reach any other API with the user's permissions.
    if (/(^|\/|%2f)(\.|%2e){2}|[\s#\\]/i.test(path.split('?')[0] ?? '')) {
      throw new CliError(`${JSON.stringify(path)} is not a path of the fleet page`);
    }
    const answer = Date.now() < token.renewAtMs ? await send(path, headers) : undefined;
    if (answer !== undefined && answer.status !== 401) return answer;
    token = await createViewerToken(api.client, operatorNamespace, namespace);
    return send(path, headers);
  };
  return {
    operatorNamespace,
    team: namespace === operatorNamespace ? undefined : namespace,
    get,
    json: async <T>(route: string) => parsed<T>(await get(`${fleet.api}${route}`, { 'accept-encoding': 'gzip' })),
  };
}

function parsed<T>({ status, headers, body }: ProxiedAnswer): FleetAnswer<T> {
  const value: unknown = JSON.parse((headers['content-encoding'] === 'gzip' ? gunzipSync(body) : body).toString());
  return status === 200 ? { value: value as T } : (value as FleetError);
}

function describeFailure(error: unknown, namespace: string): unknown {
  if (error instanceof ApiUnreachable)
    return new CliError(`the cluster gives no answer: ${error.message}`, { isTransient: true });
  if (!(error instanceof ApiError)) return error;
  const service = `Service ${namespace}/${fleet.service}`;
  if (error.status === 401) return new CliError('the API server refuses your credentials; log in again');
  if (error.status === 403) {
    const role = fleet.roles.reach;
    return new CliError(
      `you may not reach ${service}: you need get on services/proxy. An administrator grants it with: kubectl create rolebinding NAME -n ${namespace} --role ${role} --user YOU`,
    );
  }
  if (error.status === 404) {
    return new CliError(
      error.reason === 'NotFound'
        ? `${service} does not exist: apply the manifests of this release without fleet: false, or name another install with --operator-namespace`
        : `the operator in ${namespace} serves no fleet page: it is of an earlier release, or has fleet: false`,
    );
  }
  const said = plainText(error.message.replace(`${error.request}: `, ''), 300);
  return new CliError(`the API server gets no answer from ${service}: ${said}`, {
    isTransient: true,
    remedy: 'See why: rossoctl doctor',
  });
}
