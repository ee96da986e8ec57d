/** Explains each condition of an AgentRuntime and its reasons. The reference and `rossoctl help` print these texts. */

import { type agentRuntimeReasons, conflictReasons } from '../../api/conditions.ts';
import type { ConditionMeanings, Meanings } from './meanings.ts';
import { oauthClientMeanings } from './oauth-clients.ts';

const seeTarget = 'See `TargetResolved`.';
const seeConfig = 'See `ConfigResolved`.';

const podsRefused =
  'The API server refuses every new pod. A Deployment keeps its old pods, but a DaemonSet or StatefulSet deletes a pod before it creates the next. The message quotes the refusal, which may come from [our webhook](#decisions-on-pods), another webhook or a quota. Correct what it names, and the rollout continues. If the message says "would be refused", a [dry run](../configuration.md#what-restarts-pods) found the problem, and the operator restarts no pod until it is fixed.';
const rolloutStalled =
  'A StatefulSet, DaemonSet or Job, or the Job of a CronJob, has created no new pod for a minute. These kinds do not give the cause in their status. The `kubectl describe` command in the message shows the event that does.';
const sidecarsSilent =
  "No sidecar has reported yet, or the operator cannot reach it. The message says which. The operator polls each pod at the container port `rossoctl-health` (15125 by default), soon after the pod starts and then every five minutes. Allow that traffic from the operator's namespace. Calls to the agent do not depend on it.";
const wouldBeRefused =
  'Every new pod of this template would be refused, so the operator does not enrol the workload, or does not restart it if it is already enrolled. The message quotes the refusal, and [the list of refusals](#decisions-on-pods) says what to do. Enrolment continues once the cause is fixed.';

const conflicts = Object.fromEntries(conflictReasons.map((reason) => [reason, wouldBeRefused])) as Meanings<
  (typeof conflictReasons)[number]
>;

