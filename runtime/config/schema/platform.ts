/**
 * The schema of the whole configuration, and its compiled defaults. The comments on the settings become
 * `docs/reference/settings.md`.
 */

import { Type } from 'typebox';
import {
  authBridgeModes,
  HttpUrl,
  httpUrlPattern,
  identityProviders,
  LoginScopes,
  mtlsModes,
  OpenPostPaths,
  quantityPattern,
  Realm,
  TaskMinutes,
  TrustDomain,
} from '../../api/agent-runtime.ts';
import { oneOf } from '../../api/schema.ts';
import { deepFreeze } from '../../encoding/json.ts';
import { BypassPaths, defaultBypassPaths } from './bypass-paths.ts';
import { NetworkPolicySection, networkPolicyDefaults } from './network-policy.ts';
import { OAuthClientsSection, oauthClientsDefaults } from './oauth-clients.ts';
import { RouteTexts } from './routes.ts';
import { AuditSection, auditDefaults, TraceSection, traceDefaults } from './telemetry.ts';

const pathPart = '[a-z0-9]+((\\.|_{1,2}|-+)[a-z0-9]+)*';
/** Image references are validated here, because an invalid one would keep every pod from starting. */
export const Image = Type.String({
  minLength: 1,
  maxLength: 512,
  pattern: `^(([A-Za-z0-9][A-Za-z0-9.-]*|\\[[0-9A-Fa-f:]+\\])(:[0-9]{1,5})?/)?${pathPart}(/${pathPart})*(:[A-Za-z0-9_][A-Za-z0-9_.-]{0,127})?(@sha(256:[0-9a-f]{64}|512:[0-9a-f]{128}))?$`,
  description:
    'Image reference: host, path in lower-case letters, tag and digest, without blanks, for example registry.example/name:1.',
});
const SecretName = Type.String({
  maxLength: 253,
  pattern: '^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$',
  description: 'Name of a Secret, of lower-case letters, digits, dashes and dots, for example registry-login.',
});
const socketPart = '[A-Za-z0-9_-][A-Za-z0-9._-]*';
/**
 * The folders that must not contain the socket. The socket's folder is mounted into the sidecar, so it must not be a
 * system folder or a folder that is already mounted.
 */
const foldersInUse =
  '(bin|boot|dev|etc|lib|lib32|lib64|proc|root|sbin|sys|usr)/|(var/)?run/(rossoctl/|secrets/|[^/]*$)';
const SocketPath = Type.String({
  // Linux limits a socket path to 107 bytes, and `unix://` adds 7.
  maxLength: 114,
  pattern: `^unix:///(?!${foldersInUse})${socketPart}(/${socketPart}){2,}$`,
  description:
    'Socket of the Workload API: unix:// and an absolute path of letters, digits, dots, dashes and underscores, no part of which begins with a dot, in a folder at least two levels deep and of its own (not below /etc, /usr and the like, not /run/rossoctl), for example unix:///run/spire/agent-sockets/agent.sock.',
});
const Port = Type.Integer({ minimum: 1024, maximum: 65535 });
export const Quantity = Type.String({
  maxLength: 32,
  pattern: quantityPattern,
  description: 'A Kubernetes quantity, for example 50m, 2 or 128Mi.',
});
/** Requests or limits. A quantity that Kubernetes would refuse would keep every pod from starting, so it is refused here. */
export const Quantities = Type.Unsafe<Readonly<Record<string, string>>>({
  type: 'object',
  maxProperties: 16,
  additionalProperties: Quantity,
});
const Resources = Type.Object({
  /** Resource requests of the container. */
  requests: Quantities,
  /** Resource limits of the container. */
  limits: Quantities,
});
const Bound = Type.Object({
  /** The bound for CPU. */
  cpu: Quantity,
  /** The bound for memory. */
  memory: Quantity,
});
/** How an agent authenticates as an OAuth client. */
export const clientAuthMethods = ['client-secret', 'spiffe', 'service-account'] as const;
const Text = (description: string) => Type.String({ minLength: 1, maxLength: 1024, description });

/** A URL that is derived from other settings if empty. */
const DerivedUrl = (example: string, from: string) =>
  Type.String({
    maxLength: 2048,
    pattern: `^(${httpUrlPattern})?$`,
    description: `An http or https URL without user name, query and fragment, for example ${example}; empty: derived from ${from}.`,
  });

