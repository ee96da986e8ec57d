/** Reads the warnings that the API server sends in `Warning` headers. */

/**
 * Calls `report` with the text of each warning. A warning has the form `299 - "text"`, with quotes and backslashes
 * escaped. HTTP/2 clients join repeated headers with commas.
 */
export function reportWarnings(
  header: string | readonly string[] | undefined,
  report: ((text: string) => void) | undefined,
): void {
  if (header === undefined || report === undefined) return;
  for (const [, quoted = ''] of [header]
    .flat()
    .join(', ')
    .matchAll(/299 \S+ "((?:[^"\\]|\\.)*)"/g)) {
    // The text is UTF-8, and headers are read as Latin-1.
    report(Buffer.from(quoted.replaceAll(/\\(.)/g, '$1'), 'latin1').toString());
  }
}
