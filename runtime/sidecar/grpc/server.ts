/**
 * A gRPC server with one bidirectional streaming method, on a Unix socket that only the sidecar's user can open.
 * Envoy's discovery server (`envoy/server.ts`) is built on it.
 */

import { chmodSync, rmSync } from 'node:fs';
import { fromBinary, type Message, toBinary } from '@bufbuild/protobuf';
import { type handleBidiStreamingCall, Server, ServerCredentials } from '@grpc/grpc-js';
import { serviceOf } from './messages.ts';

/** The limit is far above the largest message that we expect. */
const limits = { 'grpc.max_receive_message_length': 4 * 1024 * 1024 };

/** Replaces an existing file at `socket`. Returns a function that ends all calls at once and removes the socket. */
export async function serveGrpc<Request>(
  socket: string,
  service: string,
  name: string,
  handler: handleBidiStreamingCall<Request, Message>,
): Promise<() => void> {
  const method = serviceOf(service).methods.find((each) => each.name === name);
  if (method === undefined) throw new Error(`service ${service} has no method ${name}`);
  const write = (message: Message) => Buffer.from(toBinary(method.output, message));
  const read = (bytes: Buffer) => fromBinary(method.input, bytes) as Request;
  const server = new Server(limits);
  server.register(`/${service}/${name}`, handler, write, read, 'bidi');
  rmSync(socket, { force: true });
  await new Promise<void>((resolve, reject) => {
    server.bindAsync(`unix:${socket}`, ServerCredentials.createInsecure(), (error) =>
      error === null ? resolve() : reject(new Error(`no socket at ${socket}: ${error.message}`, { cause: error })),
    );
  });
  chmodSync(socket, 0o600);
  return () => {
    server.forceShutdown();
    rmSync(socket, { force: true });
  };
}
