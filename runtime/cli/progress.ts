/** Shows a progress line with the elapsed time on standard error when a command takes two seconds or more. */

import { plainText } from '../encoding/plain-text.ts';
import type { Terminal } from './command.ts';

const firstSecond = 2;
const secondsBetweenLines = 30;

/**
 * Shows progress until `work` settles. `doing` describes the work, such as "reading the cluster". If it is a function,
 * it is called every second. Other output may be written in the meantime.
 *
 * Do not nest calls. Log in before calling this, because a login plugin may prompt the user.
 */
export async function withProgress<T>(
  terminal: Pick<Terminal, 'progress'>,
  doing: string | (() => string),
  work: Promise<T>,
): Promise<T> {
  const beganMs = Date.now();
  let ticks = 0;
  const timer = setInterval(() => {
    ticks += 1;
    if (ticks < firstSecond) return;
    const seconds = Math.round((Date.now() - beganMs) / 1000);
    terminal.progress?.(`${plainText(typeof doing === 'string' ? doing : doing())} … ${seconds} s`);
  }, 1_000);
  try {
    return await work;
  } finally {
    clearInterval(timer);
    if (ticks >= firstSecond) terminal.progress?.(undefined);
  }
}

interface Output {
  readonly isTTY?: boolean;
  readonly columns?: number;
  write(text: string): unknown;
}

export interface Streams {
  readonly stdin: AsyncIterable<Uint8Array>;
  readonly stdout: Output;
  readonly stderr: Output;
  readonly env: Readonly<Record<string, string | undefined>>;
}

/**
 * Creates a `Terminal` on the given streams. On a TTY, progress is a single line that is rewritten in place and erased
 * before other output. Otherwise a new line is written every 30 seconds.
 */
export function terminalOn(streams: Streams): Required<Terminal> {
  const { stdout, stderr, env } = streams;
  const isRewritten = stderr.isTTY === true && env['TERM'] !== 'dumb';
  const progress = isRewritten ? progressInPlace(stderr) : progressAsLines(stderr);
  const write = (output: Output, text: string): void => {
    if (isRewritten) progress(undefined);
    output.write(text);
  };
  return {
    // A rewritten line would erase what the user is typing, or a prompt of the program that feeds the pipe.
    stdin: { [Symbol.asyncIterator]: () => readWithProgress(streams.stdin, progressAsLines(stderr)) },
    out: (text) => write(stdout, text),
    err: (line) => write(stderr, `${line}\n`),
    progress,
  };
}

type ShowProgress = Required<Terminal>['progress'];

function progressInPlace(stderr: Output): ShowProgress {
  let isShown = false;
  return (line) => {
    if (line === undefined && !isShown) return;
    isShown = line !== undefined;
    stderr.write(`\r\u001b[K${fitToWidth(line ?? '', (stderr.columns || 80) - 1)}`);
  };
}

/**
 * Shortens the line to the terminal's width, because a wrapped line cannot be erased. The elapsed time at its end is
 * kept.
 */
function fitToWidth(line: string, width: number): string {
  if (line.length <= width) return line;
  const time = line.slice(line.lastIndexOf(' … '));
  return `${line.slice(0, Math.max(0, width - time.length))}${time}`.slice(0, width);
}

function progressAsLines(stderr: Output): ShowProgress {
  let seconds = 0;
  return (line) => {
    if (line !== undefined && seconds % secondsBetweenLines === 0) stderr.write(`${line}\n`);
    seconds = line === undefined ? 0 : seconds + 1;
  };
}

async function* readWithProgress(stdin: Streams['stdin'], progress: ShowProgress): AsyncGenerator<Uint8Array> {
  const begun = Promise.withResolvers<void>();
  void withProgress({ progress }, 'waiting for standard input', begun.promise);
  try {
    for await (const piece of stdin) {
      begun.resolve();
      yield piece;
    }
  } finally {
    begun.resolve();
  }
}
