/**
 * Writes canonical JSON (RFC 8785), so that equal values give equal text whatever the order of their members. The
 * configuration hash and card signatures depend on it.
 */

/**
 * Returns the RFC 8785 form of a value: members sorted by UTF-16 code units, ECMAScript numbers, no white space and no
 * Unicode normalisation.
 *
 * Throws a `TypeError` with a JSON Pointer for any value that has no JSON form: a non-finite number, `undefined`, a
 * function, a symbol, a bigint, a lone surrogate (RFC 7493 section 2.1), or an object that is neither plain nor an
 * array.
 */
export function canonicalJson(value: unknown): string {
  return styledJson(value, rfc8785);
}

/** The choices in which writers of compact, sorted JSON differ. */
export interface JsonStyle {
  /** Orders member names. The default is by UTF-16 code units (RFC 8785 section 3.2.3). */
  readonly compare?: (a: string, b: string) => number;
  /** Encodes a string. The string never contains a lone surrogate. */
  readonly string: (value: string) => string;
  /** Encodes a finite number. */
  readonly number: (value: number) => string;
}

/** For strings without lone surrogates, `JSON.stringify` escapes exactly as RFC 8785 section 3.2.2.2 requires. */
const rfc8785: JsonStyle = { string: (value) => JSON.stringify(value), number: (value) => JSON.stringify(value) };

/** Writes compact JSON with sorted members in the given style. Throws for the same values as `canonicalJson`. */
export function styledJson(value: unknown, style: JsonStyle): string {
  return text(value, style, []);
}

/** The path of the value being written. It is formatted only for an error. */
type Path = (string | number)[];

function text(value: unknown, style: JsonStyle, path: Path): string {
  switch (typeof value) {
    case 'boolean':
      return String(value);
    case 'string':
      return string(value, style, path);
    case 'number':
      if (!Number.isFinite(value)) throw refusal(path, `${value} is not a JSON number`);
      return style.number(value);
    case 'object':
      if (value === null) return 'null';
      return Array.isArray(value) ? array(value, style, path) : object(value, style, path);
    default:
      throw refusal(path, `${typeof value} has no JSON form`);
  }
}

function string(value: string, style: JsonStyle, path: Path): string {
  if (!value.isWellFormed()) throw refusal(path, 'a lone surrogate is not Unicode text');
  return style.string(value);
}

function array(items: readonly unknown[], style: JsonStyle, path: Path): string {
  const parts: string[] = [];
  // `map` would skip the holes of a sparse array. An index loop visits them, so that they are rejected.
  for (let i = 0; i < items.length; i++) {
    path.push(i);
    parts.push(text(items[i], style, path));
    path.pop();
  }
  return `[${parts.join(',')}]`;
}

function object(value: object, style: JsonStyle, path: Path): string {
  const prototype: unknown = Object.getPrototypeOf(value);
  if (prototype !== Object.prototype && prototype !== null) throw refusal(path, 'only plain objects have a JSON form');
  const members = value as Readonly<Record<string, unknown>>;
  const parts: string[] = [];
  for (const key of Object.keys(members).sort(style.compare)) {
    const name = string(key, style, path);
    path.push(key);
    parts.push(`${name}:${text(members[key], style, path)}`);
    path.pop();
  }
  return `{${parts.join(',')}}`;
}

/** Escapes a member name for use in a JSON Pointer (RFC 6901 section 3). */
export function pointerToken(key: string): string {
  return key.replaceAll('~', '~0').replaceAll('/', '~1');
}

function refusal(path: Path, why: string): TypeError {
  const at = path.map((step) => `/${pointerToken(String(step))}`).join('');
  return new TypeError(`no canonical JSON: ${why} (at ${at === '' ? 'the root' : at})`);
}
