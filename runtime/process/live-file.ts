/**
 * Loads a value from a mounted file and reloads it when the file changes. If the new content is invalid, the last good
 * value stays in effect.
 */

import { open } from 'node:fs/promises';
import { dirname } from 'node:path';
import { CodedError, errorCode, sentenceOf } from './errors.ts';
import type { Metrics } from './metrics.ts';
import type { Live, Log } from './types.ts';
import { type WatchDirectoryOptions, watchDirectory } from './watch-directory.ts';

export interface LiveFileOptions<T> extends WatchDirectoryOptions {
  readonly path: string;
  /** The value when there is no file. */
  readonly empty: T;
  /** Throws on invalid text, with a message that says where and why. */
  readonly parse: (text: string) => T;
  readonly log: Log;
  readonly metrics: Metrics;
}

export interface LiveFile<T> extends Live<T> {
  /** Why the file's current content was rejected, if it was. */
  readonly problem: string | undefined;
  stop(): void;
}

/** The size limit of a ConfigMap, in bytes. */
const maxFileBytes = 1024 * 1024;

/**
 * Reads the file and starts watching it. Throws `LIVE_FILE_INVALID` if the initial content is invalid, because there is
 * no good value to fall back on.
 */
export async function openLiveFile<T>(options: LiveFileOptions<T>): Promise<LiveFile<T>> {
  const { path, log } = options;
  const meter = reloadMeter(options.metrics, path);
  const listeners = new Set<(value: T) => void>();
  let text = await read(path);
  let current = firstValue(options, text);
  let problem: string | undefined;
  meter.succeeded();

  async function reload(): Promise<void> {
    try {
      const next = await readTwice(path);
      if (next !== text) change(next === undefined ? options.empty : options.parse(next));
      text = next;
      if (problem !== undefined) log.info('configuration file is valid again', { path });
      problem = undefined;
      meter.succeeded();
    } catch (error) {
      const sentence = sentenceOf(error);
      if (sentence !== problem) {
        log.error('configuration file refused, the last good value stays', { path, error });
        meter.failed();
      }
      problem = sentence;
    }
  }

  function change(value: T): void {
    current = value;
    log.info('configuration file reloaded', { path });
    for (const listener of listeners) {
      try {
        listener(value);
      } catch (error) {
        log.error('a listener to a configuration file failed', { path, error });
      }
    }
  }

  const reloadSerially = oneAtATime(reload);
  const stop = watchDirectory(dirname(path), reloadSerially, options);
  return {
    get current() {
      return current;
    },
    get problem() {
      return problem;
    },
    subscribe: (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    stop,
  };
}

function firstValue<T>({ path, empty, parse }: LiveFileOptions<T>, text: string | undefined): T {
  try {
    return text === undefined ? empty : parse(text);
  } catch (error) {
    throw new CodedError('LIVE_FILE_INVALID', `${path}: ${sentenceOf(error)}`, { cause: error });
  }
}

/** Returns undefined if the file does not exist. Throws unless it is readable UTF-8 of at most 1 MiB. */
async function read(path: string): Promise<string | undefined> {
  try {
    await using file = await open(path);
    const stat = await file.stat();
    if (!stat.isFile()) throw new CodedError('LIVE_FILE_INVALID', `${path} is not a file`);
    const buffer = Buffer.alloc(Math.min(stat.size, maxFileBytes) + 1);
    const { bytesRead } = await file.read(buffer, 0, buffer.length, 0);
    if (bytesRead > maxFileBytes)
      throw new CodedError('LIVE_FILE_INVALID', `${path} is larger than ${maxFileBytes} bytes`);
    return new TextDecoder('utf-8', { fatal: true }).decode(buffer.subarray(0, bytesRead));
  } catch (error) {
    const code = errorCode(error);
    if (code === 'ENOENT' || code === 'ENOTDIR') return undefined;
    throw error;
  }
}

const rereadMs = 50;

/** Retries once if the file is missing, because the read may have raced with a symlink swap. */
async function readTwice(path: string): Promise<string | undefined> {
  const text = await read(path);
  if (text !== undefined) return text;
  await new Promise((resolve) => setTimeout(resolve, rereadMs));
  return read(path);
}

/** Serializes `run`. Calls during a run cause one more run afterwards. */
function oneAtATime(run: () => Promise<void>): () => void {
  let isRunning = false;
  let isWanted = false;
  const drain = async (): Promise<void> => {
    isWanted = true;
    if (isRunning) return;
    isRunning = true;
    while (isWanted) {
      isWanted = false;
      await run();
    }
    isRunning = false;
  };
  return () => void drain();
}

function reloadMeter(metrics: Metrics, file: string) {
  const errors = metrics.counter({
    name: 'rossoctl_config_reload_errors_total',
    help: 'Contents of a configuration file that were refused.',
    labels: ['file'],
  });
  const success = metrics.gauge({
    name: 'rossoctl_config_last_reload_success',
    help: '1 when the configuration file as it is now is in use, 0 when it was refused.',
    labels: ['file'],
  });
  errors.inc({ file }, 0);
  return {
    succeeded: () => success.set({ file }, 1),
    failed: () => {
      errors.inc({ file });
      success.set({ file }, 0);
    },
  };
}
