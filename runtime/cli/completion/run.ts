/** `rossoctl completion`: generates a completion script for bash, zsh or fish from the list of commands. */

import type { Arguments, Flag } from '../arguments.ts';
import { CliError, exitCodes } from '../cli-error.ts';
import type { Command, Terminal } from '../command.ts';

type Commands = readonly Command[];

export function run({ positionals }: Arguments, terminal: Terminal, commands: Commands): Promise<number> {
  const [shell = '', ...more] = positionals;
  const script = scripts[shell];
  if (script === undefined || more.length > 0) throw new CliError('name one shell: bash, zsh or fish');
  terminal.out(`${script(commands).join('\n')}\n`);
  return Promise.resolve(exitCodes.ok);
}

const scripts: Readonly<Record<string, (commands: Commands) => readonly string[]>> = { bash, zsh, fish };

/** Returns the choices in a placeholder such as `json|yaml`, or none for a file, a name or a number. */
function wordsOf(placeholder = ''): readonly string[] {
  return placeholder.includes('|') ? placeholder.split('|') : [];
}

function namesOf({ name, short }: Flag): readonly string[] {
  return [...(short === undefined ? [] : [`-${short}`]), `--${name}`];
}

/** When the generated function returns early, `-o default` makes bash complete file names. */
function bash(commands: Commands): readonly string[] {
  const values = commands.flatMap(({ name, flags }) =>
    flags
      .filter(({ value }) => value !== undefined)
      .map((flag) => {
        const patterns = namesOf(flag).map((each) => `'${name} ${each}'`);
        return `    ${patterns.join(' | ')}) ${flag.value === 'FILE' ? 'return' : `words='${wordsOf(flag.value).join(' ')}'`} ;;`;
      }),
  );
  const rest = commands.map(({ name, flags, argument }) => {
    const own = `words='${[...wordsOf(argument), ...flags.flatMap(namesOf)].join(' ')}'`;
    return `    '${name} '*) ${argument === 'FILE' ? '[[ $cur == -* ]] || return; ' : ''}${own} ;;`;
  });
  return [
    '# Completion of rossoctl for bash: source <(rossoctl completion bash)',
    '_rossoctl() {',
    '  local cur=${COMP_WORDS[COMP_CWORD]} prev=${COMP_WORDS[COMP_CWORD - 1]} words=',
    '  COMPREPLY=()',
    '  # --flag=value is three words here.',
    '  if [[ $prev == = ]]; then prev=${COMP_WORDS[COMP_CWORD - 2]}; elif [[ $cur == = ]]; then cur=; fi',
    '  if ((COMP_CWORD == 1)); then prev=; fi',
    '  case "${COMP_WORDS[1]} $prev" in',
    `    *' ') words='${[...commands.map(({ name }) => name), 'help', '--help', '--version'].join(' ')}' ;;`,
    ...values,
    ...rest,
    '  esac',
    '  compopt +o default 2>/dev/null',
    '  COMPREPLY=($(compgen -W "$words" -- "$cur"))',
    '}',
    'complete -o default -F _rossoctl rossoctl',
  ];
}

function zsh(commands: Commands): readonly string[] {
  const quoted = (text: string) => `'${text.replaceAll("'", `'\\''`)}'`;
  const action = (placeholder: string) => {
    if (placeholder === 'FILE') return ':file:_files';
    const words = wordsOf(placeholder);
    return words.length === 0 ? ':value: ' : `:value:(${words.join(' ')})`;
  };
  const option = ({ name, short, value, multiple, help }: Flag) => {
    const text = `[${help.replaceAll(/[[\]\\]/g, '\\$&')}]${value === undefined ? '' : action(value)}`;
    const forms = [
      ...(short === undefined ? [] : [`-${short}${value === undefined ? '' : '+'}`]),
      `--${name}${value === undefined ? '' : '='}`,
    ];
    const others = short === undefined ? '' : `(-${short} --${name})`;
    return forms.map((form) => quoted(`${multiple === true ? '*' : others}${form}${text}`)).join(' ');
  };
  return [
    '#compdef rossoctl',
    '# Completion of rossoctl for zsh: source <(rossoctl completion zsh)',
    '_rossoctl() {',
    '  local -a commands=(',
    ...commands.map(({ name, summary }) => `    ${quoted(`${name}:${summary}`)}`),
    '  )',
    '  if ((CURRENT == 2)); then _describe command commands; return; fi',
    '  shift words; ((CURRENT--))',
    '  case $words[1] in',
    ...commands.map(({ name, flags, argument }) => {
      const specs = [...flags.map(option), ...(argument === undefined ? [] : [quoted(`*${action(argument)}`)])];
      return `    ${name}) _arguments ${specs.join(' \\\n      ')} ;;`;
    }),
    '  esac',
    '}',
    'if [[ $funcstack[1] == _rossoctl ]]; then _rossoctl "$@"; else compdef _rossoctl rossoctl; fi',
  ];
}

function fish(commands: Commands): readonly string[] {
  const quoted = (text: string) => `'${text.replaceAll(/['\\]/g, '\\$&')}'`;
  const value = (placeholder: string) => {
    const words = wordsOf(placeholder);
    if (words.length > 0) return ` -x -a ${quoted(words.join(' '))}`;
    return placeholder === 'FILE' ? ' -r -F' : ' -x';
  };
  return [
    '# Completion of rossoctl for fish: rossoctl completion fish | source',
    'complete -c rossoctl -f',
    ...commands.flatMap(({ name, summary, flags, argument }) => {
      const own = `complete -c rossoctl -n ${quoted(`__fish_seen_subcommand_from ${name}`)}`;
      return [
        `complete -c rossoctl -n __fish_use_subcommand -a ${name} -d ${quoted(summary)}`,
        ...(argument === undefined
          ? []
          : [`${own}${argument === 'FILE' ? ' -F' : ` -a ${quoted(wordsOf(argument).join(' '))}`}`]),
        ...flags.map(
          (flag) =>
            `${own}${flag.short === undefined ? '' : ` -s ${flag.short}`} -l ${flag.name}${flag.value === undefined ? '' : value(flag.value)} -d ${quoted(flag.help)}`,
        ),
      ];
    }),
  ];
}
