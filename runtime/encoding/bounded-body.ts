/** Reads an untrusted body with limits on its size and on its number of chunks, because even a tiny chunk has a cost. */

import { Buffer } from 'node:buffer';

export interface Bounds {
  readonly maxBytes: number;
  /**
   * The maximum number of chunks. A chunk (RFC 9112 section 7.1) may hold a single byte. The default, 16,384, is about
   * the number of network packets in 16 MiB.
   */
  readonly maxPieces?: number;
}

/** `what` names the limit that was exceeded. */
export class BodyExceeds extends Error {
  readonly code = 'BODY_EXCEEDS';
  readonly what: 'bytes' | 'pieces';
  constructor(what: 'bytes' | 'pieces', limit: number) {
    super(what === 'bytes' ? `the body is larger than ${limit} bytes` : `the body comes in more than ${limit} pieces`);
    this.what = what;
  }
}

/** Copies the body, because a retained chunk would pin its whole buffer. Rejects with `BodyExceeds` or the stream's error. */
export async function readBounded(stream: AsyncIterable<Uint8Array>, bounds: Bounds): Promise<Buffer> {
  let bytes = Buffer.alloc(4_096);
  let size = 0;
  for await (const piece of boundedStream(stream, bounds)) {
    if (size + piece.length > bytes.length) {
      bytes = Buffer.concat([bytes], Math.max(2 * bytes.length, size + piece.length));
    }
    bytes.set(piece, size);
    size += piece.length;
  }
  return Buffer.from(bytes.subarray(0, size));
}

/** Passes chunks through, and throws `BodyExceeds` when a limit is exceeded. */
export async function* boundedStream(
  stream: AsyncIterable<Uint8Array>,
  { maxBytes, maxPieces = 16_384 }: Bounds,
): AsyncGenerator<Uint8Array> {
  let size = 0;
  let pieces = 0;
  for await (const piece of stream) {
    size += piece.length;
    pieces += 1;
    if (size > maxBytes) throw new BodyExceeds('bytes', maxBytes);
    if (pieces > maxPieces) throw new BodyExceeds('pieces', maxPieces);
    yield piece;
  }
}
