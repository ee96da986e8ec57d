/**
 * Determines the settings with which the container starts: those that the previous container of this pod saved, or else
 * those in the environment.
 */

import { Type } from 'typebox';
import { versionOf } from '../../api/sidecar-stream.ts';
import { documentOfEnvironment } from '../../config/injection/settings-document.ts';
import { sidecarVariables } from '../../config/injection/sidecar-variables.ts';
import type { Log } from '../../process/types.ts';
import type { Environment } from '../environment.ts';
import { type ProxySettings, proxySettings } from '../settings.ts';
import { readDocument, type Variables } from './document.ts';
import type { Saved } from './files.ts';

export interface SettingsState {
  inForce: InForce;
}

/** The settings that are in effect, as variables and in parsed form. */
interface InForce {
  readonly version: string;
  /** These override the container's environment. */
  readonly variables: Variables;
  readonly settings: ProxySettings;
}

export const settingsFile = {
  name: 'settings',
  schema: Type.Object({ version: Type.String(), variables: Type.Record(Type.String(), Type.String()) }),
};

/**
 * The kubelet resolves references to the ConfigMap again each time a container starts, so a restart could change
 * settings unnoticed. To prevent that, a pod that follows an operator saves all such variables at its first start,
 * including those that are not live. Throws `SIDECAR_SETTINGS_INVALID`.
 */
export function settingsAtStart(env: Environment, saved: Saved, log: Log): InForce {
  const stored = saved.read(settingsFile);
  if (typeof stored === 'object') {
    const reading = readDocument({ ...env, ...stored.variables }, {});
    if ('settings' in reading) return { ...stored, settings: reading.settings };
    log.warn('the saved settings are invalid, so those of the environment apply', { why: reading.fault.sentence });
  }
  const settings = proxySettings(env);
  const document = documentOfEnvironment(env);
  const referenced = Object.fromEntries(sidecarVariables.map(({ name }) => [name, env[name] ?? '']));
  const state = { version: versionOf(document), variables: { ...referenced, ...document } };
  if (settings.operator !== undefined) saved.write(settingsFile, state);
  return { ...state, settings };
}
