/**
 * Turns a realm's report into this controller's part of an AgentRuntime's status: the conditions `ClientRegistered` and
 * `AudiencesGranted`, and the client in `status.identity`.
 */

import type { AgentRuntime, AgentRuntimeStatus } from '../../api/agent-runtime.ts';
import {
  clientConditionTypes,
  conditionOf,
  type DesiredCondition,
  quietClientWaitMs,
  runtimeCondition,
  stampConditions,
  transientClientReasons,
} from '../../api/conditions.ts';
import { annotations } from '../../api/names.ts';
import { providerOf, whereOf } from '../../config/providers.ts';
import { withoutUndefined } from '../../encoding/json.ts';
import { plainText } from '../../encoding/plain-text.ts';
import { shortList } from '../../encoding/sentence.ts';
import type { KubeEvent, ObjectRef, Plan } from '../../engine/types.ts';
import { heldReasons, type RegistrationFailure } from './failure.ts';
import type { Need, Wanted } from './observe.ts';
import type { Registered, Report } from './registration.ts';

export interface Observed {
  readonly runtime: AgentRuntime;
  readonly need: Need;
  /** Present only if `need.kind` is `wanted`. */
  readonly report?: Report | undefined;
  /** The pods that have mounted a Secret whose values have just changed. */
  readonly stalePods?: readonly ObjectRef[];
}

interface StatusPart {
  readonly conditions: readonly (DesiredCondition | undefined)[];
  readonly identity?: AgentRuntimeStatus['identity'];
}

const registered = runtimeCondition('ClientRegistered');
const granted = runtimeCondition('AudiencesGranted');

export function decide(observed: Observed, now: Date): Plan<AgentRuntimeStatus> {
  const { stalePods = [] } = observed;
  const plan = statusPlan(observed, now);
  // The kubelet takes a minute or two to refresh a mounted Secret. Annotating the pod makes it do so at once.
  const body = { metadata: { annotations: { [annotations.credentialsWrittenAt]: now.toISOString() } } };
  const patch = stalePods.map((target) => ({ target, body, mayBeGone: true }));
  return patch.length === 0 ? plan : { ...plan, patch };
}

function statusPlan({ runtime, need, report }: Observed, now: Date): Plan<AgentRuntimeStatus> {
  if (need.kind === 'unknown') return {};
  if (need.kind === 'none') return release({ runtime });
  if (need.kind === 'idle') return planOf(runtime, { conditions: [], identity: ownIdentity(runtime) }, now);
  if (need.kind === 'refused') return planOf(runtime, unregistered(runtime, need.failure), now);
  if (report === undefined) return {};
  const part = partOf(runtime, need, report);
  if (part !== undefined) return planOf(runtime, part, now, report.events);
  if (need.registration.wasRegistered) return {};
  const leftMs = quietClientWaitMs - (report.waitingMs ?? 0);
  if (leftMs > 0) return { afterMs: Math.ceil(leftMs) };
  const message = `Client ${need.registration.identity} waits for its turn ${whereOf(need.registrar)}.`;
  return planOf(runtime, unregistered(runtime, { reason: 'ClientPending', message }), now);
}

/** Removes this controller's fields from the status. The client itself is not deleted here. */
export function release({ runtime }: Pick<Observed, 'runtime'>): Plan<AgentRuntimeStatus> {
  return hasOwnFields(runtime) ? { status: {} } : {};
}

function hasOwnFields(runtime: AgentRuntime): boolean {
  return ownIdentity(runtime) !== undefined || clientConditionTypes.some((type) => conditionOf(runtime.status, type));
}

function ownIdentity({ status }: AgentRuntime): AgentRuntimeStatus['identity'] {
  const { idpRegistered, clientId, clientFor, loginScope } = status?.identity ?? {};
  return idpRegistered === undefined ? undefined : withoutUndefined({ idpRegistered, clientId, clientFor, loginScope });
}

/** Returns undefined while the realm has no result yet. An outage does not change the status of a registered client. */
function partOf(runtime: AgentRuntime, need: Wanted, report: Report): StatusPart | undefined {
  const { client, failure, waitingMs } = report;
  const isKnown = client !== undefined || need.registration.wasRegistered;
  if (failure !== undefined && !isKnown) return unregistered(runtime, failure);
  const identity =
    client &&
    withoutUndefined({
      idpRegistered: true,
      clientId: client.clientId,
      clientFor: need.clientFor,
      loginScope: client.loginScope,
    });
  const previous = conditionOf(runtime.status, 'AudiencesGranted');
  if (failure !== undefined && !isDelay(failure)) {
    const condition = conditionOfKnown(failure);
    if (condition === undefined) return unregistered(runtime, failure);
    return {
      conditions: [condition, heldAudiences(need, report) ?? previous],
      identity: identity ?? ownIdentity(runtime),
    };
  }
  if (client === undefined) return undefined;
  // An audience that is about to be sent to the provider is neither granted nor refused yet, so the condition stays as
  // it is.
  const isSending = waitingMs !== undefined && failure === undefined;
  const audiences = isSending ? previous : audiencesCondition(need, client, failure);
  return { conditions: [registeredCondition(need, client, report), audiences], identity };
}

/** A client that is on hold still loses withdrawn audiences, so `AudiencesGranted` must still be updated. */
function heldAudiences(need: Wanted, { client, failure }: Report): DesiredCondition | undefined {
  const isHeld = client !== undefined && failure !== undefined && heldReasons.includes(failure.reason);
  return isHeld ? audiencesCondition(need, client, failure) : undefined;
}

