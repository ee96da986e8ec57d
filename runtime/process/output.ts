/** Writes lines to standard output without ever waiting for its reader. */

import { write, writeSync } from 'node:fs';

export interface Output {
  /** Takes a line with its newline. False, and the line is not written, if `mostBytes` wait already; default `roomFor.log`. */
  readonly write: (line: string, mostBytes?: number) => boolean;
}

const mebibyte = 1024 * 1024;
/** While the reader lags, the access log gives way first, and the program's own log last. */
export const roomFor = { access: mebibyte, audit: 2 * mebibyte, log: 2.5 * mebibyte } as const;

/** What a pipe holds. */
const batchBytes = 65_536;
/** Lines that come within this time share a write. */
const gatherMs = 10;

/** A thread of the pool does the writing, and nothing else may write to `fd`. What still waits at the exit is written then. */
export function openOutput(fd = 1): Output {
  const batches: { text: string; bytes: number }[] = [];
  let waitingBytes = 0;
  let isBusy = false;

  function next(): void {
    const batch = batches.shift();
    if (batch === undefined) isBusy = false;
    else send(Buffer.from(batch.text));
  }

  function send(bytes: Buffer): void {
    write(fd, bytes, (error, written) => {
      if (error?.code === 'EAGAIN') {
        setTimeout(send, gatherMs, bytes).unref();
        return;
      }
      // After any other error there is nowhere to say so.
      const done = error === null ? written : bytes.length;
      waitingBytes -= done;
      if (done < bytes.length) send(bytes.subarray(done));
      else next();
    });
  }

  process.once('exit', () => {
    try {
      for (const { text } of batches) writeSync(fd, text);
    } catch {
      // The reader has gone.
    }
  });

  return {
    write: (text, mostBytes = roomFor.log) => {
      if (waitingBytes >= mostBytes) return false;
      const bytes = Buffer.byteLength(text);
      const last = batches.at(-1);
      if (last === undefined || last.bytes + bytes > batchBytes) batches.push({ text, bytes });
      else Object.assign(last, { text: last.text + text, bytes: last.bytes + bytes });
      waitingBytes += bytes;
      if (!isBusy) setTimeout(next, gatherMs).unref();
      isBusy = true;
      return true;
    },
  };
}
