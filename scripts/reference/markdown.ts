/** Markdown helpers for the reference: pages, tables and code, with escaping. */

/** A page: its title, introduction and Markdown blocks. */
export interface Page {
  readonly title: string;
  readonly intro: string;
  readonly parts: readonly string[];
}

const banner = '<!-- Generated from the sources by `npm run gen`; do not edit. -->';

export function pageText({ title, intro, parts }: Page): string {
  return `${[`# ${title}`, banner, intro, ...parts].join('\n\n')}\n`;
}

/** Formats a table. Each row must have one cell for each column. Line breaks in a cell become spaces. */
export function table(columns: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]) => `| ${cells.map(cell).join(' | ')} |`;
  return [line(columns), `|${columns.map(() => '---|').join('')}`, ...rows.map(line)].join('\n');
}

function cell(text: string): string {
  return text.replaceAll(/\s*\n\s*/g, ' ').replaceAll('|', '\\|');
}

/** Formats text as inline code. Empty text stays empty. */
export function code(text: string): string {
  if (text === '') return '';
  return text.includes('`') ? `\`\` ${text} \`\`` : `\`${text}\``;
}

/** Formats words as a comma-separated list of inline code. */
export function codes(words: readonly string[]): string {
  return words.map(code).join(', ');
}

/** Formats text as a fenced code block. */
export function block(text: string): string {
  return ['```', text.trimEnd(), '```'].join('\n');
}

/** Capitalizes the text and ends it with a full stop. */
export function sentence(text: string): string {
  const trimmed = text.trim();
  if (trimmed === '') return '';
  return `${trimmed.charAt(0).toUpperCase()}${trimmed.slice(1)}${/[.:!?…]$/.test(trimmed) ? '' : '.'}`;
}
