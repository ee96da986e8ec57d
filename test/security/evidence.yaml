# The tests behind docs/reference/security-promises.md: name of a promise → file below test/ → test titles, or parts of them.
# evidence.test.ts checks that every promise is listed and that every title exists.

promises:
  Token required:
    sidecar-capture/capture.test.ts:
      - "each kind of connection goes where it should"
      - "UDP to the application"
      - "SCTP over IPv6"
    sidecar-envoy/captured.test.ts:
      - "what arrives is decided on every address and port"
    sidecar-cluster/pod.suite.ts:
      - "the card is open, the address of the pod is not"
  Private proxy ports:
    sidecar-envoy/inbound.test.ts:
      - "a dial of the sidecar's own ports is refused, from outside and from the application"
    sidecar-cluster/pod.suite.ts:
      - "the proxy's own ports cannot be dialled, its health can"
  No header spoofing:
    sidecar-envoy/inbound.test.ts:
      - "a client's own headers of ours, and of Envoy's, change nothing and go nowhere"
    sidecar-envoy/outbound-mtls.test.ts:
      - "a certificate that somebody only writes about in a header reaches nobody"
  No bypass:
    runtime/sidecar/inbound/bypass.test.ts:
      - "no server normalises an open path to one outside the open subtree"
      - "open paths allow only read methods, and a probe path only on its own port"
    sidecar-envoy/inbound.test.ts:
      - "a path that hides slashes or leaves an open folder needs a token"
      - "nobody tunnels into the pod"
      - "what is no HTTP is refused, TLS included"
    sidecar-capture/capture.test.ts:
      - "a neighbour with the address of ambient's probes"
  Istio's policies:
    sidecar-capture/ambient.suite.ts:
      - "calls pass both proxies"
      - "a plain call that Istio’s policy refuses"
  No port scan:
    process/io/probes.test.ts:
      - "a port that no container is probed at is not connected to"
  Mutual TLS:
    sidecar-envoy/mutual-tls.test.ts:
      - "is refused before any request"
    runtime/sidecar/inbound/decide.test.ts:
      - "a client certificate does not replace a token"
    sidecar-envoy/outbound-mtls.test.ts:
      - "a call leaves by TLS with nothing of it to read, and each side learns the other’s identity"
      - "is a 503 that says so, and nothing is sent in plain HTTP"
    sidecar-cluster/spire.suite.ts:
      - "a plain call of one to the other goes by mutual TLS, and each logs the identity of the other"
    spire-cluster/strict-pair.test.ts:
      - "a call to a Service is by mutual TLS, and is asked for its token all the same"
  Bounded resources:
    runtime/sidecar/ext-proc/server.test.ts:
      - "above the concurrency limit a request is refused with 503, only in its own direction"
    process/io/status-server.test.ts:
      - "idle connections lock no client out: the oldest are closed, per address and overall"
      - "scrapes within the cache time share one collection"
    runtime/sidecar/inbound/decide.test.ts:
      - "a flood of tokens with unknown keys causes one fetch, and tokens of other issuers cause none"
    sidecar-envoy/crowd.test.ts:
      - "10,000 callers are answered and stay; Envoy keeps to its memory, takes no more, and goes on when they have left"
      - "an HTTP/2 caller has a hundred requests at once, and refusals that it does not take are not kept"
      - "an idle connection is closed, with or without a request before; a stream that is silent stays"
    sidecar-envoy/faults.test.ts:
      - "more connections than may be open: further ones are closed, and the admin interface still answers"
      - "memory that runs short: new connections wait, Envoy lives, and it goes on when there is memory again"
    sidecar-envoy/inbound.test.ts:
      - "headers that are too large or too many are answered 431"
    sidecar-envoy/streams.test.ts:
      - "100 MB pass, as they were, and neither Envoy nor we hold them"
    runtime/sidecar/outbound/addresses.test.ts:
      - "abandoned look-ups count against the limit: further names fail until one has ended"
  Audience:
    sidecar-cluster/pod.suite.ts:
      - "a token for somebody else is refused with what it should have been"
    sidecar-keycloak/tokens.suite.ts:
      - "a token for the agent is good, one for nobody, for another realm or with another letter is not"
    sidecar-cluster/exchange.suite.ts:
      - "the user's token reaches the agent, one for nobody and none do not"
  Expiry:
    sidecar-keycloak/tokens.suite.ts:
      - "a token is good to its end and no longer than the skew beyond"
    runtime/sidecar/inbound/decide.test.ts:
      - "the allowed clock skew is capped at five minutes"
    runtime/sidecar/spiffe/identity-source.test.ts:
      - "a clock jump past the expiry is detected at once"
  Integrity:
    runtime/sidecar/inbound/token.test.ts:
      - "alg none and shared secrets are refused, even with the public key as the secret"
      - "a key embedded in the token is ignored"
      - "an ID token of Cognito"
      - "arbitrary text is never valid and never throws"
    sidecar-keycloak/tokens.suite.ts:
      - "an ID token of a client that the agent itself is, is no access token"
  Key rotation:
    sidecar-keycloak/tokens.suite.ts:
      - "after a rotation of the keys the first new token is good, and the old ones are not"
    sidecar-cluster/exchange.suite.ts:
      - "after a rotation of the keys new tokens are good at once, old ones no more"
  No token retention:
    runtime/sidecar/outbound/cache.test.ts:
      - "everything the answer depends on is in the key"
    process/token-heap.test.ts:
      - "a caller’s token is in no cache: not in the heap once its call is decided, while the token made for it is"
  No secrets in output:
    sidecar-cluster/pod.suite.ts:
      - "nothing of a token is in the sidecar's log"
    runtime/sidecar/inbound/decide.test.ts:
      - "no refusal contains any part of the token"
    runtime/sidecar/outbound/fetch.test.ts:
      - "failures are counted, and logged with their cause but without tokens or secrets"
    sidecar-envoy/mutual-tls.test.ts:
      - "no admin page shows a private key"
  Proven names:
    runtime/sidecar/audit/line.test.ts:
      - "a user is named only from a token whose signature was checked"
    sidecar-keycloak/login.suite.ts:
      - "back with a token that names its user"
  Never recorded:
    runtime/sidecar/audit/never-recorded.test.ts:
      - "no secret of a request is in any line, span, metric or report"
  Outbound capture:
    sidecar-capture/capture.test.ts:
      - "the application outward"
      - "to a metadata server"
      - "the outbound port, dialled on loopback"
    sidecar-envoy/captured.test.ts:
      - "what leaves is decided, over IPv4 and IPv6"
    runtime/features/injection/forged.test.ts:
      - "a container of the application as the proxy’s user bypasses it, with a marker as without"
  Token confinement:
    sidecar-envoy/live.test.ts:
      - "a caller's token of the issuer before is still exchanged"
    runtime/sidecar/outbound/decide.test.ts:
      - "no route, the caller's token to the internet"
      - "no route, the caller's token to an address"
      - "a made-up Host does not carry a token elsewhere: the request goes to the host it names"
    sidecar-envoy/outbound.test.ts:
      - "a request goes where the decision says, whatever it was dialled; a header that asks for it does nothing"
  Token exchange:
    sidecar-cluster/exchange.suite.ts:
      - "the tool sees a token for itself, by the agent, about the user, and not the user's"
    sidecar-keycloak/tokens.suite.ts:
      - "what Keycloak refuses, and why, each in its own way"
    runtime/sidecar/outbound/cache.test.ts:
      - "everything the answer depends on is in the key"
  Bounded tasks:
    identity-cluster/long-tasks.suite.ts:
      - "a task goes on for its user after the token has expired, until the user logs out"
    runtime/sidecar/outbound/tasks.test.ts:
      - "a token that did not let a call in is never renewed"
      - "the caller’s token is exchanged while it lasts, and the renewed one until the limit"
  No downgrade:
    sidecar-envoy/outbound-mtls.test.ts:
      - "what is not decided so leaves in plain HTTP, and no header of the application chooses"
      - "a connection from before mutual TLS was turned on never sends in plain HTTP what needs it"
    runtime/sidecar/outbound/mtls.test.ts:
      - "in strict mode, and no plain fallback without an identity"
  Credential isolation:
    runtime/features/injection/guarantees.test.ts:
      - "every mount has its volume"
    runtime/features/injection/containers/env.test.ts:
      - "no Secret is ever in an environment"
    runtime/features/injection/judge.test.ts:
      - "a volume of the user with our name"
      - "an init container that mounts an injected volume"
  Read-only admin pages:
    process/io/envoy-admin.test.ts:
      - "renders two pages at a time: further requests get a 503, and succeed later"
      - "serves only read-only admin pages of Envoy, with only their display parameters"
  No request forgery:
    runtime/features/agent-card/fetching/response.test.ts:
      - "a redirect to the cloud’s metadata"
    process/io/card-fetch.test.ts:
      - "a redirect to another port of its own host"
      - "no request is sent to"
  Bounded fetches:
    process/io/hostile-agents.test.ts:
      - "a bomb is not inflated to its end, and a stream is not read to its end"
      - "what an agent sends is quoted without its escapes"
    runtime/polling/isolation.test.ts:
      - "every healthy agent is polled at its own period for five minutes, unaffected by the others"
  Verified means signed:
    card-cluster/verification.test.ts:
      - "a card that is changed to an unsigned one, or after it was signed, loses the label"
      - "another trust domain is not bound, whoever’s authority it has"
    runtime/signature/properties.test.ts:
      - "a member added, changed or removed after signing, and the card is not verified with it"
  Platform settings:
    runtime/config/parse-layer.test.ts:
      - "a namespace cannot set"
      - "a namespace cannot set gates, in any spelling"
    runtime/config/rules/pod-texts.test.ts:
      - "a namespace cannot choose the mounted node folder, whatever the volume; file and platform can"
    runtime/config/last-good.test.ts:
      - "a tenant who edits the stored values of its namespace gains nothing beyond namespace defaults"
  No forged enrolment:
    policy-cluster/label-protection.test.ts:
      - "created with the label on its"
      - "a pod with the label by hand is not the policy’s business: the webhook gives it nothing"
    operator-cluster/created.test.ts:
      - "without an operator nobody is held up, and an export that came meanwhile keeps its enrolment"
    runtime/features/injection/forged.test.ts:
      - "forged:"
  No forged verdict:
    card-cluster/forged.test.ts:
      - "patched while no operator works, and the agent does not answer"
      - "verified, and patched inside its card"
    policy-cluster/signature-protection.test.ts:
      - "created with a verdict is refused, to controllers too"
      - only the operator and cluster administrators write the status of a card
  Protected from the first pod:
    operator-cluster/created.test.ts:
      - "its first pod is injected, and there is no second rollout"
  No start before enrolment:
    operator-cluster/any-order.test.ts:
      - "one apply succeeds on an empty cluster, nothing starts without the operator"
      - "in the waves of Argo CD and Flux"
      - "in random orders"
    ecosystem/one-apply/never-open.test.ts:
      - "is applied once to an empty cluster"
      - "is applied while the operator is down"
  Own clients only:
    identity-cluster/adoption.suite.ts:
      - "a workload cannot adopt the registrar"
      - "a client of another install is never changed"
    identity-cluster/registration.suite.ts:
      - "nor take another trust domain"
    identity-cluster/drift.suite.ts:
      - "what people change of the stated fields is put back"
  Registrar confinement:
    identity-cluster/registration.suite.ts:
      - "a tenant cannot send the operator to another server"
    runtime/config/registrars.test.ts:
      - "a namespace names no registrar"
  Consent:
    identity-cluster/registration.suite.ts:
      - "a route to another namespace gets tokens only with the called side’s consent"
    identity-cluster/tightening.suite.ts:
      - "consent is withdrawn from callers that fail"
  Disabled stays disabled:
    identity-cluster/tightening.suite.ts:
      - "a disabled client stays disabled through every path that writes it"
      - "a secret that is regenerated during a rotation voids both"
  Fair turns:
    runtime/features/client-registration/queue.test.ts:
      - "namespaces take turns"
    identity-cluster/outage.suite.ts:
      - "a realm that does not answer holds up no other"
  Own settings only:
    operator-cluster/streams.test.ts:
      - "a pod gets the changes of its own layers and AgentRuntime, and no document that is meant for another"
      - "a token of another audience or install, of no pod, or of a pod that is not enrolled gets no stream"
      - "its token does not pass for its successor"
  Handed keys:
    runtime/operator/issuer-keys.test.ts:
      - "the operator fetches the keys of the platform's realm and of its registrars, whatever a namespace sets"
      - "a pod is handed only the keys of its own address and authorities"
    runtime/sidecar/inbound/jwks-cache.test.ts:
      - "offered keys are used only if there are no fetched ones, and expire an hour after their fetch"
    sidecar-envoy/readiness.test.ts:
      - "keys of the operator serve only if they are of this address and authority, and not too old"
  Single-purpose token:
    process/io/streams.test.ts:
      - "the token goes only to a server that the pod’s own authority vouches for"
    operator-cluster/streams.test.ts:
      - "the API server does not take the token that is meant for the operator"
  Bounded streams:
    process/io/streams.test.ts:
      - "is cut off"
      - "beyond what the memory holds streams are refused"
    runtime/features/sidecar-stream/followers.test.ts:
      - "a pod that does not answer holds its place for a second"
      - "a pod’s words are cleaned and cut before anybody sees them"
  No going back:
    operator-cluster/streams.test.ts:
      - "it finishes it and nothing goes back"
      - "a broken layer sends no settings"
    sidecar-envoy/live.test.ts:
      - "a restart of the container keeps the last settings"
  Quarantine:
    sidecar-envoy/quarantine.test.ts:
      - "quarantine ends streams, WebSockets, TLS and plain TCP"
      - "neither a change of settings nor a restart of the container opens it"
    operator-cluster/quarantine.test.ts:
      - "its owner does not open it by a label, or by deleting or renaming the AgentRuntime"
    sidecar-cluster/live.suite.ts:
      - "a quarantine closes the agent in both directions"
      - "a quarantine then replaces the pod by a closed one"
    operator-cluster/restore.test.ts:
      - "is rebuilt, and the pod is never opened"
      - "no pod is replaced or opened while the AgentRuntimes are not back"
      - "start no open pod"
  A withdrawal gets through:
    operator-cluster/tightening.test.ts:
      - "an audience and a route are withdrawn, and the agent is closed, despite"
    sidecar-cluster/live.suite.ts:
      - "a path is closed all the same"
  A token for the page alone:
    fleet-cluster/fleet.test.ts:
      - "a token of another audience, of another install, or an expired one gets nothing"
  A team's own view:
    fleet-cluster/fleet.test.ts:
      - "with the team’s two sees its namespace alone"
      - "without agentruntimes/activity no answer holds a user, a path or an id"
      - "the account of a namespaced install sees the namespaces that it watches"
  Own figures only:
    fleet-cluster/fleet.test.ts:
      - "is the reporting pod’s whatever its line says"
    runtime/fleet/sums.test.ts:
      - "a namespace that floods the holder takes neither counts, refusals nor series from another"
  No trouble from strangers:
    runtime/fleet/call-troubles.test.ts:
      - "callers without a token are refused"
      - "open paths fail"
      - "an open path makes it call out, also during a user's call"
      - "an open path makes it call a hundred hosts, before and after a fault"
  Bounded reviews:
    runtime/fleet/access.test.ts:
      - "unknown tokens cause a bounded number of reviews, and close no page that is open"
  Operator privileges:
    constructs/platform/oauth-clients.test.ts:
      - "no registrar lets the operator read or patch"
    constructs/platform/rbac.test.ts:
      - "Secrets only in the operator's own namespace, and readable only by name"
      - "the operator cannot write roles, bindings or admission policies"
    policy-cluster/rbac.test.ts:
      - "every question is answered as declared: nothing is missing, nothing is too much"
  No pods of its own:
    policy-cluster/signature-protection.test.ts:
      - "the operator creates pods only as dry runs, and none with a verdict"
    operator-cluster/any-order.test.ts:
      - "the operator may delete no pod that has passed the gate"
  Limited writes:
    constructs/admission-policies/operator-limits.test.ts:
      - "the policy comes with every right to write Namespaces, or Secrets besides the certificate"
    policy-cluster/operator-limits.test.ts:
      - "every write of another Secret is refused and shows nothing, also if it changes nothing or is a dry run"
      - "a Secret under one of the operator’s names cannot be an account’s token, nor of another type"
      - "on a Namespace the operator sets and removes Istio’s two labels, and changes nothing else"
  Mesh labels:
    constructs/platform/istio-ambient.test.ts:
      - "istioAmbient brings the flag, the right in the watched namespaces, and the policy; without it there is none"
    enrolment-cluster/istio-mesh.test.ts:
      - "a Role covers its own Namespace alone, and the condition reports the labels that are missing without it"
      - "the labels come with the first AgentRuntime, are put back, and go with the last"
  No issuing credentials:
    constructs/agent-platform.test.ts:
      - "the operator has no SPIRE or Keycloak credentials: its only volume is its certificate, and no variable refers to a Secret"
  Live settings only:
    runtime/sidecar/live/document.test.ts:
      - "a document that names a variable which is not live is refused"
    runtime/features/injection/containers/env.test.ts:
      - "no injected volume holds settings: of a ConfigMap, only the operator’s CA is mounted"
  Sidecar privileges:
    runtime/features/injection/guarantees.test.ts:
      - 'sidecars pass "restricted"; proxy-init adds two capabilities and is not privileged'
    runtime/sidecar/inbound/token.test.ts:
      - "arbitrary text is never valid and never throws"
    runtime/sidecar/spiffe/svid.test.ts:
      - "random bytes never throw"
    process/io/oauth-fetch.test.ts:
      - "a body that is too large ends the request, with or without Content-Length"
  Fail closed:
    sidecar-envoy/faults.test.ts:
      - "a processor that is gone: every request is refused in both directions, until it is back"
      - "a rule that throws: 500, the reason in our log and not in the answer"
      - "a processor that says nothing: Envoy refuses when its own time is over"
      - "an Envoy that is killed: its exit is reported with the reason, and readiness fails"
    runtime/sidecar/ext-proc/decide.test.ts:
      - "a decision times out with 503 after eight seconds, and its signal is aborted"
  No start without protection:
    sidecar-capture/running.test.ts:
      - "without NET_ADMIN the run fails and says what to do"
    runtime/sidecar/capture/saved.test.ts:
      - "nothing installed: every chain and jump is reported missing"
    runtime/sidecar/settings.test.ts:
      - "each invalid variable is reported by name, with the reason"
  Lost capture:
    sidecar-capture/displaced.test.ts:
      - "what another rule takes from our redirects is refused"
      - "without the tables nat, mangle and raw nothing passes"
    sidecar-capture/health.test.ts:
      - "removed and overridden rules are reported while they last"
    runtime/features/agent-runtime/older-capture.test.ts:
      - "a failed capture check is quoted with its pod"
  Outages are 503:
    runtime/sidecar/inbound/decide.test.ts:
      - "a JWKS outage is 503, never 401: before the first fetch, for a possibly new key, and after an hour"
      - "without an audience nothing is accepted, and the answer says what to set"
  Keycloak outage:
    sidecar-keycloak/tokens.suite.ts:
      - "a Keycloak that hangs, then is gone: held keys serve to their bound, held tokens still go, all else is 503"
    sidecar-keycloak/faults.test.ts:
      - "instead of keys: 503 until there are some, and those stay"
      - "instead of a token: 503 in time, once for a crowd"
  No blocked rollouts:
    identity-cluster/outage.suite.ts:
      - "while Keycloak is down, only first enrolments that need a client and changes of client wait"
    sidecar-cluster/registration.suite.ts:
      - "with Keycloak frozen, then gone, pods are added, deleted and rolled, and no call is lost"
    sidecar-cluster/rollout.suite.ts:
      - "a rollout loses no call, and waits while its new pod cannot get the keys of the issuer"
  SPIRE outage:
    runtime/sidecar/spiffe/identity-source.test.ts:
      - "while the agent is down the last SVID stays and is degraded, and it expires without a further message"
      - "a missing registration entry is reported with a reason, retried indefinitely, and logged once"
    process/io/spiffe-client.test.ts:
      - "the next call reconnects to a restarted agent"
    sidecar-cluster/spire.suite.ts:
      - "while the SPIRE agent is away calls go on and health says so"
      - "without an entry the pod runs, and its folder is empty; with one the files come"
  Unreachable destination:
    sidecar-envoy/answers.test.ts:
      - "of HTTP/1 the connection is closed with the answer, and kept with any other"
      - "of HTTP/2 it takes no more requests"
      - "the same of what the application calls"
    runtime/sidecar/outbound/find.test.ts:
      - "a silent server costs one timeout, however many names are tried"
  Unread log:
    runtime/sidecar/audit/writer.test.ts:
      - "every call is in exactly one line"
    sidecar-envoy/audit.test.ts:
      - "while nobody reads standard output, calls are answered"
  Local proxy:
    sidecar-envoy/explicit.test.ts:
      - "from outside, nothing listens where the proxy is"
      - "where loopback is not the pod’s alone there is no proxy on it"
      - "the proxy is never sent to itself, whatever it is called"
    sidecar-cluster/pod.suite.ts:
      - "nobody outside of the pod uses its proxy"
    runtime/features/injection/containers/explicit-proxy.test.ts:
      - "on the host network there is no outbound proxy, and a warning says so"
  Same rules:
    sidecar-envoy/explicit.test.ts:
      - "a Host beside a URL counts for nothing"
      - "callers get to the application by the inbound port"
    sidecar-envoy/tunnel.test.ts:
      - "plain HTTP in a tunnel is decided like any other call"
      - "what is neither HTTP nor TLS does not get through a tunnel"
    sidecar-cluster/pod.suite.ts:
      - "by the Service every caller is asked for a token"
  Reported mode:
    runtime/features/agent-runtime/decide-pods.test.ts:
      - "mode proxy-sidecar: reports that nothing forces traffic through the proxy"

