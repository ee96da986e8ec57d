/** Works out which OAuth scopes a client must request so that a workload accepts its token. */

import { type AgentRuntime, scopePattern } from '../api/agent-runtime.ts';
import type { Effective } from './layers.ts';

const scopeToken = new RegExp(scopePattern);

/**
 * Returns the scope that the operator created for the workload and linked to the registrar's clients. A scope with
 * characters that a `WWW-Authenticate` header cannot carry is ignored.
 */
export function registeredScopeOf({ status }: AgentRuntime): string | undefined {
  const scope = status?.identity?.loginScope;
  return scope !== undefined && scopeToken.test(scope) ? scope : undefined;
}

/**
 * Returns the scopes that the workload's sidecar lists in a 401 response and in its resource metadata. Pass the result
 * of `runtimeConfig`.
 */
export function loginScopesOf({ config, registeredScope }: Effective): readonly string[] {
  if (config.identity.loginScopes.length > 0) return config.identity.loginScopes;
  return registeredScope === undefined ? [] : [registeredScope];
}
