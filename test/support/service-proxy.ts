/**
 * Replaces a Service in tests without kube-proxy. It listens on one loopback port and forwards to the operator
 * processes that are ready.
 */

import { once } from 'node:events';
import net from 'node:net';
import { pipeline } from 'node:stream';
import { cutSocket } from './cut-socket.ts';
import type { OperatorProcess } from './operator-process.ts';

/**
 * Starts the proxy, which probes readiness for each new connection. If no process is ready, it resets the connection,
 * much like a Service without endpoints. It also resets connections to a paused process, so that no admission request
 * waits for that process.
 */
export async function startServiceProxy() {
  const backends = new Set<OperatorProcess>();

  async function forward(client: net.Socket): Promise<void> {
    for (const operator of Array.from(backends)) {
      if (!operator.isRunning || operator.isPaused || (await operator.readiness())?.ok !== true) continue;
      // Move this backend to the end of the set, for round-robin balancing.
      backends.delete(operator);
      backends.add(operator);
      pipeline(client, net.connect(operator.webhookPort, '127.0.0.1'), client, () => client.destroy());
      client.on('data', () => operator.isPaused && cutSocket(client));
      return;
    }
    cutSocket(client);
  }

  const server = net.createServer((client) => void forward(client.on('error', () => {})));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    port: (server.address() as net.AddressInfo).port,
    add: (operator: OperatorProcess) => void backends.add(operator),
    /** Stops listening. Open connections close when their operators exit. */
    close: () => void server.close(),
  };
}
