/** The settings that a running pod should have in force: those of a new pod, as far as they fit the containers and volumes that it has. */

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
  /** The same object for all pods that get the same from one effective configuration. A variable that is missing stays as it is. */
  readonly body: TopicBodies['settings'];
  readonly version: string;
  readonly level: number;
  /** The paths of live settings that have changed and that this pod cannot take. */
  readonly held: readonly string[];
}

/** A sentence without a full stop. The pod keeps what it has. */
export interface NothingToSend {
  readonly why: string;
}

/** A valid configuration with the AgentRuntime on top. */
interface Configured {
  readonly effective: Effective;
  readonly registrars: readonly Registrar[];
}

type CachedPod = Pick<KubeObject, 'metadata'>;

/** The whole document, which needs valid layers and a valid AgentRuntime. `settingsToSend` says what is sent otherwise. */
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

/** For a pod with `envoy-proxy` whose sidecar has this level. */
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

/** The paths in which a running pod, built from `had`, differs from a new one even with `wanted` in force. */
export function newPodsOnly(had: PodSettings, now: PodSettings, { level, held }: WantedSettings): readonly string[] {
  return [...new Set([...differingPaths(had, now).filter((path) => needsNewPod(path, level)), ...held])];
}

/** Whether the pod's OAuth client rules out these changes. */
function isBoundToClient(
  had: PodSettings,
  changed: readonly string[],
  { effective: { config }, registrars, namespace }: Configured & { readonly namespace: string },
): boolean {
  // The container `client-registration` reads the same variables, and only when it starts.
  if (settingOf(had, 'clientRegistration.mode') === 'sidecar') return true;
  const has = (...paths: readonly string[]) => paths.some((path) => changed.includes(path));
  const proof = settingOf(had, 'identity.clientAuth');
  // A ServiceAccount token is a volume with the issuer as its audience, and the ID of a client without a secret may be a literal.
  if (proof === 'service-account' && has('identity.issuer')) return true;
  if (has('identity.clientAuth') && (proof !== 'client-secret' || config.identity.clientAuth !== 'spiffe')) return true;
  if (!has('identity.url', 'identity.realm', 'identity.clientAuth')) return false;
  // A client that the operator registers may not exist yet, and may come with another ID or secret. The rollout waits for it.
  const before = { url: settingOf(had, 'identity.url'), realm: settingOf(had, 'identity.realm') };
  return registrarFor(registrars, config, namespace) !== undefined || isServed(registrars, before, namespace);
}

/** All that a document depends on besides the configuration. */
interface Fit {
  readonly level: number;
  readonly hasIdentity: boolean;
  readonly hasClient: boolean;
  readonly keepsClient: boolean;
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
  // The scope belongs to the new client, which a pod that keeps its old one does not have.
  const scope = keepsClient ? [] : [registeredScopeSetting(effective)];
  const taken = [...sidecarVariables, platformCollector(effective), ...scope].filter(
    ({ name, path }) => !needsNewPod(path, level) && !(keepsClient && clientVariables.includes(name)),
  );
  const body = Object.fromEntries(taken.map(({ name, value }) => [name, value(config)]));
  // As in `documentOfEnvironment`.
  if (!hasClient && body['CLIENT_AUTH'] === 'service-account') body['CLIENT_AUTH'] = 'client-secret';
  if (!keepsMtls) body['MTLS_MODE'] = hasIdentity ? config.mtls.mode : 'disabled';
  return body;
}
