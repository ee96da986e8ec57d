/** The types of the tables that explain reasons. They make a missing or superfluous entry a compile error. */

import { pageOf } from '../../api/manual.ts';

/** Maps each reason or code to a few sentences of Markdown that say what it means and what to do. */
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

/** Converts Markdown to plain text for a terminal. A link to another page is followed by that page's path. */
export function withoutMarkdown(text: string): string {
  return text
    .replaceAll(/\[([^\]]*)\]\(([^)]*)\)/g, (_, words: string, to: string) =>
      to.startsWith('#') ? words : `${words} (${pageOf(to)})`,
    )
    .replaceAll('`', '');
}
