/** Matches `*` patterns without backtracking. */

/**
 * Whether `text` matches `pattern`, in which `*` matches zero or more characters. It avoids regular expressions, which
 * could backtrack catastrophically.
 */
export function isLike(pattern: string, text: string): boolean {
  const [first = '', ...rest] = pattern.split('*');
  const last = rest.pop();
  if (last === undefined) return pattern === text;
  if (text.length < first.length + last.length || !text.startsWith(first) || !text.endsWith(last)) return false;
  // The earliest match of each part leaves the most text for the rest.
  const end = text.length - last.length;
  let at = first.length;
  for (const part of rest) {
    const found = text.indexOf(part, at);
    if (found === -1 || found + part.length > end) return false;
    at = found + part.length;
  }
  return true;
}

/** Like `isLike`, for one DNS label or path segment. A pattern that is only `*` requires at least one character. */
export function isPartLike(pattern: string, part: string): boolean {
  return pattern === '*' ? part !== '' : isLike(pattern, part);
}
