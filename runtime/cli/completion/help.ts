/** The flags and help text of `rossoctl completion`. */

import type { Command } from '../command.ts';

export const completion: Command = {
  name: 'completion',
  summary: 'print the completion script for bash, zsh or fish',
  usage: 'rossoctl completion bash|zsh|fish',
  help: `Prints a script that completes commands, flags and their values. rossoctl must be on the PATH: it does not work through npx.

In this shell:
  source <(rossoctl completion bash)
  source <(rossoctl completion zsh)
  rossoctl completion fish | source
In every shell: put that line into ~/.bashrc, or into ~/.zshrc below compinit; for fish
  rossoctl completion fish > ~/.config/fish/completions/rossoctl.fish

Exit code: 0 printed, 2 wrong usage.`,
  argument: 'bash|zsh|fish',
  flags: [],
  load: () => import('./run.ts'),
};
