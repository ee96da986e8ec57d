/**
 * The entry point `rossoctl/cdk8s-plus`. It presents an agent's workload and Service as cdk8s-plus constructs, for
 * whichever release of cdk8s-plus the project uses.
 */

import type * as Plus from 'cdk8s-plus-28';
import type { Agent, Tool } from './agent.ts';
import { serviceClass, workloadClass } from './plus/classes.ts';
import { type InstalledRelease, installedRelease } from './plus/installed.ts';
import type { PlusClass, PlusClasses, PlusRelease, ServiceOf, WorkloadOf } from './plus/types.ts';

/**
 * Caches the classes for each release. The key is the release's `Deployment` class, because two files that import the
 * same release may get different module objects.
 */
const built = new WeakMap<object, object>();

/**
 * Returns `PlusWorkload` and `PlusService` for the given release, for a project that has installed several: `const {
 * PlusService } = plusFor(kplus)`. Repeated calls with the same release return the same classes.
 */
export function plusFor<Release extends PlusRelease>(release: Release): PlusClasses<Release> {
  if (typeof release?.Deployment !== 'function')
    throw new Error("plusFor needs a whole release of cdk8s-plus: import * as kplus from 'cdk8s-plus-33'");
  const kplus = release as unknown as typeof Plus;
  if (!built.has(kplus.Deployment))
    built.set(kplus.Deployment, { PlusWorkload: workloadClass(kplus), PlusService: serviceClass(kplus) });
  return built.get(kplus.Deployment) as PlusClasses<Release>;
}

/** Stands in for both classes if no known release is installed, so that `plusFor` can still be imported. */
function Missing(): void {}
Missing.of = ({ node }: Agent | Tool): never => {
  throw new Error(
    `[${node.path}] no release of cdk8s-plus from 28 to 37 is installed: run npm install cdk8s-plus-33, or give yours to plusFor`,
  );
};

const release = installedRelease() as InstalledRelease | undefined;
const installed = release === undefined ? { PlusWorkload: Missing, PlusService: Missing } : plusFor(release);

/**
 * The Deployment or StatefulSet of an `Agent` or `Tool`, for use with any API that expects a cdk8s-plus workload. Your
 * additions are merged into `agent.workload`. The defaults of cdk8s-plus are not.
 */
export const PlusWorkload: PlusClass<PlusWorkload> = installed.PlusWorkload;
export type PlusWorkload = WorkloadOf<InstalledRelease>;

/**
 * The Service of an `Agent` or `Tool`, for use with any API that expects a cdk8s-plus Service. Changes are applied to
 * `agent.service`.
 */
export const PlusService: PlusClass<PlusService> = installed.PlusService;
export type PlusService = ServiceOf<InstalledRelease>;
