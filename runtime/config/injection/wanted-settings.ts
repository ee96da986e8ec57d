/**
 * Computes the settings document for a running pod. It has the live settings that a new pod would get, except for those
 * that do not fit the containers, volumes or OAuth client that this pod was created with.
 */

import type { AgentRuntime } from '../../api/agent-runtime.ts';
import { annotations } from '../../api/names.ts';
import { type TopicBodies, versionOf } from '../../api/sidecar-stream.ts';
import type { KubeObject } from '../../engine/types.ts';
import type { Effective, Layers } from '../layers.ts';
import { needsNewPod } from '../live.ts';
import { memoized, runtimeConfig } from '../merge-cache.ts';
import { isServed, type Registrar, registrarFor, registrarsOf } from '../registrars.ts';
import {
  differingPaths,
  differingVariables,
  type PodSettings,
  parseSettingsAnnotation,
  settingOf,
} from './pod-settings.ts';
import { clientVariables, platformCollector, registeredScopeSetting, sidecarVariables } from './sidecar-variables.ts';

export interface WantedSettings {
  /**
   * Pods that get the same document from the same configuration share this object. A variable that is missing keeps its
   * value in the pod.
   */
  readonly body: TopicBodies['settings'];
  readonly version: string;
  readonly level: number;
  /** The paths of live settings that have changed but that this pod cannot take. */
  readonly held: readonly string[];
}

/** The reason why no document can be built, as a sentence without a full stop. The pod keeps its settings. */
export interface NothingToSend {
  readonly why: string;
}

/** A valid configuration, including the AgentRuntime's overrides. */
interface Configured {
  readonly effective: Effective;
  readonly registrars: readonly Registrar[];
}

type CachedPod = Pick<KubeObject, 'metadata'>;

/**
 * Builds the whole document, which needs valid layers and a valid AgentRuntime. `settingsToSend` handles the other
 * cases.
 */
export function wantedSettingsIn(
  layers: Layers,
  runtime: AgentRuntime,
  { pod, level }: { readonly pod: CachedPod; readonly level: number },
): WantedSettings | NothingToSend {
  const [problem] = layers.problems;
  const effective = problem ?? runtimeConfig(layers, runtime);
  if ('message' in effective) return { why: effective.message };
  return wantedSettings({ effective, registrars: registrarsOf(layers) }, pod, level);
}

/**
 * Builds the document for a pod with an `envoy-proxy` container of this level. The pod's settings annotation says how
 * it was created.
 */
export function wantedSettings(
  now: Configured,
  { metadata }: CachedPod,
  level: number,
): WantedSettings | NothingToSend {
  const had = parseSettingsAnnotation(metadata.annotations?.[annotations.settings]);
  if (had === undefined) return { why: `the pod has no annotation ${annotations.settings} that says how it was built` };
  const { config } = now.effective;
  const hasIdentity = settingOf(had, 'SPIFFE identity') === 'true';
  const hasClient = settingOf(had, 'client credentials') === 'true';
  const changed = differingVariables(had, config, clientVariables);
  const movesClient =
    changed.length > 0 && isBoundToClient(had, changed, { ...now, namespace: metadata.namespace ?? '' });
  const lacksIdentity = !hasIdentity && config.identity.clientAuth === 'spiffe';
  const keepsClient = (hasClient && movesClient) || (lacksIdentity && changed.length > 0);
  const keepsMtls = !hasIdentity && config.mtls.mode === 'strict';
  const held = [...(keepsClient ? changed : []), ...(keepsMtls ? ['mtls.mode'] : [])];
  return { ...documentOf(now.effective, { level, hasIdentity, hasClient, keepsClient, keepsMtls }), level, held };
}

/**
 * Returns the settings in which a running pod that was created with `had` would still differ from a new pod after it
 * has applied the wanted document.
 */
export function newPodsOnly(had: PodSettings, now: PodSettings, { level, held }: WantedSettings): readonly string[] {
  return [...new Set([...differingPaths(had, now).filter((path) => needsNewPod(path, level)), ...held])];
}

/** Returns whether these changes would need another OAuth client or other credentials than the running pod has. */
function isBoundToClient(
  had: PodSettings,
  changed: readonly string[],
  { effective: { config }, registrars, namespace }: Configured & { readonly namespace: string },
): boolean {
  // The `client-registration` container reads the same variables, and only at startup.
  if (settingOf(had, 'clientRegistration.mode') === 'sidecar') return true;
  const has = (...paths: readonly string[]) => paths.some((path) => changed.includes(path));
  const proof = settingOf(had, 'identity.clientAuth');
  // A ServiceAccount token is mounted with the issuer as its audience, and the id of a client without a secret may be a
  // literal in the pod.
  if (proof === 'service-account' && has('identity.issuer')) return true;
  if (has('identity.clientAuth') && (proof !== 'client-secret' || config.identity.clientAuth !== 'spiffe')) return true;
  if (!has('identity.url', 'identity.realm', 'identity.clientAuth')) return false;
  // If the operator registers the client, the new one may not exist yet and may have another id or secret. A rollout
  // waits for it.
  const before = { url: settingOf(had, 'identity.url'), realm: settingOf(had, 'identity.realm') };
  return registrarFor(registrars, config, namespace) !== undefined || isServed(registrars, before, namespace);
}

/** The facts about a pod that its document depends on. Pods with equal facts share a cached document. */
interface Fit {
  readonly level: number;
  readonly hasIdentity: boolean;
  readonly hasClient: boolean;
  /** The pod cannot take the changed client variables, so its document omits them. */
  readonly keepsClient: boolean;
  /** The pod has no SPIFFE identity and cannot switch to strict mutual TLS, so its document omits `MTLS_MODE`. */
  readonly keepsMtls: boolean;
}

type Document = Pick<WantedSettings, 'body' | 'version'>;

const documents = memoized<Effective, Map<string, Document>>(new WeakMap(), () => new Map());

function documentOf(effective: Effective, fit: Fit): Document {
  return memoized(documents(effective), () => {
    const body = bodyOf(effective, fit);
    return { body, version: versionOf(body) };
  })(Object.values(fit).join());
}

function bodyOf(
  effective: Effective,
  { level, hasIdentity, hasClient, keepsClient, keepsMtls }: Fit,
): Document['body'] {
  const { config } = effective;
  // The registered scope belongs to the new client, so a pod that keeps its old client does not get it.
  const scope = keepsClient ? [] : [registeredScopeSetting(effective)];
  const taken = [...sidecarVariables, platformCollector(effective), ...scope].filter(
    ({ name, path }) => !needsNewPod(path, level) && !(keepsClient && clientVariables.includes(name)),
  );
  const body = Object.fromEntries(taken.map(({ name, value }) => [name, value(config)]));
  // `documentOfEnvironment` makes the same substitution, so that the two versions match.
  if (!hasClient && body['CLIENT_AUTH'] === 'service-account') body['CLIENT_AUTH'] = 'client-secret';
  if (!keepsMtls) body['MTLS_MODE'] = hasIdentity ? config.mtls.mode : 'disabled';
  return body;
}
