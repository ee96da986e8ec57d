/**
 * Defines the AgentRuntime resource: its schema, its TypeScript types, and the names and columns of its CRD. The
 * platform's settings reuse several of these field schemas.
 */

import { Type } from 'typebox';
import type { KubeObject } from '../engine/types.ts';
import { Conditions, oneOf, stringMap } from './schema.ts';
import { TargetRef } from './target-ref.ts';

export const agentTypes = ['agent', 'tool'] as const;
export const authBridgeModes = ['envoy-sidecar', 'proxy-sidecar'] as const;
export const phases = ['Pending', 'Active', 'Error'] as const;
export const mtlsModes = ['disabled', 'permissive', 'strict'] as const;

/** The name of a SPIFFE trust domain, as section 2.1 of the SPIFFE ID specification defines it. */
export const trustDomainPattern = '^[a-z0-9]([-a-z0-9._]*[a-z0-9])?$';
export const TrustDomain = Type.String({
  minLength: 1,
  maxLength: 255,
  pattern: trustDomainPattern,
  description:
    'SPIFFE trust domain without spiffe://, of lower-case letters, digits, dots, dashes and underscores, for example prod.example.',
});
/** A host name, an IPv4 address, or an IPv6 address in brackets, with or without a port from 1 to 65535. */
const authority =
  '(\\[[0-9A-Fa-f:.]+\\]|[^\\s/?#@:\\[\\]]+)(:([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5]))?';
const path = '(/[^\\s?#]*)?';
/** An http or https URL without user information, query or fragment, so that it cannot hold a secret. */
export const httpUrlPattern = `https?://${authority}${path}`;
export const HttpUrl = Type.String({
  minLength: 1,
  maxLength: 2048,
  pattern: `^${httpUrlPattern}$`,
  description: 'An http or https URL without user name, query and fragment, for example https://keycloak.example:8443.',
});
export const identityProviders = ['keycloak', 'oidc'] as const;
const Provider = oneOf(identityProviders, {
  description:
    'The kind of identity provider: keycloak, or oidc for any other OpenID Connect provider. With oidc, url is the issuer.',
});
export const Endpoint = Type.String({
  minLength: 1,
  maxLength: 2048,
  pattern: `^(https?://)?${authority}${path}$`,
  description:
    'Address of an OpenTelemetry collector, host:port or an http or https URL, for example otel-collector.observability:4317.',
});
/** The name of a Keycloak realm. It becomes one segment of a URL path. */
export const Realm = Type.String({
  minLength: 1,
  maxLength: 255,
  pattern: '^[^/?#\\s]+$',
  description: 'Keycloak realm, without blanks, slashes, question marks and number signs, for example agents.',
});

/** One OAuth scope (RFC 6749, section 3.3): printable ASCII without blanks, double quotes and backslashes. */
export const scopePattern = '^[\\x21\\x23-\\x5b\\x5d-\\x7e]+$';

export const LoginScopes = Type.Array(
  Type.String({
    maxLength: 255,
    pattern: scopePattern,
    description:
      'One OAuth scope, of printable ASCII without blanks, double quotes and backslashes, for example notes.use.',
  }),
  {
    maxItems: 8,
    description:
      'The OAuth scopes that a 401 response tells MCP clients to request. If the list is empty, the response names the scope that the operator created for the workload, if there is one.',
  },
);

/**
 * The pattern allows only paths that every server interprets in the same way: no empty segments, dot segments, escapes
 * or parameters.
 */
export const OpenPostPaths = Type.Array(
  Type.String({
    maxLength: 256,
    pattern: '^(/[A-Za-z0-9_~:@+-][A-Za-z0-9._~:@+-]*)+/?$',
    description:
      'An exact path other than /, without wildcards, a query, escapes or segments that begin with a dot, for example /hooks/tasks.',
  }),
  {
    maxItems: 16,
    description:
      'Exact paths at which anybody may POST without a token, such as the webhook for A2A push notifications. The application must check these requests itself.',
  },
);

export const Callers = Type.Array(
  Type.String({
    maxLength: 317,
    pattern: '^(\\.|[-a-z0-9*]{1,63})/[-a-z0-9.*]{1,253}$',
    description:
      'NAMESPACE/WORKLOAD, in which * stands for any characters and the namespace . for the workload’s own, for example team2/planner.',
  }),
  {
    maxItems: 64,
    description:
      'The workloads that may get tokens for this workload, as glob patterns NAMESPACE/WORKLOAD. A dot as the namespace means this workload’s own namespace. An empty list allows no workload.',
  },
);

export const maxTaskMinutes = 1_440;
export const TaskMinutes = Type.Integer({
  minimum: 0,
  maximum: maxTaskMinutes,
  description:
    'How many minutes after a call the workload may keep calling others on behalf of that user, even if the user’s token expires. With 0, the default, it may do so only until the token expires.',
});