/** Effective configuration: every field has a value. Layers are `DeepPartial` of it; unknown keys are refused with their path. */
export const PlatformConfig = Type.Object({
  /** Images of the injected containers. */
  images: Type.Object({
    /** Image of the container `envoy-proxy`. All injected containers use the same image by default. */
    envoyProxy: Image,
    /** Image of the init container `proxy-init`. */
    proxyInit: Image,
    /** Image of the containers `spiffe-helper` and `client-registration`. */
    sidecar: Image,
    /** When the kubelet pulls the images of the injected containers. */
    pullPolicy: oneOf(['Always', 'IfNotPresent', 'Never']),
    /** Names of pull Secrets that are added to each injected pod. They must exist in every namespace with agents. */
    pullSecrets: Type.Array(SecretName, { maxItems: 16 }),
  }),
  /** The injected proxy's ports and user ID, and its policy for traffic that it cannot inspect. */
  proxy: Type.Object({
    /** Port that outbound traffic is redirected to. If the application uses it, the next free port is taken. */
    outboundPort: Port,
    /** Port that inbound traffic is redirected to. If the application uses the port, the next free one is taken. */
    inboundPort: Port,
    /** Envoy's admin interface, on the loopback address. If the application uses the port, the next free one is taken. */
    adminPort: Port,
    /** Port for the kubelet's probes of the proxy. If the application uses the port, the next free one is taken. */
    healthPort: Port,
    /**
     * User ID of the sidecars. Application containers must not use it. If the namespace has a range of user IDs, as on
     * OpenShift, this value is an offset from the start of that range.
     */
    uid: Type.Integer({ minimum: 1, maximum: 2147483647 }),
    /** Policy for outbound connections that are neither TLS nor HTTP, which the proxy cannot inspect. `refuse` closes them, except to `plainTcpPorts`. */
    plainTcp: oneOf(['allow', 'refuse']),
    /** Ports that plain TCP may reach despite `plainTcp: refuse`, such as those of databases. */
    plainTcpPorts: Type.Array(Type.Integer({ minimum: 1, maximum: 65535 }), { maxItems: 32 }),
  }),
  /** Requests and limits of the injected containers. */
  resources: Type.Object({
    /** Resources of the container `envoy-proxy`. */
    envoyProxy: Resources,
    /** Resources of the init container `proxy-init`. */
    proxyInit: Resources,
    /** Resources of the container `spiffe-helper`. */
    spiffeHelper: Resources,
    /** Resources of the container `client-registration`. */
    clientRegistration: Resources,
  }),
  /** The bounds for each request and limit that an AgentRuntime sets in its `sidecarResources`. */
  sidecarResources: Type.Object({
    /** The smallest values that an AgentRuntime may set. */
    min: Bound,
    /**
     * The largest values that an AgentRuntime may set. If you lower a bound later, workloads that exceed it are
     * restarted with the new bound as their value.
     */
    max: Bound,
  }),
  /** How traffic reaches the proxy. */
  authBridge: Type.Object({
    /** How traffic is captured. `proxy-sidecar` has no init container and needs no capability: the application gets `HTTP_PROXY`, but is not forced to use it. */
    mode: oneOf(authBridgeModes),
  }),
  /** Mutual TLS between agents. */
  mtls: Type.Object({
    /** Mutual TLS between agents. `strict` needs SPIFFE. */
    mode: oneOf(mtlsModes),
  }),
  /** The SPIFFE identity of pods, and where they get it. */
  spiffe: Type.Object({
    /** Trust domain of the agents' SPIFFE IDs and of card signers. */
    trustDomain: TrustDomain,
    /**
     * Path of the SPIFFE Workload API socket, in a dedicated folder at least two levels deep. If the folder has no
     * `agent.sock`, the sidecar tries the socket names that SPIRE's Helm chart uses.
     */
    socketPath: SocketPath,
    /**
     * How the socket is mounted. `csi` uses the CSI driver `csi.spiffe.io`, and `hostPath` mounts the socket's folder
     * from the node.
     */
    volume: oneOf(['csi', 'hostPath']),
  }),
  /** The identity provider, and which tokens an agent accepts. */
  identity: Type.Object({
    /**
     * Kind of identity provider. Use `oidc` for any provider other than Keycloak. With `oidc`, `url` is the issuer,
     * `realm` is not used, and you must set `jwksUrl` and `tokenExchange.tokenUrl`.
     */
    provider: oneOf(identityProviders),
    /** Base URL of the identity provider. */
    url: HttpUrl,
    /** The Keycloak realm that contains the agents' OAuth clients. */
    realm: Realm,
    /** The `iss` claim of tokens; derived from `url` and `realm` if empty. Set it if the provider's public URL differs from `url`. */
    issuer: DerivedUrl('https://login.example/realms/agents', 'identity.url and identity.realm'),
    /** URL of the issuer's keys (JWKS); derived from `url` and `realm` if empty. */
    jwksUrl: DerivedUrl('https://keycloak.example/certs', 'identity.url and identity.realm'),
    /** CA certificates (PEM) to trust for HTTPS to the identity provider, in addition to the public ones. */
    ca: Type.String({ maxLength: 65_536, description: 'Concatenated CA certificates in PEM.' }),
    /** Allowed clock skew between the issuer and the pod, in seconds. */
    clockSkewSeconds: Type.Integer({ minimum: 0, maximum: 300 }),
    /**
     * Globs of the paths that can be called without a token. A trailing `/*` matches the whole subtree. The pod's own
     * probes do not need to be listed.
     */
    bypassPaths: BypassPaths,
    /** Exact paths at which anybody may POST without a token, such as the webhook for A2A push notifications. The application must check these requests itself. */
    openPostPaths: OpenPostPaths,
    /** Whether a browser's CORS preflight, which never carries a token, reaches the agent. Allow it for agents that web pages call. */
    corsPreflights: oneOf(['refuse', 'allow']),
    /**
     * Whether the sidecar or the application serves `/.well-known/oauth-protected-resource` (RFC 9728), which tells MCP
     * clients how to log in.
     */
    resourceMetadata: oneOf(['sidecar', 'application']),
    /**
     * OAuth scopes that a 401 response tells MCP clients to request. If the list is empty, the response names the scope
     * that the operator created for the workload, if there is one.
     */
    loginScopes: LoginScopes,
    /**
     * How an agent authenticates to the identity provider: with its client secret, its SPIFFE identity or its
     * ServiceAccount token. The method determines the agent's client ID, which is also the audience of tokens for the
     * agent.
     */
    clientAuth: oneOf(clientAuthMethods),
    /** Token audiences that are accepted on inbound calls. A token needs only one of them. */
    allowedAudiences: Type.Array(Text('Accepted token audience.'), { maxItems: 64 }),
    /**
     * How many minutes after a user's call an agent may keep calling other services for that user, even if the user's
     * token expires. With 0, the agent may do so only until the token expires.
     */
    taskMinutes: TaskMinutes,
    /** Secret with the credentials to register clients. */
    adminCredentialsSecret: Type.String({
      maxLength: 253,
      pattern: '^([a-z0-9]([-a-z0-9.]*[a-z0-9])?)?$',
      description:
        'Name of a Secret, of lower-case letters, digits, dashes and dots, for example keycloak-admin; or empty.',
    }),
  }),
  /** How agents become OAuth clients. */
  clientRegistration: Type.Object({
    /**
     * Whether the operator or the pod registers the client. `sidecar` adds a container that registers it with
     * `identity.adminCredentialsSecret`.
     */
    mode: oneOf(['operator', 'sidecar']),
  }),
  /** The OAuth clients that the operator registers. */
  oauthClients: OAuthClientsSection,
  /** Token exchange for an agent's outbound calls. */
  tokenExchange: Type.Object({
    /** Token endpoint for exchanges; derived from `identity.url` and `identity.realm` if empty. */
    tokenUrl: DerivedUrl('https://keycloak.example/token', 'identity.url and identity.realm'),
    /** Audience requested for calls to cluster Services that carry a caller's token and match no route. */
    audience: Type.String({
      maxLength: 1024,
      description: 'Audience requested when no route matches. If it and scopes are empty, such calls are refused.',
    }),
    /** OAuth scopes to request. */
    scopes: Type.Array(Text('OAuth scope.'), { maxItems: 64 }),
    /**
     * Routes for the agent's outbound calls. The first route whose host matches applies. Each route needs an `audience`
     * or `scopes`, unless its `action` is `passthrough` or `deny`.
     */
    routes: RouteTexts,
  }),
  /** Where proxies send traces, and how they sample them. */
  trace: TraceSection,
  /** The audit log, in which a proxy writes a line for each call that it allows or refuses. */
  audit: AuditSection,
  /**
   * Ingress and egress of verified agents. These settings apply only if the operator creates NetworkPolicies for
   * AgentCards.
   */
  networkPolicy: NetworkPolicySection,
  /** How fast workloads are restarted for a platform change. */
  rollout: Type.Object({
    /** How many workloads are restarted at a time for a platform change. */
    maxConcurrentWorkloads: Type.Integer({ minimum: 1, maximum: 10000 }),
    /** Pause all restarts for platform changes. */
    paused: Type.Boolean(),
    /** After this time an unfinished rollout no longer counts against the concurrency limit. */
    deadlineSeconds: Type.Integer({
      minimum: 10,
      maximum: 86400,
      description: 'After this time an unfinished rollout no longer counts against the concurrency limit.',
    }),
  }),
});
type Settings = Type.Static<typeof PlatformConfig>;
/** Refers to sections from other files by name, since declaration files drop the documentation of inlined types. */
export type PlatformConfig = { [Key in keyof Settings]: Key extends keyof Sections ? Sections[Key] : Settings[Key] };
interface Sections {
  networkPolicy: NetworkPolicySection;
  oauthClients: OAuthClientsSection;
  trace: TraceSection;
  audit: AuditSection;
}

