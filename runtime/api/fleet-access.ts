/** Where the fleet's routes are, and the names by which people get to them. */

export const fleet = {
  /** In the operator's namespace, in front of the webhooks' port. */
  service: 'rossoctl-fleet',
  port: 443,
  path: '/fleet/',
  /** Below `path`. */
  api: 'api/v1/',
  /** The platform's account in the operator's namespace, and a team's in its own; also their roles. */
  viewer: 'rossoctl-fleet-viewer',
  /**
   * Roles for people. In the operator's namespace, `reach` may use the Service by the API server's proxy, and `all` may also get the
   * platform's token. In a team's namespace, `team` may get the team's token.
   */
  roles: { reach: 'rossoctl-fleet', all: 'rossoctl-fleet-all', team: 'rossoctl-fleet-team' },
  /** The API server's proxy takes `Authorization` away. */
  tokenHeader: 'x-rossoctl-token',
  /** On every answer of the operator, which tells it from one of the API server. */
  releaseHeader: 'x-rossoctl-release',
  /** A subresource of AgentRuntimes that only these routes ask about. */
  activity: 'activity',
  shortestId: 8,
} as const;

/** The Service as the API server's proxy and RBAC name it. */
export const fleetProxyName = `https:${fleet.service}:${fleet.port}`;

/** Tokens for this audience are good for one install's routes, and for nothing else. */
export function fleetAudience(operatorNamespace: string): string {
  return `${fleet.service}.${operatorNamespace}.svc`;
}

/** An http or https URL without user information, with `{traceId}` after its host. */
export const traceUrlPattern = '^https?://[^\\s/?#@{}]+[/?#]\\S*\\{traceId\\}\\S*$';
