/** Derives the npm package's manifest from the checkout's. */

import { codeFolder, commandFolder, copied, programsFolder } from './package/locations.ts';

/** The fields of the checkout's `package.json` that are used here. */
export interface CheckoutManifest {
  readonly name: string;
  readonly version: string;
  readonly description: string;
  readonly license: string;
  readonly bin: Readonly<Record<string, string>>;
  readonly exports: Readonly<Record<string, string>>;
  readonly dependencies: Readonly<Record<string, string>>;
  readonly peerDependencies: Readonly<Record<string, string>>;
  readonly peerDependenciesMeta: Readonly<Record<string, { readonly optional: boolean }>>;
}

/** The minimum version for the package, set by the HTTP client. The checkout needs less, because it brings its own Node. */
export const neededNode = '22.19.0';

/** Dependencies with an exact version. Another release of the compressor fflate could change the digests of images. */
const exact: readonly string[] = ['fflate'];

/**
 * Builds the package's `package.json`. The `imported` packages become caret dependencies unless they are peers. Throws
 * if one is not a dependency of the checkout, because consumers would lack it.
 */
export function packageManifest(
  checkout: CheckoutManifest,
  imported: readonly string[],
): Readonly<Record<string, unknown>> {
  const { name, version, description, license, bin, peerDependencies, peerDependenciesMeta } = checkout;
  const [main] = Object.values(checkout.exports);
  if (main === undefined) throw new Error('package.json exports nothing');
  return {
    name,
    version,
    description,
    license,
    type: 'module',
    engines: { node: `>=${neededNode}` },
    bin,
    files: [codeFolder, commandFolder, programsFolder, ...copied],
    // For tools that do not read `exports`.
    main: compiled(main).default.default,
    types: compiled(main).default.types,
    typesVersions: {
      '*': Object.fromEntries(
        Object.entries(checkout.exports)
          .filter(([path]) => path !== '.')
          .map(([path, source]) => [path.slice(2), [compiled(source).default.types]]),
      ),
    },
    exports: {
      ...Object.fromEntries(Object.entries(checkout.exports).map(([path, source]) => [path, compiled(source)])),
      './package.json': './package.json',
    },
    dependencies: Object.fromEntries(
      imported
        .filter((each) => peerDependencies[each] === undefined)
        .map((each) => [each, `${exact.includes(each) ? '' : '^'}${releaseOf(each, checkout.dependencies)}`]),
    ),
    peerDependencies,
    peerDependenciesMeta,
  };
}

interface Target {
  readonly types: string;
  readonly default: string;
}

function compiled(source: string): { readonly import: Target; readonly default: Target } {
  if (!source.endsWith('.ts')) throw new Error(`package.json exports ${source}, which is no TypeScript`);
  const file = source.replace(/^\.\/(.*)ts$/, `./${codeFolder}/$1`);
  return {
    import: { types: `${file}d.mts`, default: `${file}mjs` },
    default: { types: `${file}d.ts`, default: `${file}js` },
  };
}

function releaseOf(name: string, dependencies: CheckoutManifest['dependencies']): string {
  const release = dependencies[name];
  if (release === undefined)
    throw new Error(`the compiled code imports ${name}, which is no dependency in package.json`);
  return release;
}