export const Sampling = Type.Object(
  {
    type: Type.Optional(
      oneOf(['probabilistic', 'always', 'never'], {
        description: 'How traces are sampled: always, never, or probabilistic, at the given rate.',
      }),
    ),
    rate: Type.Optional(
      Type.Number({
        minimum: 0,
        maximum: 1,
        description: 'The share of traces to keep, from 0 to 1. It applies only to the type probabilistic.',
      }),
    ),
  },
  { description: 'Which traces are kept.' },
);

const Keycloak = Type.Object(
  {
    url: Type.Optional(HttpUrl),
    realm: Type.Optional(Realm),
    adminCredentialsSecret: Type.Optional(
      Type.String({
        minLength: 1,
        maxLength: 253,
        pattern: '^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$',
        description:
          'Secret with the admin credentials, of lower-case letters, digits, dashes and dots, for example keycloak-admin.',
      }),
    ),
  },
  { description: 'The Keycloak server at which clients are registered.' },
);

const Identity = Type.Object(
  {
    spiffe: Type.Optional(
      Type.Object(
        { trustDomain: Type.Optional(TrustDomain) },
        { description: 'The SPIFFE identity of the workload, for which its SVIDs are issued.' },
      ),
    ),
    allowedAudiences: Type.Optional(
      Type.Array(Type.String({ minLength: 1, maxLength: 1024 }), {
        maxItems: 64,
        description: 'The token audiences that are accepted on inbound calls. A token needs any one of them.',
      }),
    ),
    callers: Type.Optional(Callers),
    taskMinutes: Type.Optional(TaskMinutes),
    toolLogin: Type.Optional(
      Type.Boolean({
        description:
          'Whether people may log in to this tool, for example from an editor. Every user of the realm can then call it, regardless of the field callers.',
      }),
    ),
    loginScopes: Type.Optional(LoginScopes),
    openPostPaths: Type.Optional(OpenPostPaths),
    clientRegistration: Type.Optional(
      Type.Object(
        {
          provider: Type.Optional(Provider),
          keycloak: Type.Optional(Keycloak),
        },
        { description: 'Where the workload is registered as an OAuth client.' },
      ),
    ),
  },
  { description: 'The identity of the workload, and which callers it accepts.' },
);

export const quantityPattern = '^[0-9]+(\\.[0-9]+)?([munkMGTPE]|[KMGTPE]i|[eE][-+]?[0-9]+)?$';

const quantity = (description: string) =>
  Type.Optional(Type.String({ maxLength: 32, pattern: quantityPattern, description }));
const amounts = (description: string) =>
  Type.Optional(
    Type.Object(
      {
        cpu: quantity('CPU as a Kubernetes quantity in a string, for example 200m.'),
        memory: quantity('Memory as a Kubernetes quantity in a string, for example 256Mi.'),
      },
      { description },
    ),
  );

const SidecarResources = Type.Object(
  {
    requests: amounts(
      'The resources that the scheduler reserves for the container. If an inherited limit is lower, it is raised to match.',
    ),
    limits: amounts(
      'The maximum resources that the container may use. If an inherited request is higher, it is lowered to match.',
    ),
  },
  {
    description:
      'Resources of the container envoy-proxy, within the bounds of the platform’s setting sidecarResources. Changing them restarts the workload’s pods.',
  },
);

/** No field has a schema default, because that would always override the namespace's setting. */
export const AgentRuntimeSpec = Type.Object(
  {
    type: oneOf(agentTypes, {
      description:
        'Type of the workload, agent or tool. Required. Tools are injected only if the feature gate injectTools is on.',
    }),
    targetRef: TargetRef,
    authBridgeMode: Type.Optional(
      oneOf(authBridgeModes, {
        description:
          'How traffic reaches the sidecar. envoy-sidecar redirects it with iptables. proxy-sidecar acts as an explicit proxy and does not need NET_ADMIN.',
      }),
    ),
    mtlsMode: Type.Optional(oneOf(mtlsModes, { description: 'Mutual TLS between agents; strict requires SPIFFE.' })),
    skills: Type.Optional(
      Type.Array(Type.String({ minLength: 1, maxLength: 256 }), {
        maxItems: 256,
        'x-kubernetes-list-type': 'set',
        description: 'Skills the workload offers.',
      }),
    ),
    identity: Type.Optional(Identity),
    sidecarResources: Type.Optional(SidecarResources),
    trace: Type.Optional(
      Type.Object(
        {
          endpoint: Type.Optional(Endpoint),
          protocol: Type.Optional(oneOf(['grpc', 'http'], { description: 'Protocol of the collector (OTLP).' })),
          sampling: Type.Optional(Sampling),
        },
        { description: 'Where the proxy sends traces, and how it samples them.' },
      ),
    ),
  },
  {
    description:
      'The workload to enrol, and its overrides of platform settings. Unset fields take the namespace default, then the platform’s.',
  },
);

