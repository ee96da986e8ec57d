/** The flags and help text of `rossoctl completion`. */

import type { Command } from '../command.ts';

export const completion: Command = {
  name: 'completion',
  summary: 'print the completion script for bash, zsh or fish',
  usage: 'rossoctl completion bash|zsh|fish',
  help: `Prints a script that completes commands, flags and their values. Completion needs rossoctl on the PATH and does not work
through npx.

To load it in the current shell, run one of these:
  source <(rossoctl completion bash)
  source <(rossoctl completion zsh)
  rossoctl completion fish | source

To load it in every shell, add that line to ~/.bashrc, or to ~/.zshrc after compinit. For fish, run:
  rossoctl completion fish > ~/.config/fish/completions/rossoctl.fish

Exit codes:
  0  The script was printed.
  2  The usage is wrong.`,
  argument: 'bash|zsh|fish',
  flags: [],
  load: () => import('./run.ts'),
};
