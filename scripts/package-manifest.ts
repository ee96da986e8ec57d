/** Derives the npm package's manifest from the checkout's. */

/** What is read of the checkout's `package.json`. */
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

/** Where the compiled code is in the package. */
export const codeFolder = 'dist/js';
/** Where the command line is; it reads its version two folders above. */
export const commandFolder = 'dist/command';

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
    files: [codeFolder, commandFolder, 'monitoring'],
    // For tools that do not read `exports`.
    main: compiled(main).default,
    types: compiled(main).types,
    typesVersions: {
      '*': Object.fromEntries(
        Object.entries(checkout.exports)
          .filter(([path]) => path !== '.')
          .map(([path, source]) => [path.slice(2), [compiled(source).types]]),
      ),
    },
    exports: {
      ...Object.fromEntries(Object.entries(checkout.exports).map(([path, source]) => [path, compiled(source)])),
      './package.json': './package.json',
    },
    dependencies: Object.fromEntries(
      imported
        .filter((each) => peerDependencies[each] === undefined)
        .map((each) => [each, `^${releaseOf(each, checkout.dependencies)}`]),
    ),
    peerDependencies,
    peerDependenciesMeta,
  };
}

function compiled(source: string): { readonly types: string; readonly default: string } {
  if (!source.endsWith('.ts')) throw new Error(`package.json exports ${source}, which is no TypeScript`);
  const file = source.replace(/^\.\/(.*)ts$/, `./${codeFolder}/$1`);
  return { types: `${file}d.ts`, default: `${file}js` };
}

function releaseOf(name: string, dependencies: CheckoutManifest['dependencies']): string {
  const release = dependencies[name];
  if (release === undefined)
    throw new Error(`the compiled code imports ${name}, which is no dependency in package.json`);
  return release;
}

const importPattern = /\b(?:from|import) '([^']+)'|\bimport\(['"]([^'"]+)['"]\)/g;

/** Names of the packages that JavaScript or declarations import, sorted; neither Node's own modules nor files. */
export function importedPackages(texts: readonly string[]): readonly string[] {
  const specifiers = texts.flatMap((text) =>
    [...text.matchAll(importPattern)].map(([, fixed, dynamic]) => fixed ?? dynamic ?? ''),
  );
  const packages = specifiers
    .filter((specifier) => !specifier.startsWith('.') && !specifier.startsWith('node:'))
    .flatMap((specifier) => /^(?:@[^/]+\/)?[^/]+/.exec(specifier)?.[0] ?? []);
  return [...new Set(packages)].sort();
}