export type AgentRuntimeSpec = Type.Static<typeof AgentRuntimeSpec>;

export const AgentRuntimeStatus = Type.Object(
  {
    phase: Type.Optional(
      oneOf(phases, {
        description:
          'Pending means that the operator is waiting for the target or its rollout. Active means that the workload is configured. Error means that you must fix something.',
      }),
    ),
    message: Type.Optional(Type.String({ maxLength: 32768, description: 'The current state and the next step.' })),
    observedGeneration: Type.Optional(
      Type.Integer({ format: 'int64', minimum: 0, description: 'Generation of the spec that this status describes.' }),
    ),
    conditions: Type.Optional(Conditions),
    configuredPods: Type.Optional(
      Type.Integer({
        format: 'int32',
        minimum: 0,
        description: 'The number of running pods of the target that have the injected containers.',
      }),
    ),
    linkedSkills: Type.Optional(
      Type.Array(Type.String({ maxLength: 256 }), {
        maxItems: 256,
        description: 'Skills declared in the spec and on the workload.',
      }),
    ),
    configHash: Type.Optional(
      Type.String({ maxLength: 64, description: 'Hash of the configuration that was written on the pod template.' }),
    ),
    layersHash: Type.Optional(
      Type.String({
        maxLength: 64,
        description: 'Hash of the configuration layers when they were last compared with the pods.',
      }),
    ),
    podSettings: Type.Optional(
      stringMap({
        maxProperties: 64,
        maxLength: 256,
        description:
          'The settings that a new pod would have had when layersHash was recorded, without the release’s defaults. Pods are restarted when both fields change. Neither is updated for a change that running pods applied without a restart.',
      }),
    ),
    target: Type.Optional(
      Type.Object(
        {
          apiVersion: Type.String({ maxLength: 317, description: 'API version of the workload.' }),
          kind: Type.String({ maxLength: 63, description: 'Kind of the workload.' }),
          name: Type.String({ maxLength: 253, description: 'Name of the workload.' }),
          uid: Type.String({ maxLength: 128, description: 'Unique id of the workload.' }),
        },
        { description: 'The currently enrolled workload. It is released when targetRef changes.' },
      ),
    ),
    identity: Type.Optional(
      Type.Object(
        {
          spiffeEnabled: Type.Optional(Type.Boolean({ description: 'Whether new pods are given a SPIFFE identity.' })),
          spiffeId: Type.Optional(Type.String({ maxLength: 2048, description: 'SPIFFE ID of the pods.' })),
          idpRegistered: Type.Optional(
            Type.Boolean({ description: 'Whether the workload is registered at the identity provider.' }),
          ),
          clientId: Type.Optional(
            Type.String({ maxLength: 2048, description: 'Client ID of the workload at the identity provider.' }),
          ),
          loginScope: Type.Optional(
            Type.String({
              maxLength: 255,
              description:
                'The OAuth scope that the clients in the registrar’s userClients and loginClients request to get a token for this workload.',
            }),
          ),
          clientFor: Type.Optional(
            Type.String({
              maxLength: 64,
              description:
                'Hash of the realm, the authentication method and the identity for which that client was registered.',
            }),
          ),
        },
        { description: 'The identity of the pods, as far as it is known.' },
      ),
    ),
  },
  { description: 'Observed state of the enrolment. Only the operator writes it.' },
);
export type AgentRuntimeStatus = Type.Static<typeof AgentRuntimeStatus>;

export interface AgentRuntime extends KubeObject {
  readonly spec: AgentRuntimeSpec;
  readonly status?: AgentRuntimeStatus;
}

export const agentRuntimeCrd = {
  plural: 'agentruntimes',
  singular: 'agentruntime',
  shortNames: ['art', 'agentrt'],
  categories: ['rossoctl'],
  columns: [
    { name: 'Type', type: 'string', jsonPath: '.spec.type' },
    { name: 'Target', type: 'string', jsonPath: '.spec.targetRef.name' },
    { name: 'Phase', type: 'string', jsonPath: '.status.phase' },
    { name: 'Ready', type: 'string', jsonPath: '.status.conditions[?(@.type=="Ready")].status' },
    { name: 'Pods', type: 'integer', jsonPath: '.status.configuredPods' },
    { name: 'Age', type: 'date', jsonPath: '.metadata.creationTimestamp' },
    // Append new columns, because scripts rely on their positions.
    { name: 'Healthy', type: 'string', jsonPath: '.status.conditions[?(@.type=="Healthy")].status' },
    { name: 'Reason', type: 'string', jsonPath: '.status.conditions[?(@.type=="Healthy")].reason' },
  ],
  /** Field selectors on custom resources need Kubernetes 1.31 or later. */
  selectableFields: ['.spec.targetRef.name'],
} as const;
