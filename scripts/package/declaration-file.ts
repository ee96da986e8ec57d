/**
 * Parses one `.d.ts` file into tables of what it declares, imports and re-exports, and prints the part of it that
 * `public-types.ts` has marked as needed.
 */

import type { ExportAssignment, ExportDeclaration, ImportDeclaration, Node, SourceFile } from 'typescript/unstable/ast';
import {
  isExportAssignment,
  isExportDeclaration,
  isImportDeclaration,
  isNamedExports,
  isNamedImports,
  isVariableStatement,
} from 'typescript/unstable/ast/is';

/** An imported or re-exported name. */
export interface Link {
  /** The module specifier as written. It is undefined for `export { name }`, which refers to the same file. */
  readonly from: string | undefined;
  /** The name in that module, or `*` for the whole module. */
  readonly name: string;
  readonly isTypeOnly: boolean;
}

export interface DeclarationFile {
  readonly source: SourceFile;
  /** A name has two statements if it is both a constant and a type, and more if it is an overloaded function. */
  readonly declared: ReadonlyMap<string, readonly Node[]>;
  readonly imports: ReadonlyMap<string, Link>;
  readonly exports: ReadonlyMap<string, Link>;
  /** The statements and links that the public API reaches. */
  readonly needed: Set<Node | Link>;
  /** The nodes that are printed with different text, and that text. */
  readonly replaced: Map<Node, string>;
}

export function readDeclarations(source: SourceFile): DeclarationFile {
  const statements = [...source.statements];
  const others = statements.filter((each) => !isImportDeclaration(each) && !isExportDeclaration(each));
  return {
    source,
    declared: Map.groupBy(others, nameOf),
    imports: new Map(statements.filter(isImportDeclaration).flatMap(importsOf)),
    exports: new Map([
      ...statements.filter(isExportDeclaration).flatMap(exportsOf),
      ...statements.filter(isExportAssignment).map(defaultExportOf),
    ]),
    needed: new Set(),
    replaced: new Map(),
  };
}

function nameOf(statement: Node): string {
  const named = isVariableStatement(statement) ? statement.declarationList.declarations : [statement];
  if (named.length > 1) throw new Error(`${statement.getSourceFile().fileName}: declare one constant a statement`);
  return (named[0] as { readonly name?: Node }).name?.getText() ?? '';
}

export const unquoted = (literal: Node): string => literal.getText().slice(1, -1);

function importsOf({ importClause, moduleSpecifier }: ImportDeclaration): readonly (readonly [string, Link])[] {
  const link = (local: Node, name: string) =>
    [local.getText(), { from: unquoted(moduleSpecifier), name, isTypeOnly: false }] as const;
  const { name, namedBindings: bindings } = importClause ?? {};
  const byDefault = name === undefined ? [] : [link(name, 'default')];
  if (bindings === undefined) return byDefault;
  if (!isNamedImports(bindings)) return [...byDefault, link(bindings.name, '*')];
  return [
    ...byDefault,
    ...bindings.elements.map((each) => link(each.name, (each.propertyName ?? each.name).getText())),
  ];
}

/** In a declaration file, `export default` is followed by a name unless it is part of a declaration. */
function defaultExportOf({ expression }: ExportAssignment): readonly [string, Link] {
  return ['default', { from: undefined, name: expression.getText(), isTypeOnly: false }];
}

function exportsOf(statement: ExportDeclaration): readonly (readonly [string, Link])[] {
  const { exportClause, moduleSpecifier, isTypeOnly } = statement;
  if (exportClause === undefined || !isNamedExports(exportClause))
    throw new Error(`${statement.getSourceFile().fileName}: list the names in place of ${statement.getText()}`);
  const from = moduleSpecifier && unquoted(moduleSpecifier);
  return exportClause.elements.map((each) => [
    each.name.getText(),
    { from, name: (each.propertyName ?? each.name).getText(), isTypeOnly: isTypeOnly || each.isTypeOnly },
  ]);
}

/**
 * Rewrites a relative `.ts` specifier to `.js`, because older compilers find a declaration file only by the name of its
 * JavaScript.
 */
export const compiledName = (specifier: string): string => specifier.replace(/^(\..*?)(\.d)?\.ts$/, '$1.js');

/**
 * Imports and exports are regenerated in the syntax of TypeScript 3.8, which Pulumi uses unless a project has its own
 * compiler.
 */
export function printNeeded(file: DeclarationFile): string {
  const needed = (links: DeclarationFile['imports']) => [...links].filter(([, link]) => file.needed.has(link));
  const lines = [
    ...needed(file.imports).map(([local, link]) => statementOf('import', local, link)),
    ...needed(file.exports).map(([name, link]) => statementOf(link.isTypeOnly ? 'export type' : 'export', name, link)),
    ...file.source.statements.filter((each) => file.needed.has(each)).map((each) => textOf(file, each)),
    'export {};',
  ];
  return `${lines.join('\n')}\n`;
}

function statementOf(keyword: string, local: string, { from, name }: Link): string {
  const renamed = name === local ? name : `${name} as ${local}`;
  const source = from === undefined ? '' : ` from '${compiledName(from)}'`;
  return `${keyword} ${name === '*' ? renamed : `{ ${renamed} }`}${source};`;
}

/** Returns a statement's text with its leading comments and with all replacements applied. */
function textOf({ source, replaced }: DeclarationFile, statement: Node): string {
  const inside = [...replaced].filter(([node]) => node.pos >= statement.pos && node.end <= statement.end);
  let text = '';
  let position = statement.pos;
  for (const [node, replacement] of inside.sort(([a], [b]) => a.pos - b.pos)) {
    text += source.text.slice(position, node.getStart()) + replacement;
    position = node.end;
  }
  return (text + source.text.slice(position, statement.end)).trim();
}
