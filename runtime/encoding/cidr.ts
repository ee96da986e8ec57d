/** Parses and compares IP address ranges in CIDR notation. */

export interface Cidr {
  readonly bits: 32 | 128;
  readonly value: bigint;
  /** The number of leading bits that all addresses in the range share. */
  readonly prefix: number;
}

/**
 * Parses a range such as `10.0.0.0/8` or `fd00::/8`. Returns undefined if the prefix length is missing, or if the text
 * has leading zeros, a zone, or an IPv4 address inside an IPv6 one.
 */
export function parseCidr(text: string): Cidr | undefined {
  const [address, length, ...rest] = text.length > 64 ? [] : text.split('/');
  if (address === undefined || length === undefined || rest.length > 0 || !isNumber(length)) return undefined;
  const bits = address.includes(':') ? 128 : 32;
  const value = bits === 32 ? ipv4(address) : ipv6(address);
  const prefix = Number(length);
  return value === undefined || prefix > bits ? undefined : { bits, value, prefix };
}

/** Returns false if the address has bits set beyond the prefix, as in `10.1.2.3/8`. */
export function isCanonical(cidr: Cidr): boolean {
  return (cidr.value & hostMask(cidr)) === 0n;
}

/** Whether `outer` contains all of `inner` and is larger. */
export function isStrictlyWithin(inner: Cidr, outer: Cidr): boolean {
  const isSmaller = inner.bits === outer.bits && inner.prefix > outer.prefix;
  return isSmaller && (inner.value & ~hostMask(outer)) === (outer.value & ~hostMask(outer));
}

function hostMask({ bits, prefix }: Cidr): bigint {
  return (1n << BigInt(bits - prefix)) - 1n;
}

/** Accepts only decimal numbers without leading zeros, because some programs read those as octal. */
function isNumber(text: string): boolean {
  return /^(0|[1-9][0-9]{0,2})$/.test(text);
}

function ipv4(text: string): bigint | undefined {
  const parts = text.split('.');
  if (parts.length !== 4 || !parts.every((part) => isNumber(part) && Number(part) < 256)) return undefined;
  return parts.reduce((sum, part) => (sum << 8n) + BigInt(part), 0n);
}

/** An IPv6 address has eight groups. A single `::` may stand for one or more groups of zeros. */
function ipv6(text: string): bigint | undefined {
  const [head = '', tail, ...more] = text.split('::');
  if (more.length > 0) return undefined;
  const before = groups(head);
  const after = groups(tail ?? '');
  const missing = 8 - before.length - after.length;
  if (tail === undefined ? missing !== 0 : missing < 1) return undefined;
  const all = [...before, ...Array<string>(missing).fill('0'), ...after];
  if (!all.every((group) => /^[0-9a-fA-F]{1,4}$/.test(group))) return undefined;
  return all.reduce((sum, group) => (sum << 16n) + BigInt(`0x${group}`), 0n);
}

function groups(text: string): readonly string[] {
  return text === '' ? [] : text.split(':');
}
