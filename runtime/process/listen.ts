/** Starts a server and reads the port that it listens on. */

import type { AddressInfo } from 'node:net';
import type { FastifyInstance } from 'fastify';
import { errorCode } from './errors.ts';

/** Listens on `host`. The default is every address, including IPv6 if the machine supports it. */
export async function listen(
  app: Pick<FastifyInstance, 'listen'>,
  { port, host }: { readonly port: number; readonly host?: string },
): Promise<void> {
  try {
    await app.listen({ port, host: host ?? '::' });
  } catch (error) {
    if (host !== undefined || errorCode(error) !== 'EAFNOSUPPORT') throw error;
    await app.listen({ port, host: '0.0.0.0' });
  }
}

export function portOf(server: { address(): AddressInfo | string | null }): number {
  const address = server.address();
  if (address === null || typeof address === 'string') throw new Error('the server listens on no port');
  return address.port;
}
