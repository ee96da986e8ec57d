/** What the answers of the webhooks mean, and what to do. */

import type { conflictReasons } from '../../api/conditions.ts';
import type { Reason as WorkloadReason } from '../../features/agent-runtime/admission/judge.ts';
import type { InjectionReason } from '../../features/injection/snapshot.ts';
import type { Meanings } from './meanings.ts';

/** Why `inject.rossoctl.io` refuses a pod. */
type Refusals = (typeof conflictReasons)[number] | 'InvalidPod' | 'ConfigInvalid' | 'PortConflict' | 'Quarantined';

export const refusedPodMeanings: Meanings<Refusals> = {
  InvalidPod: 'The pod is malformed.',
  ConfigInvalid: 'A configuration layer cannot be used and no good one is known. Correct what the message names.',
  MarkerForged:
    'The pod claims to be injected, and its template has containers that are not as they would be injected now; the message says which and how. Take annotation and containers out of the template, they are added at admission; or run `npx rossoctl inject` again. If another registry is meant, say so in `images`.',
  ContainerNameTaken: 'Rename the container of that name.',
  VolumeNameTaken:
    'Rename the volume of that name, or take out the mount that the message names: injected volumes are for injected containers alone.',
  HostNetworkConflict: "`proxy-init` would redirect the node's own traffic: `authBridgeMode: proxy-sidecar`.",
  PodSecurityConflict:
    'The namespace forbids `proxy-init` its capabilities: `authBridgeMode: proxy-sidecar`. Or it forbids hostPath volumes: `spiffe.volume: csi`. If the API server exempts the pods, annotate the AgentRuntime `rossoctl.io/pod-security-exempt: "true"`.',
  SpiffeUnavailable:
    '`mtlsMode: strict` without the CSI driver `csi.spiffe.io` (on OpenShift: without its profile label), or with SPIFFE switched off by gate or label.',
  ProxyUidTaken:
    "The container runs as the proxy's user, so its traffic would bypass the proxy: another `runAsUser`, or another `proxy.uid` for the platform. Istio's own containers are let through with a warning.",
  PortConflict:
    'The application uses the configured port and every one above it; the message names port and container.',
  Quarantined:
    'The agent is closed, and this pod could not be: it would get no `envoy-proxy` or `proxy-init` from the webhook. It is admitted after `rossoctl release`.',
  InvalidAnnotation: 'An annotation that should hold a list of ports holds something else.',
  UnsupportedOS: 'The pod runs on Windows, by `os.name`, `nodeSelector` or node affinity.',
};

/** Why `inject.rossoctl.io` lets a pod pass: injected, or as it is. */
export const passedPodMeanings: Meanings<Exclude<InjectionReason, Refusals>> = {
  Injected: 'The containers were added.',
  NotAPod: 'The request is not about a Pod; nothing to do.',
  NotACreate: 'Only new pods are injected; nothing to do.',
  SystemNamespace: "Nothing is injected in Kubernetes' own namespaces and in the operator's.",
  NotLabelled: "The pod's template has no `rossoctl.io/type`: create an AgentRuntime, do not set the label.",
  ToolsNotInjected: 'Turn the gate `injectTools` on.',
  OptedOut: '`rossoctl.io/inject: disabled` is on the template.',
  InjectionOff: 'The gate `globalEnabled` is off.',
  NoAgentRuntime:
    'It has the label, but no AgentRuntime targets its workload. If that is still enrolled, the pod waits at the scheduling gate.',
  AlreadyInjected:
    'It carries our marker and our containers, as we make them or made them earlier in the same request.',
  NothingToInject: 'Every component is switched off by gate or label; `rossoctl inject --explain` lists them.',
};

/** The outcomes of `enrol.rossoctl.io`, which refuses a workload only for a quarantine. */
export const workloadMeanings: Meanings<WorkloadReason> = {
  Enrolled: 'An AgentRuntime names it: type label and configuration hash are on it from the start, or are kept on it.',
  NotEnrolled:
    'The workload exists without label and hash: the controller enrols it, or its AgentRuntime says what stands in the way.',
  NoAgentRuntime:
    'No AgentRuntime names it. An export or a backup of an enrolled workload keeps label and hash, and its pods wait until there is one. If it lacks its own type label, it loses both.',
  LabelledByHand:
    'The type label says something else than the AgentRuntime, so the policy `agent-label-protection` refuses the workload: leave the label out.',
  AlreadyInjected:
    'Its template is what `rossoctl inject` has printed, which is a preview; the same policy refuses it.',
  FinalizerSet: 'It is a new AgentRuntime, and is stored with the finalizer `rossoctl.io/cleanup`; nothing to do.',
  NotWatched:
    'It is a new AgentRuntime in a namespace whose AgentRuntimes the operator has not listed. The controller sets the finalizer once it has.',
  Quarantined:
    'The agent is closed. A change that would open its pods is refused until `rossoctl release`, and without an AgentRuntime it stays enrolled.',
  NotAWorkload: 'The request is about something that cannot be enrolled; nothing to do.',
};

/** Why `agentruntime.rossoctl.io` and `agentcard.rossoctl.io` refuse a resource. */
export const refusedResourceMeanings: Meanings<string> = {
  NoObject: 'The request holds no object.',
  SystemNamespace:
    "It is in one of Kubernetes' own namespaces or in the operator's, where there can be no agent. Create it and its workload in another namespace.",
  SpecRefused: 'A field of the spec is invalid; the message begins with its path.',
  ListFailed: 'Whether another object has the target cannot be found out, so the answer is no. Try again.',
  DuplicateTarget: 'A workload has one AgentRuntime and one AgentCard; the message names the other. Change that one.',
};

/** Why the validating webhooks admit a resource. */
export const passedResourceMeanings: Meanings<string> = {
  NotChecked:
    'A deletion is never refused; a warning may say what becomes of the workload. Nor is a Service or a workload, about which `protection.rossoctl.io` warns if callers would need no token.',
  BeingDeleted: 'The object is being deleted, which nothing holds up.',
  SpecUnchanged: 'Only metadata or status change.',
  TargetUnchanged: 'The target stays what it was.',
  TargetFree: 'No other object has the target.',
};

/** Responses without a decision. The API server then denies the request. */
export const failureMeanings: Meanings<string> = {
  malformed: 'HTTP 400. What was sent is no admission review; the message says why. Look at the webhook registration.',
  deadline: 'HTTP 500. The review took longer than the API server waits. Look at the load and at the API server.',
  failed:
    'HTTP 500. The review could not be made; the message holds an [error code](#error-codes), the log the whole of it.',
  other: 'Any reason beyond the number that the metric counts separately.',
};
