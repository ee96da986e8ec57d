/** The type of an operator option, and the parsers for option values. */

import { isIP } from 'node:net';
import { httpUrlPattern, trustDomainPattern } from '../api/agent-runtime.ts';
import { traceUrlPattern } from '../api/fleet-access.ts';
import { instancePattern } from '../api/names.ts';
import { releasePattern } from '../api/release.ts';

export interface Option<T> {
  readonly flag: string;
  /** The environment variable that is read if the flag is absent. */
  readonly env?: string;
  readonly placeholder?: string;
  readonly default: T;
  readonly help: string;
  /** Throws an error that says which values are allowed. */
  parse(text: string): T;
}

export const option = <T>(row: Option<T>): Option<T> => row;

export const text = (value: string) => value;

export function port(value: string): number {
  const number = Number(value);
  if (!Number.isInteger(number) || number < 0 || number > 65535) throw new Error('a port from 0 to 65535 is expected');
  return number;
}

export function positive(value: string): number {
  const number = Number(value);
  if (!(number > 0) || !Number.isFinite(number)) throw new Error('a number above 0 is expected');
  return number;
}

export function count(value: string): number {
  if (!/^[1-9]\d{0,2}$/.test(value)) throw new Error('a whole number from 1 to 999 is expected');
  return Number(value);
}

export function wholeSeconds(max: number): (value: string) => number {
  return (value) => {
    if (!/^[1-9]\d*$/.test(value) || Number(value) > max)
      throw new Error(`whole seconds from 1 to ${max} are expected`);
    return Number(value);
  };
}

export function httpUrl(value: string): string {
  if (!new RegExp(`^${httpUrlPattern}$`).test(value)) throw new Error('an http or https URL is expected');
  return value;
}

export function traceUrl(value: string): string {
  if (!new RegExp(traceUrlPattern).test(value)) throw new Error('an http or https URL with {traceId} is expected');
  return value;
}

export function ipAddress(value: string): string {
  if (isIP(value) === 0) throw new Error('an IP address is expected');
  return value;
}

function boolean(value: string): boolean {
  if (value === 'true' || value === '1') return true;
  if (value === 'false' || value === '0') return false;
  throw new Error('true or false is expected');
}

export function oneOf<const T extends string>(...allowed: readonly T[]): (value: string) => T {
  return (value) => {
    const found = allowed.find((item) => item === value);
    if (found === undefined) throw new Error(`one of ${allowed.join(', ')} is expected`);
    return found;
  };
}

export function trustDomain(value: string): string {
  if (value.length > 255 || !new RegExp(trustDomainPattern).test(value))
    throw new Error('lower-case letters, digits, dots, dashes and underscores are expected, without spiffe://');
  return value;
}

export function instanceText(value: string): string {
  if (!new RegExp(instancePattern).test(value))
    throw new Error('at most 32 lower-case letters, digits and dashes are expected, without a dash at either end');
  return value;
}

export function releaseText(value: string): string {
  if (!releasePattern.test(value)) throw new Error('a release such as 0.1.0 is expected');
  return value;
}

/** Parses a comma-separated list of namespaces. Spaces, empty entries and duplicates are dropped. */
export function nameList(value: string): readonly string[] {
  const names = [...new Set(value.split(',').map((name) => name.trim()))].filter((name) => name !== '');
  const bad = names.find((name) => !/^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/.test(name));
  if (bad !== undefined) throw new Error(`${JSON.stringify(bad)} is not a namespace name`);
  return names.sort();
}

const optionOf =
  <T>(placeholder: string, parse: Option<T>['parse']) =>
  (row: Omit<Option<T>, 'placeholder' | 'parse'>): Option<T> => ({ ...row, placeholder, parse });

export const nameOption = optionOf('NAME', text);
export const fileOption = optionOf('FILE', text);
export const booleanOption = optionOf('BOOL', boolean);
export const portOption = optionOf('PORT', port);
export const numberOption = optionOf('N', positive);
