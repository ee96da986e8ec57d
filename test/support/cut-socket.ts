/** Ends a TCP connection at once, in whatever state it is. */

import type { Socket } from 'node:net';

/**
 * Resets the connection. A socket that has already sent its FIN is closed instead, because after a reset Node would
 * leave it open and never exit.
 */
export function cutSocket(socket: Socket): void {
  if (socket.writableEnded) socket.destroy();
  else socket.resetAndDestroy();
}
