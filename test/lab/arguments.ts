// Parses the lab's command line into a command, or into a usage error.
import { sessionSeconds } from './keycloak/lab-users.ts';
import { defaultLabName } from './locations.ts';

/** What `build` builds. */
export type BuildTarget = 'cluster' | 'spire' | 'pulumi' | 'keycloak' | 'jaeger' | 'browser' | 'python';

/** Another program that is run against the lab. */
export type Borrowed = 'kubectl' | 'pulumi' | 'curl' | 'prepare-realm';

/** A command that does one thing in a running lab and prints the result. */
export type LabTask = { readonly name: string | undefined } & (
  | { readonly verb: 'load'; readonly archive: string }
  | { readonly verb: 'python-image'; readonly folder: string; readonly tag: string }
  | { readonly verb: 'token'; readonly audience: string; readonly user?: string; readonly seconds?: number }
  | { readonly verb: 'keycloak' }
  | { readonly verb: 'trace'; readonly id?: string }
  | { readonly verb: 'svid'; readonly agent: string; readonly folder: string }
);

/** A parsed command. If it names no lab, `chosenLab` picks one. */
export type LabCommand =
  | {
      readonly verb: 'up';
      readonly name: string;
      readonly isControlPlaneOnly: boolean;
      readonly context: string | undefined;
    }
  | { readonly verb: 'ready'; readonly name: string; readonly withPulumi: boolean }
  | { readonly verb: 'down' | 'status'; readonly name: string | undefined }
  | { readonly verb: Borrowed; readonly name: string | undefined; readonly parameters: readonly string[] }
  | LabTask
  | { readonly verb: 'build'; readonly target: BuildTarget }
  | { readonly verb: 'help' }
  | { readonly verb: 'mistake'; readonly message: string };

interface Options {
  readonly name: string | undefined;
  readonly isControlPlaneOnly: boolean;
  readonly context: string | undefined;
  readonly target: BuildTarget;
  readonly token: { readonly user?: string; readonly seconds?: number };
  /** The positional arguments, in order. */
  readonly words: readonly string[];
  readonly mistake: string | undefined;
}

/** The command that `argv` (without program and script) asks for. */
export function parseArguments(argv: readonly string[]): LabCommand {
  const borrowedAt = argv.findIndex((word, index) => isBorrowed(word) && !takesValue(argv[index - 1]));
  const borrowed = argv[borrowedAt];
  if (borrowed !== undefined && isBorrowed(borrowed) && !argv.slice(0, borrowedAt).includes('--help')) {
    return borrowedCommand(borrowed, argv, borrowedAt);
  }
  if (argv.length === 0 || argv.some((word) => word === '--help' || word === '-h' || word === 'help')) {
    return { verb: 'help' };
  }
  const options = readOptions(argv);
  return options.mistake === undefined ? commandOf(options) : { verb: 'mistake', message: options.mistake };
}

function isBorrowed(word: string): word is Borrowed {
  return word === 'kubectl' || word === 'pulumi' || word === 'curl' || word === 'prepare-realm';
}

// Everything after the program's name is passed to the program, except for a --name that follows it directly.
function borrowedCommand(verb: Borrowed, argv: readonly string[], at: number): LabCommand {
  const own = argv.slice(0, at);
  const rest = argv.slice(at + 1);
  if (rest[0] === '--name') own.push(...rest.splice(0, 2));
  const { name, words, mistake } = readOptions(own);
  if (mistake !== undefined) return { verb: 'mistake', message: mistake };
  if (words.length > 0) return { verb: 'mistake', message: `unexpected "${words.join(' ')}" before ${verb}` };
  return { verb, name, parameters: rest };
}

function commandOf(options: Options): LabCommand {
  const { name, isControlPlaneOnly, context, target, words } = options;
  const [verb = '', ...rest] = words;
  const unexpected = rest[mostWords(verb)];
  if (unexpected !== undefined) return { verb: 'mistake', message: `unexpected "${unexpected}" after ${verb}` };
  const misplaced = misplacedOption(verb, options);
  if (misplaced !== undefined) return { verb: 'mistake', message: misplaced };
  if (isBare(verb)) return { verb, name };
  const started = name ?? defaultLabName;
  switch (verb) {
    case 'up':
      return { verb, name: started, isControlPlaneOnly, context };
    case 'ready':
      return { verb, name: started, withPulumi: target === 'pulumi' };
    case 'build':
      return { verb, target };
    case 'trace':
      return traceCommand(name, rest[0]);
    case 'load':
    case 'python-image':
    case 'token':
    case 'svid':
      return withWords(verb, options, rest);
    default:
      return { verb: 'mistake', message: verb === '' ? 'no command' : `unknown command "${verb}"` };
  }
}

/** The id after `trace` is the only optional word. */
const mostWords = (verb: string): number => (verb === 'trace' ? 1 : (needs.get(verb)?.length ?? 0));

const isBare = (verb: string) => verb === 'down' || verb === 'status' || verb === 'keycloak';

