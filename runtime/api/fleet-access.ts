/** The Service, paths, headers and roles through which people reach the fleet page and its API. */

export const fleet = {
  /** This Service is in the operator's namespace and forwards to the port of the webhooks. */
  service: 'rossoctl-fleet',
  port: 443,
  path: '/fleet/',
  /** The path of the API, relative to `path`. */
  api: 'api/v1/',
  /**
   * The name of the ServiceAccounts whose tokens the API accepts, and of their roles. The platform's account is in the
   * operator's namespace, and each team's account is in the team's namespace.
   */
  viewer: 'rossoctl-fleet-viewer',
  /**
   * The roles to bind to people. `reach` allows using the Service through the API server's proxy. `all` also allows
   * getting a token of the platform's account. Both are in the operator's namespace. `team` is in a team's namespace
   * and allows getting a token of that team's account.
   */
  roles: { reach: 'rossoctl-fleet', all: 'rossoctl-fleet-all', team: 'rossoctl-fleet-team' },
  /** The token needs a header of its own, because the API server's proxy removes `Authorization`. */
  tokenHeader: 'x-rossoctl-token',
  /**
   * The operator sets this header on every response, so that clients can tell its errors from those of the API server.
   */
  releaseHeader: 'x-rossoctl-release',
  /**
   * A virtual subresource of AgentRuntimes. The fleet API checks permission on it before it shows the details of calls.
   */
  activity: 'activity',
  shortestId: 8,
} as const;

/** The name of the Service in the API server's proxy URLs and in RBAC rules. */
export const fleetProxyName = `https:${fleet.service}:${fleet.port}`;

/** Returns the audience of viewers' tokens. Such a token is valid only for the fleet API of one install. */
export function fleetAudience(operatorNamespace: string): string {
  return `${fleet.service}.${operatorNamespace}.svc`;
}

/** An http or https URL without user information, with `{traceId}` after its host. */
export const traceUrlPattern = '^https?://[^\\s/?#@{}]+[/?#]\\S*\\{traceId\\}\\S*$';
