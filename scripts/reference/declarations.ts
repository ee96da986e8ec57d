/** Extracts a file's exported declarations and their doc comments for a reference page. */

import type { FunctionDeclaration, MethodDeclaration, ModifiersBase, Node } from 'typescript/unstable/ast';
import {
  isConstructorDeclaration,
  isFunctionDeclaration,
  isGetAccessorDeclaration,
  isMethodDeclaration,
  isPropertyDeclaration,
  isPropertySignatureDeclaration,
  isTypeAliasDeclaration,
  isUnionTypeNode,
} from 'typescript/unstable/ast/is';
import { type Checker, type Symbol as Named, SymbolFlags } from 'typescript/unstable/sync';
import type { Sources } from './program.ts';

/** A prop, an attribute, a method or a constructor. */
export interface Member {
  readonly name: string;
  /** The type as written. For a method: its parameters and return type. */
  readonly type: string;
  readonly text: string;
  /** From `@default`. */
  readonly byDefault: string | undefined;
  readonly isOptional: boolean;
  readonly kind: 'constructor' | 'property' | 'method';
  /** Whether the member is derived from a schema. Its description then comes from the schema too. */
  readonly isFromSchema: boolean;
  /** Whether it is declared among the constructs. A Pulumi component inherits such members. */
  readonly isFromConstruct: boolean;
}

/** A class, a function, an interface or a type. */
export interface Declaration {
  readonly name: string;
  readonly kind: 'class' | 'function' | 'interface' | 'type';
  readonly text: string;
  /** The definition of a union type, or the signature of a function. */
  readonly definition: string | undefined;
  readonly members: readonly Member[];
}

/** Everything that the file exports, in its order. */
export function declarationsOf(sources: Sources, file: string): readonly Declaration[] {
  return [...sources.exportsOf(file)].map(([name, symbol]) => declaration(sources, name, symbol));
}

function declaration({ checker }: Sources, name: string, symbol: Named): Declaration {
  const kind = kindOf(symbol);
  const constructor = [...symbol.getMembers().values()].filter((member) => member.name === '__constructor');
  const statics = [...symbol.getExports().values()];
  const properties = checker.getPropertiesOfType(checker.getDeclaredTypeOfSymbol(symbol));
  const members = kind === 'class' ? [...constructor, ...statics, ...properties] : properties;
  return {
    name,
    kind,
    text: checker.getDocumentationCommentOfSymbol(symbol),
    definition: definitionOf(symbol),
    members: kind === 'type' || kind === 'function' ? [] : members.flatMap((each) => memberOf(checker, each)),
  };
}

function kindOf({ flags }: Named): Declaration['kind'] {
  if ((flags & SymbolFlags.Class) !== 0) return 'class';
  if ((flags & SymbolFlags.Function) !== 0) return 'function';
  return (flags & SymbolFlags.Interface) === 0 ? 'type' : 'interface';
}

function definitionOf({ declarations }: Named): string | undefined {
  const nodes = declarations.flatMap((handle) => handle.resolve() ?? []);
  const declared = nodes.find(isFunctionDeclaration);
  if (declared !== undefined) return `${declared.name?.getText()}${signatureOf(declared)}`;
  const alias = nodes.find(isTypeAliasDeclaration);
  return alias !== undefined && isUnionTypeNode(alias.type) ? oneLine(alias.type) : undefined;
}

/** Skips private and protected members, and those inherited from other packages. */
function memberOf(checker: Checker, symbol: Named): readonly Member[] {
  const [handle] = symbol.declarations;
  const node = handle?.resolve();
  const file = handle?.path ?? '';
  if (node === undefined || file.includes('/node_modules/') || symbol.name.startsWith('__#')) return [];
  const modifiers = ((node as ModifiersBase).modifiers ?? []).map((modifier) => modifier.getText());
  if (modifiers.includes('private') || modifiers.includes('protected')) return [];
  const type = writtenType(node, file);
  return [
    {
      name: modifiers.includes('static') ? `static ${symbol.name}` : symbol.name,
      type: type ?? derivedType(checker, symbol),
      text: checker.getDocumentationCommentOfSymbol(symbol),
      byDefault: checker.getJsDocTagsOfSymbol(symbol).find(({ name }) => name === 'default')?.text,
      isOptional: (symbol.flags & SymbolFlags.Optional) !== 0,
      kind: isConstructorDeclaration(node) ? 'constructor' : isMethodDeclaration(node) ? 'method' : 'property',
      isFromSchema: type === undefined,
      isFromConstruct: /\/constructs\/(?:[^/]+\/)?[^/]+$/.test(file),
    },
  ];
}

/** The type as written. Undefined if it is derived from a schema, like everything from `cdk8s import`. */
function writtenType(node: Node, file: string): string | undefined {
  if (file.includes('/imports/')) return undefined;
  if (isConstructorDeclaration(node)) return `(${node.parameters.map(oneLine).join(', ')})`;
  if (isMethodDeclaration(node)) return signatureOf(node);
  const isTyped = isPropertyDeclaration(node) || isPropertySignatureDeclaration(node) || isGetAccessorDeclaration(node);
  return isTyped && node.type !== undefined ? oneLine(node.type) : undefined;
}

function signatureOf({ parameters, type }: FunctionDeclaration | MethodDeclaration): string {
  return `(${parameters.map(oneLine).join(', ')})${type === undefined ? '' : `: ${oneLine(type)}`}`;
}

/** Returns the node's source on one line, without comments. */
function oneLine(node: Node): string {
  const text = node.getText().replaceAll(/\/\*.*?\*\//gs, '');
  return text.replaceAll(/\s+/g, ' ').replaceAll('; }', ' }').replace(/^\| /, '');
}

function derivedType(checker: Checker, symbol: Named): string {
  const type = checker.getTypeOfSymbol(symbol);
  const text = type === undefined ? '' : checker.typeToString(checker.getNonNullableType(type) ?? type);
  return text.startsWith('{') ? 'a section' : text;
}
