/**
 * Builds the processor's messages and HTTP/2 frames without the processor's own code, so that tests can check that
 * code.
 */

import { create, toBinary } from '@bufbuild/protobuf';
import { messageOf } from '../../../../runtime/sidecar/grpc/messages.ts';

export const requestType = messageOf('envoy.service.ext_proc.v3.ProcessingRequest');
export const responseType = messageOf('envoy.service.ext_proc.v3.ProcessingResponse');

export function requestBytes(init: object): Buffer {
  return Buffer.from(toBinary(requestType, create(requestType, { ...init })));
}

/** Encodes a big-endian number in the given number of bytes. */
export function bigEndian(value: number, bytes: number): Buffer {
  const out = Buffer.alloc(bytes);
  out.writeUIntBE(value, 0, bytes);
  return out;
}

/** Adds gRPC's length prefix to a message. */
export function prefixed(message: Uint8Array): Buffer {
  return Buffer.concat([bigEndian(message.length, 5), message]);
}

export const preface = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');

export function frameOf(type: number, flags: number, stream: number, payload: Uint8Array = Buffer.alloc(0)): Buffer {
  return Buffer.concat([bigEndian(payload.length, 3), Buffer.of(type, flags), bigEndian(stream, 4), payload]);
}
