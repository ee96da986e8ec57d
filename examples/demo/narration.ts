/** The demo's output: a short story of results, and its details, which are numbered steps with explanations and command output. */

export interface Narration {
  /** `extraSeconds`: roughly how much longer than an ordinary step it takes, for example for a one-time build. */
  step(title: string, extraSeconds?: number): void;
  readonly say: (text: string) => void;
  /** Prints a command's output unchanged. */
  show(text: string): void;
  /** A line of the short story: what has just been proved. */
  result(text: string): void;
  /** A line that is printed in the short story too, such as a next step. */
  readonly note: (text: string) => void;
  /** The step that is under way, for a line of progress. */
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

/** `steps`: how many there will be. `nowMs`: a monotonic clock. */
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
