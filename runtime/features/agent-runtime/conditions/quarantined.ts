/**
 * Computes the `Quarantined` condition, which says which pods have confirmed a quarantine or its release. If a message
 * suggests a command, the command comes last so that it is easy to copy.
 */

import { conditionOf, type DesiredCondition, runtimeCondition } from '../../../api/conditions.ts';
import { quarantineCount } from '../../../api/frozen-messages.ts';
import { annotations } from '../../../api/names.ts';
import { streamPort } from '../../../api/sidecar-stream.ts';
import { andMore } from '../../../encoding/sentence.ts';
import { enrolled } from '../../../workload/enrolment.ts';
import { stopCommand } from '../../../workload/stop-command.ts';
import { injectionOff } from '../injection-off.ts';
import type { Observed } from '../observed.ts';
import type { QuarantinePodState } from '../quarantine/pods.ts';
import type { PodProgress } from '../quarantine/progress.ts';

const condition = runtimeCondition('Quarantined');

/**
 * Returns no condition for an agent that is not quarantined. While the quarantine list cannot be read, the stored
 * condition is kept.
 */
export function quarantined(observed: Observed): readonly DesiredCondition[] {
  const { quarantine, quarantineProgress: progress, runtime } = observed;
  if (quarantine?.kind === 'unreadable') return [conditionOf(runtime.status, 'Quarantined') ?? []].flat();
  if (progress === undefined) return [];
  const { reason, pods } = progress;
  return reason === undefined ? opening(observed, pods) : [closing(observed, pods, reason)];
}

function closing(observed: Observed, all: readonly PodProgress[], reason: string): DesiredCondition {
  const pods = all.filter(({ state }) => state !== 'starting');
  const left = pods.filter(({ state }) => state !== 'confirmed');
  const count = `${quarantineCount(pods.length - left.length, pods.length, reason)}${restored(observed)}`;
  const gap = whyNotClosable(observed);
  if (gap !== undefined) return condition('False', 'NotCaptured', `${count} ${gap}${stopAdvice(observed)}`);
  if (left.length === 0) return condition('True', 'Closed', `${count}${excludedPorts(observed)}`);
  // A pod without a name is known only from the workload's status, which can lag. It may be gone already, so it is
  // reported only once it is late.
  const uncaptured = left.filter(({ state, name, isLate }) => state === 'uncaptured' && (name !== '' || isLate));
  if (uncaptured.length > 0) {
    const which = `The traffic of ${listed(uncaptured)} can bypass the proxy.`;
    return condition('False', 'NotCaptured', `${count} ${which}${stopAdvice(observed)}`);
  }
  if (!left.some(({ isLate }) => isLate))
    return condition('False', 'Closing', `${count} Waiting for: ${listed(left)}.`);
  const open = having(left, 'unconfirmed', 'ending');
  const created = having(left, 'created-closed');
  const sentences = [
    created.length === 0 ? '' : ` Started closed, but not confirmed: ${listed(created)}. ${reach}`,
    open.length === 0 ? '' : ` May still be open: ${listed(open)}.${deletionAdvice(observed, open)}`,
  ];
  return condition('False', 'PodsSilent', `${count}${sentences.join('')}`);
}

function opening(observed: Observed, pods: readonly PodProgress[]): readonly DesiredCondition[] {
  const left = pods.filter(({ state }) => state !== 'confirmed');
  if (left.length === 0) return [];
  const count = `${pods.length - left.length} of ${pods.length} pods confirmed that they are open.`;
  const late = left.filter(({ isLate }) => isLate);
  return [
    condition('Unknown', 'Opening', `${count} May still be closed: ${listed(left)}.${deletionAdvice(observed, late)}`),
  ];
}

const reach = `Let them reach port ${streamPort} of the operator, and check that images.envoyProxy matches the operator's release.`;

/** Says why the operator cannot close the agent's pods at all, including future ones. */
function whyNotClosable(observed: Observed): string | undefined {
  const { target } = observed;
  if ('missing' in target) return undefined;
  if (!('found' in target)) return 'Its pods cannot be seen; condition TargetResolved says why.';
  if (!enrolled(target.found).complete) return 'The workload is not enrolled; condition Ready says why.';
  const off = injectionOff(observed, target.found);
  return off && `Its pods get no sidecars: ${off}`;
}

function restored({ quarantine }: Observed): string {
  const wasLost = quarantine?.kind === 'closed' && quarantine.wasLost === true;
  return wasLost ? ' The quarantine list had lost this agent, but the record on its workload kept it closed.' : '';
}

function excludedPorts({ target }: Observed): string {
  const names = [annotations.inboundPortsExclude, annotations.outboundPortsExclude];
  const set = names.filter((name) => 'found' in target && target.found.templateAnnotations[name]);
  return set.length === 0 ? '' : ` The ports in ${set.join(' and ')} stay open.`;
}

function stopAdvice({ target }: Observed): string {
  if (!('found' in target)) return '';
  return ` To be sure that it serves no calls, stop its pods: ${stopCommand(target.found.namespace, target.found.ref)}`;
}

const maxNames = 10;

const having = (pods: readonly PodProgress[], ...states: readonly QuarantinePodState[]) =>
  pods.filter(({ state }) => states.includes(state));

const namesOf = (pods: readonly PodProgress[]) => pods.flatMap(({ name }) => name || []).slice(0, maxNames);

function listed(pods: readonly PodProgress[]): string {
  const names = namesOf(pods);
  const more = pods.length - names.length;
  if (names.length === 0) return `${more} pods from before the enrolment`;
  return `${names.join(', ')}${andMore(more)}`;
}

function deletionAdvice({ runtime }: Observed, pods: readonly PodProgress[]): string {
  const names = namesOf(pods).join(' ');
  return names && ` To end them now: kubectl -n ${runtime.metadata.namespace} delete pod ${names} --grace-period=1`;
}
