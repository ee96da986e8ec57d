/**
 * Works out from the cache which OAuth client an AgentRuntime needs, if any, and which registrar is responsible for it.
 */

import type { AgentRuntime } from '../../api/agent-runtime.ts';
import { conditionOf } from '../../api/conditions.ts';
import { annotations, containers, labels, spiffeId } from '../../api/names.ts';
import { neverInjected } from '../../api/system-namespaces.ts';
import { componentsOf } from '../../config/injection/components.ts';
import { injectionSwitch } from '../../config/injection/injection-switch.ts';
import { clientFor, clientIdentity } from '../../config/injection/oauth-client.ts';
import type { Effective } from '../../config/layers.ts';
import { runtimeConfig } from '../../config/merge-cache.ts';
import { defaultIssuer, providerOf, realmKey } from '../../config/providers.ts';
import type { LayerReader } from '../../config/read.ts';
import { type Registrar, registrarFor, registrarsOf } from '../../config/registrars.ts';
import type { KubeObject, Reader } from '../../engine/types.ts';
import { targetOf } from '../../workload/cards/agent-cards.ts';
import { lookUpTarget } from '../../workload/find.ts';
import { firstRuntime } from '../../workload/precedence.ts';
import { namespaces, runtimesTargeting } from '../../workload/watches.ts';
import type { Workload } from '../../workload/workload.ts';
import { RegistrationFailure } from './failure.ts';
import type { Registration, Served } from './registration.ts';

export interface ObserveOptions {
  readonly layers: LayerReader;
  readonly operatorNamespace: string;
  readonly needsEnabledNamespace: boolean;
}

/** Identifies the client that a workload's pods use. */
export interface ClientLocation {
  readonly realmKey: string;
  readonly identity: string;
}

export interface Wanted extends Served {
  readonly kind: 'wanted';
  readonly location: ClientLocation;
  /** A hash of the settings that the client is registered for. It is stored in the status. */
  readonly clientFor: string;
  /** The issuer that the pods expect. */
  readonly issuer: string;
  /** The audiences that the operator must grant, because the route names no scope that could add them. */
  readonly needed: readonly string[];
}

export type Need =
  /** The operator does not manage a client for this AgentRuntime. */
  | { readonly kind: 'none' }
  /**
   * There is nothing to register: the workload is missing, another AgentRuntime has it, or a deletion is in progress.
   */
  | { readonly kind: 'idle' }
  /** The configuration or the workload cannot be read, so everything stays as it is. */
  | { readonly kind: 'unknown' }
  /** The workload needs a client that the operator will not register. */
  | { readonly kind: 'refused'; readonly location: ClientLocation; readonly failure: RegistrationFailure }
  | Wanted;

export function needOf(runtime: AgentRuntime, reader: Reader, by: ObserveOptions): Need {
  const { namespace = '' } = runtime.metadata;
  const layers = by.layers.lastGood(reader, namespace);
  if (layers.problems.length > 0) return { kind: 'unknown' };
  const registrars = registrarsOf(layers);
  const ref = targetOf(runtime);
  if (registrars.length === 0 || ref === undefined || neverInjected(namespace, by.operatorNamespace) !== undefined) {
    return { kind: 'none' };
  }
  const effective = runtimeConfig(layers, runtime);
  const target = lookUpTarget(reader, namespace, ref);
  if ('message' in effective || 'unreadable' in target) return { kind: 'unknown' };
  const own = reader.get(namespaces, { name: namespace });
  const isFirst = firstRuntime(runtimesTargeting(reader, namespace, ref))?.metadata.uid === runtime.metadata.uid;
  const isEnding = [runtime, own].some((each) => each?.metadata.deletionTimestamp !== undefined);
  if (!('found' in target) || !isFirst || isEnding) return { kind: 'idle' };
  const subject = subjectOf({ runtime, workload: target.found, effective }, own, by);
  return subject === undefined
    ? { kind: 'none' }
    : needIn(registrarFor(registrars, effective.config, namespace), subject);
}

/** Returns undefined if the workload has opted out of getting credentials. */
function subjectOf(
  facts: Omit<Subject, 'logsIn'>,
  namespace: KubeObject | undefined,
  by: ObserveOptions,
): Subject | undefined {
  const {
    runtime,
    workload: { templateLabels },
    effective,
  } = facts;
  const components = componentsOf({ metadata: { labels: templateLabels } }, effective, true);
  if (!components.credentials.inject) return undefined;
  const isEnabled = !by.needsEnabledNamespace || namespace?.metadata.labels?.[labels.enabled] === 'true';
  const off = injectionSwitch({ type: runtime.spec.type, templateLabels, isEnabled, gates: effective.gates });
  const users = [containers.envoyProxy, containers.clientRegistration];
  return { ...facts, logsIn: off === undefined && users.some((name) => components.containers[name].inject) };
}

