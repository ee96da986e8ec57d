# Generated from runtime/api by `npm run gen`; do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: agentruntimes.agent.rossoctl.dev
spec:
  group: agent.rossoctl.dev
  names:
    kind: AgentRuntime
    listKind: AgentRuntimeList
    plural: agentruntimes
    singular: agentruntime
    shortNames:
      - art
      - agentrt
    categories:
      - rossoctl
  scope: Namespaced
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Type
          type: string
          jsonPath: .spec.type
        - name: Target
          type: string
          jsonPath: .spec.targetRef.name
        - name: Phase
          type: string
          jsonPath: .status.phase
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
        - name: Pods
          type: integer
          jsonPath: .status.configuredPods
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Healthy
          type: string
          jsonPath: .status.conditions[?(@.type=="Healthy")].status
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Healthy")].reason
      selectableFields:
        - jsonPath: .spec.targetRef.name
      schema:
        openAPIV3Schema:
          type: object
          description: AgentRuntime enrols one workload of its namespace as an agent or a tool and overrides platform defaults for it.
          required:
            - spec
          properties:
            apiVersion:
              type: string
              description: "Version of this schema: agent.rossoctl.dev/v1alpha1."
            kind:
              type: string
              description: Kind of the object.
            metadata:
              type: object
            spec:
              type: object
              required:
                - type
                - targetRef
              properties:
                type:
                  type: string
                  enum:
                    - agent
                    - tool
                  description: Type of the workload, agent or tool. Required. Tools are injected only if the feature gate injectTools is on.
                targetRef:
                  type: object
                  required:
                    - apiVersion
                    - kind
                    - name
                  properties:
                    apiVersion:
                      type: string
                      minLength: 1
                      maxLength: 317
                      pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?v[a-z0-9]+$
                      description: API version of the workload, for example apps/v1.
                    kind:
                      type: string
                      minLength: 1
                      maxLength: 63
                      pattern: ^[A-Z][A-Za-z0-9]*$
                      description: Kind of the workload, of letters and digits, beginning with a capital, for example Deployment.
                    name:
                      type: string
                      minLength: 1
                      maxLength: 253
                      pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                      description: Name of the workload, in the namespace of this resource, of lower-case letters, digits, dashes and dots, for example weather.
                  description: The workload, in the namespace of this resource.
                authBridgeMode:
                  type: string
                  enum:
                    - envoy-sidecar
                    - proxy-sidecar
                  description: How traffic reaches the sidecar. envoy-sidecar redirects it with iptables. proxy-sidecar acts as an explicit proxy and does not need NET_ADMIN.
                mtlsMode:
                  type: string
                  enum:
                    - disabled
                    - permissive
                    - strict
                  description: Mutual TLS between agents; strict requires SPIFFE.
                skills:
                  type: array
                  items:
                    type: string
                    minLength: 1
                    maxLength: 256
                  maxItems: 256
                  x-kubernetes-list-type: set
                  description: Skills the workload offers.
                identity:
                  type: object
                  properties:
                    spiffe:
                      type: object
                      properties:
                        trustDomain:
                          type: string
                          minLength: 1
                          maxLength: 255
                          pattern: ^[a-z0-9]([-a-z0-9._]*[a-z0-9])?$
                          description: SPIFFE trust domain without spiffe://, of lower-case letters, digits, dots, dashes and underscores, for example prod.example.
                      description: The SPIFFE identity of the workload, for which its SVIDs are issued.
                    allowedAudiences:
                      type: array
                      items:
                        type: string
                        minLength: 1
                        maxLength: 1024
                      maxItems: 64
                      description: The token audiences that are accepted on inbound calls. A token needs any one of them.
                    callers:
                      type: array
                      items:
                        type: string
                        maxLength: 317
                        pattern: ^(\.|[-a-z0-9*]{1,63})/[-a-z0-9.*]{1,253}$
                        description: NAMESPACE/WORKLOAD, in which * stands for any characters and the namespace . for the workload’s own, for example team2/planner.
                      maxItems: 64
                      description: The workloads that may get tokens for this workload, as glob patterns NAMESPACE/WORKLOAD. A dot as the namespace means this workload’s own namespace. An empty list allows no workload.
                    taskMinutes:
                      type: integer
                      minimum: 0
                      maximum: 1440
                      description: How many minutes after a call the workload may keep calling others on behalf of that user, even if the user’s token expires. With 0, the default, it may do so only until the token expires.
                    toolLogin:
                      type: boolean
                      description: Whether people may log in to this tool, for example from an editor. Every user of the realm can then call it, regardless of the field callers.
                    loginScopes:
                      type: array
                      items:
                        type: string
                        maxLength: 255
                        pattern: ^[\x21\x23-\x5b\x5d-\x7e]+$
                        description: One OAuth scope, of printable ASCII without blanks, double quotes and backslashes, for example notes.use.
                      maxItems: 8
                      description: The OAuth scopes that a 401 response tells MCP clients to request. If the list is empty, the response names the scope that the operator created for the workload, if there is one.
                    openPostPaths:
                      type: array
                      items:
                        type: string
                        maxLength: 256
                        pattern: ^(/[A-Za-z0-9_~:@+-][A-Za-z0-9._~:@+-]*)+/?$
                        description: An exact path other than /, without wildcards, a query, escapes or segments that begin with a dot, for example /hooks/tasks.
                      maxItems: 16
                      description: Exact paths at which anybody may POST without a token, such as the webhook for A2A push notifications. The application must check these requests itself.
                    clientRegistration:
                      type: object
                      properties:
                        provider:
                          type: string
                          enum:
                            - keycloak
                            - oidc
                          description: "The kind of identity provider: keycloak, or oidc for any other OpenID Connect provider. With oidc, url is the issuer."
                        keycloak:
                          type: object
                          properties:
                            url:
                              type: string
                              minLength: 1
                              maxLength: 2048
                              pattern: ^https?://(\[[0-9A-Fa-f:.]+\]|[^\s/?#@:\[\]]+)(:([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5]))?(/[^\s?#]*)?$
                              description: An http or https URL without user name, query and fragment, for example https://keycloak.example:8443.
                            realm:
                              type: string
                              minLength: 1
                              maxLength: 255
                              pattern: ^[^/?#\s]+$
                              description: Keycloak realm, without blanks, slashes, question marks and number signs, for example agents.
                            adminCredentialsSecret:
                              type: string
                              minLength: 1
                              maxLength: 253
                              pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                              description: Secret with the admin credentials, of lower-case letters, digits, dashes and dots, for example keycloak-admin.
                          description: The Keycloak server at which clients are registered.
                      description: Where the workload is registered as an OAuth client.
                  description: The identity of the workload, and which callers it accepts.
                sidecarResources:
                  type: object
                  properties:
                    requests:
                      type: object
                      properties:
                        cpu:
                          type: string
                          maxLength: 32
                          pattern: ^[0-9]+(\.[0-9]+)?([munkMGTPE]|[KMGTPE]i|[eE][-+]?[0-9]+)?$
                          description: CPU as a Kubernetes quantity in a string, for example 200m.
                        memory:
                          type: string
                          maxLength: 32
                          pattern: ^[0-9]+(\.[0-9]+)?([munkMGTPE]|[KMGTPE]i|[eE][-+]?[0-9]+)?$
                          description: Memory as a Kubernetes quantity in a string, for example 256Mi.
                      description: The resources that the scheduler reserves for the container. If an inherited limit is lower, it is raised to match.
                    limits:
                      type: object
                      properties:
                        cpu:
                          type: string
                          maxLength: 32
                          pattern: ^[0-9]+(\.[0-9]+)?([munkMGTPE]|[KMGTPE]i|[eE][-+]?[0-9]+)?$
                          description: CPU as a Kubernetes quantity in a string, for example 200m.
                        memory:
                          type: string
                          maxLength: 32
                          pattern: ^[0-9]+(\.[0-9]+)?([munkMGTPE]|[KMGTPE]i|[eE][-+]?[0-9]+)?$
                          description: Memory as a Kubernetes quantity in a string, for example 256Mi.
                      description: The maximum resources that the container may use. If an inherited request is higher, it is lowered to match.
                  description: Resources of the container envoy-proxy, within the bounds of the platform’s setting sidecarResources. Changing them restarts the workload’s pods.
                trace:
                  type: object
                  properties:
                    endpoint:
                      type: string
                      minLength: 1
                      maxLength: 2048
                      pattern: ^(https?://)?(\[[0-9A-Fa-f:.]+\]|[^\s/?#@:\[\]]+)(:([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5]))?(/[^\s?#]*)?$
                      description: Address of an OpenTelemetry collector, host:port or an http or https URL, for example otel-collector.observability:4317.
                    protocol:
                      type: string
                      enum:
                        - grpc
                        - http
                      description: Protocol of the collector (OTLP).
                    sampling:
                      type: object
                      properties:
                        type:
                          type: string
                          enum:
                            - probabilistic
                            - always
                            - never
                          description: "How traces are sampled: always, never, or probabilistic, at the given rate."
                        rate:
                          type: number
                          minimum: 0
                          maximum: 1
                          description: The share of traces to keep, from 0 to 1. It applies only to the type probabilistic.
                      description: Which traces are kept.
                  description: Where the proxy sends traces, and how it samples them.
              description: The workload to enrol, and its overrides of platform settings. Unset fields take the namespace default, then the platform’s.
            status:
              type: object
              properties:
                phase:
                  type: string
                  enum:
                    - Pending
                    - Active
                    - Error
                  description: Pending means that the operator is waiting for the target or its rollout. Active means that the workload is configured. Error means that you must fix something.
                message:
                  type: string
                  maxLength: 32768
                  description: The current state and the next step.
                observedGeneration:
                  type: integer
                  format: int64
                  minimum: 0
                  description: Generation of the spec that this status describes.
                conditions:
                  type: array
                  items:
                    type: object
                    required:
                      - type
                      - status
                      - reason
                      - message
                      - lastTransitionTime
                    properties:
                      type:
                        type: string
                        maxLength: 316
                        pattern: ^[A-Za-z][A-Za-z0-9]*$
                        description: Type of the condition.
                      status:
                        type: string
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                        description: Whether the condition is true.
                      reason:
                        type: string
                        minLength: 1
                        maxLength: 1024
                        pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                        description: Machine-readable reason, in one word.
                      message:
                        type: string
                        maxLength: 32768
                        description: Human-readable explanation and next step.
                      lastTransitionTime:
                        type: string
                        format: date-time
                        description: When status last changed.
                      observedGeneration:
                        type: integer
                        format: int64
                        minimum: 0
                        description: Generation of the spec that the condition describes.
                  maxItems: 32
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                  description: Details of the state, one entry per condition type.
                configuredPods:
                  type: integer
                  format: int32
                  minimum: 0
                  description: The number of running pods of the target that have the injected containers.
                linkedSkills:
                  type: array
                  items:
                    type: string
                    maxLength: 256
                  maxItems: 256
                  description: Skills declared in the spec and on the workload.
                configHash:
                  type: string
                  maxLength: 64
                  description: Hash of the configuration that was written on the pod template.
                layersHash:
                  type: string
                  maxLength: 64
                  description: Hash of the configuration layers when they were last compared with the pods.
                podSettings:
                  type: object
                  additionalProperties:
                    type: string
                    maxLength: 256
                  maxProperties: 64
                  description: The settings that a new pod would have had when layersHash was recorded, without the release’s defaults. Pods are restarted when both fields change. Neither is updated for a change that running pods applied without a restart.
                target:
                  type: object
                  required:
                    - apiVersion
                    - kind
                    - name
                    - uid
                  properties:
                    apiVersion:
                      type: string
                      maxLength: 317
                      description: API version of the workload.
                    kind:
                      type: string
                      maxLength: 63
                      description: Kind of the workload.
                    name:
                      type: string
                      maxLength: 253
                      description: Name of the workload.
                    uid:
                      type: string
                      maxLength: 128
                      description: Unique id of the workload.
                  description: The currently enrolled workload. It is released when targetRef changes.
                identity:
                  type: object
                  properties:
                    spiffeEnabled:
                      type: boolean
                      description: Whether new pods are given a SPIFFE identity.
                    spiffeId:
                      type: string
                      maxLength: 2048
                      description: SPIFFE ID of the pods.
                    idpRegistered:
                      type: boolean
                      description: Whether the workload is registered at the identity provider.
                    clientId:
                      type: string
                      maxLength: 2048
                      description: Client ID of the workload at the identity provider.
                    loginScope:
                      type: string
                      maxLength: 255
                      description: The OAuth scope that the clients in the registrar’s userClients and loginClients request to get a token for this workload.
                    clientFor:
                      type: string
                      maxLength: 64
                      description: Hash of the realm, the authentication method and the identity for which that client was registered.
                  description: The identity of the pods, as far as it is known.
              description: Observed state of the enrolment. Only the operator writes it.
---
# Generated from runtime/api by `npm run gen`; do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: agentcards.agent.rossoctl.dev
spec:
  group: agent.rossoctl.dev
  names:
    kind: AgentCard
    listKind: AgentCardList
    plural: agentcards
    singular: agentcard
    shortNames:
      - card
      - cards
    categories:
      - rossoctl
  scope: Namespaced
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Protocol
          type: string
          jsonPath: .status.protocol
        - name: Kind
          type: string
          jsonPath: .spec.targetRef.kind
        - name: Target
          type: string
          jsonPath: .spec.targetRef.name
        - name: Agent
          type: string
          jsonPath: .status.agent.name
        - name: Verified
          type: string
          jsonPath: .status.conditions[?(@.type=="Verified")].status
        - name: Bound
          type: string
          jsonPath: .status.conditions[?(@.type=="Bound")].status
        - name: Synced
          type: string
          jsonPath: .status.conditions[?(@.type=="Synced")].status
        - name: LastSync
          type: date
          jsonPath: .status.lastSyncTime
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
        - name: Reachable
          type: string
          jsonPath: .status.conditions[?(@.type=="Reachable")].status
      selectableFields:
        - jsonPath: .spec.targetRef.name
      schema:
        openAPIV3Schema:
          type: object
          description: AgentCard holds the A2A card of one workload of its namespace, as it was fetched and verified.
          required:
            - spec
          properties:
            apiVersion:
              type: string
              description: "Version of this schema: agent.rossoctl.dev/v1alpha1."
            kind:
              type: string
              description: Kind of the object.
            metadata:
              type: object
            spec:
              type: object
              required:
                - targetRef
              properties:
                targetRef:
                  type: object
                  required:
                    - apiVersion
                    - kind
                    - name
                  properties:
                    apiVersion:
                      type: string
                      minLength: 1
                      maxLength: 317
                      pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?v[a-z0-9]+$
                      description: API version of the workload, for example apps/v1.
                    kind:
                      type: string
                      minLength: 1
                      maxLength: 63
                      pattern: ^[A-Z][A-Za-z0-9]*$
                      description: Kind of the workload, of letters and digits, beginning with a capital, for example Deployment.
                    name:
                      type: string
                      minLength: 1
                      maxLength: 253
                      pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                      description: Name of the workload, in the namespace of this resource, of lower-case letters, digits, dashes and dots, for example weather.
                  description: The workload, in the namespace of this resource.
                syncPeriod:
                  type: string
                  minLength: 2
                  maxLength: 64
                  pattern: ^([0-9]{1,9}(\.[0-9]{1,9})?(ms|s|m|h))+$
                  description: How often the card is fetched, for example 30s (the default) or 5m; from 5s to 24h.
                identityBinding:
                  type: object
                  properties:
                    trustDomain:
                      type: string
                      minLength: 1
                      maxLength: 255
                      pattern: ^[a-z0-9]([-a-z0-9._]*[a-z0-9])?$
                      description: SPIFFE trust domain without spiffe://, of lower-case letters, digits, dots, dashes and underscores, for example prod.example.
                    scope:
                      type: string
                      enum:
                        - trustDomain
                        - workload
                      description: "How much of the SPIFFE ID must match: trustDomain (the default, unless the install sets another), or workload, which adds the namespace and ServiceAccount."
                    strict:
                      type: boolean
                      description: Whether an identity mismatch makes the card unverified (the default) or is only reported.
                  description: "Which identity may sign the card. When absent, the install’s setting applies: by default, any identity in the platform’s trust domain."
              description: The workload whose card is fetched, the fetch interval, and the identity that may sign the card.
            status:
              type: object
              properties:
                protocol:
                  type: string
                  maxLength: 63
                  description: Protocol of the agent, from the label protocol.rossoctl.io/<name> of its workload.
                agent:
                  type: object
                  properties:
                    name:
                      type: string
                      maxLength: 256
                      description: Name of the agent.
                    version:
                      type: string
                      maxLength: 128
                      description: Version of the agent.
                    url:
                      type: string
                      maxLength: 2048
                      description: "URL of the agent: its first interface, or url in older cards."
                    transport:
                      type: string
                      maxLength: 256
                      description: Transport of that URL, for example JSONRPC.
                    protocolVersion:
                      type: string
                      maxLength: 64
                      description: A2A protocol version that the card declares.
                    path:
                      type: string
                      maxLength: 256
                      description: Path at which the card was served.
                  description: A summary of the agent, taken from its card.
                card:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                  x-kubernetes-map-type: atomic
                  description: The card as the agent served it. If signatures are verified, it contains only the members that the signature covers. It is absent if the card is larger than 256 KiB.
                cardHash:
                  type: string
                  maxLength: 64
                  description: SHA-256 of the canonical JSON (RFC 8785) of the card without its signatures.
                lastSyncTime:
                  type: string
                  format: date-time
                  description: When the card was last fetched. While the card does not change, this field is updated only once an hour.
                observedGeneration:
                  type: integer
                  format: int64
                  minimum: 0
                  description: Generation of the spec that this status describes.
                verdictFor:
                  type: string
                  maxLength: 64
                  description: Hash of the spec fields (target and identity binding) that the Verified condition applies to.
                targetRef:
                  type: object
                  required:
                    - apiVersion
                    - kind
                    - name
                  properties:
                    apiVersion:
                      type: string
                      minLength: 1
                      maxLength: 317
                      pattern: ^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?v[a-z0-9]+$
                      description: API version of the workload, for example apps/v1.
                    kind:
                      type: string
                      minLength: 1
                      maxLength: 63
                      pattern: ^[A-Z][A-Za-z0-9]*$
                      description: Kind of the workload, of letters and digits, beginning with a capital, for example Deployment.
                    name:
                      type: string
                      minLength: 1
                      maxLength: 253
                      pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                      description: Name of the workload, in the namespace of this resource, of lower-case letters, digits, dashes and dots, for example weather.
                  description: The workload, in the namespace of this resource.
                conditions:
                  type: array
                  items:
                    type: object
                    required:
                      - type
                      - status
                      - reason
                      - message
                      - lastTransitionTime
                    properties:
                      type:
                        type: string
                        maxLength: 316
                        pattern: ^[A-Za-z][A-Za-z0-9]*$
                        description: Type of the condition.
                      status:
                        type: string
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                        description: Whether the condition is true.
                      reason:
                        type: string
                        minLength: 1
                        maxLength: 1024
                        pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                        description: Machine-readable reason, in one word.
                      message:
                        type: string
                        maxLength: 32768
                        description: Human-readable explanation and next step.
                      lastTransitionTime:
                        type: string
                        format: date-time
                        description: When status last changed.
                      observedGeneration:
                        type: integer
                        format: int64
                        minimum: 0
                        description: Generation of the spec that the condition describes.
                  maxItems: 32
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                  description: Details of the state, one entry per condition type.
                validSignature:
                  type: boolean
                  description: Whether the card has a valid signature with a trusted certificate.
                signatureKeyId:
                  type: string
                  maxLength: 256
                  description: Key ID (kid) of that signature.
                signatureSpiffeId:
                  type: string
                  maxLength: 2048
                  description: SPIFFE ID of the signing certificate.
                signatureAlgorithm:
                  type: string
                  maxLength: 16
                  description: Algorithm of that signature, for example ES256.
                signatureProfile:
                  type: string
                  maxLength: 16
                  description: "Form of the payload that was signed: jcs, jcs-spec, jcs-clean or go-clean."
                signatureVerificationDetails:
                  type: string
                  maxLength: 1024
                  description: The verdict in a sentence.
                unsignedMembers:
                  type: array
                  items:
                    type: string
                    maxLength: 1024
                  maxItems: 64
                  description: JSON pointers to the members that were served but are not covered by the signature. They are left out of the field card.
                trustBundleHash:
                  type: string
                  maxLength: 64
                  description: SHA-256 of the trust bundle used for verification.
                bindingStatus:
                  type: object
                  required:
                    - bound
                    - reason
                    - message
                  properties:
                    bound:
                      type: boolean
                      description: Whether the signer’s identity is allowed to sign this card.
                    reason:
                      type: string
                      maxLength: 128
                      description: Machine-readable reason, in one word.
                    message:
                      type: string
                      maxLength: 4096
                      description: Explanation and next step.
                  description: Result of checking the signer’s identity against the identity binding.
                certificateExpires:
                  type: string
                  format: date-time
                  description: Earliest expiry in the signature’s certificate chain. The verdict expires at the same time.
              description: Observed state of the card. Only the operator writes it.
