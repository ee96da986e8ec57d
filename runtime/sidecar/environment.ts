/**
 * Reads and validates environment variables for `settings.ts`. It collects all problems and reports them in one error.
 */

import { CodedError } from '../process/errors.ts';
import type { Setting } from './json-setting.ts';

/** The valid values of `LOG_LEVEL`. */
export const logLevels = ['debug', 'info', 'warn', 'error'] as const;

export type Environment = Readonly<Record<string, string | undefined>>;

/**
 * Each method records a problem instead of throwing, and `done` throws if there is any. An empty variable counts as
 * unset.
 */
export interface Reader {
  /** Without `otherwise`, the variable is required. */
  text(name: string, otherwise?: string): string;
  optional(name: string): string | undefined;
  /** Reads a whole number. Without `otherwise`, the variable is required. */
  number(name: string, range: { readonly min: number; readonly max: number; readonly otherwise?: number }): number;
  oneOf<const T extends string>(name: string, values: readonly T[], otherwise: T): T;
  /** Parses the variable with `read`. Returns undefined if `read` reports a problem. */
  parsed<T>(name: string, read: (text: string | undefined) => Setting<T>): T | undefined;
  /** Records a problem. `message` is a sentence that begins with the variable's name. */
  problem(variable: string, message: string): void;
  done(): void;
}

export interface VariableProblem {
  readonly variable: string;
  readonly message: string;
}

export class SettingsInvalid extends CodedError {
  readonly problems: readonly VariableProblem[];

  constructor(problems: readonly VariableProblem[]) {
    const message = `${problems.map((each) => each.message).join('; ')}. The operator's webhook sets these variables when the pod is created`;
    super('SIDECAR_SETTINGS_INVALID', message);
    this.problems = problems;
  }
}

/**
 * For each Service in the namespace, Kubernetes sets `NAME_PORT=tcp://ADDRESS:PORT`. That can collide with one of our
 * variables in a pod whose template an older release printed, so such a value counts as unset.
 */
const isServiceLink = (name: string, text: string): boolean =>
  name.endsWith('_PORT') && /^(?:tcp|udp|sctp):\/\//.test(text);

export function readerOf(env: Environment): Reader {
  const problems: VariableProblem[] = [];
  const optional = (name: string): string | undefined => {
    const text = env[name];
    return text === undefined || text === '' || isServiceLink(name, text) ? undefined : text;
  };
  const problem = (variable: string, message: string): void => void problems.push({ variable, message });
  return {
    optional,
    problem,
    text: (name, otherwise) => {
      const text = optional(name) ?? otherwise;
      if (text === undefined) problem(name, `${name} is not set`);
      return text ?? '';
    },
    number: (name, { min, max, otherwise }) => {
      const text = optional(name);
      const value = text === undefined ? otherwise : /^\d{1,10}$/.test(text) ? Number(text) : Number.NaN;
      if (value !== undefined && value >= min && value <= max) return value;
      problem(
        name,
        text === undefined
          ? `${name} is not set`
          : `${name}: ${JSON.stringify(text)} is not a whole number from ${min} to ${max}`,
      );
      return min;
    },
    oneOf: (name, values, otherwise) => {
      const text = optional(name);
      const known = values.find((value) => value === text);
      if (known !== undefined || text === undefined) return known ?? otherwise;
      problem(name, `${name}: ${JSON.stringify(text)} is not one of ${values.join(', ')}`);
      return otherwise;
    },
    parsed: (name, read) => {
      const setting = read(optional(name));
      if ('value' in setting) return setting.value;
      problem(name, setting.problem);
      return undefined;
    },
    done: () => {
      if (problems.length > 0) throw new SettingsInvalid(problems);
    },
  };
}
