/**
 * Computes how much of the container's memory Envoy may allocate. Envoy shares the container with the Node.js process
 * that decides the calls.
 */

const mebibyte = 1024 * 1024;

/** The limit that is assumed for a container without one. */
const assumedLimitMiB = 1_024;
/**
 * The share of the limit for Node's JavaScript heap. It must match the flag `--max-old-space-size-percentage` in the
 * image.
 */
export const processorPart = 0.3125;
/**
 * The memory outside both heaps: the code of Envoy and Node, and the kernel's socket buffers, which are charged to the
 * container.
 */
const overheadMiB = 150;
/** With a smaller heap, Envoy would reject every request from the start. */
const minHeapMiB = 24;

/** `limitBytes` comes from `process.constrainedMemory()`, where 0 or a huge value means no limit. */
export function envoyHeapMiB(limitBytes: number): number {
  const limit = limitBytes > 0 && limitBytes < 2 ** 50 ? limitBytes / mebibyte : assumedLimitMiB;
  return Math.max(minHeapMiB, Math.floor(limit * (1 - processorPart) - overheadMiB));
}
