/** Aligns the cells of the tables that commands print. */

/**
 * Returns a function that formats a row with column widths that fit all of `rows`. Cells longer than `widest` are truncated, so that one
 * name cannot widen every row.
 */
export function columns(rows: readonly (readonly string[])[], widest = 40): (cells: readonly string[]) => string {
  const cut = (cell: string) => (cell.length <= widest ? cell : `${cell.slice(0, widest - 1)}…`);
  const widths: number[] = [];
  for (const cells of rows) {
    for (const [at, cell] of cells.entries()) widths[at] = Math.max(widths[at] ?? 0, cut(cell).length);
  }
  return (cells) =>
    cells
      .map((cell, at) => cut(cell).padEnd(widths[at] ?? 0))
      .join('  ')
      .trimEnd();
}
