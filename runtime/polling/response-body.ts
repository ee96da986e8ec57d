/** Reads a response body, limiting its size before and after decompression. */

import { pipeline, type Readable } from 'node:stream';
import { createUnzip } from 'node:zlib';
import { BodyExceeds, boundedStream, readBounded } from '../encoding/bounded-body.ts';

export interface ResponseStream extends Readable {
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
}

export type Body =
  | { readonly kind: 'whole'; readonly bytes: Uint8Array }
  | { readonly kind: 'too-large' }
  /** The body arrived in more than `maxPieces` chunks. */
  | { readonly kind: 'shredded' }
  | { readonly kind: 'unknown-encoding'; readonly encoding: string };

/** Limits the CPU time that a pod can cost with tiny chunks. A network normally delivers 1 MiB in about a thousand. */
export const maxPieces = 8_192;

/**
 * Accepts gzip and deflate, although the request asks for neither. Brotli is not accepted, because its decoder takes up
 * to 16 MiB for each response. The promise rejects if the body is truncated or does not match its encoding.
 */
export async function readBody(answer: ResponseStream, maxBytes: number): Promise<Body> {
  const encoding = text(answer.headers['content-encoding']).trim().toLowerCase();
  if (Number(text(answer.headers['content-length'])) > maxBytes) return { kind: 'too-large' };
  const isPlain = encoding === '' || encoding === 'identity';
  if (!isPlain && !['gzip', 'x-gzip', 'deflate'].includes(encoding)) return { kind: 'unknown-encoding', encoding };
  const bounds = { maxBytes, maxPieces };
  const sent = (stream: AsyncIterable<Uint8Array>) => boundedStream(stream, bounds);
  try {
    const bytes = await readBounded(isPlain ? answer : pipeline(answer, sent, createUnzip(), () => {}), bounds);
    return { kind: 'whole', bytes };
  } catch (error) {
    if (error instanceof BodyExceeds) return { kind: error.what === 'bytes' ? 'too-large' : 'shredded' };
    throw error;
  }
}

function text(header: string | string[] | undefined): string {
  return typeof header === 'string' ? header : '';
}
