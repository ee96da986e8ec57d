/** Makes text that the constructs accept in place of a value that is unknown or must not be shown. */

import { rootCertificates } from 'node:tls';
import type { Guarded } from './inputs.ts';

/** The first row whose pattern matches an argument's path gives its form. */
const forms: readonly (readonly [path: RegExp, form: (word: string) => string])[] = [
  [/^(env|secretEnv)\./, (word) => word],
  [/(^|\.)(image|images\.\w+|image\.reference)$/, (word) => `${word}.invalid/image@sha256:${'0'.repeat(64)}`],
  [/(url|issuer)(s\[\d+\])?$/i, (word) => `https://${word}.invalid`],
  [/endpoint$/i, (word) => `${word}.invalid:4317`],
  // Only a real certificate passes, and text before it is ignored.
  [/(^|\.)ca$/, (word) => `${word}\n${rootCertificates[0]}\n`],
  [/(?<!sub)path(s\[\d+\])?$/i, (word) => `/${word}`],
];

/** Gives each guarded value a word of its own, which is valid as a name and can be found again in a message. */
export class StandIns {
  readonly #numbers: ReadonlyMap<Guarded, number>;

  constructor(all: readonly Guarded[]) {
    this.#numbers = new Map(all.map((each, at) => [each, at]));
  }

  /** Two variants let the caller see which fields follow from the value. */
  textOf(guarded: Guarded, variant: 'a' | 'b'): string {
    const word = `${this.#stem(guarded)}${variant}`;
    return forms.find(([path]) => path.test(guarded.path))?.[1](word) ?? word;
  }

  /** The values whose stand-ins occur in the text. */
  mentionedIn(text: string): readonly Guarded[] {
    return [...this.#numbers.keys()].filter((each) => text.includes(this.#stem(each)));
  }

  #stem(guarded: Guarded): string {
    return `standin${String(this.#numbers.get(guarded)).padStart(8, '0')}`;
  }
}
