/** Writes out a type that TypeBox computes from a schema as an ordinary type, with the doc comment of each property. */

import type { ModifiersBase } from 'typescript/unstable/ast';
import {
  type Checker,
  type Symbol as Named,
  SymbolFlags,
  type Type,
  TypeFlags,
  type TypeReference,
} from 'typescript/unstable/sync';

export interface Printing {
  readonly checker: Checker;
  /**
   * Returns the text by which the current declaration can refer to a named type. If it returns undefined, the type is
   * written out in full.
   */
  readonly referenceTo: (symbol: Named) => string | undefined;
}

/** The compiler's `CheckFlags`, which its API returns as a number but does not export. */
const checkFlags = { readonly: 1 << 3, mapped: 1 << 18 };

/**
 * Prints the structure of a type. The outermost type is never replaced by its name, because that is usually the name
 * being defined.
 */
export function plainType(printing: Printing, type: Type): string {
  return structure(printing, type, []);
}

/** `outer` lists the enclosing types, so that a recursive type can be detected. */
function nameOrStructure(printing: Printing, type: Type, outer: readonly Type[]): string {
  const alias = type.getAliasTypeArguments().length === 0 ? type.getAliasSymbol() : undefined;
  const symbol = alias ?? (type.isClassOrInterface() ? type.getSymbol() : undefined);
  return (symbol && printing.referenceTo(symbol)) ?? structure(printing, type, outer);
}

function structure(printing: Printing, type: Type, outer: readonly Type[]): string {
  const { checker } = printing;
  if (outer.some(({ id }) => id === type.id))
    throw new Error(`${checker.typeToString(type)} contains itself; give it a name and export it from its file`);
  const inner = (each: Type) => nameOrStructure(printing, each, [...outer, type]);
  if (type.isUnionType()) return union(checker, type.getTypes(), inner);
  if (type.isIntersectionType()) return `(${type.getTypes().map(inner).join(' & ')})`;
  if (type.isStringLiteralType()) return JSON.stringify(type.value);
  if (!type.isObjectType()) return checker.typeToString(type);
  if (checker.isArrayType(type) || checker.isTupleType(type)) return list(checker, type as TypeReference, inner);
  const members = [
    ...checker.getPropertiesOfType(type).map((symbol) => property(checker, symbol, inner)),
    ...checker
      .getIndexInfosOfType(type)
      .map((info) => `${info.isReadonly ? 'readonly ' : ''}[key: ${inner(info.keyType)}]: ${inner(info.valueType)};`),
  ];
  return members.length === 0 ? '{}' : `{\n${members.join('\n').replaceAll(/^/gm, '    ')}\n}`;
}

type Print = (type: Type) => string;

/**
 * The compiler adds a special `undefined` to the type of an optional property. That one is dropped, and an explicit
 * `undefined` is kept.
 */
function union(checker: Checker, parts: readonly Type[], inner: Print): string {
  const isImplied = (part: Type) =>
    (part.flags & TypeFlags.Undefined) !== 0 && part.id !== checker.getUndefinedType().id;
  const texts = parts.filter((part) => !isImplied(part)).map(inner);
  const isBoolean = texts.includes('true') && texts.includes('false');
  const merged = isBoolean ? ['boolean', ...texts.filter((text) => text !== 'true' && text !== 'false')] : texts;
  return merged.join(' | ') || 'never';
}

function list(checker: Checker, type: TypeReference, inner: Print): string {
  const items = checker.getTypeArguments(type).map(inner).join(', ');
  if (checker.isArrayType(type)) return `${type.getSymbol()?.name}<${items}>`;
  return `${checker.typeToString(type).startsWith('readonly ') ? 'readonly ' : ''}[${items}]`;
}

function property(checker: Checker, symbol: Named, inner: Print): string {
  const type = checker.getTypeOfSymbol(symbol);
  if (type === undefined || (symbol.flags & SymbolFlags.Method) !== 0)
    throw new Error(`${symbol.name} is not plain data; give the type that holds it a name and export it from its file`);
  const name = /^[A-Za-z_$][\w$]*$/.test(symbol.name) ? symbol.name : JSON.stringify(symbol.name);
  const optional = (symbol.flags & SymbolFlags.Optional) === 0 ? '' : '?';
  return `${docComment(checker, symbol)}${isReadonly(symbol) ? 'readonly ' : ''}${name}${optional}: ${inner(type)};`;
}

function isReadonly(symbol: Named): boolean {
  if ((symbol.checkFlags & checkFlags.readonly) !== 0) return true;
  if ((symbol.checkFlags & checkFlags.mapped) !== 0) return false;
  const { modifiers } = (symbol.declarations[0]?.resolve() ?? {}) as Partial<ModifiersBase>;
  return modifiers?.some((modifier) => modifier.getText() === 'readonly') ?? false;
}

function docComment(checker: Checker, symbol: Named): string {
  const tags = checker.getJsDocTagsOfSymbol(symbol).map(({ name, text = '' }) => `@${name} ${text}`);
  const text = [checker.getDocumentationCommentOfSymbol(symbol), ...tags].join('\n').trim();
  if (text === '') return '';
  return text.includes('\n') ? `/**\n${text.replaceAll(/^/gm, ' * ')}\n */\n` : `/** ${text} */\n`;
}
