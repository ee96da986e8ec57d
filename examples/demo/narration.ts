/**
 * Formats the demo's output at two levels. The story has one line for each result. The details have numbered steps with
 * explanations and command output, and go to the log file and, with `--verbose`, to the terminal.
 */

export interface Narration {
  /**
   * Begins a numbered step. `extraSeconds` estimates how much longer than usual it takes, for example because of a
   * one-time build.
   */
  step(title: string, extraSeconds?: number): void;
  readonly say: (text: string) => void;
  /** Prints a command's output unchanged. */
  show(text: string): void;
  /** Prints a result that the demo has just verified, in both the story and the details. */
  result(text: string): void;
  /** Prints a line in both the story and the details, such as a next step. */
  readonly note: (text: string) => void;
  /** Returns the current step, for the progress line. */
  readonly current: () => string;
  /** The details since the last result, which explain a failure. */
  readonly recent: () => string;
}

export interface Writer {
  write(text: string): unknown;
}

export interface Outputs {
  /** Receives everything. */
  readonly details: Writer;
  /** Receives only results and notes. */
  readonly story?: Writer;
}

/** Measured on two idle cores. */
const secondsAStep = 7;

/** `steps` is the total number of steps, and `nowMs` is a monotonic clock. */
export function narration(
  { details, story }: Outputs,
  steps: number,
  nowMs: () => number = () => performance.now(),
): Narration {
  const started = nowMs();
  const elapsed = () => (nowMs() - started) / 1000;
  let number = 0;
  let expected = 0;
  let current = 'starting';
  let recent = '';
  const detail = (text: string): void => {
    recent += text;
    details.write(text);
  };
  return {
    step: (title, extraSeconds = 0) => {
      number++;
      const seconds = elapsed();
      // Assume that a slow machine stays slow, but do not extrapolate from the first minute alone.
      const slowness = Math.max(1, (seconds + 60) / (expected + 60));
      expected += secondsAStep + extraSeconds;
      const minutes = Math.ceil((((steps - number) * secondsAStep + extraSeconds) * slowness) / 60);
      const left = minutes === 0 ? '' : `, about ${minutes} min left`;
      current = `step ${number} of ${steps}${left}: ${title}`;
      detail(`\n${number} of ${steps}. ${title}  (${seconds.toFixed(0)} s${left})\n\n`);
    },
    say: (text) => detail(`   ${text}\n`),
    show: (text) => detail(`${text.trimEnd().replaceAll(/^/gm, '     ')}\n\n`),
    result: (text) => {
      const time = `${elapsed().toFixed(0)} s`;
      details.write(`   ✓ ${text}  (${time})\n`);
      story?.write(`${time.padStart(6)}  ✓ ${text}\n`);
      recent = '';
    },
    note: (text) => {
      details.write(text === '' ? '\n' : `   ${text}\n`);
      story?.write(`${text}\n`);
    },
    current: () => current,
    recent: () => recent,
  };
}
