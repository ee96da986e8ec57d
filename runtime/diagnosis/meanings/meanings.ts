/** The types of the tables that explain reasons. They make a missing or superfluous entry a compile error. */

import { pageOf } from '../../api/manual.ts';

/** A sentence or two for each word: what it means and what to do. */
export type Meanings<Words extends string> = Readonly<Record<Words, string>>;

/** Explains one condition type and its reasons. */
export interface ConditionMeaning<Reasons extends string = string> {
  readonly about: string;
  readonly reasons: Meanings<Reasons>;
}

/** Explains every condition type of a kind. */
export type ConditionMeanings<Listed extends Readonly<Record<string, readonly string[]>>> = {
  readonly [Type in keyof Listed]: ConditionMeaning<Listed[Type][number]>;
};

/** Markdown as a terminal shows it: a link to another page becomes the page's name. */
export function withoutMarkdown(text: string): string {
  return text
    .replaceAll(/\[([^\]]*)\]\(([^)]*)\)/g, (_, words: string, to: string) =>
      to.startsWith('#') ? words : `${words} (${pageOf(to)})`,
    )
    .replaceAll('`', '');
}
