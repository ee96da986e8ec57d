/**
 * Parses a CSV table into rows with their line numbers. It tolerates the variations that people and spreadsheets
 * produce.
 */

/** One row: a string for each column, possibly empty. */
export interface Row<Column extends string> {
  /** Line in the file, from 1. */
  readonly line: number;
  readonly cells: Readonly<Record<Column, string>>;
}

interface Line {
  readonly line: number;
  readonly cells: readonly string[];
}

const separators = { ',': 'comma', ';': 'semicolon', '\t': 'tab', '|': 'bar' } as const;
type Separator = keyof typeof separators;

/**
 * Parses a table whose header names the columns, in any order and case. The separator is detected from the header.
 * Cells are trimmed. Titles above the header, empty rows, empty columns and lines that begin with # are skipped.
 *
 * Throws an error with the line number for an unknown, duplicate or missing required column, for a stray quote, and for
 * a row with the wrong number of cells.
 */
export function rowsOf<Column extends string>(
  saved: string,
  columns: readonly Column[],
  optional: readonly Column[] = [],
): readonly Row<Column>[] {
  const text = saved.replaceAll(/\r\n?/g, '\n');
  const isColumn = (name: string) => columns.some((column) => column === name);
  const nameOf = (word: string) =>
    columns.find((column) => column.toLowerCase() === word.toLowerCase()) ?? word.toLowerCase();
  const isHeader = (words: readonly string[]) => words.map(nameOf).filter(isColumn).length > 1;
  const all = Object.keys(separators) as readonly Separator[];
  const splits = (line: string, by: Separator) => isHeader(line.replaceAll(/["\p{Zs}]/gu, '').split(by));
  const separator = text.split('\n').flatMap((line) => all.filter((each) => splits(line, each)))[0] ?? ',';
  const lines = linesOf(text, separator);
  // Skip only titles, which have one or two cells. A longer line may be a row, and must not be dropped silently.
  const start = lines.findIndex(({ cells }) => isHeader(cells) || cells.filter(Boolean).length > 2);
  const [head = { line: 1, cells: [] }, ...rows] = lines.slice(Math.max(start, 0));
  const names = head.cells.map(nameOf);
  const named = names.filter(Boolean);
  const wrong = [
    ...named.filter((name) => !isColumn(name)).map((name) => `unknown column "${name}"`),
    ...columns
      .filter((column) => !names.includes(column) && !optional.includes(column))
      .map((column) => `no column ${column}`),
    ...named.filter((name, at) => named.indexOf(name) < at).map((name) => `column ${name} is there twice`),
  ];
  if (wrong.length > 0) {
    throw new Error(`line ${head.line}: ${wrong.join(', ')}; the columns are ${columns.join(', ')}`);
  }
  return rows.map(({ line, cells }) => {
    const problem = cellCountProblem(cells, names, separators[separator]);
    if (problem !== undefined) throw new Error(`line ${line}: ${problem}`);
    const entries = columns.map((column) => [column, cells[names.indexOf(column)] ?? '']);
    return { line, cells: Object.fromEntries(entries) as Readonly<Record<Column, string>> };
  });
}

/** Returns an error message if the row's cells do not line up with the header. */
function cellCountProblem(cells: readonly string[], names: readonly string[], separator: string): string | undefined {
  const counts = `${cells.length} cells for ${names.length} columns`;
  if (cells.length <= names.findLastIndex(Boolean)) return `${counts}: write a ${separator} for each that stays empty`;
  if (cells.length > names.length) return `${counts}: remove a ${separator}, or put the cell that holds one in quotes`;
  const stray = cells.find((cell, at) => cell !== '' && names[at] === '');
  return stray === undefined ? undefined : `"${stray}" is in a column without a name: remove it`;
}

/**
 * Splits the text into lines of cells, and drops empty lines. A quoted cell may contain separators, line breaks and
 * doubled quotes.
 */
function linesOf(text: string, separator: Separator): readonly Line[] {
  const cell = new RegExp(`(?: *"((?:[^"]|"")*)" *|([^"${separator}\\n]*))([${separator}\\n]|$)`, 'y');
  // Remove comments, but keep a row that begins with a spreadsheet's error value, such as #N/A or #REF!.
  const uncommented = text.replaceAll(/^#(?!N\/A|[A-Z/0]+[!?]).*/gm, '');
  const lines: Line[] = [];
  let cells: string[] = [];
  for (let line = 1, first = 1; ; ) {
    const [whole, quoted, bare = '', end] = cell.exec(uncommented) ?? [];
    if (whole === undefined) {
      throw new Error(`line ${line}: a quote (") is not closed, or is within a cell: put the whole cell in quotes`);
    }
    cells.push((quoted?.replaceAll('""', '"') ?? bare).trim());
    line += whole.split('\n').length - 1;
    if (end === separator) continue;
    if (cells.some(Boolean)) lines.push({ line: first, cells });
    if (end === '') return lines;
    [cells, first] = [[], line];
  }
}
