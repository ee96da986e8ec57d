/**
 * The base class of the components `Platform`, `Agent` and `Tool`. Each component waits for its inputs, synthesizes a
 * cdk8s app from them, and registers the app's objects as Pulumi resources.
 */

import {
  all,
  type ComponentResourceOptions,
  createUrn,
  log,
  mergeOptions,
  type Output,
  output,
  type ProviderResource,
  type Resource,
} from '@pulumi/pulumi';
import { Type } from 'typebox';
import { propViolations, sentence } from '../constructs/props/refusal.ts';
import type { Violation } from '../runtime/config/violation.ts';
import { sentenceOf } from '../runtime/process/errors.ts';
import {
  type ObjectsOptions,
  registerObjects,
  ServingComponent,
  type Treatment,
  treatmentSchemas,
} from '../stacks/kubernetes-objects.ts';
import { warnWithoutUpsert } from '../stacks/provider-options.ts';
import { valueOf } from '../stacks/settled.ts';
import { updateFailure } from '../stacks/update-failure.ts';
import { pendingIn } from './inputs.ts';
import { withProvider } from './provider.ts';
import { type Builder, marked, type Synthesis, synthesize } from './synthesis.ts';

const kinds = ['Platform', 'Agent', 'Tool'] as const;

export interface Definition {
  readonly kind: (typeof kinds)[number];
  readonly name: string;
  readonly treatment: Treatment;
  /** The arguments without those of `treatment`. */
  readonly props: object;
  /** Validates `props` synchronously in the constructor. It is called only if they contain no Output or promise. */
  readonly check: Builder;
  /** The platform, if this program deploys it. */
  readonly after?: { readonly resource: Resource; readonly provider: ProviderResource | undefined } | undefined;
}

export interface Deployment extends Pick<ObjectsOptions, 'hasKeycloak' | 'adjust'> {
  readonly synthesis: Synthesis;
}

/** Separates the arguments that every component has from the props of its construct. */
export function splitArgs<Args extends Treatment>(args: Args) {
  const { providerVersion, adopt, await: waits, timeout, ...props } = args ?? {};
  return { treatment: { providerVersion, adopt, await: waits, timeout }, props };
}

/** Returns an error with one line for each violation. */
export function invalid(violations: readonly Violation[]): Error {
  return new Error(violations.map(sentence).join('\n'));
}

/**
 * Prefixes each line of an error with the component's name, in a form that Pulumi shows without a stack trace.
 * Programming errors are returned unchanged.
 */
export function named({ kind, name }: Pick<Definition, 'kind' | 'name'>, error: unknown): unknown {
  const isBug = error instanceof TypeError || error instanceof RangeError;
  return isBug ? error : updateFailure(sentenceOf(error).replaceAll(/^(?=\S)/gm, `${kind} ${name}: `));
}

export abstract class AppComponent extends ServingComponent {
  readonly #definition: Definition;
  readonly #opts: ComponentResourceOptions;

  protected constructor(definition: Definition, opts: ComponentResourceOptions) {
    const { kind, name, treatment, props, after } = definition;
    const pending = pendingIn(props);
    try {
      refuseTreatment(treatment);
      if (pending.length === 0) synthesize(props, definition.check);
    } catch (error) {
      throw named(definition, error);
    }
    // The objects are built from the inputs' resolved values and lose their dependencies, so the component declares
    // them instead.
    const ofInputs = output(pending).apply((): Resource[] => []);
    const dependent = mergeOptions(mergeOptions(opts, { dependsOn: ofInputs }), { dependsOn: after?.resource ?? [] });
    super(`rossoctl:pulumi:${kind}`, name, {}, withProvider(dependent, after?.provider, treatment.providerVersion));
    this.#definition = definition;
    this.#opts = opts;
  }

  /** Like `synthesize`, but an error names this component. */
  protected synthesized(args: unknown, build: Builder): Synthesis {
    try {
      return synthesize(args, build);
    } catch (error) {
      throw named(this.#definition, error);
    }
  }

  /**
   * Registers the objects. The returned function looks up one of the app's outputs, which resolves when the app is
   * ready.
   */
  protected deploy(deployment: Promise<Deployment>): <T>(key: string) => Output<T> {
    const done = deployment.then((each) => this.#register(each));
    this.completesWith(done);
    return <T>(key: string) =>
      output(done.then(({ outputs, urns }) => all([outputs[key], urns]).apply(([value]) => value))) as Output<T>;
  }

  async #register({ synthesis, hasKeycloak, adjust = (_, plain) => plain }: Deployment) {
    const { objects, warnings, secrets } = synthesis;
    const { treatment } = this.#definition;
    // Wait for the URN before logging. A message about an unregistered resource would block all later messages.
    await valueOf(this.urn);
    for (const line of warnings) await log.warn(line, this);
    warnWithoutUpsert(this, treatment.providerVersion);
    const aliases = this.#otherParents().map((parent) => ({ parent }));
    const { resources, served } = registerObjects(this, [...objects.keys()], {
      ...treatment,
      customTimeouts: this.#opts.customTimeouts,
      hasKeycloak,
      secrets,
      adjust: (placed, plain, made) => {
        const { inputs, options } = adjust(placed, plain, made);
        const marks = objects.get(placed) ?? { unknown: [], secret: [] };
        return { inputs: marked(inputs, marks), options: { ...options, aliases } };
      },
    });
    await served;
    const outputs = marked(synthesis.outputs, synthesis.outputMarks) as Readonly<Record<string, unknown>>;
    return { outputs, urns: resources.map(({ urn }) => urn) };
  }

  /**
   * Returns the URNs of the other component types with the same name, for use as aliases. An object that moves here
   * from one of them then keeps its state. Without the alias, Pulumi would adopt the object and then delete it.
   */
  #otherParents(): readonly Output<string>[] {
    const { kind, name } = this.#definition;
    const types = [...kinds.filter((each) => each !== kind).map((each) => `pulumi:${each}`), 'stacks:KubernetesApp'];
    return types.map((type) => createUrn(name, `rossoctl:${type}`, this.#opts.parent));
  }
}

const TreatmentSchema = Type.Object(treatmentSchemas);

function refuseTreatment(treatment: Treatment): void {
  const outputs = Object.entries(treatment)
    .filter(([, value]) => pendingIn(value).length > 0)
    .map(([path]) => ({ path, message: 'is an Output or a promise; must be a plain value' }));
  const violations = outputs.length > 0 ? outputs : propViolations(TreatmentSchema, treatment);
  if (violations.length > 0) throw invalid(violations);
}
