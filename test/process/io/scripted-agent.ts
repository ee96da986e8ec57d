import { join } from 'node:path';
import { type handleServerStreamingCall, type handleUnaryCall, Server, ServerCredentials } from '@grpc/grpc-js';
import { type Owner, tempDir } from '../../runtime/process/fixtures.ts';

export type Streams = handleServerStreamingCall<Buffer, Buffer>;
export type Once = handleUnaryCall<Buffer, Buffer>;
/** By name, such as `FetchX509SVID`. */
export type Methods = Readonly<Record<string, Streams | Once>>;

/** Serves until the test ends. Default socket: one of its own. */
export async function scriptedAgent(t: Owner, methods: Methods, socketPath = join(tempDir(t), 'agent.sock')) {
  const server = new Server({ 'grpc.max_send_message_length': -1 });
  const same = (bytes: Buffer) => bytes;
  const definition = (name: string) => ({
    path: `/SpiffeWorkloadAPI/${name}`,
    requestStream: false,
    responseStream: name !== 'FetchJWTSVID',
    requestSerialize: same,
    requestDeserialize: same,
    responseSerialize: same,
    responseDeserialize: same,
  });
  server.addService(Object.fromEntries(Object.keys(methods).map((name) => [name, definition(name)])), { ...methods });
  await new Promise<void>((resolve, reject) => {
    server.bindAsync(`unix:${socketPath}`, ServerCredentials.createInsecure(), (error) =>
      error === null ? resolve() : reject(error),
    );
  });
  t.after(() => server.forceShutdown());
  return { socketPath };
}
