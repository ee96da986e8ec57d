/** The types of `rossoctl/cdk8s-plus` for any release of cdk8s-plus. They take the release as a parameter, so none has to be imported. */

import type { Agent, Tool } from '../agent.ts';

/** A release of cdk8s-plus, as `import * as kplus from 'cdk8s-plus-33'` gives it. */
export interface PlusRelease {
  readonly Container: { readonly prototype: object };
  readonly Deployment: { readonly prototype: { readonly serviceAccount?: unknown } };
  readonly Service: { readonly prototype: object };
}

/** A class that is instantiated through its static method `of`. */
export interface PlusClass<Instance> extends Function {
  readonly prototype: Instance;
  /**
   * Returns the same construct every time for a given agent. `PlusWorkload.of` throws if the agent was created with the
   * prop `workload`.
   */
  of(agent: Agent | Tool): Instance;
}

export type WorkloadOf<Release extends PlusRelease> = Release['Deployment']['prototype'] & {
  /** The agent's container, to which mounts, variables and ports can be added. */
  readonly container: Release['Container']['prototype'];
  /** The pods' ServiceAccount. */
  readonly serviceAccount: NonNullable<Release['Deployment']['prototype']['serviceAccount']>;
  /** Throws, because Kubernetes refuses to change a selector. */
  select(): never;
};

export type ServiceOf<Release extends PlusRelease> = Release['Service']['prototype'] & {
  /** Throws, because the Service would then select other pods than the agent's. */
  select(): never;
};

/** `PlusWorkload` and `PlusService` for one release. */
export interface PlusClasses<Release extends PlusRelease> {
  readonly PlusWorkload: PlusClass<WorkloadOf<Release>>;
  readonly PlusService: PlusClass<ServiceOf<Release>>;
}
