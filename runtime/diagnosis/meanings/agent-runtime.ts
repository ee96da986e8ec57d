/** What the conditions of an AgentRuntime mean, and what to do. */

import { type agentRuntimeReasons, conflictReasons } from '../../api/conditions.ts';
import type { ConditionMeanings, Meanings } from './meanings.ts';
import { oauthClientMeanings } from './oauth-clients.ts';
import { propagationMeaning } from './propagation.ts';
import { quarantineMeanings } from './quarantine.ts';

const seeTarget = 'See `TargetResolved`.';
const seeConfig = 'See `ConfigResolved`.';

const podsRefused =
  "Every new pod is refused. A Deployment keeps its old pods; a DaemonSet or StatefulSet deletes a pod before it creates the next. The message quotes the refusal: our webhook's (see [refusals](#decisions-on-pods)), another webhook's, a quota's. Correct what it names; nothing else is needed. If it says 'would be refused', a [dry run](../configuration.md#what-restarts-pods) found that out, and the operator restarts no pod until they would be admitted.";
const rolloutStalled =
  'A StatefulSet, DaemonSet or Job, or the Job of a CronJob, has made no new pod for a minute. These kinds do not say why in their status; the `kubectl describe` command in the message shows the event.';
const sidecarsSilent =
  'No sidecar has reported yet, or the operator cannot reach it; the message says why. It asks each pod at the container port `rossoctl-health` (15125 by default), soon after its start and then every five minutes: let it in from the operator’s namespace. Calls do not depend on it.';
const wouldBeRefused =
  "Every new pod of this template would be refused, so the workload is left as it is: not enrolled, or, where it is enrolled already, not restarted by the operator. The message has the refusal's own sentence; [refusals](#decisions-on-pods) say what to do. Enrolment follows by itself.";

const conflicts = Object.fromEntries(conflictReasons.map((reason) => [reason, wouldBeRefused])) as Meanings<
  (typeof conflictReasons)[number]
>;

