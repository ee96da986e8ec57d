/** Reads the fields of one part of a kubeconfig, with errors that name the file, the entry and the field. */

import { readFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { isObject, type JsonRecord } from '../../encoding/json.ts';
import { sentenceOf } from '../../process/errors.ts';
import { InvalidKubeconfig } from '../errors.ts';

/** An absent, null or empty field counts as not set. A field of the wrong type throws. */
export class Section {
  readonly file: string;
  /** The location in the file for error messages, such as `user admin`. It is empty for the top level. */
  readonly place: string;
  readonly fields: JsonRecord;

  constructor(file: string, place: string, fields: JsonRecord) {
    this.file = file;
    this.place = place;
    this.fields = fields;
  }

  error(message: string, cause?: unknown): InvalidKubeconfig {
    return new InvalidKubeconfig(`kubeconfig ${this.file}${this.place && `, ${this.place}`}: ${message}`, { cause });
  }

  text(key: string): string | undefined {
    return this.#text(key, this.fields[key]) || undefined;
  }

  texts(key: string): readonly string[] {
    return this.#list(key).map((item) => this.#text(key, item));
  }

  /** kubectl reads YAML 1.1, where `yes` and `on` are true. */
  flag(key: string): boolean {
    const value = this.text(key) ?? 'false';
    if (!/^(true|yes|y|on|false|no|n|off)$/i.test(value)) throw this.error(`${key} must be true or false`);
    return /^(t|y|on)/i.test(value);
  }

  section(key: string, place = this.#below(key)): Section | undefined {
    const value = this.fields[key] ?? undefined;
    return value === undefined ? undefined : this.#section(key, place, value);
  }

  sections(key: string): readonly Section[] {
    return this.#list(key).map((item, at) => this.#section(`${key}[${at}]`, this.#below(`${key}[${at}]`), item));
  }

  /** Resolves a relative path against the folder of the kubeconfig file. */
  path(key: string): string | undefined {
    const path = this.text(key);
    return path && resolve(dirname(this.file), path);
  }

  /** Returns the decoded value of `KEY-data` if it is set, and otherwise the content of the file that `KEY` names. */
  content(key: string): Buffer | undefined {
    const data = this.text(`${key}-data`);
    if (data !== undefined) {
      if (!/^[\w+/=\s-]+$/.test(data) || data.includes('-----')) throw this.error(`${key}-data is not base64`);
      return Buffer.from(data, 'base64');
    }
    const path = this.path(key);
    try {
      return path === undefined ? undefined : readFileSync(path);
    } catch (cause) {
      throw this.error(`${key} cannot be read: ${sentenceOf(cause)}`, cause);
    }
  }

  #below(key: string): string {
    return this.place === '' ? key : `${this.place}, ${key}`;
  }

  #text(key: string, value: unknown): string {
    if (value === undefined || value === null) return '';
    if (typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean') return String(value);
    throw this.error(`${key} must be text`);
  }

  #list(key: string): readonly unknown[] {
    const value = this.fields[key] ?? [];
    if (!Array.isArray(value)) throw this.error(`${key} must be a list`);
    return value;
  }

  #section(key: string, place: string, value: unknown): Section {
    if (!isObject(value)) throw this.error(`${key} must be a mapping`);
    return new Section(this.file, place, value);
  }
}