export const agentRuntimeMeanings: ConditionMeanings<typeof agentRuntimeReasons> = {
  Healthy: {
    about:
      'Whether the agent is known to work as its AgentRuntime says. Use this condition in scripts and alerts. It takes its reason and message from the most severe of the other conditions. `False` means that calls fail, that pods have outdated settings or no sidecars, or that a person must act. `Unknown` means that pods are starting or that their sidecars have not reported yet. `True` with a reason other than `Serving` means that the agent answers, but lacks what that reason names.',
    reasons: {
      Serving: 'The pods are ready and have the current settings, and their sidecars report no problem.',
      NoPods: 'The workload is scaled to zero, so there is no pod to check.',
    },
  },
  TargetResolved: {
    about: 'Whether the workload that `spec.targetRef` names can be enrolled.',
    reasons: {
      TargetFound: 'The workload exists.',
      TargetNotFound: 'The workload does not exist in this namespace. The operator enrols it as soon as you create it.',
      TargetUnavailable:
        'The operator is not allowed to read this kind of workload, or the API server does not serve it. Give its ServiceAccount the permission that the message names.',
      TargetUnsupported: 'The kind cannot be enrolled. The message lists those that can.',
      TargetImmutable:
        'The Job is older than its AgentRuntime, and its pod template is immutable. Delete it and create it again.',
      SystemNamespace:
        'The AgentRuntime is in a namespace of Kubernetes itself or of the operator, where pods are never injected and no workload stays enrolled. Delete it, and run the agent in another namespace.',
    },
  },
  ConfigResolved: {
    about: 'Whether the configuration layers that apply to the workload could be read and merged.',
    reasons: {
      ConfigResolved: 'Every layer was read.',
      ConfigWarning:
        "The configuration is valid, but probably contains a mistake, which the message names. There may be two ConfigMaps with namespace defaults, of which only the first by name is used. A value may contain curly quotes or an invisible character. Or `sidecarResources` is outside the platform's current bounds.",
      ConfigInvalid:
        "A layer is invalid. The message names the ConfigMap, the key, the line and the path. Running pods keep that layer's last valid values until you correct it.",
      ConfigUnavailable: 'A layer cannot be read. The operator retries.',
    },
  },
  Ready: {
    about:
      'Whether the workload is enrolled. `status.phase` gives the same information in one word. To learn whether the agent works, use `Healthy`.',
    reasons: {
      Configured: 'The workload has the type label and the configuration hash.',
      TargetNotFound: seeTarget,
      TargetUnavailable: seeTarget,
      TargetUnsupported: seeTarget,
      TargetImmutable: seeTarget,
      SystemNamespace: seeTarget,
      ConfigInvalid: seeConfig,
      ConfigUnavailable: seeConfig,
      DuplicateTarget: 'Another, older AgentRuntime has this target. Delete one of the two.',
      FieldConflict:
        'Another tool, which the message names, keeps removing the type label or the hash. Make it [ignore these fields](../reference/gitops.md#fields-that-the-operator-owns). The operator retries with backoff.',
      ...conflicts,
      ClientAwaited:
        'New pods would need an OAuth client that the operator has not registered yet, so the operator leaves the workload unchanged. `ClientRegistered` gives the cause.',
      RolloutPending:
        'The restart for a platform change has not begun. Either other workloads are restarting first, or rollouts are paused (see the setting `rollout`), or the dry run of a new pod is waiting for something that the message names.',
      PodsRefused: podsRefused,
      RolloutStalled: rolloutStalled,
    },
  },
  PodsInjected: {
    about:
      'Whether the running pods have the sidecars, and none of them must be replaced to get the current configuration.',
    reasons: {
      AllInjected: 'Every pod has the sidecars, or the workload is scaled to zero.',
      PodsAwaited:
        'The workload is enrolled, and Kubernetes is still replacing the pods that started before the enrolment.',
      PodsRefused: podsRefused,
      RolloutStalled: rolloutStalled,
      PodsWithoutSidecars:
        'Some pods run without sidecars, for one of three reasons. If the message names pods, they were created while the webhook was unreachable, and the message says whether it is safe to delete them now. If it names another controller, such as an Argo Rollout, that controller creates pods from a copy of the template. Otherwise the pods started before the enrolment and are not being replaced, because the Deployment is paused, the update strategy is manual, or a new pod does not become ready.',
      PodsOutdated:
        'Running pods have different settings from those that a new pod would get, and cannot be updated while they run. Either the setting needs a new pod, or the sidecar is too old or is not connected to the operator. Editing an AgentRuntime restarts no pod unless you change `sidecarResources`, so the message names the settings and gives the command that replaces the pods. If new pods could not work at the moment, it gives that cause instead of the command.',
      OlderDefaults:
        'These pods were created with the built-in defaults of another release. You need not do anything. The pods that replace them get the new defaults.',
      InjectionOff:
        'Injection is turned off by a feature gate, or by a label of the pod or the namespace. The message says which.',
    },
  },
  ConfigPropagated: {
    about:
      'Whether [every running sidecar has the current configuration](../live-configuration.md). Present where pods get the proxy. After a change the operator waits up to five seconds for the sidecars’ answers before it writes the status; `rossoctl proxy-status` shows each pod at once.',
    reasons: {
      InForce: 'Every pod has confirmed the wanted version, or was just created with it.',
      NoPods: 'No pod with a proxy is running, or `status.configuredPods` does not count the first ones yet.',
      Refused:
        'A sidecar rejected the new version and keeps the last valid one. The message quotes the sidecar, and names the field and the layer to correct.',
      Waiting:
        'A sidecar keeps the last valid version until the new one works, for example until a new `identity.jwksUrl` responds. It keeps retrying. The message quotes the sidecar, and names the field and the layer.',
      HeldBack:
        'The operator is not sending a change to the pods, because a layer is invalid or unreadable, or because their new OAuth client does not exist yet. `Ready` says which. Changes to other layers and other live settings still reach the pods.',
      Propagating:
        'A pod has not confirmed the wanted version yet. Its response is late, or it is still starting with earlier settings. If this lasts, read the log of its `envoy-proxy`.',
      Disconnected:
        'A pod has had no connection to the operator for 30 seconds, or has lost it and lacks a change. It keeps its settings. [Let it reach port 9444](../live-configuration.md#when-a-change-does-not-arrive) of the operator’s pods. A sidecar whose image is of an earlier release never connects.',
      OlderSidecars:
        'The pods were injected by an earlier release, and get changes only when they are replaced. You need not do anything unless `PodsInjected` says `PodsOutdated`.',
      NewPodsOnly:
        'A setting has changed that takes effect only in new pods. The message names it. After a change of a ConfigMap, the operator replaces the pods. After an edit of the AgentRuntime, the message says whether you can restart them now, and how.',
    },
  },
  PodsReady: {
    about:
      "Whether the workload's pods are ready. `Ready` does not wait for them. A new pod has a minute to become ready. While pods of an older revision still serve, it has as long as its startup probe allows, or ten minutes if it has none, unless a container restarts. The message names the first pod with a problem, quotes the kubelet or the scheduler, and gives the next step.",
    reasons: {
      AllReady: 'Every pod is ready, or the workload is scaled to zero.',
      PodsStarting:
        'No pod is ready yet. A problem that often clears by itself, such as waiting for a node, is reported only if it lasts.',
      ImagePullFailed:
        "A node cannot pull the image of a container. Check the image's name and tag, the pull secret, and that the node reaches the registry. Kubernetes retries with backoff. Delete the pod to retry at once.",
      NotStarted:
        'A container cannot be created, or has not been created within a minute. The usual causes are a missing Secret, ConfigMap or volume, a command that the image does not contain, and a network plugin that does not respond.',
      CrashLooping:
        'A container exits soon after each start. The message has the command that shows its log, or names the memory limit if that was the cause. The reason remains until the container has run twice as long as it did before its last exit. Once it is ready and has run for 45 seconds, the condition is `True` and `rossoctl status` shows only a note.',
      NotScheduled:
        'A pod has not been scheduled to any node for a minute. Lower `resources.requests`, correct `nodeSelector` or the tolerations, or add a node.',
      NotReady:
        'A container is running, but its probe has been failing for a minute since the start, or for ten seconds after it was ready. This reason also appears if all containers are ready and the pod is not, because its node does not respond or a readiness gate is closed.',
      WrongPort:
        'The pod’s only application container has run for 20 seconds, its probe fails, and it listens only on ports that it does not declare. Correct the port. If the application is slow and opens another port first, declare that one too.',
      PodsRefused: podsRefused,
      RolloutStalled: rolloutStalled,
    },
  },
  ServiceReady: {
    about:
      'Whether a Service leads to a port on which the application listens. Present once the sidecar of a ready pod has reported; not for Jobs and CronJobs. In mode `proxy-sidecar` it is present only as `ProxyBypassed`.',
    reasons: {
      PortOpen: 'Every Service that selects the pods leads to an open port.',
      ProxyBypassed:
        'In mode `proxy-sidecar`, a Service leads to the application and not to the proxy, so its callers need no token. Set `targetPort` to the port that the message names. If the port is meant to be open, list it in the pod annotation `rossoctl.io/inbound-ports-exclude`.',
      OtherPortClosed:
        'One Service works, but another leads to a closed port. Correct or delete the Service that the message names.',
      PortClosed:
        "Calls fail, because the Service with the workload's name, or every Service, leads to a closed port. The message names both ports. Correct the Service's `targetPort`, or make the application listen on `0.0.0.0` instead of `127.0.0.1`. A pod without a `readinessProbe` also receives calls while its application is still starting.",
      SelectorMismatch: 'No Service selects the pods, though one has the name of the workload. Correct its selector.',
      NoService: 'No Service selects the pods. That is fine for an agent that only calls others.',
      PortsUnknown:
        'The sidecar does not report ports, because its image is from an earlier release or the application listens on more than 64 ports.',
      SidecarsSilent: sidecarsSilent,
    },
  },
  NetworkOpen: {
    about:
      'Whether other pods can reach the agent. The condition is present only if [network policies](../network-policies.md) depend on the verification of its AgentCard.',
    reasons: {
      CardVerified: "The agent's card is verified, so other verified agents can reach it.",
      CardNotVerified:
        "The agent's card is not verified, so its pods can talk only to DNS and the operator, and calls time out. The message says what is wrong with the card, as does [the card's condition Verified](#agentcard-verified). [Sign the card](../signed-cards.md#sign-a-card) that the agent serves, and the network opens automatically.",
      OpenedByOthers:
        "The agent's card is not verified, but another NetworkPolicy allows traffic to the same pods. The message names that policy.",
      PolicyHindered:
        'The operator cannot put the right NetworkPolicy in place. See [NetworkPolicyReady](#agentcard-networkpolicyready) on the AgentCard.',
    },
  },
  IstioMeshEnrolled: {
    about:
      'Whether the namespace is labelled for [Istio’s ambient mode](../istio.md). Present only with `istioAmbient`. It never makes `Healthy` False.',
    reasons: {
      NamespaceLabeled: 'The Namespace has both labels. That does not show that Istio runs.',
      LabelsMissing:
        'The labels are not there yet. If that lasts, the operator’s patch is refused and its log says why: apply the roles of an install with `istioAmbient`.',
      OptedOut:
        'The annotation or label that the message names keeps the namespace or the pods out. Remove it to enrol them.',
      SidecarMode:
        'The namespace is labelled for Istio’s sidecars, which exclude ambient mode. Remove that label to enrol it.',
    },
  },
  TrafficCaptured: {
    about: "Whether all of the pod's traffic goes through the proxy. The condition is present only when it is `False`.",
    reasons: {
      ExplicitProxy:
        'Traffic is not redirected. Outgoing calls use the proxy only if the application honours `HTTP_PROXY`, and callers need a token only at the port `proxy.inboundPort`. See [the limits of this mode](../sidecar.md#without-net_admin-proxy-sidecar). Mode `envoy-sidecar` enforces both directions.',
      CaptureLost:
        'Another program has removed or overridden the capture rules in the pod that the message names. Its connections are refused or, if the filter rules are gone too, may pass unchecked. Keep that program out of the pod, then delete the pod. See [when the rules stop working](traffic-capture.md#when-the-capture-rules-stop-working).',
      OlderCapture:
        'The pods that the message names are in Istio’s ambient mesh, or are labelled for it, with the capture rules of an earlier release. Upgrade the sidecar image and replace them. See [pods of an earlier release](traffic-capture.md#pods-of-an-earlier-release).',
      ProxyOff:
        'The feature gate or label that the message names turns the proxy off, so anybody who reaches a pod is served without a token.',
    },
  },
  Protected: {
    about: 'Whether a workload that asks for protection gets it. Present only where it is `False`.',
    reasons: {
      ProxyMissing:
        'Anybody who reaches a pod is served without a token. Either the AgentRuntime sets `identity`, `authBridgeMode` or `mtlsMode: strict` while a feature gate such as `injectTools` is off, or the namespace lacks the label that the platform requires. Turn on what the message names. If the workload is meant to be open, label its pod template `rossoctl.io/inject: disabled`.',
    },
  },
  SpiffeReady: {
    about:
      'Whether the sidecars of the running pods report that they have their SPIFFE identity. `status.identity` names the identity that new pods get.',
    reasons: {
      SpiffeAvailable: 'Every pod that reported has its identity.',
      IdentityMissing:
        'The pod that the message names has no SVID, or an expired one; the message quotes its sidecar. Check the SPIRE agent and the pod’s entry, as for [the check `spiffe-identity`](../reference/sidecar.md#degraded-checks).',
      SidecarsSilent: sidecarsSilent,
      SpiffeUnavailable:
        'The cluster has no CSI driver `csi.spiffe.io`, although a setting asks for an identity or running pods were given one. Install SPIRE with it, or set the feature gate `spiffeHelper: false`. Pods start without identity, unless `mtlsMode: strict`.',
      SpiffeDisabled: 'A feature gate or a label turns SPIFFE off.',
      SpiffeNotUsed:
        'The cluster has no SPIRE, and no setting needs it. There is nothing to do: tokens are checked without it. Mutual TLS and signed cards need SPIRE.',
    },
  },
  StrictMutualTLS: {
    about: 'Whether `mtlsMode: strict` can be enforced. Present only where it is `False`.',
    reasons: {
      IdentityRequired:
        'Pods get no SPIFFE identity; `SpiffeReady` says why. New pods are refused, and pods that started in another mode still accept plain HTTP.',
    },
  },
  TokensReady: {
    about:
      "Whether the sidecars of the running pods report that they can check callers' tokens and get their own. The condition is present only if the pods get the proxy.",
    reasons: {
      TokensChecked:
        "The sidecars have the issuer's keys and their OAuth client. A wrong issuer is noticed only when the first token arrives, and a wrong secret or an unknown client only at the first token exchange. If the operator registers clients, `AudiencesGranted` says whether the targets allow that exchange in `spec.identity.callers`.",
      IssuerKeysMissing:
        "Either the pod has never received the issuer's keys and is not ready, or its keys are too old and it answers every call that has a token with 503. The message names the URL that the sidecar requested, and the error. Check that the identity provider is running and that its address is right, as described for [the check `issuer-keys`](../reference/sidecar.md#degraded-checks).",
      IssuerMismatch:
        "No token has been accepted yet, and one that was signed with the issuer's keys was refused only because of its `iss`. This is common if callers reach Keycloak at a different address from the one that pods use. Set `identity.issuer`.",
      OAuthClientRefused:
        "The identity provider refused the agent's own credentials, so its calls that need a token fail. Where the operator registers clients, it checks this one at once; see `ClientRegistered`. Otherwise correct the client, or the Secret with `client-id.txt` and `client-secret.txt`.",
      TokenRefused:
        "Within the last 30 seconds, the identity provider refused to issue a token for one of the agent's routes. The cause is the route's audience, its scopes or the grant type, so other calls may still work. Check `AudiencesGranted`, and `ClientRegistered` of both the caller and the target. If the operator registers the clients, it checks and repairs both at once.",
      NoAudience:
        'The agent has no audience that a token could name, so it answers every call with 503. Set `identity.allowedAudiences` in the AgentRuntime, or create the Secret that the message names. If the operator registers clients, `ClientRegistered` says what it is waiting for.',
      OAuthClientMissing:
        'Callers are accepted because of `identity.allowedAudiences`, but the agent has no OAuth client, so it cannot exchange tokens for its own calls. If the operator registers clients, see `ClientRegistered`. Otherwise create the Secret that the message names.',
      SidecarsSilent: sidecarsSilent,
    },
  },
  ...oauthClientMeanings,
  Quarantined: {
    about:
      'Whether every pod has confirmed that it is closed. The condition is present from `rossoctl quarantine` until every pod is open again. See [what a quarantine closes](../quarantine.md).',
    reasons: {
      Closed: 'Every pod refuses calls in both directions, and new ones start closed. `rossoctl release` opens it.',
      Closing: 'The pods that the message names have not confirmed yet. They have 5 seconds to do so.',
      PodsSilent:
        'A pod has not confirmed in time. The operator replaces pods that may still be open, except those of a Job. The command in the message stops them at once. A pod that started closed confirms as soon as it can reach port 9444 of the operator.',
      NotCaptured:
        'A pod cannot be closed, because it has no `envoy-proxy` or its traffic is not redirected, as in mode `proxy-sidecar`. Run the command in the message.',
      Opening:
        'The agent is released, and the pods that the message names may still be closed. The operator replaces them after 5 seconds, except in a Job.',
    },
  },
  SkillsResolved: {
    about: 'Which skills the workload declares. Present only while the gate `skillDiscovery` is on.',
    reasons: {
      SkillsFound: 'The annotation `rossoctl.io/skills` was read.',
      SkillsInvalid: 'The annotation `rossoctl.io/skills` is not a JSON array of strings. Correct it on the workload.',
    },
  },
};