export const agentRuntimeMeanings: ConditionMeanings<typeof agentRuntimeReasons> = {
  Healthy: {
    about:
      'Whether the agent has been seen to work as its AgentRuntime says: the condition for scripts and alerts. It has the reason and the message of the gravest other condition. `False`: calls fail, pods have older settings or no sidecars, or a person must act. `Unknown`: pods are starting, or their sidecars have not reported yet. `True` with another reason than `Serving`: the agent answers, and lacks what that reason names.',
    reasons: {
      Serving: 'Its pods are ready, have the current settings, and their sidecars report that nothing is missing.',
      NoPods: 'The workload is scaled to zero, so nothing can be seen to work.',
    },
  },
  TargetResolved: {
    about: 'Whether the workload that `spec.targetRef` names can be enrolled.',
    reasons: {
      TargetFound: 'The workload exists.',
      TargetNotFound: 'The workload does not exist in this namespace. Create it; nothing else is needed.',
      TargetUnavailable:
        'The operator may not read this kind of workload, or the API server does not serve it. Give its account the right that the message names.',
      TargetUnsupported: 'The kind cannot be enrolled. The message lists those that can.',
      TargetImmutable:
        'The Job is older than its AgentRuntime, and its pod template is immutable. Delete it and create it again.',
      SystemNamespace:
        "The AgentRuntime is in one of Kubernetes' own namespaces or in the operator's, where no pod is ever injected. No workload stays enrolled there. Delete it; an agent belongs in another namespace.",
    },
  },
  ConfigResolved: {
    about: 'Whether the layers of configuration that concern the workload could be read and merged.',
    reasons: {
      ConfigResolved: 'Every layer was read.',
      ConfigWarning:
        'Valid, but probably a mistake: two namespace-defaults ConfigMaps, of which the first by name is used, a value with curly quotes or an invisible character, or `sidecarResources` outside the bounds that the platform now sets. The message says what to correct.',
      ConfigInvalid:
        'A layer cannot be used. The message names ConfigMap, key, line and path. Nothing running changes until it is corrected.',
      ConfigUnavailable: 'A layer cannot be read; the operator retries.',
    },
  },
  Ready: {
    about:
      'Whether the workload is enrolled; `status.phase` says the same in a word. `Healthy` says whether the agent works.',
    reasons: {
      Configured: 'Label and hash are on the workload.',
      TargetNotFound: seeTarget,
      TargetUnavailable: seeTarget,
      TargetUnsupported: seeTarget,
      TargetImmutable: seeTarget,
      SystemNamespace: seeTarget,
      ConfigInvalid: seeConfig,
      ConfigUnavailable: seeConfig,
      DuplicateTarget: 'Another, older AgentRuntime has this target. Delete one of the two.',
      FieldConflict:
        'Another actor keeps removing our label or hash; the message names it. Make it [ignore the fields](../reference/gitops.md#fields-that-the-operator-owns); the operator retries with backoff.',
      ...conflicts,
      ClientAwaited:
        'New pods would need an OAuth client that the operator has not registered yet, so the workload is left as it is. `ClientRegistered` says why.',
      RolloutPending:
        'A platform change waits for its turn, or rollouts are paused (`rollout` of the configuration), or the dry run of a new pod waits for what the message names.',
      PodsRefused: podsRefused,
      RolloutStalled: rolloutStalled,
    },
  },
  PodsInjected: {
    about: 'Whether the running pods carry the sidecars, and none has to be replaced to get the current configuration.',
    reasons: {
      AllInjected: 'Every pod carries the sidecars, or the workload wants no pods.',
      PodsAwaited:
        'Pods made from the enrolled template are awaited; Kubernetes replaces those from before the enrolment in its own order.',
      PodsRefused: podsRefused,
      RolloutStalled: rolloutStalled,
      PodsWithoutSidecars:
        'Pods run without sidecars. If the message names them, they were created while the webhook was unreachable, and it says whether they can be deleted now. If it names another controller, such as an Argo Rollout, that one copies the template. Otherwise they predate the enrolment and are not replaced, because the Deployment is paused, the update strategy is manual, or a new pod does not become ready.',
      PodsOutdated:
        'Pods have other settings than new ones get, and cannot take them while they run: only a new pod takes the setting, or their sidecars are older or have no connection to the operator. An edit of the AgentRuntime restarts nothing, unless it changes `sidecarResources`. The message names the settings, and the command that replaces the pods. While new pods could not work, it says why instead.',
      OlderDefaults:
        'These pods were built with the compiled defaults of another release; nothing to do, their successors take the new ones.',
      InjectionOff:
        'A feature gate or a label of the pod or the namespace turns injection off; the message says which.',
    },
  },
  ConfigPropagated: propagationMeaning,
  PodsReady: {
    about:
      'Whether the desired pods of the workload are ready. `Ready` does not wait for them. A new pod has a minute to become ready. While pods of an older revision are ready, it has as long as its startup probe allows, or else ten minutes, unless a container restarts. The message names the first pod in trouble, what the kubelet or the scheduler says of it, and the next step.',
    reasons: {
      AllReady: 'Every pod is ready, or the workload wants no pods.',
      PodsStarting:
        'None is ready yet. What may pass by itself, such as waiting for a node, is reported once it has lasted.',
      ImagePullFailed:
        'A node cannot get the image of a container: its name or tag, the pull secret, or the way to the registry. Kubernetes retries with backoff; delete the pod to retry at once.',
      NotStarted:
        'A container cannot be created, or was not for a minute: a Secret, ConfigMap or volume that is not there, a program that the image does not have, a network plug-in that does not answer.',
      CrashLooping:
        'A container ends soon after each start. The message has the command that shows its log, or names the memory limit if that was the cause. A pod that is ready in between still counts, until it has run twice as long as the last time. After 45 seconds of that the condition is `True`, and `rossoctl status` shows only a note.',
      NotScheduled:
        'No node has taken a pod for a minute. Ask for less in `resources.requests`, correct `nodeSelector` or tolerations, or add a node.',
      NotReady:
        'A container runs, and its probe has failed for a minute after the start, or for ten seconds later on. Or all its containers are ready and the pod is not: its node does not answer, or a readiness gate waits.',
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
        'One Service works, and another leads to a closed port. Correct or delete the one that the message names.',
      PortClosed:
        'The Service named like the workload, or every Service, leads to a closed port, so calls fail. The message has both ports: correct `targetPort` of the Service, or make an application on `127.0.0.1` listen on `0.0.0.0`. Without a `readinessProbe` a pod also gets calls while its application starts.',
      SelectorMismatch: 'No Service selects the pods, though one has the name of the workload. Correct its selector.',
      NoService: 'No Service leads to the pods. That is in order for an agent that only calls others.',
      PortsUnknown:
        'The sidecar does not report ports: its image is of an earlier release, or the application listens on more than 64.',
      SidecarsSilent: sidecarsSilent,
    },
  },
  NetworkOpen: {
    about:
      'Whether others reach the agent. Present only where [network policies](../network-policies.md) follow the verdict on its AgentCard.',
    reasons: {
      CardVerified: 'Its card is verified, and its network is open to verified agents.',
      CardNotVerified:
        'Its card is not verified, so that its pods reach DNS and the operator alone: calls time out. The message says what is wrong with the card, as [its condition Verified](#agentcard-verified) does. [Sign](../agent-cards.md#sign-a-card) what is served; it opens by itself.',
      OpenedByOthers: 'Its card is not verified, and another NetworkPolicy opens the same pods; the message names it.',
      PolicyHindered:
        'The policy is not as it should be; see [NetworkPolicyReady](#agentcard-networkpolicyready) of its AgentCard.',
    },
  },
  IstioMeshEnrolled: {
    about:
      'Whether the namespace is labelled for [Istio’s ambient mode](../network-policies.md#istios-ambient-mesh). Present only with `istioAmbient`. It never makes `Healthy` False.',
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
    about: 'Whether everything passes the proxy. Present only where it is `False`.',
    reasons: {
      ExplicitProxy:
        'Nothing is redirected: calls pass only by `HTTP_PROXY`, and callers are asked for a token only at the port `proxy.inboundPort`. See [what that means](../sidecar.md#without-net_admin-proxy-sidecar); mode `envoy-sidecar` enforces both.',
      CaptureLost:
        'Another program has removed or overridden the capture rules in the pod that the message names. Its connections are refused or, if the filter rules are gone too, may pass unchecked. Keep that program out of the pod, then delete the pod. See [when the rules stop working](../network-policies.md#when-the-capture-rules-stop-working).',
      OlderCapture:
        'The pods that the message names are in Istio’s ambient mesh, or are labelled for it, with the capture rules of an earlier release. Upgrade the sidecar image and replace them. See [pods of an earlier release](../network-policies.md#pods-of-an-earlier-release).',
      ProxyOff:
        'The gate or label that the message names turns the proxy off: anybody who reaches a pod is served, without a token.',
    },
  },
  Protected: {
    about: 'Whether a workload that asks for protection gets it. Present only where it is `False`.',
    reasons: {
      ProxyMissing:
        'Anybody who reaches a pod is served, without a token. Either the AgentRuntime sets `identity`, `authBridgeMode` or `mtlsMode: strict` while a feature gate such as `injectTools` is off, or the namespace lacks the label that the platform requires. Turn on what the message names. If the workload is meant to be open, label its pod template `rossoctl.io/inject: disabled`.',
    },
  },
  SpiffeReady: {
    about:
      'Whether running pods have their SPIFFE identity, as their sidecars say. `status.identity` says which one new pods get.',
    reasons: {
      SpiffeAvailable: 'Every pod that reported has its identity.',
      IdentityMissing:
        'The pod that the message names has no SVID, or an expired one; the message quotes its sidecar. Check the SPIRE agent and the pod’s entry, as for [the check `spiffe-identity`](../reference/sidecar.md#degraded-checks).',
      SidecarsSilent: sidecarsSilent,
      SpiffeUnavailable:
        'The cluster has no CSI driver `csi.spiffe.io`, although a setting asks for an identity or running pods were given one. Install SPIRE with it, or set the feature gate `spiffeHelper: false`. Pods start without identity, unless `mtlsMode: strict`.',
      SpiffeDisabled: 'A gate or label turned it off.',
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
      "Whether running pods can check callers' tokens and get their own, as their sidecars say. Present only where pods get the proxy.",
    reasons: {
      TokensChecked:
        "They have the issuer's keys and their OAuth client. A wrong issuer shows only once a token has come, and a wrong secret or an unknown client at the first exchange. Where the operator registers clients, `AudiencesGranted` says whether the targets allow that exchange in `spec.identity.callers`.",
      IssuerKeysMissing:
        "The issuer's keys never came, so the pod is not ready; or they are too old, and every call with a token is answered 503. The message has the address that was asked, and why it gave none. Check that the identity provider runs, and its address, as for [the check `issuer-keys`](../reference/sidecar.md#degraded-checks).",
      IssuerMismatch:
        "No token has passed yet, and one was refused for its `iss` alone, though the issuer's keys signed it. That is usual where callers reach Keycloak under another address than pods do: set `identity.issuer`.",
      OAuthClientRefused:
        "The identity provider refused the agent's own credentials, so its calls that need a token fail. Where the operator registers clients, it checks this one at once; see `ClientRegistered`. Otherwise correct the client, or the Secret with `client-id.txt` and `client-secret.txt`.",
      TokenRefused:
        "Within the last half minute, the identity provider refused a token for one of the agent's routes, because of its audience, its scopes or the grant type. Other calls may work. Where the operator registers clients, it checks this client and those that it calls at once; see `AudiencesGranted`, and `ClientRegistered` of both sides.",
      NoAudience:
        'Every call is answered 503: no token can be for this agent. Set `identity.allowedAudiences` of the AgentRuntime, or provide the Secret that the message names: where the operator registers clients, `ClientRegistered` says what it waits for.',
      OAuthClientMissing:
        'Callers are let in by `identity.allowedAudiences`, but no token can be exchanged for calls of the agent itself: its OAuth client is not known. Where the operator registers clients, see `ClientRegistered`. Otherwise make the Secret that the message names.',
      SidecarsSilent: sidecarsSilent,
    },
  },
  ...oauthClientMeanings,
  ...quarantineMeanings,
  SkillsResolved: {
    about: 'Which skills the workload declares. Present only while the gate `skillDiscovery` is on.',
    reasons: {
      SkillsFound: 'The annotation `rossoctl.io/skills` was read.',
      SkillsInvalid: 'It is not a JSON array of strings. Correct it on the workload.',
    },
  },
};
