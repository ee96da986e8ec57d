/**
 * The parts of condition messages that programs read back from a stored status. Operators and commands of released versions
 * depend on this wording, so it must never change; test/compatibility/messages.test.ts holds it.
 */

interface HasMessage {
  readonly message: string;
}

/** The first sentence of the condition `Quarantined` while an agent is closed. */
export function quarantineCount(confirmed: number, pods: number, reason: string): string {
  return `${confirmed} of ${pods} pods${confirmedFor(reason)}`;
}

/** Whether the condition `Quarantined` describes the quarantine with this reason, and not an earlier one. */
export function isAboutQuarantine({ message }: HasMessage, reason: string): boolean {
  return message.includes(confirmedFor(reason));
}

function confirmedFor(reason: string): string {
  return ` confirmed: ${reason}.`;
}

/** The message of the condition `ConfigPropagated` when every pod has its settings. */
export function versionsInForce(versions: readonly string[]): string {
  return `Version ${versions.join(' or ')} of the settings is in force in every pod.`;
}

/** Whether the condition `ConfigPropagated` names each of these versions. */
export function namesVersions({ message }: HasMessage, versions: readonly string[]): boolean {
  return versions.every((version) => message.includes(version));
}

/** How the condition `PodsReady` begins when it describes one pod. `pulumi up` reads it to tell new pods from replaced ones. */
export function podMessageStart(pod: string): string {
  return `Pod ${pod}:`;
}

/** Whether the condition `PodsReady` describes this pod. */
export function isAboutPod({ message }: HasMessage, pod: string): boolean {
  return message.includes(podMessageStart(pod));
}