function traceCommand(name: string | undefined, id: string | undefined): LabCommand {
  if (id === undefined) return { verb: 'trace', name };
  if (/^[\da-f]{32}$/i.test(id)) return { verb: 'trace', name, id: id.toLowerCase() };
  const message = `"${id}" is not a trace id of 32 hexadecimal digits. "rossoctl why REQUEST-ID" shows a call's trace id`;
  return { verb: 'mistake', message };
}

/** The positional arguments that each verb requires, in order. */
const needs: ReadonlyMap<string, readonly string[]> = new Map([
  ['load', ['the file of an image archive']],
  ['python-image', ['a folder with a requirements.txt', 'a name for the image, such as "lab.local/my-agent:1"']],
  ['token', ['the audience that the agent expects, such as "system:serviceaccount:team1:weather"']],
  ['svid', ['an agent by its namespace and ServiceAccount, such as "team1/weather"', 'a folder to write into']],
]);

const imageName = /^([\w.-]+(:\d+)?\/)?[a-z\d][a-z\d._/-]*:\w[\w.-]*$/;

function withWords(
  verb: 'load' | 'python-image' | 'token' | 'svid',
  { name, token }: Options,
  words: readonly string[],
): LabCommand {
  const missing = needs.get(verb)?.[words.length];
  if (missing !== undefined) return { verb: 'mistake', message: `"${verb}" needs ${missing}` };
  const [first = '', second = ''] = words;
  if (verb === 'load') return { verb, name, archive: first };
  if (verb === 'python-image') {
    if (imageName.test(second)) return { verb, name, folder: first, tag: second };
    return { verb: 'mistake', message: `"${second}" is not an image name with a tag, such as "lab.local/my-agent:1"` };
  }
  return verb === 'token' ? { verb, name, audience: first, ...token } : { verb, name, agent: first, folder: second };
}

function misplacedOption(verb: string, { isControlPlaneOnly, context, target, token }: Options): string | undefined {
  if (verb !== 'token' && Object.keys(token).length > 0) return '--user and --lifetime belong to "token"';
  if (verb !== 'up' && (isControlPlaneOnly || context !== undefined)) {
    return '--control-plane-only and --context belong to "up"';
  }
  if (verb === 'ready' && target === 'pulumi') return undefined;
  return verb !== 'build' && target !== 'cluster' ? `--${target} belongs to "build"` : undefined;
}

const buildTargets: ReadonlyMap<string, BuildTarget> = new Map([
  ['--spire', 'spire'],
  ['--pulumi', 'pulumi'],
  ['--keycloak', 'keycloak'],
  ['--jaeger', 'jaeger'],
  ['--browser', 'browser'],
  ['--python', 'python'],
]);

const takesValue = (word: string | undefined): boolean =>
  ['--name', '--context', '--user', '--lifetime'].includes(word ?? '');

function readOptions(argv: readonly string[]): Options {
  let options: Options = {
    name: undefined,
    isControlPlaneOnly: false,
    context: undefined,
    target: 'cluster',
    token: {},
    words: [],
    mistake: undefined,
  };
  for (let at = 0; at < argv.length; at += 1) {
    const word = argv[at] ?? '';
    const [flag = '', inline] = word.startsWith('--') ? word.split(/=(.*)/s) : [word];
    const value = takesValue(flag) ? (inline ?? argv[(at += 1)]) : undefined;
    options = withOption(options, flag, value);
  }
  return options;
}

function withOption(options: Options, flag: string, value: string | undefined): Options {
  if (takesValue(flag) && !value) return { ...options, mistake: `${flag} needs a value` };
  if (flag === '--name' && value !== undefined) {
    return /^[a-z0-9]([a-z0-9-]{0,30}[a-z0-9])?$/.test(value)
      ? { ...options, name: value }
      : { ...options, mistake: `"${value}" is no name for a lab: at most 32 of a-z, 0-9 and "-"` };
  }
  if (flag === '--user') return withUser(options, value ?? '');
  if (flag === '--lifetime') return withLifetime(options, value ?? '');
  if (flag === '--context') return { ...options, context: value };
  const target = buildTargets.get(flag);
  if (target !== undefined) return { ...options, target };
  if (flag === '--control-plane-only') return { ...options, isControlPlaneOnly: true };
  if (flag.startsWith('-')) return { ...options, mistake: `unknown option ${flag}` };
  return { ...options, words: [...options.words, flag] };
}

function withUser(options: Options, user: string): Options {
  if (/^[a-z][a-z\d-]{2,31}$/.test(user)) return { ...options, token: { ...options.token, user } };
  return { ...options, mistake: `--user: "${user}" must be 3 to 32 of a-z, 0-9 and "-", and begin with a letter` };
}

const unitSeconds: Readonly<Record<string, number>> = { s: 1, m: 60, h: 3600 };

function withLifetime(options: Options, text: string): Options {
  const [, count = '0', unit = 's'] = /^(\d+)([smh])?$/.exec(text) ?? [];
  const seconds = Number(count) * (unitSeconds[unit] ?? 0);
  if (seconds > 0 && seconds <= sessionSeconds) return { ...options, token: { ...options.token, seconds } };
  return { ...options, mistake: `--lifetime: "${text}" must be a time from 1s to 10h, such as 30s, 5m or 2h` };
}
