/** The Pulumi components `Agent` and `Tool`. */

import type { ComponentResourceOptions, Input, Output } from '@pulumi/pulumi';
import { App, Chart } from 'cdk8s';
import { Type } from 'typebox';
import { ExternalPlatform } from '../constructs/external-platform.ts';
import * as constructs from '../constructs/index.ts';
import { NamespaceName } from '../constructs/props/prop-schemas.ts';
import { propViolations } from '../constructs/props/refusal.ts';
import type { Violation } from '../runtime/config/violation.ts';
import type { Treatment } from '../stacks/kubernetes-objects.ts';
import { agentsViolations, externalPlatformProps, type PlatformFacts } from '../stacks/platform-facts.ts';
import { AppComponent, invalid, named, splitArgs } from './component.ts';
import { type InputsOf, isPlain, resolved, type WithInputs } from './inputs.ts';
import { type IPlatform, links } from './platform-link.ts';
import {
  addSecret,
  exposedSecrets,
  rollWithSecret,
  secretEnvViolations,
  secretReferences,
  withSecretsMoved,
} from './secret-env.ts';

/**
 * Arguments of `Agent` and `Tool`. They include the props of the cdk8s constructs, each of which may be a Pulumi input.
 */
export interface AgentArgs extends InputsOf<Omit<constructs.AgentProps, 'namespace' | 'env'>>, Treatment {
  /**
   * The platform that the workload runs on. If this program deploys the platform, the agent waits for it and uses its
   * provider.
   */
  readonly platform: IPlatform;
  /** Namespace of all objects. It must exist, for example because the platform lists it. */
  readonly namespace: Input<string>;
  /**
   * Environment variables. Each value is a string, or a key of a Secret or ConfigMap. A Pulumi secret is moved to
   * `secretEnv`.
   * @default none
   */
  readonly env?: WithInputs<Readonly<Record<string, constructs.EnvValue | undefined>>>;
  /**
   * Environment variables that are kept in the Secret `NAME-secret-env`. A change replaces the pods.
   * @default none
   */
  readonly secretEnv?: WithInputs<Readonly<Record<string, string | undefined>>>;
}

type Kind = 'Agent' | 'Tool';

interface PlainArgs extends constructs.AgentProps {
  readonly namespace: string;
  readonly secretEnv?: Readonly<Record<string, string>>;
  /** Absent during the constructor's early validation, which does not wait for the platform. */
  readonly platform?: PlatformFacts;
}

/** What `Agent` and `Tool` have in common. */
abstract class WorkloadComponent extends AppComponent {
  /** The URL at which other pods call the workload. During an update, it resolves once a call would succeed. */
  readonly url: Output<string>;
  /** The workload's OAuth client ID, which is also the audience of tokens for the workload. */
  readonly clientId: Output<string>;

  protected constructor(kind: Kind, name: string, args: AgentArgs, opts: ComponentResourceOptions) {
    const {
      treatment,
      props: { platform, ...props },
    } = splitArgs(args);
    const link = links.get(platform);
    if (link === undefined) throw named({ kind, name }, invalid([noPlatform]));
    const build = (plain: PlainArgs) => workloadApp(kind, name, plain);
    super({ kind, name, treatment, props, check: build, after: link.deployed }, opts);
    const deployment = link.facts.then(async (facts) => {
      const values = withSecretsMoved((await resolved({ ...props, platform: facts })) as PlainArgs);
      const exposed = exposedSecrets(values);
      if (exposed.length > 0) throw named({ kind, name }, invalid(exposed));
      const hasKeycloak = facts.keycloak !== undefined;
      return { synthesis: this.synthesized(values, build), hasKeycloak, adjust: rollWithSecret };
    });
    const outputOf = this.deploy(deployment);
    this.url = outputOf('url');
    this.clientId = outputOf('clientId');
    this.registerOutputs({ url: this.url, clientId: this.clientId });
  }
}

const noPlatform: Violation = {
  path: 'platform',
  message: "must be a Platform, or Platform.fromStack('PROJECT/STACK'); an Output of one is not supported",
};
const NamespaceArg = Type.Object({ namespace: NamespaceName });

function workloadApp(kind: Kind, id: string, args: PlainArgs) {
  const { platform, secretEnv = {}, namespace, ...given } = args;
  const malformed = [...propViolations(NamespaceArg, { namespace }), ...secretEnvViolations(args)];
  if (malformed.length > 0) throw invalid(malformed);
  const app = new App();
  if (platform !== undefined) new ExternalPlatform(app, 'Platform', externalPlatformProps(platform));
  const { env = {}, name = id } = given;
  // An older operator does not remove the scheduling gate, so the pods would never start.
  const gate = platform?.removesGate === true ? {} : { schedulingGate: false };
  const props = {
    ...given,
    ...gate,
    env: isPlain(env) ? { ...definedIn(env), ...secretReferences(name, secretEnv) } : env,
  };
  const chart = new Chart(app, namespace, { namespace, disableResourceNameHashes: true });
  const workload = new (kind === 'Agent' ? constructs.Agent : constructs.Tool)(
    chart,
    id,
    props as constructs.AgentProps,
  );
  addSecret(workload, secretEnv);
  const violations = platform === undefined ? [] : platformViolations(kind, args, platform);
  if (violations.length > 0) throw invalid(violations);
  const clientId = platform?.clientAuth === undefined ? undefined : workload.clientId;
  return { app, outputs: { url: workload.url, clientId } };
}

/** Drops undefined variables. An Output, such as that of an optional setting, can resolve to undefined. */
function definedIn(variables: object): object {
  return Object.fromEntries(Object.entries(variables).filter(([, value]) => value !== undefined));
}

/**
 * Runs the same checks against the platform as a team's stack file gets, and makes the error paths relative to this
 * component's arguments.
 */
function platformViolations(kind: Kind, args: PlainArgs, platform: PlatformFacts): readonly Violation[] {
  const section = kind === 'Agent' ? 'agents' : 'tools';
  const settings = { platform: platform.environment, namespace: args.namespace, [section]: { own: args } };
  return agentsViolations(settings, platform).map(({ path, message }) => ({
    path: path.replace(`${section}.own.`, ''),
    message,
  }));
}

/**
 * An agent. It registers each object of the cdk8s construct `Agent` as a separate Pulumi resource. The objects are
 * named after the component unless `name` is set. The update waits until the agent can be called, and fails if the
 * agent is broken.
 */
export class Agent extends WorkloadComponent {
  constructor(name: string, args: AgentArgs, opts: ComponentResourceOptions = {}) {
    super('Agent', name, args, opts);
  }
}

/** A tool. Like `Agent`, but with the objects of the construct `Tool`. */
export class Tool extends WorkloadComponent {
  constructor(name: string, args: AgentArgs, opts: ComponentResourceOptions = {}) {
    super('Tool', name, args, opts);
  }
}
