/**
 * The schemas of the props of `AgentPlatform`. They are also used to validate the platform settings in a stack file.
 */

import { type TSchema, Type } from 'typebox';
import { HttpUrl } from '../runtime/api/agent-runtime.ts';
import { oneOf } from '../runtime/api/schema.ts';
import { Image } from '../runtime/config/schema/platform.ts';
import type { Violation } from '../runtime/config/violation.ts';
import type { AgentPlatformProps } from './agent-platform-props.ts';
import { KeycloakSchema } from './keycloak/props.ts';
import { MonitoringSchema } from './monitoring/monitoring.ts';
import { Fleet } from './platform/fleet.ts';
import { PlatformImagesSchema } from './platform/images.ts';
import { installSchemas } from './platform/installs.ts';
import { LeaderElection } from './platform/leader-election.ts';
import { networkSchemas, networkViolations } from './platform/network.ts';
import { OAuthClients } from './platform/oauth-clients.ts';
import { linuxNodes } from './platform/operator-pod.ts';
import { ProxyInitSccSchema } from './platform/proxy-init-scc.ts';
import { verificationSchemas } from './platform/verification.ts';
import { ImagePullPolicy, NamespaceName, ObjectName } from './props/prop-schemas.ts';
import { Resources } from './props/resource-quantities.ts';
import { schedulingSchemas, schedulingViolations } from './props/scheduling.ts';

const optional = Type.Optional;

/** All props except `watch`, `config` and `featureGates`, which are validated separately. */
export const platformPropSchemas = {
  image: Image,
  images: optional(PlatformImagesSchema),
  keycloak: optional(KeycloakSchema),
  imagePullPolicy: optional(ImagePullPolicy),
  imagePullSecrets: optional(Type.Array(ObjectName, { maxItems: 16 })),
  namespace: optional(NamespaceName),
  createNamespace: optional(Type.Boolean()),
  serviceAccountName: optional(ObjectName),
  deploymentName: optional(ObjectName),
  requireNamespaceLabel: optional(Type.Boolean()),
  istioAmbient: optional(Type.Boolean()),
  certificates: optional(oneOf(['self-managed', 'cert-manager'])),
  replicas: optional(Type.Integer({ minimum: 1, maximum: 100 })),
  resources: optional(Resources),
  priorityClassName: optional(ObjectName),
  ...schedulingSchemas,
  ...networkSchemas,
  logLevel: optional(oneOf(['debug', 'info', 'warn', 'error'])),
  apiRequests: optional(
    Type.Object({
      qps: optional(Type.Number({ minimum: 1, maximum: 10000 })),
      burst: optional(Type.Number({ minimum: 1, maximum: 10000 })),
      flowSchema: optional(Type.Boolean()),
    }),
  ),
  leaderElection: optional(LeaderElection),
  monitoring: optional(MonitoringSchema),
  oauthClients: optional(OAuthClients),
  proxyInitScc: optional(ProxyInitSccSchema),
  spireOperands: optional(Type.Unsafe<'auto' | false>({ enum: ['auto', false] })),
  spireJwtIssuer: optional(HttpUrl),
  fleet: optional(Fleet),
  ...installSchemas,
  ...verificationSchemas,
} as const satisfies Readonly<Record<keyof Omit<AgentPlatformProps, 'watch' | 'config' | 'featureGates'>, TSchema>>;

/** The schema of all props. It only checks that `watch`, `config` and `featureGates` are objects. */
export const AgentPlatformSchema = Type.Object({
  ...platformPropSchemas,
  watch: optional(Type.Unsafe<unknown>({ type: 'object' })),
  config: optional(Type.Unsafe<unknown>({ type: 'object' })),
  featureGates: optional(Type.Unsafe<unknown>({ type: 'object' })),
});

/** The schema to use when `images` is set, which makes `image` optional. */
export const AgentPlatformImagesSchema = Type.Object({ ...AgentPlatformSchema.properties, image: optional(Image) });

/** Validates the scheduling and the ports of the operator's pods. The props must already match the schema. */
export function operatorPodViolations(props: Omit<Partial<AgentPlatformProps>, 'image'>): readonly Violation[] {
  const otherSystem = Object.entries(linuxNodes)
    .filter(([key, value]) => (props.nodeSelector?.[key] ?? value) !== value)
    .map(([key]) => ({ path: `nodeSelector.${key}`, message: 'the operator runs on Linux only; leave it out' }));
  return [...schedulingViolations(props), ...otherSystem, ...networkViolations(props)];
}
