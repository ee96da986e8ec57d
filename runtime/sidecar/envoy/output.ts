/** Parses Envoy's log lines into level, component and message. */

export type Level = 'debug' | 'info' | 'warn' | 'error';

export interface LogLine {
  readonly level: Level;
  /** For example `config` or `upstream`; empty if the line has another format. */
  readonly component: string;
  readonly message: string;
}

/** Envoy's `--log-format`. Line breaks within a message are escaped (`--log-format-escaped`). */
export const logFormat = '%l %n %v';

const levels: Readonly<Record<string, Level>> = {
  trace: 'debug',
  debug: 'debug',
  info: 'info',
  warning: 'warn',
  warn: 'warn',
  error: 'error',
  critical: 'error',
};

/**
 * Parses one line of Envoy's standard error. A line in another format, such as a crash message, is treated as an error.
 */
export function logLine(text: string): LogLine {
  const [word = '', component = '', ...rest] = text.split(' ');
  const level = levels[word];
  if (level === undefined || rest.length === 0) return { level: 'error', component: '', message: text };
  return { level, component, message: rest.join(' ') };
}