interface Subject {
  readonly runtime: AgentRuntime;
  readonly workload: Workload;
  readonly effective: Effective;
  readonly logsIn: boolean;
}

function needIn(registrar: Registrar | undefined, subject: Subject): Need {
  const { runtime, workload, effective, logsIn } = subject;
  const { config } = effective;
  const { identity: settings, oauthClients, spiffe } = config;
  const { namespace, name, uid, ref } = workload;
  const location = { realmKey: realmKey(settings), identity: clientIdentity(config, workload) };
  if (registrar === undefined) {
    const what = providerOf(settings).wording.what(settings);
    const message = `No entry of oauthClients.registrars serves ${what} at ${settings.url} for this namespace, so the operator registers no client there.`;
    return { kind: 'refused', location, failure: new RegistrationFailure('RealmNotServed', message) };
  }
  if (settings.clientAuth === 'spiffe' && spiffe.trustDomain !== registrar.trustDomain) {
    const message = `The operator registers only SPIFFE IDs of the platform’s trust domain, ${registrar.trustDomain}. Remove the override of spiffe.trustDomain.`;
    return { kind: 'refused', location, failure: new RegistrationFailure('ClientRefused', message) };
  }
  const hash = clientFor(config, workload, logsIn);
  const status = runtime.status?.identity;
  const annotated = (key: string) => runtime.metadata.annotations?.[key] ?? '';
  const asked = audiencesOf(effective);
  return {
    kind: 'wanted',
    registrar,
    location,
    clientFor: hash,
    issuer: settings.issuer || defaultIssuer(settings),
    needed: logsIn ? distinct(asked.filter(({ scopes = [] }) => scopes.length === 0)) : [],
    registration: {
      key: { namespace, name: runtime.metadata.name ?? '' },
      workload: { apiVersion: ref.apiVersion, kind: ref.kind, name, uid },
      type: runtime.spec.type,
      identity: location.identity,
      method: settings.clientAuth,
      logsIn,
      spiffeId: spiffeId(registrar.trustDomain, namespace, workload.serviceAccount),
      audiences: distinct(asked),
      callers: oauthClients.callers,
      hasLongTasks: settings.taskMinutes > 0,
      allowsToolLogin: oauthClients.toolLogin,
      isRetained: oauthClients.deletion === 'retain',
      secretDays: oauthClients.secretDays,
      rotationRequest: annotated(annotations.rotateClientSecret),
      checkRequest: annotated(annotations.checkClient),
      refusal: refusalOf(runtime),
      wasRegistered: status?.idpRegistered === true && status.clientFor === hash,
      revision: `${runtime.metadata.generation} ${workload.object.metadata.generation}`,
    },
  };
}

/**
 * Reads a refused token request from the condition `TokensReady`, which the enrolment controller derives from the
 * sidecars' reports.
 */
export function refusalOf({ status }: AgentRuntime): Registration['refusal'] {
  const { reason, message = '' } = conditionOf(status, 'TokensReady') ?? {};
  const isOfRoute = reason === 'TokenRefused';
  // `OAuthClientMissing` is included because a deleted Secret leaves the pod without credentials.
  const isOfClient = ['OAuthClientRefused', 'OAuthClientMissing', 'NoAudience'].includes(reason ?? '');
  return isOfRoute || isOfClient ? { message, isOfRoute } : undefined;
}

interface Asked {
  readonly audience?: string;
  /** If the route names scopes, a client scope that an administrator created may add the audience. */
  readonly scopes?: readonly string[];
}

/**
 * Returns what the sidecar requests from this realm. The built-in default audience is only a placeholder, so it is left
 * out.
 */
function audiencesOf({ config: { tokenExchange }, origins }: Effective): readonly Asked[] {
  const isNamed = origins.get('tokenExchange.audience')?.layer !== 'default';
  return [
    ...tokenExchange.routes.filter(({ tokenUrl }) => tokenUrl === undefined),
    ...(isNamed ? [tokenExchange] : []),
  ];
}

function distinct(asked: readonly Asked[]): readonly string[] {
  return [...new Set(asked.flatMap(({ audience = '' }) => (audience === '' ? [] : [audience])))].sort();
}
