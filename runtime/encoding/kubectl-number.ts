/** Parses YAML numbers as kubectl does, which follows neither YAML 1.1 nor 1.2. */

const integer = /^([-+]?)(0[xX][0-9a-fA-F]+|0[oO][0-7]+|0[bB][01]+|0[0-7]*|[1-9][0-9]*)$/;
const float = /^[-+]?(\.[0-9]+|[0-9]+(\.[0-9]*)?)([eE][-+]?[0-9]+)?$/;
/** In a number that starts with a dot, underscores must be between digits. */
const dotted = /^\.[0-9]+(_[0-9]+)*([eE][-+]?[0-9]+(_[0-9]+)*)?$/;

/**
 * Returns the numeric value of an unquoted scalar, or the text itself if it is not a number. For example, `0o17`, `017`
 * and `0b1111` are 15, while `e5`, `.`, `0x` and `1e400` stay text. Integers of up to 64 bits are returned as bigints.
 */
export function kubectlNumber(text: string): number | bigint | string {
  if (/^\.(nan|NaN|NAN)$/.test(text)) return NaN;
  if (/^[-+]?\.(inf|Inf|INF)$/.test(text)) return text.startsWith('-') ? -Infinity : Infinity;
  if (!/^[-+.0-9]/.test(text)) return text;
  const digits = text.replaceAll('_', '');
  if (text.startsWith('.')) return dotted.test(text) ? finite(digits, text) : text;
  // The sign may follow the `0b` prefix.
  const whole = wholeNumber(digits.replace(/^0b([-+])/, '$10b'));
  return whole ?? (float.test(digits) ? finite(digits, text) : text);
}

function wholeNumber(digits: string): bigint | undefined {
  const [, sign = '', body = ''] = integer.exec(digits) ?? [];
  if (body === '') return undefined;
  const size = BigInt(/^0[0-7]+$/.test(body) ? `0o${body.slice(1)}` : body);
  if (size > maxMagnitude(sign)) return undefined;
  return sign === '-' ? -size : size;
}

/** Returns the largest magnitude that fits in 64 bits. Only a number without a sign may use the unsigned range. */
function maxMagnitude(sign: string): bigint {
  if (sign === '') return 2n ** 64n - 1n;
  return sign === '-' ? 2n ** 63n : 2n ** 63n - 1n;
}

/** A number that overflows a double stays text. */
function finite(digits: string, text: string): number | string {
  const value = Number(digits);
  return Number.isFinite(value) ? value : text;
}
