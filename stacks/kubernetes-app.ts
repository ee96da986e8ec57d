/** Registers each object of a cdk8s app as a Pulumi resource, in dependency order. */

import { type ComponentResourceOptions, type CustomResource, log } from '@pulumi/pulumi';
import { type App, Chart } from 'cdk8s';
import { Construct } from 'constructs';
import { Type } from 'typebox';
import { NamespaceName } from '../constructs/props/prop-schemas.ts';
import { propViolations, sentence } from '../constructs/props/refusal.ts';
import { takeWarnings, warningText } from '../constructs/warnings.ts';
import type { Violation } from '../runtime/config/violation.ts';
import { registerObjects, ServingComponent, type Treatment, treatmentSchemas } from './kubernetes-objects.ts';
import { placementOf } from './placement.ts';
import type { PlatformFacts } from './platform-facts.ts';
import { warnWithoutUpsert } from './provider-options.ts';
import { isBesideOperator } from './tree.ts';

export { providerOptions } from './provider-options.ts';

/** Arguments of `KubernetesApp`. */
export interface KubernetesAppArgs extends Treatment {
  /** The app; it is synthesized and checked here. */
  readonly app: App;
  /**
   * Whether the agents' platform has its own Keycloak. Its first start may then take five minutes, whereas another
   * identity provider that does not answer fails the update within one.
   * @default whether the app installs that Keycloak
   */
  readonly keycloak?: boolean | undefined;
  /**
   * Ignored. The program reads from the cluster which workloads the platform injects.
   * @default none
   */
  readonly injects?: PlatformFacts['injects'] | undefined;
}

/**
 * Registers the objects of an app as child resources of type `kubernetes:<apiVersion>:<Kind>` and name
 * `<namespace>/<name>`, so restructuring the program renames nothing. Each is created after its dependencies and
 * deleted before them. Objects that other installs share are retained when the stack is destroyed. Pulumi's own
 * settings are added as `pulumi.com/…` annotations, which the plain YAML does not have. Give its provider the
 * exported `providerOptions`; it warns if `upsertExistingObjects` is off.
 */
export class KubernetesApp extends ServingComponent {
  /** The URNs of all objects, in order of registration. They resolve when the app's agents serve. */
  readonly urns: readonly CustomResource['urn'][];

  /** Throws before registering anything if an argument is invalid or the app fails synthesis. */
  constructor(name: string, args: KubernetesAppArgs, opts: ComponentResourceOptions = {}) {
    refuseArgs(name, args);
    const { warnings, all } = synthesized(name, args.app);
    super('rossoctl:stacks:KubernetesApp', name, {}, opts);
    for (const warning of warnings) void log.warn(warningText(warning), this);
    warnWithoutUpsert(this, args.providerVersion);
    const hasKeycloak = args.keycloak ?? all.some(({ manifest }) => isBesideOperator(manifest));
    const { resources, served } = registerObjects(this, all, {
      ...args,
      customTimeouts: opts.customTimeouts,
      hasKeycloak,
    });
    this.completesWith(served);
    this.urns = resources.map(({ urn }) => urn.apply((value) => served.then(() => value)));
    this.registerOutputs({ objects: served.then(() => resources.length) });
  }
}

function synthesized(name: string, app: App) {
  try {
    return { warnings: takeWarnings(app), all: placementOf(app) };
  } catch (cause) {
    // An ApiObject takes any value, and cdk8s names the class of one that it cannot render.
    if (!(cause instanceof Error && cause.message.includes("'OutputImpl'"))) throw cause;
    const remedy = 'A cdk8s app holds only plain values. Use the components of rossoctl/pulumi, which accept Outputs';
    throw new Error(`KubernetesApp ${name}: an object of the app holds a Pulumi Output. ${remedy}.\n${cause.message}`, {
      cause,
    });
  }
}

const optional = Type.Optional;

const Args = Type.Object({
  app: optional(Type.Unsafe<unknown>({})),
  ...treatmentSchemas,
  keycloak: optional(Type.Boolean()),
  injects: optional(
    Type.Object({
      agent: optional(Type.Boolean()),
      tool: optional(Type.Boolean()),
      namespaces: optional(Type.Array(NamespaceName)),
    }),
  ),
});

/** Throws with one line per violation, because not every caller is type-checked. */
function refuseArgs(name: string, args: unknown): void {
  const { app } = (args ?? {}) as Readonly<Record<string, unknown>>;
  const all = [...appViolations(app), ...propViolations(Args, args)];
  if (all.length === 0) return;
  throw new Error(all.map((violation) => `KubernetesApp ${name}: ${sentence(violation)}`).join('\n'));
}

/** Avoids `instanceof`, because the program may have its own copy of cdk8s. */
function appViolations(app: unknown): readonly Violation[] {
  if (Chart.isChart(app))
    return [{ path: 'app', message: `is the chart ${app.node.path}; must be its app: App.of(chart)` }];
  if (Construct.isConstruct(app) && app.node.scope === undefined) return [];
  const what = app === undefined ? 'is missing' : 'is not an App';
  return [{ path: 'app', message: `${what}; must be an app of cdk8s: new App()` }];
}
