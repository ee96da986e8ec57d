/**
 * Generates stand-ins: placeholder strings that pass the constructs' validation in place of secret or unknown values.
 * See `synthesis.ts` for how they are used.
 */

import { rootCertificates } from 'node:tls';
import type { Guarded } from './inputs.ts';

/**
 * The formats of stand-ins, such as an image or a URL. The first row whose pattern matches the argument's path is used.
 */
const forms: readonly (readonly [path: RegExp, form: (word: string) => string])[] = [
  [/^(env|secretEnv)\./, (word) => word],
  [/(^|\.)(image|images\.\w+|image\.reference)$/, (word) => `${word}.invalid/image@sha256:${'0'.repeat(64)}`],
  [/(url|issuer)(s\[\d+\])?$/i, (word) => `https://${word}.invalid`],
  [/endpoint$/i, (word) => `${word}.invalid:4317`],
  // Validation requires a real certificate, but ignores any text before it.
  [/(^|\.)ca$/, (word) => `${word}\n${rootCertificates[0]}\n`],
  [/(?<!sub)path(s\[\d+\])?$/i, (word) => `/${word}`],
];

/**
 * Gives each guarded value a unique word. The word is a valid Kubernetes name, and can be recognised in an error
 * message.
 */
export class StandIns {
  readonly #numbers: ReadonlyMap<Guarded, number>;

  constructor(all: readonly Guarded[]) {
    this.#numbers = new Map(all.map((each, at) => [each, at]));
  }

  /**
   * Returns the stand-in for a value. By comparing the results for variants `a` and `b`, the caller finds the fields
   * that depend on the value.
   */
  textOf(guarded: Guarded, variant: 'a' | 'b'): string {
    const word = `${this.#stem(guarded)}${variant}`;
    return forms.find(([path]) => path.test(guarded.path))?.[1](word) ?? word;
  }

  /** Returns the values whose stand-ins occur in the text. */
  mentionedIn(text: string): readonly Guarded[] {
    return [...this.#numbers.keys()].filter((each) => text.includes(this.#stem(each)));
  }

  #stem(guarded: Guarded): string {
    return `standin${String(this.#numbers.get(guarded)).padStart(8, '0')}`;
  }
}
