/** The `ConfigPropagated` condition: whether every running sidecar has what is wanted. Messages have no counts, which would cost a write each. */

import { type DesiredCondition, runtimeCondition } from '../../../api/conditions.ts';
import { namesVersions, versionsInForce } from '../../../api/frozen-messages.ts';
import { containers } from '../../../api/names.ts';
import { streamPort } from '../../../api/sidecar-stream.ts';
import type { SidecarState } from '../../../api/sidecars-page.ts';
import { noSidecars, type PodSettings, settingOf } from '../../../config/injection/pod-settings.ts';
import type { Workload } from '../../../workload/workload.ts';
import type { EnrolmentObstacle } from '../obstacles.ts';
import { faultySetting } from '../propagation/fault.ts';
import { outdatedAmong, type PodState } from '../propagation/pod-states.ts';
import type { Current } from '../rollout/outdated.ts';
import { newPodsMessage } from './pod-messages.ts';

export interface PropagationInput {
  readonly workload: Workload;
  /** Of the injected pods, sorted by name. */
  readonly states: readonly PodState[];
  readonly current: Current | undefined;
  /** What keeps the configuration from the pods, if anything. */
  readonly heldBy: EnrolmentObstacle | undefined;
  /** As the status reports it. It stands still during a rollout. */
  readonly configuredPods: number;
  readonly isRolling: boolean;
  /** Why pods must not be restarted now. It takes the place of the advice to restart them. */
  readonly hold?: string | undefined;
  /** The operator's port for sidecars is open. */
  readonly isListening: boolean;
  /** What the status last reported for this same workload. */
  readonly previous: DesiredCondition | undefined;
  /** The AgentRuntime was edited since. */
  readonly isEdited: boolean;
}

const condition = runtimeCondition('ConfigPropagated');

/** Undefined if no pod has the proxy, and new ones get none. */
export function configPropagated(input: PropagationInput): DesiredCondition | undefined {
  const { previous, states, current } = input;
  const getsProxy = current === undefined ? previous !== undefined : hasProxy(current.settings);
  if (!getsProxy && !states.some(({ pod }) => pod.hasProxy)) return undefined;
  const lack = rules.map((rule) => rule(input)).find((found) => found !== undefined);
  const unheard = having(input, 'unheard');
  if (unheard.length === 0) return lack ?? inForce(input);
  return standing(input, lack) ?? lack ?? propagating(unheard);
}

/** After a failover the condition stands until the pods have connected. If True, it has to be about the versions wanted now. */
function standing({ previous, states, isEdited }: PropagationInput, lack: DesiredCondition | undefined) {
  if (previous === undefined || isEdited) return undefined;
  // Advice to restart is never carried over, because it may no longer be safe.
  if (lack !== undefined && previous.reason === 'NewPodsOnly') return undefined;
  const isStillTrue = lack === undefined && namesVersions(previous, versionsOf(states));
  return previous.status === 'False' || isStillTrue ? previous : undefined;
}

function hasProxy(settings: PodSettings): boolean {
  return settings !== noSidecars && settingOf(settings, containers.envoyProxy) === 'true';
}

/** Pods of one workload differ only if they were built differently. */
function versionsOf(states: readonly PodState[]): readonly string[] {
  return [...new Set(states.flatMap(({ pod }) => pod.wanted?.version ?? []))].sort();
}

/** The first that applies is reported. Those that say that a live change is missing come before those that may last harmlessly. */
const rules: readonly ((input: PropagationInput) => DesiredCondition | undefined)[] = [
  (input) => blocked(input, 'refused'),
  (input) => blocked(input, 'waiting'),
  heldBack,
  behind,
  disconnected,
  older,
  needsNewPods,
];

function having({ states }: PropagationInput, wanted: SidecarState): readonly PodState[] {
  return states.filter(({ state }) => state === wanted);
}

const exceptAccess = ', except those of audiences, routes and open paths';

function blocked(input: PropagationInput, state: 'refused' | 'waiting'): DesiredCondition | undefined {
  const pods = having(input, state);
  const { pod, blocked: first } = pods[0] ?? {};
  if (first === undefined) return undefined;
  const { topic, wanted, fault } = first;
  const setting = input.current && faultySetting(fault, input.current.configuration.effective);
  const blame = setting === undefined ? '' : `${setting.name} (${setting.where}): `;
  const why = `${pods.length > 1 ? `${pod?.name} says: ` : ''}${blame}${fault.sentence.replace(/\.$/, '')}.`;
  const version = `Version ${wanted} of the ${topic}`;
  if (state === 'refused') {
    const message = `${version} was refused by ${named(pods)}, where the last good one stays in force: ${why} Correct or revert the change: later ones wait for it${exceptAccess}.`;
    return condition('False', 'Refused', message);
  }
  const message = `${version} does not work yet in ${named(pods)}, where the last good one stays in force: ${why} Mend that, or revert the change: later ones wait for it${exceptAccess}.`;
  return condition('False', 'Waiting', message);
}

