/**
 * Finds a non-loopback address of this machine to use as a pod IP, because the operator never fetches cards from
 * loopback.
 */

import { networkInterfaces } from 'node:os';

export function ownAddress(): string {
  const all = Object.values(networkInterfaces()).flatMap((list) => list ?? []);
  const found = all.find(({ internal, family }) => !internal && family === 'IPv4');
  if (found === undefined) throw new Error('this machine has no IPv4 address but that of the loopback');
  return found.address;
}
