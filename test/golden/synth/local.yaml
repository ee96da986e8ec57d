apiVersion: v1
kind: Namespace
metadata:
  labels:
    app.kubernetes.io/component: namespace
    app.kubernetes.io/name: rossoctl-operator
    app.kubernetes.io/part-of: rossoctl
    pod-security.kubernetes.io/enforce: baseline
    pod-security.kubernetes.io/warn: restricted
  name: rossoctl-system
---
apiVersion: v1
kind: Namespace
metadata:
  labels:
    rossoctl-enabled: "true"
  name: team1
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
  labels:
    app.kubernetes.io/component: crds
    app.kubernetes.io/name: rossoctl-operator
    app.kubernetes.io/part-of: rossoctl
  name: agentcards.agent.rossoctl.dev
spec:
  group: agent.rossoctl.dev
  names:
    categories:
      - rossoctl
    kind: AgentCard
    listKind: AgentCardList
    plural: agentcards
    shortNames:
      - card
      - cards
    singular: agentcard
  scope: Namespaced
  versions:
    - additionalPrinterColumns:
        - jsonPath: .status.protocol
          name: Protocol
          type: string
        - jsonPath: .spec.targetRef.kind
          name: Kind
          type: string
        - jsonPath: .spec.targetRef.name
          name: Target
          type: string
        - jsonPath: .status.agent.name
          name: Agent
          type: string
        - jsonPath: .status.conditions[?(@.type=="Verified")].status
          name: Verified
          type: string
        - jsonPath: .status.conditions[?(@.type=="Bound")].status
          name: Bound
          type: string
        - jsonPath: .status.conditions[?(@.type=="Synced")].status
          name: Synced
          type: string
        - jsonPath: .status.lastSyncTime
          name: LastSync
          type: date
        - jsonPath: .metadata.creationTimestamp
          name: Age
          type: date
        - jsonPath: .status.conditions[?(@.type=="Reachable")].status
          name: Reachable
          type: string
      name: v1alpha1
      schema:
        openAPIV3Schema:
          description: AgentCard holds the A2A card of one workload of its namespace, as it was fetched and verified.
          properties:
            apiVersion:
              description: "Version of this schema: agent.rossoctl.dev/v1alpha1."
              type: string
            kind:
              description: Kind of the object.
              type: string
            metadata:
              type: object
            spec:
              description: The workload whose card is fetched, the fetch interval, and the identity that may sign the card.
              properties:
                identityBinding:
                  description: "Which identity may sign the card. When absent, the install’s setting applies: by default, any identity in the platform’s trust domain."
                  properties:
                    scope:
                      description: "How much of the SPIFFE ID must match: trustDomain (the default, unless the install sets another), or workload, which adds the namespace and ServiceAccount."
                      enum:
                        - trustDomain
                        - workload
                      type: string
                    strict:
                      description: Whether an identity mismatch makes the card unverified (the default) or is only reported.
                      type: boolean
                    trustDomain:
                      description: SPIFFE trust domain without spiffe://, of lower-case letters, digits, dots, dashes and underscores, for example prod.example.
                      maxLength: 255
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9._]*[a-z0-9])?$
                      type: string
                  type: object
                syncPeriod:
                  description: How often the card is fetched, for example 30s (the default) or 5m; from 5s to 24h.
                  maxLength: 64
                  minLength: 2
                  pattern: ^([0-9]{1,9}(\.[0-9]{1,9})?(ms|s|m|h))+$
                  type: string
                targetRef:
                  description: The workload, in the namespace of this resource.
                  properties:
                    apiVersion:
                      description: API version of the workload, for example apps/v1.
                      maxLength: 317
                      minLength: 1
                      pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?v[a-z0-9]+$
                      type: string
                    kind:
                      description: Kind of the workload, of letters and digits, beginning with a capital, for example Deployment.
                      maxLength: 63
                      minLength: 1
                      pattern: ^[A-Z][A-Za-z0-9]*$
                      type: string
                    name:
                      description: Name of the workload, in the namespace of this resource, of lower-case letters, digits, dashes and dots, for example weather.
                      maxLength: 253
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                      type: string
                  required:
                    - apiVersion
                    - kind
                    - name
                  type: object
              required:
                - targetRef
              type: object
            status:
              description: Observed state of the card. Only the operator writes it.
              properties:
                agent:
                  description: A summary of the agent, taken from its card.
                  properties:
                    name:
                      description: Name of the agent.
                      maxLength: 256
                      type: string
                    path:
                      description: Path at which the card was served.
                      maxLength: 256
                      type: string
                    protocolVersion:
                      description: A2A protocol version that the card declares.
                      maxLength: 64
                      type: string
                    transport:
                      description: Transport of that URL, for example JSONRPC.
                      maxLength: 256
                      type: string
                    url:
                      description: "URL of the agent: its first interface, or url in older cards."
                      maxLength: 2048
                      type: string
                    version:
                      description: Version of the agent.
                      maxLength: 128
                      type: string
                  type: object
                bindingStatus:
                  description: Result of checking the signer’s identity against the identity binding.
                  properties:
                    bound:
                      description: Whether the signer’s identity is allowed to sign this card.
                      type: boolean
                    message:
                      description: Explanation and next step.
                      maxLength: 4096
                      type: string
                    reason:
                      description: Machine-readable reason, in one word.
                      maxLength: 128
                      type: string
                  required:
                    - bound
                    - reason
                    - message
                  type: object
                card:
                  description: The card as the agent served it. If signatures are verified, it contains only the members that the signature covers. It is absent if the card is larger than 256 KiB.
                  type: object
                  x-kubernetes-map-type: atomic
                  x-kubernetes-preserve-unknown-fields: true
                cardHash:
                  description: SHA-256 of the canonical JSON (RFC 8785) of the card without its signatures.
                  maxLength: 64
                  type: string
                certificateExpires:
                  description: Earliest expiry in the signature’s certificate chain. The verdict expires at the same time.
                  format: date-time
                  type: string
                conditions:
                  description: Details of the state, one entry per condition type.
                  items:
                    properties:
                      lastTransitionTime:
                        description: When status last changed.
                        format: date-time
                        type: string
                      message:
                        description: Human-readable explanation and next step.
                        maxLength: 32768
                        type: string
                      observedGeneration:
                        description: Generation of the spec that the condition describes.
                        format: int64
                        minimum: 0
                        type: integer
                      reason:
                        description: Machine-readable reason, in one word.
                        maxLength: 1024
                        minLength: 1
                        pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                        type: string
                      status:
                        description: Whether the condition is true.
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                        type: string
                      type:
                        description: Type of the condition.
                        maxLength: 316
                        pattern: ^[A-Za-z][A-Za-z0-9]*$
                        type: string
                    required:
                      - type
                      - status
                      - reason
                      - message
                      - lastTransitionTime
                    type: object
                  maxItems: 32
                  type: array
                  x-kubernetes-list-map-keys:
                    - type
                  x-kubernetes-list-type: map
                lastSyncTime:
                  description: When the card was last fetched. While the card does not change, this field is updated only once an hour.
                  format: date-time
                  type: string
                observedGeneration:
                  description: Generation of the spec that this status describes.
                  format: int64
                  minimum: 0
                  type: integer
                protocol:
                  description: Protocol of the agent, from the label protocol.rossoctl.io/<name> of its workload.
                  maxLength: 63
                  type: string
                signatureAlgorithm:
                  description: Algorithm of that signature, for example ES256.
                  maxLength: 16
                  type: string
                signatureKeyId:
                  description: Key ID (kid) of that signature.
                  maxLength: 256
                  type: string
                signatureProfile:
                  description: "Form of the payload that was signed: jcs, jcs-spec, jcs-clean or go-clean."
                  maxLength: 16
                  type: string
                signatureSpiffeId:
                  description: SPIFFE ID of the signing certificate.
                  maxLength: 2048
                  type: string
                signatureVerificationDetails:
                  description: The verdict in a sentence.
                  maxLength: 1024
                  type: string
                targetRef:
                  description: The workload, in the namespace of this resource.
                  properties:
                    apiVersion:
                      description: API version of the workload, for example apps/v1.
                      maxLength: 317
                      minLength: 1
                      pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?v[a-z0-9]+$
                      type: string
                    kind:
                      description: Kind of the workload, of letters and digits, beginning with a capital, for example Deployment.
                      maxLength: 63
                      minLength: 1
                      pattern: ^[A-Z][A-Za-z0-9]*$
                      type: string
                    name:
                      description: Name of the workload, in the namespace of this resource, of lower-case letters, digits, dashes and dots, for example weather.
                      maxLength: 253
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                      type: string
                  required:
                    - apiVersion
                    - kind
                    - name
                  type: object
                trustBundleHash:
                  description: SHA-256 of the trust bundle used for verification.
                  maxLength: 64
                  type: string
                unsignedMembers:
                  description: JSON pointers to the members that were served but are not covered by the signature. They are left out of the field card.
                  items:
                    maxLength: 1024
                    type: string
                  maxItems: 64
                  type: array
                validSignature:
                  description: Whether the card has a valid signature with a trusted certificate.
                  type: boolean
                verdictFor:
                  description: Hash of the spec fields (target and identity binding) that the Verified condition applies to.
                  maxLength: 64
                  type: string
              type: object
          required:
            - spec
          type: object
      selectableFields:
        - jsonPath: .spec.targetRef.name
      served: true
      storage: true
      subresources:
        status: {}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
  labels:
    app.kubernetes.io/component: crds
    app.kubernetes.io/name: rossoctl-operator
    app.kubernetes.io/part-of: rossoctl
  name: agentruntimes.agent.rossoctl.dev