function heldBack(input: PropagationInput): DesiredCondition | undefined {
  const { heldBy } = input;
  if (heldBy !== undefined) {
    const message = `A change is held back. Condition Ready says why, with reason ${heldBy.reason}. ${otherChanges(input)}`;
    return condition('False', 'HeldBack', message);
  }
  if (having(input, 'held-back').length === 0) return undefined;
  const message =
    'The operator cannot read all that it should send, and pods keep what they have. See why: rossoctl doctor';
  return condition('False', 'HeldBack', message);
}

/** The pods are sent all that does not depend on the obstacle, on top of the last good values of a broken layer. */
function otherChanges({ states, current }: PropagationInput): string {
  if (current === undefined)
    return "Of later changes, running pods are sent only those of the AgentRuntime's audiences, open paths and task time.";
  const lacking = states.filter(({ pod: { hasProxy: isProxied, entry, wanted, fallback } }) => {
    const version = (wanted ?? fallback)?.version;
    return isProxied === true && (version === undefined || entry?.topics.settings?.inForce !== version);
  });
  return `All other live settings are ${lacking.length === 0 ? 'in force in every pod' : `not confirmed by ${named(lacking)}`}.`;
}

function behind(input: PropagationInput): DesiredCondition | undefined {
  const pods = having(input, 'behind');
  return pods.length === 0 ? undefined : steady(propagating(pods), input);
}

function propagating(pods: readonly PodState[]): DesiredCondition {
  const message = `The current configuration is not confirmed yet by ${named(pods)}. For each pod: rossoctl proxy-status`;
  return condition('False', 'Propagating', message);
}

/** It lasts while pods are replaced by others that have not connected either. */
function disconnected(input: PropagationInput): DesiredCondition | undefined {
  const pods = having(input, 'disconnected');
  const isReached = input.states.some(({ pod }) => pod.entry?.isConnected);
  const lasts = input.previous?.reason === 'Disconnected' && !isReached && having(input, 'starting').length > 0;
  if (pods.length === 0 && !lasts) return undefined;
  const who = isReached
    ? `The operator has no connection from ${named(pods)}`
    : 'No pod has a connection to the operator';
  const step = input.isListening
    ? `Let pods reach the operator's streamPort, by default TCP ${streamPort}; the log of envoy-proxy says what fails. If it says nothing, set images.envoyProxy to the operator's release.`
    : "The operator's port for sidecars is turned off, or cannot be opened: rossoctl doctor reports the latter.";
  const message = `${who}. Without one a pod takes no change while it runs. ${step}`;
  return steady(condition('False', 'Disconnected', message), input);
}

/** Those that lack nothing are reported only once pods are counted, so that an enrolment costs no write for them. */
function older(input: PropagationInput): DesiredCondition | undefined {
  if (!having(input, 'older').some(({ isCurrent }) => !isCurrent || input.configuredPods > 0)) return undefined;
  const { kind, name } = input.workload.ref;
  const message = `Pods of ${kind} ${name} were injected by an earlier release, and take changes only when they are replaced. PodsInjected says whether they lack one.`;
  return condition('False', 'OlderSidecars', message);
}

function needsNewPods({ states, workload, isRolling, hold }: PropagationInput): DesiredCondition | undefined {
  const pods = outdatedAmong(states);
  return pods.length === 0
    ? undefined
    : condition('False', 'NewPodsOnly', newPodsMessage(workload, pods, isRolling, hold));
}

/** Keeps the message during a rollout, which would change the names in it with every pod. */
function steady(now: DesiredCondition, { previous, isRolling }: PropagationInput): DesiredCondition {
  return isRolling && previous?.reason === now.reason ? previous : now;
}

/** It goes from `NoPods` to `InForce` together with `configuredPods`, so that it costs no write of its own. */
function inForce({ states, configuredPods, previous, isEdited }: PropagationInput): DesiredCondition {
  const versions = versionsOf(states);
  if (versions.length === 0 && configuredPods > 0 && !isEdited && previous?.status === 'True') return previous;
  if (versions.length === 0 || configuredPods === 0) {
    return condition('True', 'NoPods', 'No pod with a proxy is counted. New ones start with the current settings.');
  }
  return condition('True', 'InForce', versionsInForce(versions));
}

const namesShown = 3;

function named(pods: readonly PodState[]): string {
  const names = pods.slice(0, namesShown).map(({ pod }) => pod.name);
  return `${pods.length === 1 ? 'pod' : 'pods'} ${names.join(', ')}${pods.length > namesShown ? ' and more' : ''}`;
}
