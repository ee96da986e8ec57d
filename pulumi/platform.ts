/** The Pulumi component `Platform`, which deploys the cdk8s construct `AgentPlatform` and the namespaces for agents. */

import { type ComponentResourceOptions, getStack, type Output } from '@pulumi/pulumi';
import { Type } from 'typebox';
import type { AgentNamespaceProps, AgentPlatformProps } from '../constructs/index.ts';
import { configWithSidecar } from '../constructs/platform/images.ts';
import { defined, propViolations } from '../constructs/props/refusal.ts';
import type { Violation } from '../runtime/config/violation.ts';
import { buildApp } from '../stacks/app.ts';
import { injectedImageViolations, pinningProblem } from '../stacks/image-pinning.ts';
import type { Treatment } from '../stacks/kubernetes-objects.ts';
import { type PlatformFacts, platformFacts } from '../stacks/platform-facts.ts';
import { settingsViolations } from '../stacks/settings-rules.ts';
import { PlatformSettings } from '../stacks/settings-schema.ts';
import { AppComponent, invalid, named, splitArgs } from './component.ts';
import { type InputsOf, resolved } from './inputs.ts';
import { builtImages, type ImagesArgs, ImagesSchema, plannedImages } from './platform-images.ts';
import { type IPlatform, links, platformOfStack } from './platform-link.ts';
import { kubernetesType } from './provider.ts';
import { marked } from './synthesis.ts';

/** The settings of a platform: the props of `AgentPlatform`, and its namespaces as in a stack's file. */
export interface PlatformProps extends Omit<AgentPlatformProps, 'image' | 'images' | 'watch'> {
  /**
   * Where to push or load the operator's and the sidecar's images, which the update builds. Alternatively, references
   * to two existing images.
   * @default the images in `image` and `config.images`
   */
  readonly images?: ImagesArgs;
  /**
   * Image of the operator.
   * @default the operator's image from `images`
   */
  readonly image?: string;
  /**
   * Namespaces for agents. With `mode: 'namespaced'`, only these are watched.
   * @default none
   */
  readonly namespaces?: readonly AgentNamespaceProps[];
  /**
   * Whether the operator watches the whole cluster, or only `namespaces`.
   * @default 'cluster'
   */
  readonly mode?: 'cluster' | 'namespaced';
  /**
   * Reject images that are not pinned by digest, including the agents' images.
   * @default false
   */
  readonly requireImageDigest?: boolean;
}

/** Arguments of `Platform`. */
export interface PlatformArgs extends InputsOf<PlatformProps>, Treatment {}

/**
 * The platform. It registers each object of `AgentPlatform` and of its namespaces as a separate Pulumi resource. With
 * `images.registry` or `images.load`, it first builds the missing images. A preview does not push or load them.
 */
export class Platform extends AppComponent implements IPlatform {
  /** The `iss` claim of the tokens that agents accept. */
  readonly issuer: Output<string>;
  /** The identity provider's token endpoint, as pods reach it. */
  readonly tokenUrl: Output<string>;
  /**
   * The platform's settings that agent stacks depend on. Export this as `platform`, so that `Platform.fromStack` finds
   * it.
   */
  readonly facts: Output<PlatformFacts>;

  /**
   * References the platform that another stack deploys. Name the stack as `STACK` (in this project), `PROJECT/STACK` or
   * `ORGANIZATION/PROJECT/STACK`.
   */
  static fromStack(stack: string): IPlatform {
    return platformOfStack(stack);
  }

  constructor(name: string, args: PlatformArgs, opts: ComponentResourceOptions = {}) {
    const { treatment, props } = splitArgs(args);
    const subject = { kind: 'Platform', name } as const;
    super({ ...subject, treatment, props, check: platformApp }, opts);
    const images = builtImages(props.images, this, (error) => named(subject, error));
    const synthesis = resolved({ ...props, images }).then((values) => this.synthesized(values, platformApp));
    const outputOf = this.deploy(synthesis.then((each) => ({ synthesis: each, hasKeycloak: false })));
    this.issuer = outputOf('issuer');
    this.tokenUrl = outputOf('tokenUrl');
    this.facts = outputOf('facts');
    const facts = synthesis.then(({ outputs, outputMarks: { unknown } }) => {
      // The facts need not be marked secret for agents. Agents read only facts that are names or that appear in no
      // object.
      return (marked(outputs, { unknown, secret: [] }) as { readonly facts: PlatformFacts }).facts;
    });
    links.set(this, { facts, deployed: { resource: this, provider: this.getProvider(kubernetesType) } });
    this.registerOutputs({ issuer: this.issuer, tokenUrl: this.tokenUrl });
  }
}

const Schema = Type.Object({ ...PlatformSettings.properties, images: Type.Optional(ImagesSchema) });

function platformApp(given: PlatformProps) {
  const malformed = propViolations(Schema, given);
  if (malformed.length > 0) throw invalid(malformed);
  const { images, ...props } = defined(given) as PlatformProps;
  const { operator, sidecar } = plannedImages(images);
  const config = sidecar === undefined ? props.config : configWithSidecar(props.config ?? {}, sidecar);
  const image = props.image ?? operator;
  if (image === undefined) throw invalid([noImage]);
  const platform = { ...props, image, ...(config && { config }) } as PlatformSettings & { readonly image: string };
  const violations = [...settingsViolations(platform), ...pinningViolations(platform)];
  if (violations.length > 0) throw invalid(violations);
  const environment = getStack();
  const facts = platformFacts(environment, platform);
  const app = buildApp({ environment, where: `stack ${environment}`, platform });
  return { app, outputs: { issuer: facts.issuer, tokenUrl: facts.tokenUrl, facts } };
}

const noImage: Violation = {
  path: 'images',
  message: "is missing; set images: { registry: 'registry.example/team' } to build and push them, or set image",
};

function pinningViolations({ requireImageDigest, image, config = {} }: PlatformSettings): readonly Violation[] {
  if (requireImageDigest !== true) return [];
  const message = pinningProblem(image, 'requireImageDigest');
  const ofOperator = message === undefined ? [] : [{ path: 'image', message }];
  return [...ofOperator, ...injectedImageViolations(config, 'requireImageDigest')];
}
