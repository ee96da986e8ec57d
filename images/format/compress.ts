/** Compresses a layer so that its bytes, and so its digest, are the same on every machine. */

import { once } from 'node:events';
import path from 'node:path';
import { Worker } from 'node:worker_threads';
import { ownPackage } from '../../runtime/process/package-root.ts';

/** Level 1 gives layers about 5% larger than level 4 does, in four fifths of the time. */
const options = { level: 1, mem: 8, mtime: 0 } as const;

/** A larger layer takes seconds, so it gets a thread, and the layers of two architectures are compressed at once. */
const mostBytesInThisThread = 2 ** 23;

/** fflate's own threads inherit the flags of this process, and some flags break them. */
const workerSource = `
  const { parentPort, workerData: { from, whole, options } } = require('node:worker_threads');
  parentPort.postMessage(require('node:module').createRequire(from)('fflate').gzipSync(whole, options));
`;

/** Node's zlib cannot be used, because its output depends on the zlib that Node was built with and on the processor. */
export async function compress(chunks: readonly Uint8Array[]): Promise<Uint8Array> {
  // A worker takes this memory over, so it must not be a slice of the pool that small buffers share.
  const whole = new Uint8Array(chunks.reduce((size, chunk) => size + chunk.length, 0));
  let at = 0;
  for (const chunk of chunks) {
    whole.set(chunk, at);
    at += chunk.length;
  }
  if (whole.length <= mostBytesInThisThread) return (await import('fflate')).gzipSync(whole, options);
  const workerData = { from: path.join(ownPackage().root, 'package.json'), whole, options };
  const worker = new Worker(workerSource, {
    eval: true,
    execArgv: [],
    env: {},
    workerData,
    transferList: [whole.buffer],
  });
  const [compressed] = (await once(worker, 'message')) as [Uint8Array];
  return compressed;
}
