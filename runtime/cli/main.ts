/**
 * The core of the `rossoctl` CLI. It finds the command, parses its flags, runs it, and turns an error into a one-line
 * message and an exit code.
 */

import { readFileSync } from 'node:fs';
import { suggestion } from '../config/suggest.ts';
import { plainText } from '../encoding/plain-text.ts';
import { type Flag, flagLines, parseFlags } from './arguments.ts';
import { CliError, exitCodes } from './cli-error.ts';
import type { Command, Terminal } from './command.ts';
import { commands as declared } from './commands.ts';
import { canReadCluster } from './node-version.ts';

const commonFlags: readonly Flag[] = [
  { name: 'help', short: 'h', help: 'show this text' },
  { name: 'debug', help: 'print a stack trace after an internal error' },
];
const commands = declared.map((command) => ({ ...command, flags: [...command.flags, ...commonFlags] }));
const names = commands.map(({ name }) => name);

/** Runs one invocation and returns its exit code. Never throws. */
export async function main(argv: readonly string[], terminal: Terminal): Promise<number> {
  try {
    return await dispatch(argv, terminal);
  } catch (error) {
    if (error instanceof CliError) {
      terminal.err(`rossoctl: ${plainText(error.message)}`);
      return exitCodes.usage;
    }
    terminal.err(`rossoctl: internal error: ${plainText(error instanceof Error ? error.message : String(error))}`);
    if (argv.includes('--debug') && error instanceof Error) terminal.err(error.stack ?? '');
    return exitCodes.usage;
  }
}

async function dispatch([first, ...rest]: readonly string[], terminal: Terminal): Promise<number> {
  if (first === undefined) throw new CliError(`no command given; use one of ${names.join(', ')}. See rossoctl --help`);
  if (first === '--help' || first === '-h' || first === 'help') return help(rest[0], terminal);
  if (first === '--version' || first === '-V' || first === 'version') {
    terminal.out(`${version()}\n`);
    return exitCodes.ok;
  }
  const command = findCommand(first);
  const given = parseFlags(rest, command.flags);
  if (given.switches.has('help')) return help(command.name, terminal);
  refuseOldNode();
  const program = await command.load();
  return program.run(given, terminal, commands);
}

/** Even the offline commands need the Node version that the HTTP client requires. */
function refuseOldNode(): void {
  if (canReadCluster()) return;
  throw new CliError(`the command line needs Node 22.19 or newer (this is ${process.versions.node})`);
}

function findCommand(name: string): Command {
  const command = commands.find((each) => each.name === name);
  if (command !== undefined) return command;
  if (name === 'install' || name === 'upgrade') throw new CliError(`rossoctl has no command ${name}; ${installing}`);
  const close = /^(pre)?check$/.test(name) ? 'doctor' : suggestion(name.replace(/^-+/, ''), names);
  const what = name.startsWith('-') ? 'flag' : 'command';
  const hint = close === undefined ? `commands are ${names.join(', ')}` : `did you mean ${close}?`;
  throw new CliError(`unknown ${what} ${name}; ${hint}`);
}

const installing =
  'the platform is installed and upgraded by pulumi up, or by rossoctl synth and kubectl apply, in a project that rossoctl init creates';

/** Prints help for a command, or for a condition, reason or error code. */
async function help(name: string | undefined, terminal: Terminal): Promise<number> {
  const isCommand = name === undefined || /^[a-z]/.test(name);
  terminal.out(isCommand ? (name === undefined ? overview() : helpOf(findCommand(name))) : await meaningOf(name));
  return exitCodes.ok;
}

async function meaningOf(word: string): Promise<string> {
  const { reasonHelp, reasonWords } = await import('./help-reason.ts');
  const lines = reasonHelp(word);
  if (lines !== undefined) return `${lines.join('\n')}\n`;
  const close = suggestion(word, reasonWords);
  throw new CliError(
    `${word} is neither a command nor a reason${close === undefined ? '' : `; did you mean ${close}?`}`,
  );
}

function overview(): string {
  const width = Math.max(...names.map(({ length }) => length));
  const list = commands.map(({ name, summary }) => `  ${name.padEnd(width)}  ${summary}`);
  return [
    'usage: rossoctl COMMAND [flags]',
    '',
    ...list,
    '',
    'Run "rossoctl COMMAND --help" for the details of a command.',
    'Run "rossoctl help REASON" to look up a reason, such as ImagePullFailed.',
    'Run "rossoctl --version" to print the version.',
    '',
  ].join('\n');
}

function helpOf(command: Command): string {
  return [`usage: ${command.usage}`, '', command.help, '', ...flagLines(command.flags), ''].join('\n');
}

/** Reads the version from package.json. */
function version(): string {
  const text = readFileSync(new URL('../../package.json', import.meta.url), 'utf8');
  return (JSON.parse(text) as { readonly version: string }).version;
}