function isDelay({ reason, scope }: RegistrationFailure): boolean {
  return reason === 'ClientPending' || (reason === 'ProviderUnavailable' && scope === 'realm');
}

/**
 * Returns the condition for a registered client that now fails, or undefined if the client no longer counts as
 * registered.
 */
function conditionOfKnown({ reason, message, scope }: RegistrationFailure): DesiredCondition | undefined {
  if (heldReasons.includes(reason)) return registered('False', reason, message);
  if (['ClientTaken', 'ClientRefused', 'ClientUnconfirmed', 'RealmNotServed'].includes(reason)) return undefined;
  // A refused login for a single client means that the client is gone, since only creating one needs the initial access
  // token.
  if (reason === 'LoginRefused' && scope === 'client') return undefined;
  return registered('Unknown', reason, `The client was registered, and cannot be checked now. ${message}`);
}

/**
 * Keeps the previous `clientFor`, from which the enrolment controller can tell that the pods are about to change their
 * client.
 */
function unregistered(
  runtime: AgentRuntime,
  { reason, message }: Pick<RegistrationFailure, 'reason' | 'message'>,
): StatusPart {
  if (reason === 'RealmNotServed') return { conditions: [registered('Unknown', reason, message)] };
  const identity = withoutUndefined({ idpRegistered: false, clientFor: runtime.status?.identity?.clientFor });
  return { conditions: [registered('False', reason, message)], identity };
}

function registeredCondition(need: Wanted, client: Registered, { issuer, sharedWith }: Report): DesiredCondition {
  const { registration, registrar } = need;
  const { audienceVerb, issuerRemedy } = providerOf(registrar).wording;
  const isAdoptedId = client.clientId !== registration.identity && registration.method !== 'client-secret';
  const say = (...more: readonly string[]) =>
    [
      `Client ${client.clientId} is registered ${whereOf(registrar)}; tokens for this workload ${audienceVerb} that audience.`,
      ...(isAdoptedId ? ['Only pods created since it was adopted accept them.'] : []),
      ...more,
      ...client.notes,
    ].join(' ');
  if (registration.logsIn && issuer !== undefined && issuer !== need.issuer) {
    const differs = `But the provider at ${registrar.url} calls itself ${plainText(issuer, 300)} and the pods expect ${need.issuer}, so tokens will be refused.`;
    return registered('True', 'IssuerDiffers', say(differs, issuerRemedy));
  }
  if (sharedWith.length === 0) return registered('True', 'Registered', say());
  const remedy = registration.method === 'client-secret' ? 'another name' : 'a serviceAccountName of its own';
  const shared = `A token for it is also accepted by other AgentRuntimes, among them ${sharedWith.join(', ')}. Each of them can call whatever any of them may call. Give each workload ${remedy}.`;
  return registered('True', 'SharedIdentity', say(shared));
}

const maxNamedAudiences = 8;

/** The message does not reveal whether the client of a missing audience exists. */
function audiencesCondition(
  { needed, registration }: Wanted,
  { audiences }: Registered,
  failure: RegistrationFailure | undefined,
): DesiredCondition | undefined {
  if (needed.length === 0) return undefined;
  if (audiences === undefined) {
    return granted(
      'Unknown',
      'NotManaged',
      'The operator cannot grant audiences at this identity provider; its administrator does.',
    );
  }
  const missing = needed.filter((audience) => !audiences.includes(audience));
  const listed = (all: readonly string[]) =>
    shortList(
      all.map((each) => plainText(each, 300)),
      maxNamedAudiences,
    );
  if (missing.length === 0) return granted('True', 'Granted', `Its client may get tokens for ${listed(needed)}.`);
  const caller = `${registration.key.namespace}/${registration.workload.name}`;
  const next =
    failure?.message ??
    `An audience must be the status.identity.clientId of an AgentRuntime whose spec.identity.callers allow ${caller}, or a client in audiences of the registrar.`;
  return granted(
    'False',
    'NotGranted',
    `The operator has not granted its client tokens for ${listed(missing)}. ${next}`,
  );
}

function planOf(
  runtime: AgentRuntime,
  part: StatusPart,
  now: Date,
  more: readonly KubeEvent[] = [],
): Plan<AgentRuntimeStatus> {
  const desired = part.conditions.filter((condition) => condition !== undefined);
  if (desired.length === 0 && !hasOwnFields(runtime)) return {};
  const conditions = stampConditions(desired, now, runtime.metadata.generation);
  const before = runtime.status?.conditions ?? [];
  return {
    status: withoutUndefined({ conditions: conditions.length === 0 ? undefined : conditions, identity: part.identity }),
    events: [...conditionEvents(before, conditions), ...more],
  };
}

/** Returns an event whenever the reason of `ClientRegistered` changes. */
export function conditionEvents(
  before: readonly DesiredCondition[],
  after: readonly DesiredCondition[],
): readonly KubeEvent[] {
  const [old, now] = [before, after].map((all) => all.find(({ type }) => type === 'ClientRegistered'));
  if (now === undefined || now.reason === old?.reason || now.reason === 'RealmNotServed') return [];
  const { reason, message: note } = now;
  // This is not a warning, because the first client of every new install has to wait for the identity provider to
  // start.
  const isAwaited = now.status === 'False' && transientClientReasons.includes(reason);
  return [
    { type: reason === 'Registered' || isAwaited ? 'Normal' : 'Warning', reason, action: 'RegisterClient', note },
  ];
}