spec:
  group: agent.rossoctl.dev
  names:
    categories:
      - rossoctl
    kind: AgentRuntime
    listKind: AgentRuntimeList
    plural: agentruntimes
    shortNames:
      - art
      - agentrt
    singular: agentruntime
  scope: Namespaced
  versions:
    - additionalPrinterColumns:
        - jsonPath: .spec.type
          name: Type
          type: string
        - jsonPath: .spec.targetRef.name
          name: Target
          type: string
        - jsonPath: .status.phase
          name: Phase
          type: string
        - jsonPath: .status.conditions[?(@.type=="Ready")].status
          name: Ready
          type: string
        - jsonPath: .status.configuredPods
          name: Pods
          type: integer
        - jsonPath: .metadata.creationTimestamp
          name: Age
          type: date
        - jsonPath: .status.conditions[?(@.type=="Healthy")].status
          name: Healthy
          type: string
        - jsonPath: .status.conditions[?(@.type=="Healthy")].reason
          name: Reason
          type: string
      name: v1alpha1
      schema:
        openAPIV3Schema:
          description: AgentRuntime enrols one workload of its namespace as an agent or a tool and overrides platform defaults for it.
          properties:
            apiVersion:
              description: "Version of this schema: agent.rossoctl.dev/v1alpha1."
              type: string
            kind:
              description: Kind of the object.
              type: string
            metadata:
              type: object
            spec:
              description: The workload to enrol, and its overrides of platform settings. Unset fields take the namespace default, then the platform’s.
              properties:
                authBridgeMode:
                  description: How traffic reaches the sidecar. envoy-sidecar redirects it with iptables. proxy-sidecar acts as an explicit proxy and does not need NET_ADMIN.
                  enum:
                    - envoy-sidecar
                    - proxy-sidecar
                  type: string
                identity:
                  description: The identity of the workload, and which callers it accepts.
                  properties:
                    allowedAudiences:
                      description: The token audiences that are accepted on inbound calls. A token needs any one of them.
                      items:
                        maxLength: 1024
                        minLength: 1
                        type: string
                      maxItems: 64
                      type: array
                    callers:
                      description: The workloads that may get tokens for this workload, as glob patterns NAMESPACE/WORKLOAD. A dot as the namespace means this workload’s own namespace. An empty list allows no workload.
                      items:
                        description: NAMESPACE/WORKLOAD, in which * stands for any characters and the namespace . for the workload’s own, for example team2/planner.
                        maxLength: 317
                        pattern: ^(\.|[-a-z0-9*]{1,63})/[-a-z0-9.*]{1,253}$
                        type: string
                      maxItems: 64
                      type: array
                    clientRegistration:
                      description: Where the workload is registered as an OAuth client.
                      properties:
                        keycloak:
                          description: The Keycloak server at which clients are registered.
                          properties:
                            adminCredentialsSecret:
                              description: Secret with the admin credentials, of lower-case letters, digits, dashes and dots, for example keycloak-admin.
                              maxLength: 253
                              minLength: 1
                              pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                              type: string
                            realm:
                              description: Keycloak realm, without blanks, slashes, question marks and number signs, for example agents.
                              maxLength: 255
                              minLength: 1
                              pattern: ^[^/?#\s]+$
                              type: string
                            url:
                              description: An http or https URL without user name, query and fragment, for example https://keycloak.example:8443.
                              maxLength: 2048
                              minLength: 1
                              pattern: ^https?://(\[[0-9A-Fa-f:.]+\]|[^\s/?#@:\[\]]+)(:([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5]))?(/[^\s?#]*)?$
                              type: string
                          type: object
                        provider:
                          description: "The kind of identity provider: keycloak, or oidc for any other OpenID Connect provider. With oidc, url is the issuer."
                          enum:
                            - keycloak
                            - oidc
                          type: string
                      type: object
                    loginScopes:
                      description: The OAuth scopes that a 401 response tells MCP clients to request. If the list is empty, the response names the scope that the operator created for the workload, if there is one.
                      items:
                        description: One OAuth scope, of printable ASCII without blanks, double quotes and backslashes, for example notes.use.
                        maxLength: 255
                        pattern: ^[\x21\x23-\x5b\x5d-\x7e]+$
                        type: string
                      maxItems: 8
                      type: array
                    openPostPaths:
                      description: Exact paths at which anybody may POST without a token, such as the webhook for A2A push notifications. The application must check these requests itself.
                      items:
                        description: An exact path other than /, without wildcards, a query, escapes or segments that begin with a dot, for example /hooks/tasks.
                        maxLength: 256
                        pattern: ^(/[A-Za-z0-9_~:@+-][A-Za-z0-9._~:@+-]*)+/?$
                        type: string
                      maxItems: 16
                      type: array
                    spiffe:
                      description: The SPIFFE identity of the workload, for which its SVIDs are issued.
                      properties:
                        trustDomain:
                          description: SPIFFE trust domain without spiffe://, of lower-case letters, digits, dots, dashes and underscores, for example prod.example.
                          maxLength: 255
                          minLength: 1
                          pattern: ^[a-z0-9]([-a-z0-9._]*[a-z0-9])?$
                          type: string
                      type: object
                    taskMinutes:
                      description: How many minutes after a call the workload may keep calling others on behalf of that user, even if the user’s token expires. With 0, the default, it may do so only until the token expires.
                      maximum: 1440
                      minimum: 0
                      type: integer
                    toolLogin:
                      description: Whether people may log in to this tool, for example from an editor. Every user of the realm can then call it, regardless of the field callers.
                      type: boolean
                  type: object
                mtlsMode:
                  description: Mutual TLS between agents; strict requires SPIFFE.
                  enum:
                    - disabled
                    - permissive
                    - strict
                  type: string
                sidecarResources:
                  description: Resources of the container envoy-proxy, within the bounds of the platform’s setting sidecarResources. Changing them restarts the workload’s pods.
                  properties:
                    limits:
                      description: The maximum resources that the container may use. If an inherited request is higher, it is lowered to match.
                      properties:
                        cpu:
                          description: CPU as a Kubernetes quantity in a string, for example 200m.
                          maxLength: 32
                          pattern: ^[0-9]+(\.[0-9]+)?([munkMGTPE]|[KMGTPE]i|[eE][-+]?[0-9]+)?$
                          type: string
                        memory:
                          description: Memory as a Kubernetes quantity in a string, for example 256Mi.
                          maxLength: 32
                          pattern: ^[0-9]+(\.[0-9]+)?([munkMGTPE]|[KMGTPE]i|[eE][-+]?[0-9]+)?$
                          type: string
                      type: object
                    requests:
                      description: The resources that the scheduler reserves for the container. If an inherited limit is lower, it is raised to match.
                      properties:
                        cpu:
                          description: CPU as a Kubernetes quantity in a string, for example 200m.
                          maxLength: 32
                          pattern: ^[0-9]+(\.[0-9]+)?([munkMGTPE]|[KMGTPE]i|[eE][-+]?[0-9]+)?$
                          type: string
                        memory:
                          description: Memory as a Kubernetes quantity in a string, for example 256Mi.
                          maxLength: 32
                          pattern: ^[0-9]+(\.[0-9]+)?([munkMGTPE]|[KMGTPE]i|[eE][-+]?[0-9]+)?$
                          type: string
                      type: object
                  type: object
                skills:
                  description: Skills the workload offers.
                  items:
                    maxLength: 256
                    minLength: 1
                    type: string
                  maxItems: 256
                  type: array
                  x-kubernetes-list-type: set
                targetRef:
                  description: The workload, in the namespace of this resource.
                  properties:
                    apiVersion:
                      description: API version of the workload, for example apps/v1.
                      maxLength: 317
                      minLength: 1
                      pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?v[a-z0-9]+$
                      type: string
                    kind:
                      description: Kind of the workload, of letters and digits, beginning with a capital, for example Deployment.
                      maxLength: 63
                      minLength: 1
                      pattern: ^[A-Z][A-Za-z0-9]*$
                      type: string
                    name:
                      description: Name of the workload, in the namespace of this resource, of lower-case letters, digits, dashes and dots, for example weather.
                      maxLength: 253
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                      type: string
                  required:
                    - apiVersion
                    - kind
                    - name
                  type: object
                trace:
                  description: Where the proxy sends traces, and how it samples them.
                  properties:
                    endpoint:
                      description: Address of an OpenTelemetry collector, host:port or an http or https URL, for example otel-collector.observability:4317.
                      maxLength: 2048
                      minLength: 1
                      pattern: ^(https?://)?(\[[0-9A-Fa-f:.]+\]|[^\s/?#@:\[\]]+)(:([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5]))?(/[^\s?#]*)?$
                      type: string
                    protocol:
                      description: Protocol of the collector (OTLP).
                      enum:
                        - grpc
                        - http
                      type: string
                    sampling:
                      description: Which traces are kept.
                      properties:
                        rate:
                          description: The share of traces to keep, from 0 to 1. It applies only to the type probabilistic.
                          maximum: 1
                          minimum: 0
                          type: number
                        type:
                          description: "How traces are sampled: always, never, or probabilistic, at the given rate."
                          enum:
                            - probabilistic
                            - always
                            - never
                          type: string
                      type: object
                  type: object
                type:
                  description: Type of the workload, agent or tool. Required. Tools are injected only if the feature gate injectTools is on.
                  enum:
                    - agent
                    - tool
                  type: string
              required:
                - type
                - targetRef
              type: object
            status:
              description: Observed state of the enrolment. Only the operator writes it.
              properties:
                conditions:
                  description: Details of the state, one entry per condition type.
                  items:
                    properties:
                      lastTransitionTime:
                        description: When status last changed.
                        format: date-time
                        type: string
                      message:
                        description: Human-readable explanation and next step.
                        maxLength: 32768
                        type: string
                      observedGeneration:
                        description: Generation of the spec that the condition describes.
                        format: int64
                        minimum: 0
                        type: integer
                      reason:
                        description: Machine-readable reason, in one word.
                        maxLength: 1024
                        minLength: 1
                        pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                        type: string
                      status:
                        description: Whether the condition is true.
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                        type: string
                      type:
                        description: Type of the condition.
                        maxLength: 316
                        pattern: ^[A-Za-z][A-Za-z0-9]*$
                        type: string
                    required:
                      - type
                      - status
                      - reason
                      - message
                      - lastTransitionTime
                    type: object
                  maxItems: 32
                  type: array
                  x-kubernetes-list-map-keys:
                    - type
                  x-kubernetes-list-type: map
                configHash:
                  description: Hash of the configuration that was written on the pod template.
                  maxLength: 64
                  type: string
                configuredPods:
                  description: The number of running pods of the target that have the injected containers.
                  format: int32
                  minimum: 0
                  type: integer
                identity:
                  description: The identity of the pods, as far as it is known.
                  properties:
                    clientFor:
                      description: Hash of the realm, the authentication method and the identity for which that client was registered.
                      maxLength: 64
                      type: string
                    clientId:
                      description: Client ID of the workload at the identity provider.
                      maxLength: 2048
                      type: string
                    idpRegistered:
                      description: Whether the workload is registered at the identity provider.
                      type: boolean
                    loginScope:
                      description: The OAuth scope that the clients in the registrar’s userClients and loginClients request to get a token for this workload.
                      maxLength: 255
                      type: string
                    spiffeEnabled:
                      description: Whether new pods are given a SPIFFE identity.
                      type: boolean
                    spiffeId:
                      description: SPIFFE ID of the pods.
                      maxLength: 2048
                      type: string
                  type: object
                layersHash:
                  description: Hash of the configuration layers when they were last compared with the pods.
                  maxLength: 64
                  type: string
                linkedSkills:
                  description: Skills declared in the spec and on the workload.
                  items:
                    maxLength: 256
                    type: string
                  maxItems: 256
                  type: array
                message:
                  description: The current state and the next step.
                  maxLength: 32768
                  type: string
                observedGeneration:
                  description: Generation of the spec that this status describes.
                  format: int64
                  minimum: 0
                  type: integer
                phase:
                  description: Pending means that the operator is waiting for the target or its rollout. Active means that the workload is configured. Error means that you must fix something.
                  enum:
                    - Pending
                    - Active
                    - Error
                  type: string
                podSettings:
                  additionalProperties:
                    maxLength: 256
                    type: string
                  description: The settings that a new pod would have had when layersHash was recorded, without the release’s defaults. Pods are restarted when both fields change. Neither is updated for a change that running pods applied without a restart.
                  maxProperties: 64
                  type: object
                target:
                  description: The currently enrolled workload. It is released when targetRef changes.
                  properties:
                    apiVersion:
                      description: API version of the workload.
                      maxLength: 317
                      type: string
                    kind:
                      description: Kind of the workload.
                      maxLength: 63
                      type: string
                    name:
                      description: Name of the workload.
                      maxLength: 253
                      type: string
                    uid:
                      description: Unique id of the workload.
                      maxLength: 128
                      type: string
                  required:
                    - apiVersion
                    - kind
                    - name
                    - uid
                  type: object
              type: object
          required:
            - spec
          type: object
      selectableFields:
        - jsonPath: .spec.targetRef.name
      served: true
      storage: true
      subresources:
        status: {}
---
apiVersion: v1
kind: ConfigMap
metadata:
  annotations:
    grafana_folder: rossoctl
  labels:
    app.kubernetes.io/component: monitoring
    app.kubernetes.io/name: rossoctl-operator
    app.kubernetes.io/part-of: rossoctl
    grafana_dashboard: "1"
  name: rossoctl-dashboard-agent
  namespace: rossoctl-system
data:
  rossoctl-agent.json: …
---
apiVersion: v1
kind: ConfigMap
metadata:
  annotations:
    grafana_folder: rossoctl
  labels:
    app.kubernetes.io/component: monitoring
    app.kubernetes.io/name: rossoctl-operator
    app.kubernetes.io/part-of: rossoctl
    grafana_dashboard: "1"
  name: rossoctl-dashboard-fleet
  namespace: rossoctl-system
data:
  rossoctl-fleet.json: …
---
apiVersion: v1
kind: ConfigMap
metadata:
  annotations:
    grafana_folder: rossoctl
  labels:
    app.kubernetes.io/component: monitoring
    app.kubernetes.io/name: rossoctl-operator
    app.kubernetes.io/part-of: rossoctl
    grafana_dashboard: "1"
  name: rossoctl-dashboard-operator
  namespace: rossoctl-system
data:
  rossoctl-operator.json: …
---
apiVersion: v1
kind: ConfigMap
metadata:
  labels:
    app.kubernetes.io/component: configuration
    app.kubernetes.io/name: rossoctl-operator
    app.kubernetes.io/part-of: rossoctl
  name: rossoctl-feature-gates
  namespace: rossoctl-system
data:
  feature-gates.yaml: |
    injectTools: true
    skillDiscovery: true
---
apiVersion: v1
kind: ConfigMap
metadata:
  labels:
    app.kubernetes.io/component: configuration
    app.kubernetes.io/name: rossoctl-operator
    app.kubernetes.io/part-of: rossoctl
  name: rossoctl-platform-config
  namespace: rossoctl-system
data:
  config.yaml: |
    images:
      envoyProxy: lab.local/rossoctl-sidecar:dev
      proxyInit: lab.local/rossoctl-sidecar:dev
      sidecar: lab.local/rossoctl-sidecar:dev
    spiffe:
      trustDomain: lab.local
    trace:
      sampling:
        type: always
---
apiVersion: v1
kind: ConfigMap
metadata:
  annotations:
    kustomize.toolkit.fluxcd.io/ssa: merge
  labels:
    app.kubernetes.io/component: quarantine
    app.kubernetes.io/name: rossoctl-operator
    app.kubernetes.io/part-of: rossoctl
  name: rossoctl-quarantine
  namespace: rossoctl-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/name: rossoctl-operator
    app.kubernetes.io/part-of: rossoctl
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
  name: rossoctl-agentcard-editor
rules:
  - apiGroups:
      - agent.rossoctl.dev
    resources:
      - agentcards
    verbs:
      - create
      - delete
      - get
      - list
      - patch
      - update
      - watch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/name: rossoctl-operator
    app.kubernetes.io/part-of: rossoctl
    rbac.authorization.k8s.io/aggregate-to-view: "true"
  name: rossoctl-agentcard-viewer
rules:
  - apiGroups:
      - agent.rossoctl.dev
    resources:
      - agentcards
    verbs:
      - get
      - list
      - watch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/name: rossoctl-operator
    app.kubernetes.io/part-of: rossoctl
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
  name: rossoctl-agentruntime-editor
rules:
  - apiGroups:
      - agent.rossoctl.dev
    resources:
      - agentruntimes
    verbs:
      - create
      - delete
      - get
      - list
      - patch
      - update
      - watch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/name: rossoctl-operator
    app.kubernetes.io/part-of: rossoctl
    rbac.authorization.k8s.io/aggregate-to-view: "true"
  name: rossoctl-agentruntime-viewer
rules:
  - apiGroups:
      - agent.rossoctl.dev
    resources:
      - agentruntimes
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - agent.rossoctl.dev
    resources:
      - agentruntimes/activity
    verbs:
      - get
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  labels:
    app.kubernetes.io/component: fleet
    app.kubernetes.io/name: rossoctl-operator
    app.kubernetes.io/part-of: rossoctl
  name: rossoctl-fleet-viewer-all
rules:
  - apiGroups:
      - agent.rossoctl.dev
    resources:
      - agentruntimes
    verbs:
      - list
  - apiGroups:
      - agent.rossoctl.dev
    resources:
      - agentruntimes/activity
    verbs:
      - get
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  annotations:
    rossoctl.io/why: |-
      csidrivers.storage.k8s.io (list, watch): The operator checks whether the cluster can mount SPIFFE identities.
      csidrivers.storage.k8s.io (list, watch): Without the SPIFFE CSI driver a pod with a SPIFFE volume would wait for ever.
      customresourcedefinitions.apiextensions.k8s.io (list, watch): Fields that an outdated CustomResourceDefinition lacks are reported, because the API server drops them silently.
      customresourcedefinitions.apiextensions.k8s.io (list, watch): SPIRE is set up from the moment OpenShift’s Zero Trust Workload Identity Manager is installed.
      mutatingwebhookconfigurations.admissionregistration.k8s.io, validatingwebhookconfigurations.admissionregistration.k8s.io (get, patch): The CA of the serving certificate is published as caBundle, and restored if it is cleared.
      mutatingwebhookconfigurations.admissionregistration.k8s.io, validatingwebhookconfigurations.admissionregistration.k8s.io (list, watch): The operator passes the caBundle on to sidecars and notices when it is cleared. It also reports webhook configurations left by an older install, which can block pods.
      namespaces (get, list, watch): The Pod Security level of a namespace decides whether proxy-init can be admitted.
      namespaces (list, watch): Nothing is created in a namespace that is being deleted.
      namespaces (list, watch): The operator checks whether a namespace enforces Pod Security, takes part in injection, or is being deleted.
      subjectaccessreviews.authorization.k8s.io (create): The fleet page shows an account only what RBAC lets it read. A review stores nothing.
      tokenreviews.authentication.k8s.io (create): A sidecar proves with a token which pod it is, and gets the settings of that pod alone. A review stores nothing.
      tokenreviews.authentication.k8s.io (create): A viewer of the fleet page proves with a token which account it uses.
      zerotrustworkloadidentitymanagers.operator.openshift.io (get): A child is not created again when it was deleted with its parent.
      zerotrustworkloadidentitymanagers.operator.openshift.io, spiffecsidrivers.operator.openshift.io, spireservers.operator.openshift.io, spireagents.operator.openshift.io, spireoidcdiscoveryproviders.operator.openshift.io (create): A missing SPIRE operand is created. Its CRD allows one object, called cluster.
      zerotrustworkloadidentitymanagers.operator.openshift.io, spiffecsidrivers.operator.openshift.io, spireservers.operator.openshift.io, spireagents.operator.openshift.io, spireoidcdiscoveryproviders.operator.openshift.io (list, patch, watch): Changes to the fields that the operator keeps are put back. No operand is ever deleted.
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/name: rossoctl-operator
    app.kubernetes.io/part-of: rossoctl
  name: rossoctl-operator-cluster-role
rules:
  - apiGroups:
      - ""
    resources:
      - namespaces
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - admissionregistration.k8s.io
    resources:
      - mutatingwebhookconfigurations
      - validatingwebhookconfigurations
    verbs:
      - list
      - watch
  - apiGroups:
      - admissionregistration.k8s.io
    resourceNames:
      - rossoctl-injector
      - rossoctl-validator
    resources:
      - mutatingwebhookconfigurations
      - validatingwebhookconfigurations
    verbs:
      - get
      - patch
  - apiGroups:
      - apiextensions.k8s.io
    resourceNames:
      - agentcards.agent.rossoctl.dev
      - agentruntimes.agent.rossoctl.dev
    resources:
      - customresourcedefinitions
    verbs:
      - list
      - watch
  - apiGroups:
      - apiextensions.k8s.io
    resourceNames:
      - spiffecsidrivers.operator.openshift.io
      - spireagents.operator.openshift.io
      - spireoidcdiscoveryproviders.operator.openshift.io
      - spireservers.operator.openshift.io
      - zerotrustworkloadidentitymanagers.operator.openshift.io
    resources:
      - customresourcedefinitions
    verbs:
      - list
      - watch
  - apiGroups:
      - authentication.k8s.io
    resources:
      - tokenreviews
    verbs:
      - create
  - apiGroups:
      - authorization.k8s.io
    resources:
      - subjectaccessreviews
    verbs:
      - create
  - apiGroups:
      - operator.openshift.io
    resourceNames:
      - cluster
    resources:
      - spiffecsidrivers
      - spireagents
      - spireoidcdiscoveryproviders
      - spireservers
    verbs:
      - list
      - patch
      - watch
  - apiGroups:
      - operator.openshift.io
    resources:
      - spiffecsidrivers
      - spireagents
      - spireoidcdiscoveryproviders
      - spireservers
      - zerotrustworkloadidentitymanagers
    verbs:
      - create
  - apiGroups:
      - operator.openshift.io
    resourceNames:
      - cluster
    resources:
      - zerotrustworkloadidentitymanagers
    verbs:
      - get
      - list
      - patch
      - watch
  - apiGroups:
      - storage.k8s.io
    resources:
      - csidrivers
    verbs:
      - list
      - watch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  annotations:
    rossoctl.io/why: |-
      agentcards.agent.rossoctl.dev (create, list, watch): An enrolled Deployment or StatefulSet with a protocol label gets an AgentCard, unless it has one.
      agentcards.agent.rossoctl.dev (delete, get, patch): A generated AgentCard gets its workload as owner. It is deleted if a hand-made one exists, after a read of its field managers.
      agentcards.agent.rossoctl.dev (get, list, patch, watch): It reconciles AgentCards, and uses patch to set and remove the finalizer rossoctl.io/cleanup.
      agentcards.agent.rossoctl.dev (list): Each new AgentCard is compared with those that exist at that moment, so that a workload never has two made by hand.
      agentcards.agent.rossoctl.dev (list, watch): An AgentCard’s status shows whether the agent’s network is closed.
      agentcards/status.agent.rossoctl.dev (patch): The status holds the fetched card, the verdict on its signature, and the conditions.
      agentruntimes.agent.rossoctl.dev (get, list, patch, watch): The operator reconciles AgentRuntimes, and patches them to set and remove the finalizer rossoctl.io/cleanup.
      agentruntimes.agent.rossoctl.dev (get, list, watch): The webhook looks up the AgentRuntime of a new pod, and confirms by one list that there is none.
      agentruntimes.agent.rossoctl.dev (list): Each new AgentRuntime is compared with those that exist at that moment, so that a workload never has two.
      agentruntimes.agent.rossoctl.dev (list, watch): The status of a card names the AgentRuntime of a target that is not an agent.
      agentruntimes/status.agent.rossoctl.dev (patch): The operator reports the phase, the conditions and the number of configured pods.
      configmaps (create, delete, patch): In each namespace with an AgentRuntime, the operator keeps the settings that injected sidecars refer to. It writes no other ConfigMap there.
      configmaps (list, watch): Namespace defaults are ConfigMaps in the agents’ namespaces.
      configmaps (list, watch): Namespace defaults may name the trust domain; the ConfigMap labelled rossoctl.io/defaults may have any name.
      configmaps (list, watch): The operator reads each namespace’s defaults from the ConfigMap labelled rossoctl.io/defaults, which may have any name.
      controllerrevisions.apps, daemonsets.apps (get): The owner’s pod template shows whether a new pod’s injected containers came from it or from the webhook.
      cronjobs.batch (get): Warnings about a deleted AgentRuntime, and about a workload that would not be protected, depend on the workload.
      deployments.apps, statefulsets.apps (list, watch): It generates AgentCards for these workloads.
      deployments.apps, statefulsets.apps, daemonsets.apps (get): Warnings about a deleted AgentRuntime, and about a workload that would not be protected, depend on the workload.
      deployments.apps, statefulsets.apps, daemonsets.apps (get, list, patch, watch): The operator sets the type label and the configuration hash on enrolled workloads, and removes them again.
      deployments.apps, statefulsets.apps, daemonsets.apps (list, patch, watch): It fetches the cards of these workloads, and uses patch to set and remove the label agent.rossoctl.dev/signature-verified on their metadata.
      endpointslices.discovery.k8s.io (list, watch): EndpointSlices give the addresses and ports of the pods behind a headless Service.
      events.events.k8s.io (create, patch): An event on the workload reports that its generated card was deleted or cannot be created.
      events.events.k8s.io (create, patch): Events report changes to a card and its conditions.
      events.events.k8s.io (create, patch): Events report what happened to a workload; repeated ones are counted in one object.
      events.events.k8s.io (create, patch): The operator records an event for each change that a person should know about.
      jobs.batch (get): The CronJob of a new pod is found through its Job.
      jobs.batch, cronjobs.batch (get, list, patch, watch): The operator sets the type label and the configuration hash on enrolled workloads, and removes them again.
      jobs.batch, cronjobs.batch (list, patch, watch): It fetches the cards of these workloads, and uses patch to set and remove the label agent.rossoctl.dev/signature-verified on their metadata.
      jobs/status.batch (patch): A Job whose pods all wait at the scheduling gate is suspended and loses its start time, so that its template can be enrolled.
      networkpolicies.networking.k8s.io (list): If an agent does not answer, the status names the NetworkPolicies that may block the operator.
      networkpolicies.networking.k8s.io (list, watch): The fleet page names a NetworkPolicy that keeps an agent’s callers out, as rossoctl status does.
      pods (create): Before running pods are replaced, a dry run shows whether new ones would be admitted. The admission policy agent-pod-dry-run-only refuses any other creation.
      pods (delete): A pod that was created before its workload was enrolled waits at the scheduling gate rossoctl.io/protection and is replaced. The admission policy agent-pod-dry-run-only refuses any other deletion.
      pods (list, patch, watch): The card is fetched from ready pods; patch sets and removes the label agent.rossoctl.dev/signature-verified on them.
      pods (list, watch): The operator counts a workload’s pods and reports those without sidecars.
      pods (patch): The scheduling gate is removed from a pod that is meant to run without sidecars.
      replicasets.apps (get, list, watch): The Deployment of a new pod is found through its ReplicaSet.
      replicasets.apps (list, watch): A pod of a Deployment is found through its ReplicaSet.
      replicasets/scale.apps (patch): When a new Deployment is enrolled, its uninjected ReplicaSet is scaled to zero if none of its pods was ever available.
      resourcequotas (list): Before it replaces running pods, the operator checks that the quotas have room for all of their sidecars.
      serviceaccounts (create, list, patch, watch): If a pod template names a ServiceAccount that does not exist, the operator creates it so that pods can start.
      services (list, watch): Applications are pointed at the default collector only if its Service exists.
      services (list, watch): The card is fetched through a Service that selects the workload’s pods.
      services (list, watch): The operator checks that a Service targets the port on which the agent listens.
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/name: rossoctl-operator
    app.kubernetes.io/part-of: rossoctl
  name: rossoctl-operator-manager-role
rules:
  - apiGroups:
      - ""
    resourceNames:
      - rossoctl-authbridge-config
    resources:
      - configmaps
    verbs:
      - create
      - delete
      - patch
  - apiGroups:
      - ""
    resources:
      - configmaps
      - services
    verbs:
      - list
      - watch
  - apiGroups:
      - ""
    resources:
      - pods
    verbs:
      - create
      - delete
      - list
      - patch
      - watch
  - apiGroups:
      - ""
    resources:
      - resourcequotas
    verbs:
      - list
  - apiGroups:
      - ""
    resources:
      - serviceaccounts
    verbs:
      - create
      - list
      - patch
      - watch
  - apiGroups:
      - agent.rossoctl.dev
    resources:
      - agentcards
    verbs:
      - create
      - delete
      - get
      - list
      - patch
      - watch
  - apiGroups:
      - agent.rossoctl.dev
    resources:
      - agentcards/status
      - agentruntimes/status
    verbs:
      - patch
  - apiGroups:
      - agent.rossoctl.dev
    resources:
      - agentruntimes
    verbs:
      - get
      - list
      - patch
      - watch
  - apiGroups:
      - apps
    resources:
      - controllerrevisions
    verbs:
      - get
  - apiGroups:
      - apps
    resources:
      - daemonsets
      - deployments
      - statefulsets
    verbs:
      - get
      - list
      - patch
      - watch
  - apiGroups:
      - apps
    resources:
      - replicasets
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - apps
    resources:
      - replicasets/scale
    verbs:
      - patch
  - apiGroups:
      - batch
    resources:
      - cronjobs
      - jobs
    verbs:
      - get
      - list
      - patch
      - watch
  - apiGroups:
      - batch
    resources:
      - jobs/status
    verbs:
      - patch
  - apiGroups:
      - discovery.k8s.io
    resources:
      - endpointslices
    verbs:
      - list
      - watch
  - apiGroups:
      - events.k8s.io
    resources:
      - events
    verbs:
      - create
      - patch
  - apiGroups:
      - networking.k8s.io
    resources:
      - networkpolicies
    verbs:
      - list
      - watch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  labels:
    app.kubernetes.io/component: fleet
    app.kubernetes.io/name: rossoctl-operator
    app.kubernetes.io/part-of: rossoctl
  name: rossoctl-fleet-viewer-all
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: rossoctl-fleet-viewer-all
subjects:
  - kind: ServiceAccount
    name: rossoctl-fleet-viewer
    namespace: rossoctl-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/name: rossoctl-operator
    app.kubernetes.io/part-of: rossoctl
  name: rossoctl-operator-cluster-rolebinding
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: rossoctl-operator-cluster-role
subjects:
  - kind: ServiceAccount
    name: rossoctl-operator
    namespace: rossoctl-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/name: rossoctl-operator
    app.kubernetes.io/part-of: rossoctl
  name: rossoctl-operator-manager-rolebinding
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: rossoctl-operator-manager-role
subjects:
  - kind: ServiceAccount
    name: rossoctl-operator
    namespace: rossoctl-system
---
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: FlowSchema
metadata:
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/name: rossoctl-operator
    app.kubernetes.io/part-of: rossoctl
  name: rossoctl-operator-lease
spec:
  distinguisherMethod:
    type: ByUser
  matchingPrecedence: 1000
  priorityLevelConfiguration:
    name: leader-election
  rules:
    - resourceRules:
        - apiGroups:
            - coordination.k8s.io
          namespaces:
            - rossoctl-system
          resources:
            - leases
          verbs:
            - get
            - create
            - update
      subjects:
        - kind: ServiceAccount
          serviceAccount:
            name: rossoctl-operator
            namespace: rossoctl-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  labels:
    app.kubernetes.io/component: fleet
    app.kubernetes.io/name: rossoctl-operator
    app.kubernetes.io/part-of: rossoctl
  name: rossoctl-fleet-all
  namespace: rossoctl-system
rules:
  - apiGroups:
      - ""
    resourceNames:
      - https:rossoctl-fleet:443
    resources:
      - services/proxy
    verbs:
      - get
  - apiGroups:
      - ""
    resourceNames:
      - rossoctl-fleet-viewer
    resources:
      - serviceaccounts/token
    verbs:
      - create
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  labels:
    app.kubernetes.io/component: fleet
    app.kubernetes.io/name: rossoctl-operator
    app.kubernetes.io/part-of: rossoctl
  name: rossoctl-fleet
  namespace: rossoctl-system
rules:
  - apiGroups:
      - ""
    resourceNames:
      - https:rossoctl-fleet:443
    resources:
      - services/proxy
    verbs:
      - get
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  annotations:
    rossoctl.io/why: |-
      configmaps (create, delete, list, patch, watch): While the API server cannot call the webhooks, the reason is stored here for rossoctl status.
      configmaps (create, list, patch, watch): The last good platform configuration is stored here, so that pods are still admitted if the operator restarts while the configuration is invalid.
      configmaps (create, list, patch, watch): The operator reads the quarantine list, and restores entries that were lost in a reinstall or a restore. It never removes an entry.
      configmaps (list, update, watch): rossoctl uninstall --oauth-clients requests the removal of OAuth clients in this ConfigMap, and the operator writes the result there.
      configmaps (list, watch): Manifests that install the platform together with agents bring their AgentRuntimes in a ConfigMap.
      configmaps (list, watch): Platform configuration and feature gates are ConfigMaps in the operator’s namespace.
      configmaps (list, watch): The operator reads the platform configuration and the feature gates.
      configmaps (list, watch): The platform configuration names the trust domain.
      deployments.apps (get): On shutdown the operator checks whether its install is being removed, and if so releases every workload.
      leases.coordination.k8s.io (create): The first replica creates the Lease for leader election.
      leases.coordination.k8s.io (get, update): The leader renews the Lease, and the other replicas read it so that they can take over.
      secrets (create): The Secret of the serving certificate is created by the first replica.
      secrets (get, list, update, watch): One Secret holds the serving certificate and its CA. Every replica reads it, and both are rotated before they expire.
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/name: rossoctl-operator
    app.kubernetes.io/part-of: rossoctl
  name: rossoctl-operator-own-role
  namespace: rossoctl-system
rules:
  - apiGroups:
      - ""
    resourceNames:
      - rossoctl-client-removal
    resources:
      - configmaps
    verbs:
      - list
      - update
      - watch
  - apiGroups:
      - ""
    resourceNames:
      - rossoctl-feature-gates
      - rossoctl-platform-config
    resources:
      - configmaps
    verbs:
      - list
      - watch
  - apiGroups:
      - ""
    resourceNames:
      - rossoctl-last-good-config
    resources:
      - configmaps
    verbs:
      - create
      - list
      - patch
      - watch
  - apiGroups:
      - ""
    resourceNames:
      - rossoctl-quarantine
    resources:
      - configmaps
    verbs:
      - create
      - list
      - patch
      - watch
  - apiGroups:
      - ""
    resourceNames:
      - rossoctl-resources
      - rossoctl-resources-status
    resources:
      - configmaps
    verbs:
      - list
      - watch
  - apiGroups:
      - ""
    resourceNames:
      - rossoctl-webhook-failure
    resources:
      - configmaps
    verbs:
      - create
      - delete
      - list
      - patch
      - watch
  - apiGroups:
      - ""
    resources:
      - secrets
    verbs:
      - create
  - apiGroups:
      - ""
    resourceNames:
      - rossoctl-webhook-certificate
    resources:
      - secrets
    verbs:
      - get
      - list
      - update
      - watch
  - apiGroups:
      - apps
    resourceNames:
      - rossoctl-operator
    resources:
      - deployments
    verbs:
      - get
  - apiGroups:
      - coordination.k8s.io
    resources:
      - leases
    verbs:
      - create
  - apiGroups:
      - coordination.k8s.io
    resourceNames:
      - rossoctl-operator
    resources:
      - leases
    verbs:
      - get
      - update
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  labels:
    app.kubernetes.io/component: quarantine
    app.kubernetes.io/name: rossoctl-operator
    app.kubernetes.io/part-of: rossoctl
  name: rossoctl-quarantine
  namespace: rossoctl-system
rules:
  - apiGroups:
      - ""
    resourceNames:
      - rossoctl-quarantine
    resources:
      - configmaps
    verbs:
      - get
      - patch
  - apiGroups:
      - coordination.k8s.io
    resourceNames:
      - rossoctl-operator
    resources:
      - leases
    verbs:
      - get
  - apiGroups:
      - apps
    resourceNames:
      - rossoctl-operator
    resources:
      - deployments
    verbs:
      - get
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/name: rossoctl-operator
    app.kubernetes.io/part-of: rossoctl
  name: rossoctl-operator-own-rolebinding
  namespace: rossoctl-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: rossoctl-operator-own-role
subjects:
  - kind: ServiceAccount
    name: rossoctl-operator
    namespace: rossoctl-system
---
apiVersion: v1
kind: ServiceAccount
metadata:
  labels:
    app.kubernetes.io/component: fleet
    app.kubernetes.io/name: rossoctl-operator
    app.kubernetes.io/part-of: rossoctl
  name: rossoctl-fleet-viewer
  namespace: rossoctl-system
automountServiceAccountToken: false
---
apiVersion: v1
kind: ServiceAccount
metadata:
  labels:
    app.kubernetes.io/component: operator
    app.kubernetes.io/name: rossoctl-operator
    app.kubernetes.io/part-of: rossoctl
  name: rossoctl-operator
  namespace: rossoctl-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: rossoctl-fleet-team
  namespace: team1
rules:
  - apiGroups:
      - ""
    resourceNames:
      - rossoctl-fleet-viewer
    resources:
      - serviceaccounts/token
    verbs:
      - create
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: rossoctl-fleet-viewer
  namespace: team1
rules:
  - apiGroups:
      - agent.rossoctl.dev
    resources:
      - agentruntimes
    verbs:
      - list
  - apiGroups:
      - agent.rossoctl.dev
    resources:
      - agentruntimes/activity
    verbs:
      - get
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: rossoctl-fleet-viewer
  namespace: team1
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: rossoctl-fleet-viewer
subjects:
  - kind: ServiceAccount
    name: rossoctl-fleet-viewer
    namespace: team1
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: rossoctl-fleet-viewer
  namespace: team1
automountServiceAccountToken: false
---
apiVersion: apps/v1
kind: Deployment
metadata:
  labels:
    app.kubernetes.io/component: operator
    app.kubernetes.io/name: rossoctl-operator
    app.kubernetes.io/part-of: rossoctl
    app.kubernetes.io/version: 0.1.0
  name: rossoctl-operator
  namespace: rossoctl-system
spec:
  replicas: 2
  revisionHistoryLimit: 3
  selector:
    matchLabels:
      app.kubernetes.io/component: operator
      app.kubernetes.io/name: rossoctl-operator
  strategy:
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
    type: RollingUpdate
  template:
    metadata:
      annotations:
        kubectl.kubernetes.io/default-container: operator
      labels:
        app.kubernetes.io/component: operator
        app.kubernetes.io/name: rossoctl-operator
        app.kubernetes.io/part-of: rossoctl
    spec:
      containers:
        - args:
            - --log-level=debug
          env:
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  apiVersion: v1
                  fieldPath: metadata.namespace
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  apiVersion: v1
                  fieldPath: metadata.name
            - name: ROSSOCTL_MANIFESTS_RELEASE
              value: 0.1.0
            - name: POD_IP
              valueFrom:
                fieldRef:
                  apiVersion: v1
                  fieldPath: status.podIP
          image: lab.local/rossoctl:dev
          imagePullPolicy: IfNotPresent
          livenessProbe:
            failureThreshold: 4
            httpGet:
              path: /healthz
              port: health
            periodSeconds: 15
            timeoutSeconds: 3
          name: operator
          ports:
            - containerPort: 9443
              name: webhook
              protocol: TCP
            - containerPort: 8080
              name: metrics
              protocol: TCP
            - containerPort: 8081
              name: health
              protocol: TCP
            - containerPort: 9444
              name: stream
              protocol: TCP
          readinessProbe:
            failureThreshold: 2
            httpGet:
              path: /readyz
              port: health
            periodSeconds: 5
            timeoutSeconds: 3
          resources:
            limits:
              memory: 512Mi
            requests:
              cpu: 200m
              memory: 128Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
                - ALL
            readOnlyRootFilesystem: true
          startupProbe:
            failureThreshold: 60
            httpGet:
              path: /healthz
              port: health
            periodSeconds: 1
            timeoutSeconds: 3
      enableServiceLinks: false
      nodeSelector:
        kubernetes.io/os: linux
      securityContext:
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: rossoctl-operator
      terminationGracePeriodSeconds: 300
      topologySpreadConstraints:
        - labelSelector:
            matchLabels:
              app.kubernetes.io/component: operator
              app.kubernetes.io/name: rossoctl-operator
          matchLabelKeys:
            - pod-template-hash
          maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
        - labelSelector:
            matchLabels:
              app.kubernetes.io/component: operator
              app.kubernetes.io/name: rossoctl-operator
          matchLabelKeys:
            - pod-template-hash
          maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  labels:
    app.kubernetes.io/component: operator
    app.kubernetes.io/name: rossoctl-operator
    app.kubernetes.io/part-of: rossoctl
  name: rossoctl-operator
  namespace: rossoctl-system
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: operator
      app.kubernetes.io/name: rossoctl-operator
  unhealthyPodEvictionPolicy: AlwaysAllow
---
apiVersion: v1
kind: Service
metadata:
  labels:
    app.kubernetes.io/component: fleet
    app.kubernetes.io/name: rossoctl-operator
    app.kubernetes.io/part-of: rossoctl
  name: rossoctl-fleet
  namespace: rossoctl-system
spec:
  ports:
    - name: https
      port: 443
      protocol: TCP
      targetPort: webhook
  selector:
    app.kubernetes.io/component: operator
    app.kubernetes.io/name: rossoctl-operator
---
apiVersion: v1
kind: Service
metadata:
  labels:
    app.kubernetes.io/component: operator
    app.kubernetes.io/name: rossoctl-operator
    app.kubernetes.io/part-of: rossoctl
  name: rossoctl-webhook-replicas
  namespace: rossoctl-system
spec:
  clusterIP: None
  ports:
    - name: tls-stream
      port: 9444
      protocol: TCP
      targetPort: 9444
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/component: operator
    app.kubernetes.io/name: rossoctl-operator
---
apiVersion: v1
kind: Service
metadata:
  labels:
    app.kubernetes.io/component: operator
    app.kubernetes.io/name: rossoctl-operator
    app.kubernetes.io/part-of: rossoctl
  name: rossoctl-webhook
  namespace: rossoctl-system
spec:
  ports:
    - name: webhook
      port: 443
      protocol: TCP
      targetPort: webhook
    - name: metrics
      port: 8080
      protocol: TCP
      targetPort: metrics
    - name: tls-stream
      port: 9444
      protocol: TCP
      targetPort: 9444
  selector:
    app.kubernetes.io/component: operator
    app.kubernetes.io/name: rossoctl-operator
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/component: status-protection
    app.kubernetes.io/name: rossoctl-operator
    app.kubernetes.io/part-of: rossoctl
  name: agent-card-status-protection
spec:
  failurePolicy: Fail
  matchConditions:
    - expression: request.userInfo.username != "system:serviceaccount:rossoctl-system:rossoctl-operator"
      name: is-not-the-operator
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    resourceRules:
      - apiGroups:
          - agent.rossoctl.dev
        apiVersions:
          - "*"
        operations:
          - UPDATE
        resources:
          - agentcards/status
        scope: Namespaced
  validations:
    - expression: authorizer.group("admissionregistration.k8s.io").resource("validatingadmissionpolicybindings").check("delete").allowed()
      message: "the status of an AgentCard is written by the operator alone: change its spec, or the card that the agent serves"
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/component: label-protection
    app.kubernetes.io/name: rossoctl-operator
    app.kubernetes.io/part-of: rossoctl
  name: agent-label-protection
spec:
  failurePolicy: Fail
  matchConditions:
    - expression: ("rossoctl.io/type" in dyn(object).?metadata.?labels.orValue({})) || ("rossoctl.io/type" in dyn(object).?spec.?template.?metadata.?labels.orValue({})) || ("rossoctl.io/type" in dyn(object).?spec.?jobTemplate.?metadata.?labels.orValue({})) || ("rossoctl.io/type" in dyn(object).?spec.?jobTemplate.?spec.?template.?metadata.?labels.orValue({}))
      name: carries-the-label
    - expression: request.userInfo.username != "system:serviceaccount:rossoctl-system:rossoctl-operator"
      name: is-not-the-operator
    - expression: '!(request.resource.resource == "replicasets" && request.userInfo.username in ["system:serviceaccount:kube-system:deployment-controller", "system:kube-controller-manager"] || request.resource.resource == "jobs" && request.userInfo.username in ["system:serviceaccount:kube-system:cronjob-controller", "system:kube-controller-manager"])'
      name: is-not-a-controller-copying-a-template
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    resourceRules:
      - apiGroups:
          - apps
        apiVersions:
          - v1
        operations:
          - CREATE
          - UPDATE
        resources:
          - deployments
          - deployments/status
          - statefulsets
          - statefulsets/status
          - daemonsets
          - daemonsets/status
          - replicasets
          - replicasets/status
        scope: Namespaced
      - apiGroups:
          - batch
        apiVersions:
          - v1
        operations:
          - CREATE
          - UPDATE
        resources:
          - jobs
          - jobs/status
          - cronjobs
          - cronjobs/status
        scope: Namespaced
      - apiGroups:
          - ""
        apiVersions:
          - v1
        operations:
          - CREATE
          - UPDATE
        resources:
          - replicationcontrollers
          - replicationcontrollers/status
        scope: Namespaced
  validations:
    - expression: variables.own == [] || variables.own == variables.ownBefore || variables.ownBefore == [] && variables.isWhole
      message: "rossoctl.io/type is set by the operator alone: create an AgentRuntime"
      messageExpression: 'variables.ownBefore == [] ? "the label rossoctl.io/type=" + string(variables.own[0]) + " on the metadata may not be set by hand: create an AgentRuntime with spec.type " + (string(variables.own[0]) in ["agent", "tool"] ? string(variables.own[0]) : "agent or tool (there is no other type)") + " whose targetRef names " + variables.target : "the label rossoctl.io/type on the metadata may not be changed from " + string(variables.ownBefore[0]) + " to " + string(variables.own[0]) + " by hand: set spec.type to " + (string(variables.own[0]) in ["agent", "tool"] ? string(variables.own[0]) : "agent or tool (there is no other type)") + " in the AgentRuntime whose targetRef names " + variables.target'
      reason: Forbidden
    - expression: variables.template == [] || variables.template == variables.templateBefore || variables.templateBefore == [] && variables.isWhole
      message: "rossoctl.io/type is set by the operator alone: create an AgentRuntime"
      messageExpression: 'variables.templateBefore == [] ? "the label rossoctl.io/type=" + string(variables.template[0]) + " on the pod template may not be set by hand: create an AgentRuntime with spec.type " + (string(variables.template[0]) in ["agent", "tool"] ? string(variables.template[0]) : "agent or tool (there is no other type)") + " whose targetRef names " + variables.target : "the label rossoctl.io/type on the pod template may not be changed from " + string(variables.templateBefore[0]) + " to " + string(variables.template[0]) + " by hand: set spec.type to " + (string(variables.template[0]) in ["agent", "tool"] ? string(variables.template[0]) : "agent or tool (there is no other type)") + " in the AgentRuntime whose targetRef names " + variables.target'
      reason: Forbidden
    - expression: variables.job == [] || variables.job == variables.jobBefore || variables.jobBefore == [] && variables.isWhole
      message: "rossoctl.io/type is set by the operator alone: create an AgentRuntime"
      messageExpression: 'variables.jobBefore == [] ? "the label rossoctl.io/type=" + string(variables.job[0]) + " on the job template may not be set by hand: create an AgentRuntime with spec.type " + (string(variables.job[0]) in ["agent", "tool"] ? string(variables.job[0]) : "agent or tool (there is no other type)") + " whose targetRef names " + variables.target : "the label rossoctl.io/type on the job template may not be changed from " + string(variables.jobBefore[0]) + " to " + string(variables.job[0]) + " by hand: set spec.type to " + (string(variables.job[0]) in ["agent", "tool"] ? string(variables.job[0]) : "agent or tool (there is no other type)") + " in the AgentRuntime whose targetRef names " + variables.target'
      reason: Forbidden
    - expression: variables.jobPod == [] || variables.jobPod == variables.jobPodBefore || variables.jobPodBefore == [] && variables.isWhole
      message: "rossoctl.io/type is set by the operator alone: create an AgentRuntime"
      messageExpression: "variables.jobPodBefore == [] ? \"the label rossoctl.io/type=\" + string(variables.jobPod[0]) + \" on the job template's pod template may not be set by hand: create an AgentRuntime with spec.type \" + (string(variables.jobPod[0]) in [\"agent\", \"tool\"] ? string(variables.jobPod[0]) : \"agent or tool (there is no other type)\") + \" whose targetRef names \" + variables.target : \"the label rossoctl.io/type on the job template's pod template may not be changed from \" + string(variables.jobPodBefore[0]) + \" to \" + string(variables.jobPod[0]) + \" by hand: set spec.type to \" + (string(variables.jobPod[0]) in [\"agent\", \"tool\"] ? string(variables.jobPod[0]) : \"agent or tool (there is no other type)\") + \" in the AgentRuntime whose targetRef names \" + variables.target"
      reason: Forbidden
  variables:
    - expression: '[dyn(object).?metadata.?labels.orValue({})].map(m, "rossoctl.io/type" in m, m["rossoctl.io/type"])'
      name: own
    - expression: 'oldObject == null ? [] : [dyn(oldObject).?metadata.?labels.orValue({})].map(m, "rossoctl.io/type" in m, m["rossoctl.io/type"])'
      name: ownBefore
    - expression: '[dyn(object).?spec.?template.?metadata.?labels.orValue({})].map(m, "rossoctl.io/type" in m, m["rossoctl.io/type"])'
      name: template
    - expression: 'oldObject == null ? [] : [dyn(oldObject).?spec.?template.?metadata.?labels.orValue({})].map(m, "rossoctl.io/type" in m, m["rossoctl.io/type"])'
      name: templateBefore
    - expression: '[dyn(object).?spec.?jobTemplate.?metadata.?labels.orValue({})].map(m, "rossoctl.io/type" in m, m["rossoctl.io/type"])'
      name: job
    - expression: 'oldObject == null ? [] : [dyn(oldObject).?spec.?jobTemplate.?metadata.?labels.orValue({})].map(m, "rossoctl.io/type" in m, m["rossoctl.io/type"])'
      name: jobBefore
    - expression: '[dyn(object).?spec.?jobTemplate.?spec.?template.?metadata.?labels.orValue({})].map(m, "rossoctl.io/type" in m, m["rossoctl.io/type"])'
      name: jobPod
    - expression: 'oldObject == null ? [] : [dyn(oldObject).?spec.?jobTemplate.?spec.?template.?metadata.?labels.orValue({})].map(m, "rossoctl.io/type" in m, m["rossoctl.io/type"])'
      name: jobPodBefore
    - expression: '[dyn(object).?spec.?template.?metadata.?annotations.orValue({})].map(m, "rossoctl.io/config-hash" in m, m["rossoctl.io/config-hash"]) + [dyn(object).?spec.?jobTemplate.?spec.?template.?metadata.?annotations.orValue({})].map(m, "rossoctl.io/config-hash" in m, m["rossoctl.io/config-hash"])'
      name: hash
    - expression: variables.hash.exists(hash, string(hash).matches("^[0-9a-f]{64}$")) && (variables.template + variables.jobPod).exists(type, type in ["agent", "tool"]) && (variables.own == [] || variables.own == variables.template + variables.jobPod) && variables.job == [] && ([dyn(object).?spec.?template.?metadata.?annotations.orValue({})].map(m, "rossoctl.io/injected" in m, m["rossoctl.io/injected"]) + [dyn(object).?spec.?jobTemplate.?spec.?template.?metadata.?annotations.orValue({})].map(m, "rossoctl.io/injected" in m, m["rossoctl.io/injected"])) == []
      name: isWhole
    - expression: dyn(object).?metadata.?ownerReferences.orValue([]).filter(owner, request.kind.kind == "ReplicaSet" && owner.kind == "Deployment" || request.kind.kind == "Job" && owner.kind == "CronJob")
      name: origins
    - expression: 'variables.origins.size() > 0 ? variables.origins[0].kind + " " + variables.origins[0].name + ", which owns this " + request.kind.kind + "; where there is one already, leave the label out here" : request.kind.kind in ["Deployment", "StatefulSet", "DaemonSet", "Job", "CronJob"] ? "this " + request.kind.kind : "the workload that owns this " + request.kind.kind + "; only a Deployment, StatefulSet, DaemonSet, Job or CronJob can be enrolled, so an object without an owner must be replaced by one of these"'
      name: target
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/name: rossoctl-operator
    app.kubernetes.io/part-of: rossoctl
  name: agent-pod-dry-run-only
spec:
  failurePolicy: Fail
  matchConditions:
    - expression: '!(request.userInfo.username != "system:serviceaccount:rossoctl-system:rossoctl-operator")'
      name: is-the-operator
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    resourceRules:
      - apiGroups:
          - ""
        apiVersions:
          - v1
        operations:
          - CREATE
          - DELETE
        resources:
          - pods
        scope: Namespaced
  validations:
    - expression: request.operation == "DELETE" || request.?dryRun.orValue(false)
      message: the operator may create pods only as dry runs
      reason: Forbidden
    - expression: request.operation == "DELETE" || !("agent.rossoctl.dev/signature-verified" in dyn(object).?metadata.?labels.orValue({}))
      message: "no pod may be created with the label agent.rossoctl.dev/signature-verified: remove it from the pod template"
      reason: Forbidden
    - expression: request.operation != "DELETE" || oldObject.spec.?schedulingGates.orValue([]).exists(gate, gate.name == "rossoctl.io/protection")
      message: the operator may delete only pods that wait at the scheduling gate rossoctl.io/protection
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  labels:
    app.kubernetes.io/component: label-protection
    app.kubernetes.io/name: rossoctl-operator
    app.kubernetes.io/part-of: rossoctl
  name: signature-label-protection
spec:
  failurePolicy: Fail
  matchConditions:
    - expression: ("agent.rossoctl.dev/signature-verified" in dyn(object).?metadata.?labels.orValue({})) || ("agent.rossoctl.dev/signature-verified" in dyn(object).?spec.?template.?metadata.?labels.orValue({})) || ("agent.rossoctl.dev/signature-verified" in dyn(object).?spec.?jobTemplate.?metadata.?labels.orValue({})) || ("agent.rossoctl.dev/signature-verified" in dyn(object).?spec.?jobTemplate.?spec.?template.?metadata.?labels.orValue({}))
      name: carries-the-label
    - expression: request.userInfo.username != "system:serviceaccount:rossoctl-system:rossoctl-operator"
      name: is-not-the-operator
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    resourceRules:
      - apiGroups:
          - apps
        apiVersions:
          - v1
        operations:
          - CREATE
          - UPDATE
        resources:
          - deployments
          - deployments/status
          - statefulsets
          - statefulsets/status
          - daemonsets
          - daemonsets/status
          - replicasets
          - replicasets/status
        scope: Namespaced
      - apiGroups:
          - batch
        apiVersions:
          - v1
        operations:
          - CREATE
          - UPDATE
        resources:
          - jobs
          - jobs/status
          - cronjobs
          - cronjobs/status
        scope: Namespaced
      - apiGroups:
          - ""
        apiVersions:
          - v1
        operations:
          - CREATE
          - UPDATE
        resources:
          - replicationcontrollers
          - replicationcontrollers/status
        scope: Namespaced
      - apiGroups:
          - ""
        apiVersions:
          - v1
        operations:
          - CREATE
          - UPDATE
        resources:
          - pods
          - pods/status
          - pods/binding
          - bindings
        scope: Namespaced
  validations:
    - expression: variables.own == [] || variables.own == variables.ownBefore
      message: "agent.rossoctl.dev/signature-verified is set by the operator alone: leave it out"
      messageExpression: '"the label agent.rossoctl.dev/signature-verified=" + string(variables.own[0]) + " on the metadata may not be set by hand: leave it out, the operator sets it on pods whose signature it has verified"'
      reason: Forbidden
    - expression: variables.template == [] || variables.template == variables.templateBefore
      message: "agent.rossoctl.dev/signature-verified is set by the operator alone: leave it out"
      messageExpression: '"the label agent.rossoctl.dev/signature-verified=" + string(variables.template[0]) + " on the pod template may not be set by hand: leave it out, the operator sets it on pods whose signature it has verified"'
      reason: Forbidden
    - expression: variables.job == [] || variables.job == variables.jobBefore
      message: "agent.rossoctl.dev/signature-verified is set by the operator alone: leave it out"
      messageExpression: '"the label agent.rossoctl.dev/signature-verified=" + string(variables.job[0]) + " on the job template may not be set by hand: leave it out, the operator sets it on pods whose signature it has verified"'
      reason: Forbidden
    - expression: variables.jobPod == [] || variables.jobPod == variables.jobPodBefore
      message: "agent.rossoctl.dev/signature-verified is set by the operator alone: leave it out"
      messageExpression: "\"the label agent.rossoctl.dev/signature-verified=\" + string(variables.jobPod[0]) + \" on the job template's pod template may not be set by hand: leave it out, the operator sets it on pods whose signature it has verified\""
      reason: Forbidden
  variables:
    - expression: '[dyn(object).?metadata.?labels.orValue({})].map(m, "agent.rossoctl.dev/signature-verified" in m, m["agent.rossoctl.dev/signature-verified"])'
      name: own
    - expression: 'oldObject == null ? [] : [dyn(oldObject).?metadata.?labels.orValue({})].map(m, "agent.rossoctl.dev/signature-verified" in m, m["agent.rossoctl.dev/signature-verified"])'
      name: ownBefore
    - expression: '[dyn(object).?spec.?template.?metadata.?labels.orValue({})].map(m, "agent.rossoctl.dev/signature-verified" in m, m["agent.rossoctl.dev/signature-verified"])'
      name: template
    - expression: 'oldObject == null ? [] : [dyn(oldObject).?spec.?template.?metadata.?labels.orValue({})].map(m, "agent.rossoctl.dev/signature-verified" in m, m["agent.rossoctl.dev/signature-verified"])'
      name: templateBefore
    - expression: '[dyn(object).?spec.?jobTemplate.?metadata.?labels.orValue({})].map(m, "agent.rossoctl.dev/signature-verified" in m, m["agent.rossoctl.dev/signature-verified"])'
      name: job
    - expression: 'oldObject == null ? [] : [dyn(oldObject).?spec.?jobTemplate.?metadata.?labels.orValue({})].map(m, "agent.rossoctl.dev/signature-verified" in m, m["agent.rossoctl.dev/signature-verified"])'
      name: jobBefore
    - expression: '[dyn(object).?spec.?jobTemplate.?spec.?template.?metadata.?labels.orValue({})].map(m, "agent.rossoctl.dev/signature-verified" in m, m["agent.rossoctl.dev/signature-verified"])'
      name: jobPod
    - expression: 'oldObject == null ? [] : [dyn(oldObject).?spec.?jobTemplate.?spec.?template.?metadata.?labels.orValue({})].map(m, "agent.rossoctl.dev/signature-verified" in m, m["agent.rossoctl.dev/signature-verified"])'
      name: jobPodBefore
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/component: status-protection
    app.kubernetes.io/name: rossoctl-operator
    app.kubernetes.io/part-of: rossoctl
  name: agent-card-status-protection
spec:
  policyName: agent-card-status-protection
  validationActions:
    - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/component: label-protection
    app.kubernetes.io/name: rossoctl-operator
    app.kubernetes.io/part-of: rossoctl
  name: agent-label-protection
spec:
  policyName: agent-label-protection
  validationActions:
    - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/component: rbac
    app.kubernetes.io/name: rossoctl-operator
    app.kubernetes.io/part-of: rossoctl
  name: agent-pod-dry-run-only
spec:
  policyName: agent-pod-dry-run-only
  validationActions:
    - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  labels:
    app.kubernetes.io/component: label-protection
    app.kubernetes.io/name: rossoctl-operator
    app.kubernetes.io/part-of: rossoctl
  name: signature-label-protection
spec:
  policyName: signature-label-protection
  validationActions:
    - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata:
  annotations:
    admissions.enforcer/disabled: "true"
  labels:
    app.kubernetes.io/component: webhooks
    app.kubernetes.io/name: rossoctl-operator
    app.kubernetes.io/part-of: rossoctl
  name: rossoctl-injector
webhooks:
  - admissionReviewVersions:
      - v1
    clientConfig:
      service:
        name: rossoctl-webhook
        namespace: rossoctl-system
        path: /mutate-workloads-authbridge
        port: 443
    failurePolicy: Fail
    matchPolicy: Equivalent
    name: inject.rossoctl.io
    namespaceSelector:
      matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: NotIn
          values:
            - kube-system
            - kube-public
            - kube-node-lease
            - rossoctl-system
    objectSelector:
      matchExpressions:
        - key: rossoctl.io/type
          operator: In
          values:
            - agent
            - tool
        - key: rossoctl.io/inject
          operator: NotIn
          values:
            - disabled
    reinvocationPolicy: IfNeeded
    rules:
      - apiGroups:
          - ""
        apiVersions:
          - v1
        operations:
          - CREATE
        resources:
          - pods
        scope: Namespaced
    sideEffects: None
    timeoutSeconds: 10
  - admissionReviewVersions:
      - v1
    clientConfig:
      service:
        name: rossoctl-webhook
        namespace: rossoctl-system
        path: /mutate-workloads-enrolment
        port: 443
    failurePolicy: Ignore
    matchConditions:
      - expression: request.userInfo.username != "system:serviceaccount:rossoctl-system:rossoctl-operator"
        name: is-not-the-operator
      - expression: '!(request.kind.kind == "Job" && object.metadata.?ownerReferences.orValue([]).exists(owner, owner.kind == "CronJob"))'
        name: is-no-run-of-a-cronjob
      - expression: request.operation == "CREATE" || (("rossoctl.io/config-hash" in dyn(object).?spec.?template.?metadata.?annotations.orValue({})) || ("rossoctl.io/config-hash" in dyn(oldObject).?spec.?template.?metadata.?annotations.orValue({})) || ("rossoctl.io/config-hash" in dyn(object).?spec.?jobTemplate.?spec.?template.?metadata.?annotations.orValue({})) || ("rossoctl.io/config-hash" in dyn(oldObject).?spec.?jobTemplate.?spec.?template.?metadata.?annotations.orValue({}))) && (object.metadata.?labels != oldObject.metadata.?labels || object.spec.?template != oldObject.spec.?template || object.spec.?jobTemplate != oldObject.spec.?jobTemplate)
        name: is-new-or-enrolled
    matchPolicy: Equivalent
    name: enrol.rossoctl.io
    namespaceSelector:
      matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: NotIn
          values:
            - kube-system
            - kube-public
            - kube-node-lease
            - rossoctl-system
    reinvocationPolicy: Never
    rules:
      - apiGroups:
          - apps
        apiVersions:
          - v1
        operations:
          - CREATE
          - UPDATE
        resources:
          - deployments
          - statefulsets
          - daemonsets
        scope: Namespaced
      - apiGroups:
          - batch
        apiVersions:
          - v1
        operations:
          - CREATE
          - UPDATE
        resources:
          - jobs
          - cronjobs
        scope: Namespaced
      - apiGroups:
          - agent.rossoctl.dev
        apiVersions:
          - v1alpha1
        operations:
          - CREATE
        resources:
          - agentruntimes
        scope: Namespaced
    sideEffects: None
    timeoutSeconds: 3
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  annotations:
    admissions.enforcer/disabled: "true"
  labels:
    app.kubernetes.io/component: webhooks
    app.kubernetes.io/name: rossoctl-operator
    app.kubernetes.io/part-of: rossoctl
  name: rossoctl-validator
webhooks:
  - admissionReviewVersions:
      - v1
    clientConfig:
      service:
        name: rossoctl-webhook
        namespace: rossoctl-system
        path: /validate-agent-rossoctl-dev-v1alpha1-agentruntime
        port: 443
    failurePolicy: Fail
    matchConditions:
      - expression: "!has(object.metadata.deletionTimestamp)"
        name: not-being-deleted
      - expression: request.operation == "CREATE" || object.spec != oldObject.spec
        name: spec-is-new
    matchPolicy: Equivalent
    name: agentruntime.rossoctl.io
    namespaceSelector: {}
    rules:
      - apiGroups:
          - agent.rossoctl.dev
        apiVersions:
          - v1alpha1
        operations:
          - CREATE
          - UPDATE
        resources:
          - agentruntimes
        scope: Namespaced
    sideEffects: None
    timeoutSeconds: 10
  - admissionReviewVersions:
      - v1
    clientConfig:
      service:
        name: rossoctl-webhook
        namespace: rossoctl-system
        path: /validate-agent-rossoctl-dev-v1alpha1-agentcard
        port: 443
    failurePolicy: Fail
    matchConditions:
      - expression: "!has(object.metadata.deletionTimestamp)"
        name: not-being-deleted
      - expression: request.operation == "CREATE" || object.spec != oldObject.spec
        name: spec-is-new
    matchPolicy: Equivalent
    name: agentcard.rossoctl.io
    namespaceSelector: {}
    rules:
      - apiGroups:
          - agent.rossoctl.dev
        apiVersions:
          - v1alpha1
        operations:
          - CREATE
          - UPDATE
        resources:
          - agentcards
        scope: Namespaced
    sideEffects: None
    timeoutSeconds: 10
  - admissionReviewVersions:
      - v1
    clientConfig:
      service:
        name: rossoctl-webhook
        namespace: rossoctl-system
        path: /validate-agent-rossoctl-dev-v1alpha1-agentruntime
        port: 443
    failurePolicy: Ignore
    matchConditions:
      - expression: "!has(oldObject.metadata.deletionTimestamp)"
        name: not-being-deleted
      - expression: '!request.userInfo.username.matches("^system:(serviceaccount:)?kube-")'
        name: is-not-kubernetes
    matchPolicy: Equivalent
    name: deletion.agentruntime.rossoctl.io
    namespaceSelector: {}
    rules:
      - apiGroups:
          - agent.rossoctl.dev
        apiVersions:
          - v1alpha1
        operations:
          - DELETE
        resources:
          - agentruntimes
        scope: Namespaced
    sideEffects: None
    timeoutSeconds: 3
  - admissionReviewVersions:
      - v1
    clientConfig:
      service:
        name: rossoctl-webhook
        namespace: rossoctl-system
        path: /warn-unprotected
        port: 443
    failurePolicy: Ignore
    matchConditions:
      - expression: 'request.kind.kind == "Service" ? has(object.spec.selector) && (request.operation == "CREATE" || object.spec != oldObject.spec) : "rossoctl.io/type" in object.metadata.?labels.orValue({})'
        name: can-be-unprotected
    matchPolicy: Equivalent
    name: protection.rossoctl.io
    namespaceSelector:
      matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: NotIn
          values:
            - kube-system
            - kube-public
            - kube-node-lease
            - rossoctl-system
    rules:
      - apiGroups:
          - ""
        apiVersions:
          - v1
        operations:
          - CREATE
          - UPDATE
        resources:
          - services
        scope: Namespaced
      - apiGroups:
          - apps
        apiVersions:
          - v1
        operations:
          - CREATE
        resources:
          - deployments
          - statefulsets
          - daemonsets
        scope: Namespaced
    sideEffects: None
    timeoutSeconds: 3
