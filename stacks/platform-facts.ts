/** The facts about a platform that a team's stack needs, and the checks of its agents against them. */

import type { ExternalPlatformProps } from '../constructs/external-platform.ts';
import { keycloakOf } from '../constructs/keycloak/settings.ts';
import { identityOf, type PlatformIdentity } from '../constructs/platform/effective-props.ts';
import { agentNamespaceViolations } from '../constructs/platform/watched-namespaces.ts';
import { textOf, valuesAt } from '../constructs/pods-in-object.ts';
import { lacksIdentity } from '../constructs/props/strict-mtls.ts';
import { install } from '../runtime/api/names.ts';
import { gateDefaults } from '../runtime/config/schema/feature-gates.ts';
import { compiledDefaults, type PartialConfig } from '../runtime/config/schema/platform.ts';
import type { Violation } from '../runtime/config/violation.ts';
import { withoutUndefined } from '../runtime/encoding/json.ts';
import { pinningProblem } from './image-pinning.ts';
import { workloadsIn } from './settings-rules.ts';
import type { AgentsSettings, PlatformSettings } from './settings-schema.ts';

/** The settings that determine the form of a client ID. */
export interface ClientIdFacts {
  /** How agents log in to the identity provider. */
  readonly clientAuth?: PlatformIdentity['clientAuth'];
  /** The SPIFFE trust domain. */
  readonly trustDomain?: string;
}

/**
 * The output `platform` of a platform's stack. A stack deployed by an older release lacks some of the optional facts.
 */
export interface PlatformFacts extends ClientIdFacts {
  readonly environment: string;
  /** Namespace of the operator. */
  readonly namespace: string;
  /** The watched namespaces. If absent, all are watched. */
  readonly watched?: readonly string[];
  /** Whether images must be pinned by digest. */
  readonly requireImageDigest: boolean;
  /** The workload types that get no identity, and therefore cannot use `mtlsMode: strict`. */
  readonly refusesStrict?: readonly ('agent' | 'tool')[];
  /** Which pods get sidecars, according to the feature gates and the namespaces that the install labels. */
  readonly injects: {
    readonly agent: boolean;
    readonly tool: boolean;
    /** The namespaces in which pods are injected. If absent, they are injected in all namespaces. */
    readonly namespaces?: readonly string[];
  };
  /** The namespaces that the platform's settings list. */
  readonly namespaces?: readonly string[];
  /** The settings of the sidecar's proxy. Absent if the feature gates turn the proxy off. */
  readonly proxy?: {
    readonly inboundPort: number;
    readonly mode: string;
    /** The namespaces whose defaults set another mode. */
    readonly otherModeIn: readonly string[];
  };
  /** Present if the settings are those for OpenShift. */
  readonly openShift?: {
    /**
     * The namespaces in which OpenShift admits an agent that uses the default proxy mode. Absent if the settings imply
     * no limit.
     */
    readonly defaultModeIn?: readonly string[];
  };
  /** The `iss` claim of the tokens that agents accept. */
  readonly issuer?: string;
  /** The identity provider's token endpoint, as pods reach it. */
  readonly tokenUrl?: string;
  /** The namespaces whose defaults change the form of client IDs. */
  readonly clientIdsIn?: Readonly<Record<string, ClientIdFacts>>;
  /** Present if the platform installs its own Keycloak. */
  readonly keycloak?: 'development' | 'production';
  /** Whether the operator removes the scheduling gate that keeps an unprotected pod from starting. */
  readonly removesGate?: boolean;
}

/** Derives the facts from a platform's settings. */
export function platformFacts(environment: string, settings: PlatformSettings): PlatformFacts {
  const { namespace = install.namespace, mode = 'cluster', namespaces = [], requireImageDigest = false } = settings;
  const names = namespaces.map(({ name }) => name);
  const watched = mode === 'cluster' ? {} : { watched: names };
  const { globalEnabled, injectTools } = { ...gateDefaults, ...settings.featureGates };
  const labelled = namespaces.filter(({ create }) => create !== false).map(({ name }) => name);
  const injects = {
    agent: globalEnabled,
    tool: globalEnabled && injectTools,
    ...(settings.requireNamespaceLabel === true ? { namespaces: labelled } : {}),
  };
  const withoutIdentity = (['agent', 'tool'] as const).filter((type) => lacksIdentity(settings.featureGates, type));
  const strict = withoutIdentity.length === 0 ? {} : { refusesStrict: withoutIdentity };
  const always = { environment, namespace, requireImageDigest, injects, namespaces: names, removesGate: true };
  const others = { ...proxyFacts(settings), ...openShiftFacts(settings), ...identityFacts(settings) };
  return { ...always, ...watched, ...strict, ...others };
}

function identityFacts(settings: PlatformSettings): Partial<PlatformFacts> {
  const { config, namespaces = [] } = settings;
  const overrides = namespaces
    .map(({ name, defaults }) => {
      const own = { clientAuth: defaults?.identity?.clientAuth, trustDomain: defaults?.spiffe?.trustDomain };
      return [name, withoutUndefined(own)] as const;
    })
    .filter(([, own]) => Object.keys(own).length > 0);
  return {
    ...identityOf(settings),
    trustDomain: config?.spiffe?.trustDomain ?? compiledDefaults.spiffe.trustDomain,
    ...(overrides.length > 0 && { clientIdsIn: Object.fromEntries(overrides) }),
    ...withoutUndefined({ keycloak: keycloakOf(settings)?.form }),
  };
}