# Tests that demonstrate a limit or its remedy, by the heading of the limit.
limits:
  A patch reads a Secret:
    policy-cluster/operator-limits.test.ts:
      - "a patch that fails before admission shows a Secret; a create, update or delete that fails does not"
  What a tenant can do with clients:
    identity-cluster/adoption.suite.ts:
      - "a hand-made client is adopted with its secret"
      - "a federated client with the workload’s identity is adopted"
    identity-cluster/registration.suite.ts:
      - "a route to another namespace gets tokens only with the called side’s consent"
  A registrar reads every client secret:
    identity-cluster/adoption.suite.ts:
      - "the registrar’s role reads the secret of any client"
  Calls that need no token:
    sidecar-capture/capture.test.ts:
      - "the mesh's tunnels"
    sidecar-cluster/pod.suite.ts:
      - "a debug container that is the proxy’s user"
  Tokens:
    sidecar-envoy/crowd.test.ts:
      - "an idle connection is closed, with or without a request before; a stream that is silent stays"
    sidecar-envoy/streams.test.ts:
      - "a stream is decided once: it goes on when the same request would be refused by now"
    runtime/sidecar/inbound/decide.test.ts:
      - "any token of the issuer for this audience is accepted, whatever its scope, client and subject"
      - "a sender-constrained token is refused rather than accepted without its proof"
  Outbound traffic:
    sidecar-envoy/outbound.test.ts:
      - "TLS passes untouched and is counted"
      - "a protocol in which the server speaks first passes"
      - "where plain TCP is refused it passes on named ports alone; HTTP is decided and TLS passes on all"
    runtime/sidecar/outbound/decide.test.ts:
      - "a token outside of Authorization is not seen"
      - "no route, the caller's token to a Service"
      - "no token is sent to the pod itself, whatever name is used"
  Encryption:
    sidecar-keycloak/registration.suite.ts:
      - "by HTTPS the role registers"
      - "by HTTPS the proxy checks"
  Agents that run as root:
    sidecar-capture/capture.test.ts:
      - "the proxy outward"
    sidecar-capture/ambient.suite.ts:
      - "the mesh outward: on its way"
    runtime/sidecar/outbound/find.test.ts:
      - "later writes to the files change nothing"
    runtime/features/injection/risks.test.ts:
      - "shared processes"
      - "root"
    policy-cluster/pod-security.test.ts:
      - "an agent with nothing but a name and an image"
  The operator's rights over SPIRE:
    constructs/platform/spire-operands.test.ts:
      - "cluster mode may create and patch the operands, and never delete them"
      - "no rights over SPIRE"
  The operator and dynamic client registration:
    constructs/platform/dynamic-registration.test.ts:
      - "only a registrar of provider oidc lets the operator read the Secrets of its namespace, and none lets it patch one"
    identity-cluster/dynamic-registration.suite.ts:
      - "an initial access token for one client registers one"
      - "tokens go to no other origin than the registrar names, and follow no redirect"
