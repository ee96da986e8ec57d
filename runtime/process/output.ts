/**
 * Writes lines to standard output without blocking. Lines are buffered while the reader is slow, and dropped when the
 * buffer is full.
 */

import { write, writeSync } from 'node:fs';

export interface Output {
  /**
   * Queues a line, which must end with a newline. Drops it and returns false if at least `maxBytes` are already
   * buffered. The default is `roomFor.log`.
   */
  readonly write: (line: string, maxBytes?: number) => boolean;
}

const mebibyte = 1024 * 1024;
/**
 * The buffer limit for each kind of line. With a slow reader, access log lines are dropped first and the program's own
 * log last.
 */
export const roomFor = { access: mebibyte, audit: 2 * mebibyte, log: 2.5 * mebibyte } as const;

/** The capacity of a Linux pipe. */
const batchBytes = 65_536;
/** Lines that arrive within this interval are combined into one write. */
const gatherMs = 10;

/**
 * Writes through Node's thread pool, so nothing else may write to `fd`. Lines that are still buffered when the process
 * exits are written synchronously.
 */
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
      // Any other error drops the batch, because there is nowhere to report it.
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
      // The reader has closed the pipe.
    }
  });

  return {
    write: (text, maxBytes = roomFor.log) => {
      if (waitingBytes >= maxBytes) return false;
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
