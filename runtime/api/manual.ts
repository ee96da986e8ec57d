/**
 * Helpers for remedies, the Markdown texts that tell a user how to fix a problem. They resolve a remedy's links to the
 * manual and handle the code block at its end.
 */

/**
 * Resolves a link that is relative to `docs/reference/` to a path in the repository. A full URL is returned unchanged.
 */
export function pageOf(to: string): string {
  return to.includes('://') ? to : `docs/reference/${to}`.replace('reference/../', '');
}

const fence = '\n\n```\n';

/** Builds a remedy that ends with a code block, such as YAML or a command to paste. */
export function withPaste(text: string, paste: string): string {
  return `${text}${fence}${paste}\n\`\`\``;
}

/** Splits a remedy into its text and the code block at its end, if it has one. */
export function remedyParts(remedy: string): { readonly text: string; readonly paste: string | undefined } {
  const [text = '', block] = remedy.split(fence, 2);
  return { text, paste: block?.replace(/\n```$/, '') };
}

/**
 * Returns the section of a page that an anchor names, including its subsections. An empty anchor selects the whole
 * page.
 */
export function sectionOf(page: string, anchor: string): { readonly title: string; readonly text: string } | undefined {
  // A comment in a code block looks like a heading, so the pattern consumes code blocks too.
  const headings = [...page.matchAll(/^```[^]*?^```|^(#+) (.*)/gm)].flatMap(
    ({ 0: line, 1: marks, 2: title = '', index }) =>
      marks === undefined ? [] : [{ level: marks.length, title, from: index, end: index + line.length }],
  );
  const found = headings.find(({ title }) => anchor === '' || anchorOf(title) === anchor);
  if (found === undefined) return undefined;
  const next = headings.find(({ level, from }) => from > found.from && level <= found.level);
  return { title: found.title, text: page.slice(found.end, next?.from) };
}

/** Derives a heading's anchor in the same way as GitHub. */
function anchorOf(title: string): string {
  return title
    .toLowerCase()
    .replaceAll(/[^\w -]/g, '')
    .replaceAll(' ', '-');
}
