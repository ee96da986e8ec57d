/** The declarations of the npm package: they are the types of the sources, old compilers read them, and they cost a compiler little. */

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import path from 'node:path';
import test, { after } from 'node:test';
import { installPacked, packed } from '../support/packed.ts';

const root = path.resolve(import.meta.dirname, '../..');
const project = mkdtempSync(path.join(tmpdir(), 'rossoctl-types-'));
after(() => rmSync(project, { recursive: true, force: true }));
installPacked(project);

const { folder, manifest } = packed();
const declarations = globSync('dist/js/**/*.d.ts', { cwd: folder }).map((name) => ({
  name,
  text: readFileSync(path.join(folder, name), 'utf8'),
}));

test('the declarations import nothing but peers, so TypeBox, undici and yaml are never loaded', () => {
  const imported = declarations.flatMap(({ text }) => [
    ...text.matchAll(/(?:^(?:import|export) .* from |\bimport\()['"]([^.'"][^'"]*)/gm),
  ]);
  const packages = new Set(imported.map(([, name = '']) => name));
  assert.ok(packages.has('cdk8s'));
  const peers = Object.keys(manifest['peerDependencies'] as object);
  assert.deepEqual(
    [...packages].filter((name) => !peers.includes(name)),
    [],
  );
});

test('the types that are written out from schemas are identical to those of the sources, and released programs compile', () => {
  const compared = {
    '': ['constructs/index.ts', 'AgentPlatformProps', 'AgentProps', 'FeatureGates', 'NamespaceConfig', 'PartialConfig'],
    '/api': ['runtime/api/index.ts', 'AgentCard', 'AgentRuntime', 'Condition'],
    '/stacks/settings': ['stacks/settings.ts', 'AgentsLayer', 'PlatformLayer'],
  };
  const lines = Object.entries(compared).flatMap(([entry, [source = '', ...names]]) =>
    names.map(
      (name) =>
        `true satisfies Same<import('rossoctl${entry}').${name}, import('${path.join(root, source)}').${name}>;`,
    ),
  );
  const same = `type Same<A, B> = (<T>() => T extends A ? 1 : 2) extends <T>() => T extends B ? 1 : 2 ? true : false;
false satisfies Same<{ a: { readonly b: 1 } }, { a: { b: 1 } }>;`;
  const released = readFileSync(path.join(root, 'test/compatibility/typed-program.ts'), 'utf8')
    .replace('../../constructs/index.ts', 'rossoctl')
    .replaceAll(/\.\.\/\.\.\/(?:constructs\/)?(.*)\.ts'/g, "rossoctl/$1'");
  const config = {
    extends: path.join(root, 'tsconfig.json'),
    compilerOptions: { typeRoots: [path.join(root, 'node_modules/@types')] },
    include: ['*.mts'],
  };
  writeFileSync(path.join(project, 'same.mts'), [same, ...lines].join('\n'));
  writeFileSync(path.join(project, 'released.mts'), released);
  writeFileSync(path.join(project, 'tsconfig.json'), JSON.stringify(config));
  const tsc = path.join(root, 'node_modules/typescript/bin/tsc');
  const { status, stdout } = spawnSync(process.execPath, [tsc, '-p', '.'], { cwd: project, encoding: 'utf8' });
  assert.deepEqual([stdout, status], ['', 0]);
});

test('TypeScript 3.8, which Pulumi falls back to, finds no error in the declarations and sees a wrong prop', () => {
  const ts = createRequire(import.meta.url)('@pulumi/pulumi/vendor/typescript@3.8.3/typescript.js');
  // The types for cdk8s-plus need a compiler that reads the declarations of cdk8s-plus itself.
  const entries = Object.keys(manifest['exports'] as object).filter((name) => !/json|plus/.test(name));
  const main = path.join(project, 'old.ts');
  const lines = [
    ...entries.map((name) => `import '${path.posix.join('rossoctl', name)}';`),
    "import { PartialConfig } from 'rossoctl';",
    "export const config: PartialConfig = { trace: { sampling: { rate: 'all' } } };",
  ];
  writeFileSync(main, lines.join('\n'));
  const options = {
    strict: true,
    target: ts.ScriptTarget.ES2020,
    module: ts.ModuleKind.CommonJS,
    lib: ['lib.es2016.d.ts'],
    types: [],
  };
  const program = ts.createProgram([main], options);
  const ours = program.getSourceFiles().filter(({ fileName }: { fileName: string }) => fileName.startsWith(project));
  const errors = ours
    .flatMap((file: object) => [...program.getSyntacticDiagnostics(file), ...program.getSemanticDiagnostics(file)])
    .map(
      (each: { file: { fileName: string }; messageText: unknown }) =>
        `${path.relative(project, each.file.fileName)}: ${ts.flattenDiagnosticMessageText(each.messageText, ' ')}`,
    );
  assert.ok(ours.length > entries.length);
  assert.deepEqual(errors, ["old.ts: Type 'string' is not assignable to type 'number | undefined'."]);
});
