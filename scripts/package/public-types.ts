/** Follows the package's exports through the declaration files, marks what they reach, and replaces each use of TypeBox by a plain type. */

import path from 'node:path';
import type { ImportTypeNode, ModifiersBase, Node, TypeNode } from 'typescript/unstable/ast';
import {
  isExpressionWithTypeArguments,
  isFunctionDeclaration,
  isImportTypeNode,
  isInterfaceDeclaration,
  isTypeAliasDeclaration,
  isTypeQueryNode,
  isTypeReferenceNode,
  isVariableStatement,
} from 'typescript/unstable/ast/is';
import type { Checker, Symbol as Named, Program } from 'typescript/unstable/sync';
import { compiledName, type DeclarationFile, type Link, readDeclarations, unquoted } from './declaration-file.ts';
import { packageOf } from './inlined.ts';
import { plainType } from './plain-type.ts';

/**
 * Which declarations of a name are needed. A schema and its type share a name, but the public API needs only the type.
 */
type Meaning = 'type' | 'value' | 'both';

export interface Walk {
  readonly checker: Checker;
  readonly program: Program;
  /** The folder of our declaration files. */
  readonly folder: string;
  /** The only other packages whose types may be mentioned. */
  readonly peers: readonly string[];
  /** The files that were reached, by absolute path. */
  readonly files: Map<string, DeclarationFile>;
}

/** Marks everything that the file exports, and all that it refers to. */
export function needEntry(walk: Walk, fileName: string): void {
  const file = fileAt(walk, fileName);
  const exported = [...file.declared].filter(([, statements]) => statements.some(isExported)).map(([name]) => name);
  for (const name of [...exported, ...file.exports.keys()]) needExport(walk, file, name, 'both');
}

function fileAt({ program, files }: Walk, fileName: string): DeclarationFile {
  const known = files.get(fileName);
  if (known !== undefined) return known;
  const source = program.getSourceFile(fileName);
  if (source === undefined) throw new Error(`${fileName} is not among the declarations`);
  const file = readDeclarations(source);
  files.set(fileName, file);
  return file;
}

function isExported(statement: Node): boolean {
  return (statement as ModifiersBase).modifiers?.some((modifier) => modifier.getText() === 'export') ?? false;
}

function needExport(walk: Walk, file: DeclarationFile, name: string, meaning: Meaning): void {
  const link = file.exports.get(name);
  if (link === undefined) needName(walk, file, name, meaning);
  else follow(walk, file, link, link.isTypeOnly ? 'type' : meaning);
}

/** A name that the file neither imports nor declares is a global or a type parameter. */
function needName(walk: Walk, file: DeclarationFile, name: string, meaning: Meaning): void {
  const link = file.imports.get(name);
  if (link !== undefined) follow(walk, file, link, meaning);
  for (const statement of file.declared.get(name) ?? []) {
    if (!hasMeaning(statement, meaning) || file.needed.has(statement)) continue;
    file.needed.add(statement);
    visit(walk, file, statement);
  }
}

function hasMeaning(statement: Node, meaning: Meaning): boolean {
  if (isVariableStatement(statement) || isFunctionDeclaration(statement)) return meaning !== 'type';
  return meaning !== 'value' || !(isInterfaceDeclaration(statement) || isTypeAliasDeclaration(statement));
}

function follow(walk: Walk, file: DeclarationFile, link: Link, meaning: Meaning): void {
  const { from, name } = link;
  const { fileName } = file.source;
  file.needed.add(link);
  if (from === undefined) needName(walk, file, name, meaning);
  else if (from.startsWith('.')) {
    const target = path.resolve(path.dirname(fileName), from.replace(/\.[jt]s$/, '.d.ts'));
    if (name === '*') needEntry(walk, target);
    else needExport(walk, fileAt(walk, target), name, meaning);
  } else if (!walk.peers.includes(packageOf(from))) {
    const where = path.relative(walk.folder, fileName).replace(/\.d\.ts$/, '.ts');
    throw new Error(`${where} makes ${name} of ${from} part of the public types; only peer dependencies may be`);
  }
}

/** Returns `a` for the qualified name `a.b.c`. */
const firstName = (name: Node): string => name.getText().split('.', 1).join('');

function linkOf({ argument, qualifier }: ImportTypeNode): Link {
  return { from: unquoted(argument), name: qualifier === undefined ? '*' : firstName(qualifier), isTypeOnly: false };
}

function isFromTypeBox(file: DeclarationFile, node: Node): node is TypeNode {
  const imported = isTypeReferenceNode(node) ? file.imports.get(firstName(node.typeName)) : undefined;
  const link = isImportTypeNode(node) ? linkOf(node) : imported;
  return packageOf(link?.from ?? '') === 'typebox';
}

function visit(walk: Walk, file: DeclarationFile, node: Node): void {
  if (isFromTypeBox(file, node)) {
    file.replaced.set(node, resolved(walk, file, node));
    return;
  }
  const child = node as Node;
  if (isTypeReferenceNode(child)) needName(walk, file, firstName(child.typeName), 'type');
  else if (isTypeQueryNode(child)) needName(walk, file, firstName(child.exprName), 'value');
  else if (isExpressionWithTypeArguments(child)) needName(walk, file, firstName(child.expression), 'both');
  else if (isImportTypeNode(child)) {
    follow(walk, file, linkOf(child), child.isTypeOf ? 'value' : 'type');
    file.replaced.set(child.argument, `'${compiledName(unquoted(child.argument))}'`);
  }
  child.forEachChild((each) => visit(walk, file, each));
}

function resolved(walk: Walk, file: DeclarationFile, node: TypeNode): string {
  const type = walk.checker.getTypeFromTypeNode(node);
  if (type === undefined || type.isErrorType())
    throw new Error(`${file.source.fileName}: cannot resolve ${node.getText()}`);
  const text = plainType({ checker: walk.checker, referenceTo: (symbol) => referenceTo(walk, file, symbol) }, type);
  return type.isUnionType() ? `(${text})` : text;
}

/**
 * Returns a reference to a type that one of our files exports, and marks that type as needed. Returns undefined for any
 * other type.
 */
function referenceTo(walk: Walk, file: DeclarationFile, symbol: Named): string | undefined {
  const statement = symbol.declarations[0]?.resolve();
  const fileName = statement?.getSourceFile().fileName ?? '';
  if (statement === undefined || !fileName.startsWith(walk.folder) || !isExported(statement)) return undefined;
  needName(walk, fileAt(walk, fileName), symbol.name, 'type');
  if (fileName === file.source.fileName) return symbol.name;
  const relative = path.posix.relative(path.dirname(file.source.fileName), fileName);
  return `import('${compiledName(relative.startsWith('.') ? relative : `./${relative}`)}').${symbol.name}`;
}
