/** Connects a narration to the terminal and to a log file, shows progress while it runs, and reports a failure. */

import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { terminalOn, withProgress } from '../../runtime/cli/progress.ts';
import { type Narration, narration } from './narration.ts';

export interface Stage {
  /** The program's name in its error message. */
  readonly name: string;
  readonly steps: number;
  /** Whether the terminal gets the details instead of the short story. */
  readonly isVerbose: boolean;
  /** A file that gets the details in either case. */
  readonly log?: string;
}

/** Runs `play` to its end. A failure is printed with the details that led to it, and sets the exit code to 1. */
export async function perform(stage: Stage, play: (tell: Narration) => Promise<void>): Promise<void> {
  const { name, steps, isVerbose, log } = stage;
  const terminal = terminalOn(process);
  if (log !== undefined) {
    mkdirSync(path.dirname(log), { recursive: true });
    writeFileSync(log, '');
  }
  const keep = (text: string): void => {
    if (log !== undefined) appendFileSync(log, text);
  };
  const write = (text: string): void => {
    keep(text);
    if (isVerbose) terminal.out(text);
  };
  const tell = narration({ details: { write }, ...(!isVerbose && { story: { write: terminal.out } }) }, steps);
  try {
    await withProgress(terminal, tell.current, play(tell));
  } catch (error) {
    const message = `\n${name}: ${error instanceof Error ? error.message : String(error)}`;
    keep(`${message}\n`);
    terminal.err(`${isVerbose ? '' : tell.recent()}${message}`);
    if (log !== undefined) terminal.err(`The details of the whole run are in ${path.relative(process.cwd(), log)}.`);
    process.exitCode = 1;
  }
}
