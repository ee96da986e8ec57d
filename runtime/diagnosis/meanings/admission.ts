/** Explains each reason that the admission webhooks give for a decision. The reference and `rossoctl help` print these texts. */

import type { conflictReasons } from '../../api/conditions.ts';
import type { Reason as WorkloadReason } from '../../features/agent-runtime/admission/judge.ts';
import type { InjectionReason } from '../../features/injection/snapshot.ts';
import type { Meanings } from './meanings.ts';

/** Why `inject.rossoctl.io` refuses a pod. */
type Refusals = (typeof conflictReasons)[number] | 'InvalidPod' | 'ConfigInvalid' | 'PortConflict' | 'Quarantined';

export const refusedPodMeanings: Meanings<Refusals> = {
  InvalidPod: 'The pod is malformed.',
  ConfigInvalid:
    'A configuration layer is invalid, and the operator has no earlier valid version of it. Correct the value that the message names.',
  MarkerForged:
    'The pod is marked as injected, but its template has containers that differ from those that the webhook would add. The message names the difference. Remove the annotation and those containers from the template, because the webhook adds them, or run `npx rossoctl inject` again. If you want the images from another registry, set `images`.',
  ContainerNameTaken: "One of the pod's containers has the name of an injected container. Rename it.",
  VolumeNameTaken:
    'The pod declares or mounts a volume that is reserved for the injected containers. Rename the volume, or remove the mount that the message names.',
  HostNetworkConflict:
    "The pod uses the host's network, so `proxy-init` would redirect the node's own traffic. Set `authBridgeMode: proxy-sidecar`.",
  PodSecurityConflict:
    'The namespace\'s Pod Security level forbids something that would be injected. If it forbids the capabilities of `proxy-init`, set `authBridgeMode: proxy-sidecar`. If it forbids hostPath volumes, set `spiffe.volume: csi`. If the API server exempts these pods, annotate the AgentRuntime with `rossoctl.io/pod-security-exempt: "true"`.',
  SpiffeUnavailable:
    '`mtlsMode: strict` needs a SPIFFE identity, and the pod cannot get one. Either the CSI driver `csi.spiffe.io` is missing (on OpenShift it may lack its profile label), or a feature gate or a label turns SPIFFE off.',
  ProxyUidTaken:
    "A container runs as the proxy's user, so its traffic would bypass the proxy. Change its `runAsUser`, or the platform's `proxy.uid`. Istio's own containers are admitted with a warning.",
  PortConflict:
    'The sidecar has no free port, because the application uses the configured port and every port above it. The message names the port and the container.',
  Quarantined:
    'The agent is in quarantine, and this pod would get no `envoy-proxy` or `proxy-init` to enforce that. It is admitted after `rossoctl release`.',
  InvalidAnnotation: 'An annotation that should contain a list of ports contains something else.',
  UnsupportedOS: 'The pod runs on Windows, by `os.name`, `nodeSelector` or node affinity.',
};

/** Why `inject.rossoctl.io` admits a pod, with or without injecting it. */
export const passedPodMeanings: Meanings<Exclude<InjectionReason, Refusals>> = {
  Injected: 'The containers were added.',
  NotAPod: 'The request is not about a Pod, so the webhook does nothing.',
  NotACreate: 'Only new pods are injected, and this request does not create one.',
  SystemNamespace: 'Pods in the namespaces of Kubernetes itself and of the operator are never injected.',
  NotLabelled:
    "The pod's template has no label `rossoctl.io/type`. Create an AgentRuntime for the workload; do not set the label yourself.",
  ToolsNotInjected: 'The pod belongs to a tool. Turn on the feature gate `injectTools` to protect tools.',
  OptedOut: "The pod's template has the label `rossoctl.io/inject: disabled`.",
  InjectionOff: 'The feature gate `globalEnabled` is off.',
  NoAgentRuntime:
    'The pod has the type label, but no AgentRuntime targets its workload. If the workload is still enrolled, the pod waits at the scheduling gate.',
  AlreadyInjected:
    'The pod already has the marker and the containers. They are the same as the webhook would add now, or it added them earlier in the same request.',
  NothingToInject: 'Feature gates or labels turn off every component. `rossoctl inject --explain` lists them.',
};

/** The outcomes of `enrol.rossoctl.io`, which refuses a workload only for a quarantine. */
export const workloadMeanings: Meanings<WorkloadReason> = {
  Enrolled:
    'An AgentRuntime targets the workload, so the webhook adds the type label and the configuration hash, or keeps them in place.',
  NotEnrolled:
    'The workload already exists without the label and the hash. The controller enrols it, or the status of its AgentRuntime says what prevents that.',
  NoAgentRuntime:
    'No AgentRuntime targets the workload. An export or a backup of an enrolled workload keeps the label and the hash, and its pods wait until the AgentRuntime exists. If only its pod template has the type label, both are removed.',
  LabelledByHand:
    'The type label differs from the type in the AgentRuntime, so the policy `agent-label-protection` refuses the workload. Remove the label from your manifest.',
  AlreadyInjected:
    'The template is the output of `rossoctl inject`, which is only a preview. The policy `agent-label-protection` refuses it.',
  FinalizerSet: 'The object is a new AgentRuntime, and the webhook added the finalizer `rossoctl.io/cleanup`.',
  NotWatched:
    'The object is a new AgentRuntime in a namespace whose AgentRuntimes the operator has not listed. The controller adds the finalizer once it has listed them.',
  Quarantined:
    'The agent is in quarantine. Until `rossoctl release`, a change that would open its pods is refused, and the workload stays enrolled even without an AgentRuntime.',
  NotAWorkload: 'The object is of a kind that cannot be enrolled, so the webhook does nothing.',
};

/** Why `agentruntime.rossoctl.io` and `agentcard.rossoctl.io` refuse a resource. */
export const refusedResourceMeanings: Meanings<string> = {
  NoObject: 'The request contains no object.',
  SystemNamespace:
    'Agents cannot run in the namespaces of Kubernetes itself or of the operator. Create the resource and its workload in another namespace.',
  SpecRefused: 'A field of the spec is invalid. The message begins with its path.',
  ListFailed:
    'The operator could not check whether another object has the same target, so it refuses this one. Try again.',
  DuplicateTarget:
    'A workload can have only one AgentRuntime and one AgentCard. Edit the existing one, which the message names.',
};

/** Why the validating webhooks admit a resource. */
export const passedResourceMeanings: Meanings<string> = {
  NotChecked:
    'The request is a deletion, or is about a Service or a workload. These are never refused. A warning may say what a deletion does to the workload, and `protection.rossoctl.io` warns if callers would need no token.',
  BeingDeleted: 'The object is being deleted, so the update is not checked.',
  SpecUnchanged: 'Only the metadata or the status changes.',
  TargetUnchanged: 'The spec changes, but its target does not.',
  TargetFree: 'No other object has the same target.',
};

/** Responses without a decision. The API server then denies the request. */
export const failureMeanings: Meanings<string> = {
  malformed:
    'HTTP 400. The request is not a valid admission review, and the message says why. Check the webhook configuration.',
  deadline:
    'HTTP 500. The review took longer than the API server waits. Check the load on the operator and on the API server.',
  failed:
    "HTTP 500. The review failed with an error. The message has its [error code](#error-codes), and the operator's log has the details.",
  other: 'The metric counts a limited number of reasons separately. All further reasons are counted under this one.',
};
