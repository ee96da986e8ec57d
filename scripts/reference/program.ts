/** Loads the sources into the TypeScript compiler, to read the names, types and doc comments of symbols. */

import { globSync } from 'node:fs';
import path from 'node:path';
import type { SourceFile } from 'typescript/unstable/ast';
import {
  API,
  type Checker,
  type Program,
  SymbolFlags,
  type Symbol as TypeScriptSymbol,
} from 'typescript/unstable/sync';

const root = path.resolve(import.meta.dirname, '../..');

/**
 * Lists the TypeScript files below a folder, relative to the repository. It skips the fleet page, which is compiled
 * separately.
 */
export function codeFiles(folder: string): readonly string[] {
  return globSync(`${folder}/**/*.ts`, { cwd: root, exclude: ['runtime/fleet/page/**'] }).sort();
}

/** Valid only inside the callback of `reading`. */
export interface Sources {
  readonly checker: Checker;
  readonly program: Program;
  /** Returns a source file by its path relative to the repository. Throws if the file is not part of the program. */
  readonly file: (name: string) => SourceFile;
  /** Returns a file's exports by name, with aliases resolved. */
  readonly exportsOf: (name: string) => ReadonlyMap<string, TypeScriptSymbol>;
}

/** Starts the compiler, calls `read` with the type-checked sources, and then stops the compiler's process. */
export function reading<T>(read: (sources: Sources) => T): T {
  const api = new API({ cwd: root });
  try {
    const config = path.join(root, 'tsconfig.json');
    const project = api.updateSnapshot({ openProjects: [config] }).getProject(config);
    if (project === undefined) throw new Error(`${config} makes no program`);
    return read(sourcesOf(project));
  } finally {
    api.close();
  }
}

function sourcesOf({ checker, program }: { readonly checker: Checker; readonly program: Program }): Sources {
  const file = (name: string): SourceFile => {
    const found = program.getSourceFile(path.join(root, name));
    if (found === undefined) throw new Error(`${name} is not part of the program`);
    return found;
  };
  const exportsOf = (name: string) => {
    const module = checker.getSymbolAtLocation(file(name));
    const symbols = module === undefined ? [] : checker.getExportsOfModule(module);
    return new Map(symbols.map((symbol) => [symbol.name, followed(checker, symbol)]));
  };
  return { checker, program, file, exportsOf };
}

function followed(checker: Checker, symbol: TypeScriptSymbol): TypeScriptSymbol {
  return (symbol.flags & SymbolFlags.Alias) === 0 ? symbol : checker.getAliasedSymbol(symbol);
}
