/** Compresses a layer so that its bytes, and so its digest, are the same on every machine. */

/**
 * Node's zlib cannot be used: its output depends on the zlib that Node was built with and on the processor. This runs
 * in a worker thread. Level 1 gives layers about 5% larger than level 4, in four fifths of the time.
 */
export async function compress(chunks: readonly Uint8Array[]): Promise<Buffer> {
  const { gzip } = await import('fflate');
  // The worker takes over this memory, so it must not be a slice of Node's shared pool.
  const whole = new Uint8Array(chunks.reduce((size, chunk) => size + chunk.length, 0));
  let at = 0;
  for (const chunk of chunks) {
    whole.set(chunk, at);
    at += chunk.length;
  }
  return new Promise((resolve, reject) => {
    gzip(whole, { level: 1, mem: 8, mtime: 0, consume: true }, (error, data) => {
      if (error) reject(error);
      else resolve(Buffer.from(data.buffer, data.byteOffset, data.length));
    });
  });
}