export type DeepPartial<T> = T extends readonly unknown[]
  ? T
  : T extends object
    ? { readonly [K in keyof T]?: DeepPartial<T[K]> }
    : T;

/** What one layer explicitly sets. */
export type PartialConfig = DeepPartial<PlatformConfig>;

/** The default image of all injected containers, with the sidecar, Envoy and iptables: `npm run image -- --image sidecar`. */
const sidecarImage = 'ghcr.io/rossoctl/rossoctl-sidecar:0.1.0';

/**
 * The values that apply when no layer sets them. They are not part of `configHash`, so a release that changes a default
 * restarts no pods.
 */
export const compiledDefaults: PlatformConfig = deepFreeze<PlatformConfig>({
  images: {
    envoyProxy: sidecarImage,
    proxyInit: sidecarImage,
    sidecar: sidecarImage,
    pullPolicy: 'IfNotPresent',
    pullSecrets: [],
  },
  proxy: {
    outboundPort: 15123,
    inboundPort: 15124,
    adminPort: 9901,
    healthPort: 15125,
    uid: 1337,
    plainTcp: 'allow',
    plainTcpPorts: [],
  },
  resources: {
    envoyProxy: { requests: { cpu: '50m', memory: '128Mi' }, limits: { memory: '512Mi' } },
    proxyInit: { requests: { cpu: '10m', memory: '16Mi' }, limits: { memory: '64Mi' } },
    spiffeHelper: { requests: { cpu: '10m', memory: '64Mi' }, limits: { memory: '128Mi' } },
    clientRegistration: { requests: { cpu: '10m', memory: '64Mi' }, limits: { memory: '128Mi' } },
  },
  sidecarResources: { min: { cpu: '10m', memory: '64Mi' }, max: { cpu: '2', memory: '2Gi' } },
  authBridge: { mode: 'envoy-sidecar' },
  mtls: { mode: 'permissive' },
  spiffe: { trustDomain: 'cluster.local', socketPath: 'unix:///run/spire/agent-sockets/agent.sock', volume: 'csi' },
  identity: {
    provider: 'keycloak',
    url: 'http://keycloak.rossoctl-system.svc:8080',
    realm: 'default',
    issuer: '',
    jwksUrl: '',
    ca: '',
    clockSkewSeconds: 30,
    bypassPaths: [...defaultBypassPaths],
    openPostPaths: [],
    corsPreflights: 'refuse',
    resourceMetadata: 'sidecar',
    loginScopes: [],
    clientAuth: 'client-secret',
    allowedAudiences: [],
    taskMinutes: 0,
    adminCredentialsSecret: '',
  },
  clientRegistration: { mode: 'operator' },
  oauthClients: oauthClientsDefaults,
  tokenExchange: { tokenUrl: '', audience: 'downstream-service', scopes: [], routes: [] },
  trace: traceDefaults,
  audit: auditDefaults,
  networkPolicy: networkPolicyDefaults,
  rollout: { maxConcurrentWorkloads: 10, paused: false, deadlineSeconds: 600 },
});

/** The settings and sections that only the platform's layers may set. They are rejected in namespace defaults. */
export const platformOnly = [
  'images',
  'proxy.uid',
  'proxy.outboundPort',
  'proxy.inboundPort',
  'proxy.adminPort',
  'proxy.healthPort',
  'spiffe.socketPath',
  'networkPolicy.scrapers',
  'networkPolicy.dns',
  'oauthClients.registrars',
  'oauthClients.await',
  'trace.maxSpansPerSecond',
  'audit',
  'sidecarResources',
  'rollout',
] as const;

/** The sections that do not affect the contents of a pod, and are therefore left out of the hashes. */
export const sectionsNotAffectingPods = ['rollout', 'networkPolicy', 'oauthClients', 'sidecarResources'] as const;
