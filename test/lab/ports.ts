// Finds free ports, and reserves them so that parallel tests do not pick the same one.
import { randomInt } from 'node:crypto';
import { createServer } from 'node:net';
import { claimForLife } from './exclusive.ts';

// These ports are below the ephemeral range that is used for outgoing connections, so a restarted server finds its port
// still free.
const firstPort = 20_000;
const lastPort = 32_000;

/**
 * Returns a port that is free on every address. No other caller on this machine gets the same port while this process
 * runs.
 */
export async function findFreePort(): Promise<number> {
  for (;;) {
    const port = randomInt(firstPort, lastPort);
    if ((await claimForLife(`port ${port}`)) && (await isFree(port))) return port;
  }
}

// Listening without an address binds all addresses, so it fails if the port is in use on any of them.
function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', () => resolve(false));
    server.listen(port, () => server.close(() => resolve(true)));
  });
}
