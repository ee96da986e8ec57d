/** Parses and normalizes IP addresses and the authority (`host:port`) of a request. */

export interface Authority {
  /** Lower case, without port, trailing dot or IPv6 brackets. No IDNA conversion is applied. */
  readonly host: string;
  readonly port: number | undefined;
}

const maxHostLength = 253;

/**
 * Returns undefined if the authority is invalid. RFC 9110 section 4.2.4 forbids user info, and RFC 3986 section 3.2.2
 * allows only ASCII.
 */
export function authorityOf(authority: string): Authority | undefined {
  const match = /^(?:\[([0-9a-f:.]+)\]|((?:(?![:@/?#\\[\]])[!-~])+))(?::(\d{0,5}))?$/i.exec(authority);
  if (match === null) return undefined;
  const [, v6, name = '', digits = ''] = match;
  const port = digits === '' ? undefined : Number(digits);
  if (port !== undefined && (port < 1 || port > 65_535)) return undefined;
  if (v6 !== undefined) return { host: normalizeAddress(v6), port };
  const host = name.toLowerCase().replace(/\.$/, '');
  return host === '' || host.length > maxHostLength ? undefined : { host, port };
}

const byte = '(?:0|[1-9]\\d?|1\\d\\d|2[0-4]\\d|25[0-5])';
const v4 = new RegExp(`^${byte}(?:\\.${byte}){3}$`);

/** Whether the host is an IP address in an unambiguous form. Programs may resolve other forms differently. */
export function isAddress(host: string): boolean {
  return host.includes(':') ? URL.parse(`http://[${host}]/`) !== null : v4.test(host);
}

/** Normalizes an address: compresses IPv6 (RFC 5952) and unwraps IPv4-mapped addresses. */
export function normalizeAddress(address: string): string {
  const plain = address.toLowerCase().replace(/^::ffff:(?=\d+\.\d+\.\d+\.\d+$)/, '');
  if (!plain.includes(':')) return plain;
  const url = URL.parse(`http://[${plain.split('%', 1)[0]}]/`);
  const short = url === null ? plain : url.hostname.slice(1, -1);
  const mapped = /^::ffff:([0-9a-f]{1,4}):([0-9a-f]{1,4})$/.exec(short);
  return mapped === null ? short : dotted(Number.parseInt(mapped[1] ?? '', 16), Number.parseInt(mapped[2] ?? '', 16));
}

const dotted = (high: number, low: number): string => [high >> 8, high & 255, low >> 8, low & 255].join('.');
