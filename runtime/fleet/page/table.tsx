/** A table that shows its first rows and adds more on request, so that it stays fast with thousands of rows. */

import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { count } from './format.ts';

export interface Column<Row> {
  readonly title: string;
  readonly isNumber?: boolean;
  readonly cell: (row: Row) => ComponentChildren;
}

interface Props<Row> {
  readonly label: string;
  /** The first column is the row header. */
  readonly columns: readonly Column<Row>[];
  readonly rows: readonly Row[];
  /** Returns a stable key, so that a row keeps the focus when it moves. */
  readonly keyOf: (row: Row) => string;
  /** The text to show if there are no rows. */
  readonly empty: string;
  readonly step?: number;
}

export function Table<Row>({ label, columns, rows, keyOf, empty, step = 10 }: Props<Row>) {
  const [shown, setShown] = useState(step);
  const body = useRef<HTMLTableSectionElement>(null);
  const firstAdded = useRef(-1);
  // The "Show more" button may disappear when it is clicked, so move the focus to the first added row.
  useLayoutEffect(() => body.current?.rows[firstAdded.current]?.focus(), [shown]);
  if (rows.length === 0) return <p class="card nothing">{empty}</p>;
  const more = Math.min(rows.length - shown, 100);
  return (
    <div class="card">
      <table aria-label={label}>
        <thead>
          <tr>
            {columns.map(({ title, isNumber }) => (
              <th scope="col" class={isNumber ? 'number' : undefined}>
                {title}
              </th>
            ))}
          </tr>
        </thead>
        <tbody ref={body}>
          {rows.slice(0, shown).map((row) => (
            <tr key={keyOf(row)} tabIndex={-1}>
              {columns.map(({ title, isNumber, cell }, at) =>
                at === 0 ? (
                  <th scope="row">{cell(row)}</th>
                ) : (
                  <td class={isNumber ? 'number' : undefined} data-title={title}>
                    {cell(row)}
                  </td>
                ),
              )}
            </tr>
          ))}
        </tbody>
      </table>
      {more > 0 && (
        <p class="more">
          <button
            type="button"
            onClick={() => {
              firstAdded.current = shown;
              setShown(shown + more);
            }}
          >
            Show {more} more
          </button>
          {count(shown)} of {count(rows.length)}
        </p>
      )}
    </div>
  );
}
