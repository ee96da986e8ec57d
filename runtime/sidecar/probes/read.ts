/** Reads from `/proc/net` which TCP ports the application listens on. */

import { readFile } from 'node:fs/promises';

/**
 * Returns the ports that can be reached from outside the pod, sorted and without the sidecar's `own` ports. Returns
 * undefined if none of those is listed, because the kernel's tables cannot be trusted then.
 */
export async function readListeningPorts(own: readonly number[]): Promise<readonly number[] | undefined> {
  const ports = await readPorts((address) => !loopback.test(address));
  return ports.some((port) => own.includes(port)) ? ports.filter((port) => !own.includes(port)) : undefined;
}

/**
 * Returns the ports that listen on loopback, sorted. A server bound to 127.0.0.1 is a common reason why a Service does
 * not work.
 */
export function readLoopbackPorts(): Promise<readonly number[]> {
  return readPorts((address) => loopback.test(address));
}

async function readPorts(isWanted: (address: string) => boolean): Promise<readonly number[]> {
  const tables = await Promise.all(
    ['tcp', 'tcp6'].map((name) => readFile(`/proc/net/${name}`, 'utf8').catch(() => '')),
  );
  const ports = [...tables.join('').matchAll(listener)]
    .filter(([, address = '']) => isWanted(address))
    .map(([, , port = '']) => Number.parseInt(port, 16));
  return [...new Set(ports)].sort((a, b) => a - b);
}

/**
 * Matches a listening socket in `/proc/net/tcp`. A row has an index, the local address and port, the remote address and
 * port, and the state, where 0A means LISTEN.
 */
const listener = /^ *\d+: ([0-9A-F]+):([0-9A-F]{4}) \S+ 0A /gm;

/** Matches 127.0.0.0/8, its IPv4-mapped form, and ::1, in the little-endian byte order of amd64 and arm64. */
const loopback = /^(?:(?:0{16}FFFF0000)?.{6}7F|0{24}01000000)$/;
