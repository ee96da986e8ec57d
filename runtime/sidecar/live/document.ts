/**
 * Validates a settings document from the operator. It merges the document into the current variables and returns the
 * resulting settings, or the reason why this running pod cannot take them.
 */

import type { Fault, TopicBodies } from '../../api/sidecar-stream.ts';
import { liveVariables } from '../../config/injection/sidecar-variables.ts';
import { plainText } from '../../encoding/plain-text.ts';
import { type Environment, SettingsInvalid } from '../environment.ts';
import { type ProxySettings, proxySettings } from '../settings.ts';

export type Variables = TopicBodies['settings'];

export type Reading = { readonly settings: ProxySettings } | { readonly fault: Fault };

/** `env` is the container's environment with the variables that are currently in effect on top. */
export function readDocument(env: Environment, document: Variables): Reading {
  const notLive = Object.keys(document).find((name) => !liveVariables.includes(name));
  if (notLive !== undefined) return needsNewPod(plainText(notLive, 64));
  const next = { ...env, ...document };
  // A ServiceAccount token is a mounted volume, and `CLIENT_ID` is a literal that is valid for one authentication
  // method. If either is involved, only a new pod can change the method.
  const isFixed = [env, next].some((it) => it['CLIENT_AUTH'] === 'service-account') || Boolean(env['CLIENT_ID']);
  if (isFixed && methodOf(env) !== methodOf(next)) return needsNewPod('CLIENT_AUTH');
  const isWithoutTls = !env['SPIFFE_ENDPOINT_SOCKET'] && next['MTLS_MODE'] === 'permissive';
  return readSettings(isWithoutTls ? { ...next, MTLS_MODE: 'disabled' } : next);
}

function readSettings(env: Environment): Reading {
  try {
    return { settings: proxySettings(env) };
  } catch (error) {
    if (!(error instanceof SettingsInvalid)) throw error;
    const sentence = error.problems.map(({ message }) => message).join('; ');
    return { fault: { setting: error.problems[0]?.variable, sentence } };
  }
}

const methodOf = (env: Environment): string => env['CLIENT_AUTH'] || 'client-secret';

function needsNewPod(setting: string): Reading {
  return { fault: { setting, sentence: `${setting} cannot change while this pod runs; only a new pod gets it` } };
}

/**
 * Returns the name of a changed variable that needs a SPIFFE identity. Applying it before the pod has one would make
 * calls fail.
 */
export function needingIdentity(before: ProxySettings, next: ProxySettings): string | undefined {
  const strength = ['disabled', 'permissive', 'strict'];
  if (strength.indexOf(next.mtls) > strength.indexOf(before.mtls)) return 'MTLS_MODE';
  return next.clientAuth === 'jwt-spiffe' && before.clientAuth !== 'jwt-spiffe' ? 'CLIENT_AUTH' : undefined;
}
