/** Compresses a layer reproducibly, so that its digest is the same on every machine. */

import { once } from 'node:events';
import path from 'node:path';
import { Worker } from 'node:worker_threads';
import { ownPackage } from '../../runtime/process/package-root.ts';

/** Level 1 gives layers about 5% larger than level 4 does, in four fifths of the time. */
const options = { level: 1, mem: 8, mtime: 0 } as const;

/**
 * A larger layer takes seconds to compress. It gets a worker thread, so that two architectures can be compressed in
 * parallel.
 */
const maxBytesInThisThread = 2 ** 23;

/** We start our own worker, because fflate's workers inherit the flags of this process and some flags break them. */
const workerSource = `
  const { parentPort, workerData: { from, whole, options } } = require('node:worker_threads');
  parentPort.postMessage(require('node:module').createRequire(from)('fflate').gzipSync(whole, options));
`;

/** Node's zlib cannot be used, because its output depends on the zlib that Node was built with and on the processor. */
export async function compress(chunks: readonly Uint8Array[]): Promise<Uint8Array> {
  // The memory is transferred to the worker, so it must not come from the pool that small Buffers share.
  const whole = new Uint8Array(chunks.reduce((size, chunk) => size + chunk.length, 0));
  let at = 0;
  for (const chunk of chunks) {
    whole.set(chunk, at);
    at += chunk.length;
  }
  if (whole.length <= maxBytesInThisThread) return (await import('fflate')).gzipSync(whole, options);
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