/**
 * The props of an `ExternalPlatform` that stands for this platform in a team's app. If the facts lack `clientAuth`,
 * the client IDs that the app derives are those of the default setting, and may be wrong.
 */
export function externalPlatformProps(facts: PlatformFacts): ExternalPlatformProps {
  const { injects, proxy, clientIdsIn = {} } = facts;
  const { otherModeIn = [] } = proxy ?? {};
  const otherMode = proxy?.mode === 'proxy-sidecar' ? 'envoy-sidecar' : 'proxy-sidecar';
  const defaultsOf = (name: string): PartialConfig => ({
    ...clientIdConfig(Object.hasOwn(clientIdsIn, name) ? clientIdsIn[name] : {}),
    ...(otherModeIn.includes(name) && { authBridge: { mode: otherMode } }),
  });
  // A missing `proxy` means that the proxy is off, except in the facts of an old release. Those also lack `clientAuth`.
  const envoyProxy = proxy !== undefined || facts.clientAuth === undefined;
  const mode = proxy?.mode as typeof otherMode;
  return {
    featureGates: { globalEnabled: injects.agent, injectTools: injects.tool, envoyProxy },
    config: {
      ...clientIdConfig(facts),
      ...(proxy !== undefined && { authBridge: { mode }, proxy: { inboundPort: proxy.inboundPort } }),
    },
    namespaceDefaults: Object.fromEntries(
      [...otherModeIn, ...Object.keys(clientIdsIn)].map((name) => [name, defaultsOf(name)]),
    ),
  };
}

function clientIdConfig({ clientAuth, trustDomain }: ClientIdFacts = {}): PartialConfig {
  return {
    ...(clientAuth !== undefined && { identity: { clientAuth } }),
    ...(trustDomain !== undefined && { spiffe: { trustDomain } }),
  };
}

function proxyFacts({ config, featureGates, namespaces = [] }: PlatformSettings): Pick<PlatformFacts, 'proxy'> {
  if (featureGates?.envoyProxy === false) return {};
  const { mode } = { ...compiledDefaults.authBridge, ...config?.authBridge };
  const { inboundPort } = { ...compiledDefaults.proxy, ...config?.proxy };
  const others = namespaces.filter(({ defaults }) => (defaults?.authBridge?.mode ?? mode) !== mode);
  return { proxy: { inboundPort, mode, otherModeIn: others.map(({ name }) => name) } };
}

function openShiftFacts(settings: PlatformSettings): Pick<PlatformFacts, 'openShift'> {
  const { proxyInitScc, config = {}, featureGates, namespaces = [] } = settings;
  if (proxyInitScc === undefined) return config.networkPolicy?.dns?.profile === 'openshift' ? { openShift: {} } : {};
  if (config.authBridge?.mode === 'proxy-sidecar' || featureGates?.envoyProxy === false) return { openShift: {} };
  const needNoScc = namespaces.filter(({ defaults }) => defaults?.authBridge?.mode === 'proxy-sidecar');
  // The type requires `namespaces`, but a settings file may still omit it.
  const { namespaces: bound = [] } = proxyInitScc as Partial<typeof proxyInitScc>;
  return { openShift: { defaultModeIn: [...bound, ...needNoScc.map(({ name }) => name)] } };
}

/** Checks agents against the platform. Paths are relative to the agents section. */
export function agentsViolations(agents: AgentsSettings, platform: PlatformFacts): readonly Violation[] {
  return [
    ...namespaceViolations(agents, platform),
    ...imageViolations(agents, platform),
    ...strictRuntimes(agents, platform),
  ];
}

function namespaceViolations({ namespace }: AgentsSettings, platform: PlatformFacts): readonly Violation[] {
  const { environment, watched } = platform;
  const found = agentNamespaceViolations(namespace, platform.namespace, 'namespace', 'choose another');
  if (found.length > 0 || watched === undefined || watched.includes(namespace)) return found;
  const message = `${namespace} is not watched by the platform ${environment}, which watches ${watched.join(', ')}: add it to namespaces there, or choose one of those`;
  return [{ path: 'namespace', message }];
}

const imageFields = [
  'image',
  ...['containers.*.image', 'initContainers.*.image', 'volumes.*.image.reference'].map(
    (field) => `podTemplate.spec.${field}`,
  ),
];

function imageViolations(agents: AgentsSettings, platform: PlatformFacts): readonly Violation[] {
  if (!platform.requireImageDigest) return [];
  return workloadsIn(agents)
    .flatMap(({ path, props }) => imageFields.flatMap((field) => valuesAt({ path, value: props }, field)))
    .flatMap(({ path, value }) => {
      const message = pinningProblem(textOf(value), `the platform ${platform.environment}`);
      return message === undefined ? [] : [{ path, message }];
    });
}

function strictRuntimes(agents: AgentsSettings, { environment, refusesStrict }: PlatformFacts): readonly Violation[] {
  const message = `strict needs an identity, which no pod gets on the platform ${environment}, so every pod would be refused: leave it out, or have featureGates.spiffeHelper set true there`;
  return workloadsIn(agents)
    .filter(({ type, props }) => refusesStrict?.includes(type) && props.runtime?.mtlsMode === 'strict')
    .map(({ path }) => ({ path: `${path}.runtime.mtlsMode`, message }));
}
