/** Makes untrusted text safe to show in conditions, logs and terminals. */

/** Matches terminal escape sequences: CSI, OSC up to its terminator, and the two-character sequences. */
// oxlint-disable-next-line no-control-regex -- the pattern must match control characters
const escapes = /\u001b(?:\[[0-?]*[ -/]*[@-~]|\][^\u0007\u001b]*(?:\u0007|\u001b\\)?|[@-Z\\-_])?/g;

/** Control characters and line separators. */
const controls = /[\p{Cc}\u2028\u2029]+/gu;

/** Invisible characters that affect rendering: direction marks, tags, fillers. Joiners stay, as scripts and emoji need them. */
const invisible = /(?![\u200c\u200d])[\p{Cf}\u115f\u1160\u3164\uffa0]/gu;

/**
 * Returns one line without terminal escapes, control or direction characters. Text longer than `maxLength` code points
 * (the unit of JSON Schema) is shortened and ends in `…`.
 */
export function plainText(text: string, maxLength = Number.POSITIVE_INFINITY): string {
  const cut = text.length > 8 * maxLength ? text.slice(0, 8 * maxLength) : text;
  const plain = cut.toWellFormed().replaceAll(escapes, '').replaceAll(invisible, '').replaceAll(controls, ' ').trim();
  const points = Array.from(plain);
  return points.length <= maxLength ? plain : `${points.slice(0, maxLength - 1).join('')}…`;
}

/**
 * Keeps the first `length` UTF-16 units and appends `…` if there are more. It removes no control characters, so the
 * caller must escape the result, for example as JSON.
 */
export function truncated(text: string, length: number): string {
  return text.length <= length ? text : `${text.slice(0, length).replace(/[\ud800-\udbff]$/, '')}…`;
}

/** The `\uXXXX` escape of one UTF-16 unit, as JSON and YAML write it. */
export function unicodeEscape(char: string): string {
  return `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`;
}
