// Fetches or builds the prerequisites that this machine lacks, one at a time, and reports progress with an estimate of
// the time left.
import {
  type BinaryName,
  binaries,
  clusterBinaries,
  controlPlaneBinaries,
  pulumiBinaries,
  spireBinaries,
} from './binaries.ts';
import { ensureBrowser, findBrowser } from './browser.ts';
import { areBuilt, ensureBinaries } from './build.ts';
import { ensureKeycloak, isKeycloakBuilt } from './keycloak/distribution.ts';
import { areNodePackagesInstalled, ensureNodePackages } from './node/packages.ts';
import { canFetchKubernetes } from './prebuilt-kubernetes.ts';
import type { Report } from './progress.ts';
import { exampleRequirements, isPythonInstalled, pythonWith } from './python.ts';

/** A capability that a caller asks for. Each consists of one or more parts. */
export type Need = 'node' | 'control-plane' | 'keycloak' | 'spire' | 'pulumi' | 'jaeger' | 'browser' | 'python';

/** One thing that is fetched or built. */
export interface Part {
  readonly name: string;
  /** The estimated time to make this part on two idle cores. */
  readonly seconds: () => Promise<number>;
  readonly isThere: () => Promise<boolean>;
  readonly make: (report: Report) => Promise<unknown>;
}

/** Resolves when everything is available. If nothing is missing, it returns at once and reports nothing. */
export async function ensureNeeds(needs: readonly Need[], report: Report): Promise<void> {
  await makeParts(
    needs.flatMap((need) => partsOf[need]),
    report,
  );
}

/** About how long `ensureNeeds` would take, in seconds. */
export async function secondsFor(needs: readonly Need[]): Promise<number> {
  const missing = await missingOf(needs.flatMap((need) => partsOf[need]));
  return missing.reduce((sum, { seconds }) => sum + seconds, 0);
}

async function missingOf(
  parts: readonly Part[],
): Promise<readonly { readonly part: Part; readonly seconds: number }[]> {
  const missing = [];
  for (const part of parts) if (!(await part.isThere())) missing.push({ part, seconds: await part.seconds() });
  return missing;
}

/** Makes the parts that are missing, in their order. */
export async function makeParts(parts: readonly Part[], report: Report): Promise<void> {
  const missing = await missingOf(parts);
  const began = performance.now();
  let expected = 0;
  for (const [index, { part, seconds }] of missing.entries()) {
    const left = missing.slice(index).reduce((sum, each) => sum + each.seconds, 0);
    // Scale the estimate by how slow the machine has been so far.
    const slowness = expected === 0 ? 1 : Math.max(1, (performance.now() - began) / 1000 / expected);
    report(`${index + 1} of ${missing.length}: ${part.name}, ${roughly(left * slowness)} left`);
    await part.make(report);
    expected += seconds;
  }
}

function roughly(seconds: number): string {
  return seconds < 60 ? 'less than a minute' : `about ${Math.round(seconds / 60)} min`;
}

const nodePackages: Part = {
  name: 'packages of a node',
  seconds: () => Promise.resolve(15),
  isThere: () => Promise.resolve(areNodePackagesInstalled()),
  make: ensureNodePackages,
};

const keycloak: Part = {
  name: 'Keycloak',
  seconds: () => Promise.resolve(75),
  isThere: () => Promise.resolve(isKeycloakBuilt()),
  make: ensureKeycloak,
};

const browser: Part = {
  name: 'Chromium',
  seconds: () => Promise.resolve(30),
  isThere: () => Promise.resolve(findBrowser() !== undefined),
  make: ensureBrowser,
};

const python: Part = {
  name: 'the Python packages of the main example',
  seconds: () => Promise.resolve(30),
  isThere: () => isPythonInstalled(exampleRequirements),
  make: (report) => pythonWith(exampleRequirements, report),
};

/** Returns one part per Go module, because the binaries of a module share most of their compiled code. */
function built(names: readonly BinaryName[]): readonly Part[] {
  const modules = [...new Set(binaries.filter(({ name }) => names.includes(name)).map(({ module }) => module))];
  return modules.map((module) => {
    const own = binaries
      .filter((binary) => binary.module === module && names.includes(binary.name))
      .map(({ name }) => name);
    return {
      name: module === 'kubernetes' ? 'Kubernetes' : own.join(', '),
      seconds: async () => (module === 'kubernetes' && (await canFetchKubernetes()) ? 15 : buildSeconds[module]),
      isThere: () => areBuilt(own),
      make: (report) => ensureBinaries(own, report),
    };
  });
}

const buildSeconds = {
  kubernetes: 480,
  addons: 165,
  pause: 1,
  spire: 360,
  pulumi: 240,
  'pulumi-kubernetes': 120,
  jaeger: 25,
} as const;

const partsOf: Readonly<Record<Need, readonly Part[]>> = {
  node: [nodePackages, ...built(clusterBinaries)],
  'control-plane': built(controlPlaneBinaries),
  keycloak: [keycloak],
  spire: built(spireBinaries),
  pulumi: built(pulumiBinaries),
  jaeger: built(['jaeger']),
  browser: [browser],
  python: [python],
};
