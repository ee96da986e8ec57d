/**
 * Reads and writes HTTP/2 frames (RFC 9113, sections 4 and 6). Outgoing frames are Latin-1 strings with one character
 * for each byte, because strings are cheap to concatenate.
 */

export interface Frame {
  readonly type: number;
  readonly flags: number;
  readonly stream: number;
  /** A view into the read buffer. Copy any bytes that you need to keep. */
  readonly payload: Buffer;
}

export const frameTypes = {
  data: 0,
  headers: 1,
  reset: 3,
  settings: 4,
  push: 5,
  ping: 6,
  goAway: 7,
  windowUpdate: 8,
} as const;

export const frameFlags = { endStream: 1, ack: 1, endHeaders: 4, padded: 8 } as const;

/** The default maximum frame payload, which every peer accepts. We do not announce a larger one. */
export const maxPayload = 16_384;

const preface = 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n';
const headBytes = 9;

export function frame(type: number, flags: number, stream: number, payload = ''): string {
  return uint32((payload.length << 8) | type) + String.fromCharCode(flags) + uint32(stream) + payload;
}

export function uint32(value: number): string {
  return String.fromCharCode(value >>> 24, (value >>> 16) & 255, (value >>> 8) & 255, value & 255);
}

/** Reads a stream id or a window increment, whose highest bit is reserved. */
export function uint31(bytes: Buffer, at: number): number {
  return bytes.readUInt32BE(at) & 0x7fff_ffff;
}

/** Creates the error for a protocol violation. Throwing it closes the connection. */
export function protocolError(what: string): Error {
  return new Error(`HTTP/2 protocol error: ${what}`);
}

/**
 * Returns a function that splits a client's byte stream into frames, and buffers an incomplete frame until the next
 * chunk. That function throws if the connection preface is wrong or a frame is too long.
 */
export function createFrameReader(take: (frame: Frame) => void): (chunk: Buffer) => void {
  let rest: Buffer | undefined;
  let awaited = preface;
  return (chunk) => {
    const bytes = rest === undefined ? chunk : Buffer.concat([rest, chunk]);
    let at = Math.min(awaited.length, bytes.length);
    if (at > 0 && !awaited.startsWith(bytes.toString('latin1', 0, at))) throw protocolError('no preface');
    awaited = awaited.slice(at);
    while (at + headBytes <= bytes.length) {
      const first = bytes.readUInt32BE(at);
      if (first >>> 8 > maxPayload) throw protocolError('a frame is too long');
      const end = at + headBytes + (first >>> 8);
      if (end > bytes.length) break;
      const payload = bytes.subarray(at + headBytes, end);
      take({ type: first & 255, flags: bytes[at + 4] ?? 0, stream: uint31(bytes, at + 5), payload });
      at = end;
    }
    rest = at < bytes.length ? bytes.subarray(at) : undefined;
  };
}

/** Returns the payload of a DATA frame without its padding. */
export function unpadded({ flags, payload }: Frame): Buffer {
  if ((flags & frameFlags.padded) === 0) return payload;
  const end = payload.length - (payload[0] ?? 0);
  if (end < 1) throw protocolError('padding is longer than its frame');
  return payload.subarray(1, end);
}
