/**
 * Types for logging and for reloadable values. Any folder can import them without loading the logger or the file
 * system.
 */

/**
 * A structured logger. Pass a constant message and put the details in fields. Never log a Secret, a token or a whole
 * object.
 */
export interface Log {
  debug(message: string, fields?: Readonly<Record<string, unknown>>): void;
  info(message: string, fields?: Readonly<Record<string, unknown>>): void;
  warn(message: string, fields?: Readonly<Record<string, unknown>>): void;
  error(message: string, fields?: Readonly<Record<string, unknown>>): void;
  child(fields: Readonly<Record<string, unknown>>): Log;
}

/** A validated value that can change while the process runs. An invalid update leaves the last good value in place. */
export interface Live<T> {
  readonly current: T;
  /** Calls `listener` after each change of `current`. Returns the unsubscribe function. */
  subscribe(listener: (value: T) => void): () => void;
}
