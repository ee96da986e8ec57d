/** Parses and validates a command's flags. An unknown flag is rejected, with a suggestion if a similar one exists. */

import { parseArgs } from 'node:util';
import { suggestion } from '../config/suggest.ts';
import { CliError } from './cli-error.ts';

/** One flag of a command, as parsed and as described by `--help`. */
export interface Flag {
  readonly name: string;
  readonly short?: string;
  /** The placeholder for the flag's value in help texts. A flag without one is a boolean switch. */
  readonly value?: string;
  /** The value to use if the flag is the last argument or is followed by another flag. */
  readonly implied?: string;
  readonly multiple?: boolean;
  readonly help: string;
}

export interface Arguments {
  readonly switches: ReadonlySet<string>;
  /** The values of each flag, in the order given. */
  readonly values: ReadonlyMap<string, readonly string[]>;
  readonly positionals: readonly string[];
}

/** Throws `CliError` for an unknown flag, a missing value, or a repeated flag that is not `multiple`. */
export function parseFlags(argv: readonly string[], flags: readonly Flag[]): Arguments {
  const options = Object.fromEntries(
    flags.map(({ name, short, value }) => [
      name,
      { type: value ? 'string' : 'boolean', ...(short && { short }) } as const,
    ]),
  );
  const args = argv.map((word, at) => withImplied(word, argv[at + 1], flags));
  const { tokens } = parseArgs({ args, options, allowPositionals: true, strict: false, tokens: true });
  const switches = new Set<string>();
  const values = new Map<string, string[]>();
  const positionals: string[] = [];
  for (const token of tokens) {
    if (token.kind === 'positional') positionals.push(token.value);
    if (token.kind !== 'option') continue;
    const flag = flags.find(({ name }) => name === token.name);
    if (flag === undefined) throw unknownFlag(token.rawName, flags);
    // kubectl accepts `-f=FILE`. The parser leaves the `=` at the start of the value.
    const value = token.inlineValue && !token.rawName.startsWith('--') ? token.value.replace(/^=/, '') : token.value;
    if (flag.value !== undefined) add(values, flag, value);
    else if (value === undefined) switches.add(flag.name);
    else throw new CliError(`--${flag.name} takes no value`);
  }
  return { switches, values, positionals };
}

function withImplied(word: string, next: string | undefined, flags: readonly Flag[]): string {
  const implied = flags.find(({ name }) => word === `--${name}`)?.implied;
  return implied !== undefined && (next?.startsWith('-') ?? true) ? `${word}=${implied}` : word;
}

function add(values: Map<string, string[]>, flag: Flag, value: string | undefined): void {
  // In `--bundle --trust-domain x`, the next flag is not a value.
  if (value === undefined || value === '' || value.startsWith('--'))
    throw new CliError(`--${flag.name} needs a value: --${flag.name} ${flag.value}`);
  const given = values.get(flag.name) ?? [];
  if (given.length > 0 && flag.multiple !== true) throw new CliError(`--${flag.name} can be given only once`);
  values.set(flag.name, [...given, value]);
}

function unknownFlag(given: string, flags: readonly Flag[]): CliError {
  const known = flags.map(({ name }) => name);
  const close = suggestion(given.replace(/^-+/, ''), known);
  return new CliError(`unknown flag ${given}${close === undefined ? '' : `; did you mean --${close}?`}`);
}

/** Returns the last value of a flag. */
export function valueOf({ values }: Arguments, name: string): string | undefined {
  return values.get(name)?.at(-1);
}

/** Formats flags as the aligned lines of a help text. */
export function flagLines(flags: readonly Flag[]): readonly string[] {
  const names = flags.map(({ name, short, value }) => {
    const long = `--${name}${value === undefined ? '' : ` ${value}`}`;
    return short === undefined ? `    ${long}` : `-${short}, ${long}`;
  });
  const width = Math.max(...names.map(({ length }) => length));
  return flags.map(({ help }, at) => `  ${(names[at] ?? '').padEnd(width)}  ${help}`);
}

/** Returns the namespace for objects that name none. Throws `CliError` if `--namespace` is invalid. */
export function namespaceOf(given: Arguments): string {
  return givenNamespace(given) ?? 'default';
}

/** Returns the value of a flag that names a namespace. Throws `CliError` if it is not a valid namespace name. */
export function givenNamespace(given: Arguments, flag = 'namespace'): string | undefined {
  const namespace = valueOf(given, flag);
  if (namespace === undefined || /^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/.test(namespace)) return namespace;
  throw new CliError(
    `--${flag}: ${JSON.stringify(namespace)} is not a valid namespace name; use lower-case letters, digits and dashes`,
  );
}

/** Returns the only positional argument of `sign` and `verify`, which is the card's file. */
export function cardFile({ positionals }: Arguments): string {
  const [file, ...more] = positionals;
  if (!file) throw new CliError('name the file with the card, or - for standard input');
  if (more.length > 0) throw new CliError(`one card at a time; ${JSON.stringify(more[0])} is one too many`);
  return file;
}

/** Returns the value of a required flag. If it is missing, throws a `CliError` that describes the value as `what`. */
export function required(given: Arguments, name: string, what: string): string {
  const value = valueOf(given, name);
  if (value === undefined) throw new CliError(`name ${what} with --${name}`);
  return value;
}

/** Parses a flag's value, and turns the parser's error into a `CliError`. */
export function checked<T>(given: Arguments, name: string, parse: (text: string) => T): T | undefined {
  const value = valueOf(given, name);
  try {
    return value === undefined ? undefined : parse(value);
  } catch (error) {
    throw new CliError(`--${name}: ${value ?? ''}: ${error instanceof Error ? error.message : String(error)}`);
  }
}
