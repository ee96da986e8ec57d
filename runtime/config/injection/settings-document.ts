/** Builds the settings document that a sidecar starts with, so that its version can be compared with the one that the operator wants. */

import { liveVariables } from './sidecar-variables.ts';

/** Returns the live variables of a container's environment in the form in which the operator sends them. An unset variable is `''`. */
export function documentOfEnvironment(
  env: Readonly<Record<string, string | undefined>>,
): Readonly<Record<string, string>> {
  const document = Object.fromEntries(liveVariables.map((name) => [name, env[name] ?? '']));
  // In a pod without a mounted token, `CLIENT_AUTH=service-account` is either set or missing, depending on `perWorkloadConfigResolution`.
  // Both cases are reported as `client-secret`, so that they have the same version.
  const lacksToken = env['CLIENT_AUTH'] === 'service-account' && !env['IDP_TOKEN_FILE'];
  return lacksToken || !env['CLIENT_AUTH'] ? { ...document, CLIENT_AUTH: 'client-secret' } : document;
}
