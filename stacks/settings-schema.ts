/** The schemas of an environment's settings: the sections below `config` of `Pulumi.<environment>.yaml`. */

import { Type } from 'typebox';
import { platformPropSchemas } from '../constructs/agent-platform-schema.ts';
import { AgentPropsSchema } from '../constructs/agent-schema.ts';
import type { AgentProps, NamespaceConfig } from '../constructs/index.ts';
import { NamespaceName } from '../constructs/props/prop-schemas.ts';
import { type ImageSettings, ImageSettingsSchema } from '../images/settings.ts';
import { oneOf } from '../runtime/api/schema.ts';
import { FeatureGates } from '../runtime/config/schema/feature-gates.ts';
import { Image, type PartialConfig, PlatformConfig } from '../runtime/config/schema/platform.ts';
import { durationPattern } from '../runtime/encoding/duration.ts';

const optional = Type.Optional;

/** One namespace for agents. */
const NamespaceSettings = Type.Object({
  name: NamespaceName,
  create: optional(Type.Boolean({ description: 'Make the Namespace object; default true.' })),
  defaults: optional(Type.Unsafe<NamespaceConfig>(PlatformConfig)),
  fleetViewer: optional(
    Type.Boolean({
      description: 'Make the team’s account for the fleet page; default: as `create`, but false with `fleet: false`.',
    }),
  ),
});

/** Where the images that a stack builds are sent. */
const destination = (description: string) =>
  optional(Type.Unsafe<ImageSettings>({ ...ImageSettingsSchema, description }));

/** Props of the platform that an environment may set, and its namespaces. Absent: the construct's default. */
export const PlatformSettings = Type.Object({
  ...platformPropSchemas,
  image: optional(Image),
  images: destination('Build the operator, the sidecar and the agents that have `build`, and send them here.'),
  requireImageDigest: optional(
    Type.Boolean({
      description:
        'Refuse images that are not pinned by digest: the operator’s, those in `config.images` and those of the agents; default false.',
    }),
  ),
  mode: optional(
    oneOf(['cluster', 'namespaced'], {
      description: 'namespaced: the operator sees only `namespaces`; default cluster.',
    }),
  ),
  namespaces: optional(
    Type.Array(NamespaceSettings, {
      maxItems: 256,
      description: 'Namespaces for agents. With `mode: namespaced`, only these are watched.',
    }),
  ),
  config: optional(Type.Unsafe<PartialConfig>(PlatformConfig)),
  featureGates: optional(Type.Unsafe<Partial<FeatureGates>>(FeatureGates)),
});

/** The props of an agent or tool, without the name and namespace, which follow from its position in the file. */
const { name: _name, namespace: _namespace, ...agentPropSchemas } = AgentPropsSchema.properties;
type AgentSettings = Omit<AgentProps, 'name' | 'namespace' | 'image'> & {
  readonly image?: string;
  readonly build?: string;
};
const build = Type.String({
  minLength: 1,
  maxLength: 4096,
  description:
    'A Node program to build the image from, instead of `image`: a file or a folder, relative to Pulumi.yaml.',
});
const byName = (description: string) =>
  optional(
    Type.Unsafe<Readonly<Record<string, AgentSettings>>>({
      type: 'object',
      maxProperties: 10_000,
      description,
      additionalProperties: Type.Object({ ...agentPropSchemas, build: optional(build) }),
    }),
  );

/** A team's layer: `config: rossoctl:agents`. */
export const AgentsSettings = Type.Object({
  platform: Type.String({
    minLength: 1,
    maxLength: 512,
    pattern: '^[A-Za-z0-9][-A-Za-z0-9_.]*(/[A-Za-z0-9][-A-Za-z0-9_.]*){0,2}$',
    description:
      'Environment of the platform that these agents run on, for example dev. For Pulumi, the name of its stack. Leave it out if this stack has `rossoctl:platform` too.',
  }),
  namespace: Type.String({
    ...NamespaceName,
    description: 'Namespace of all agents and tools. It must already exist.',
  }),
  images: destination('Where the images of agents with `build` are sent, in a stack without `rossoctl:platform`.'),
  agents: byName('Agents: name → props of `Agent`. In place of `image`, `build` may name a Node program to build.'),
  tools: byName('Tools: name → props of `Tool`, likewise.'),
});
export type AgentsSettings = Type.Static<typeof AgentsSettings>;

/** How Pulumi connects to the cluster and treats existing objects: `config: rossoctl:cluster`. */
export const ClusterSettings = Type.Object({
  context: optional(
    Type.String({
      minLength: 1,
      maxLength: 253,
      description: 'Context of the kubeconfig; default: its current one.',
    }),
  ),
  kubeconfig: optional(
    Type.String({
      minLength: 1,
      maxLength: 4096,
      description: 'Path of the kubeconfig; default: KUBECONFIG, else ~/.kube/config.',
    }),
  ),
  identifier: optional(
    Type.String({
      minLength: 1,
      maxLength: 253,
      description:
        'Name of the cluster. While it is unchanged, a different kubeconfig replaces no resource. Change it together with `context` to move the stack to another cluster. Default: the stack’s first name.',
    }),
  ),
  providerVersion: optional(
    Type.String({
      pattern: '^\\d+\\.\\d+\\.\\d+(-[0-9A-Za-z.-]+)?$',
      maxLength: 64,
      description:
        'Release of the Kubernetes provider, for example 4.34.2; default: that of the installed @pulumi/kubernetes.',
    }),
  ),
  adopt: optional(Type.Boolean({ description: 'Take over objects that exist already; default false.' })),
  await: optional(
    Type.Boolean({
      description: 'Wait until workloads run, webhooks can be called and AgentRuntimes are Ready; default true.',
    }),
  ),
  timeout: optional(
    Type.String({
      maxLength: 64,
      pattern: durationPattern,
      description:
        'How long to wait for a workload that is still starting, as a duration, for example 15m; default 10m.',
    }),
  ),
});
export type ClusterSettings = Type.Static<typeof ClusterSettings>;
export type PlatformSettings = Type.Static<typeof PlatformSettings>;
