/** The server's side of an HTTP/2 connection that carries one gRPC method. Request headers are skipped, so no HPACK is decoded. */

import { callLimits } from '../envoy/intent.ts';
import { createCalls, type Respond } from './calls.ts';
import {
  createFrameReader,
  type Frame,
  frame,
  frameFlags,
  frameTypes,
  protocolError,
  uint31,
  uint32,
  unpadded,
} from './frames.ts';

export interface Connection {
  /** Throws if the peer breaks the protocol; the connection must then be closed. */
  read(chunk: Buffer): void;
  /** Cancels every open call, and sends GOAWAY. */
  close(isBroken: boolean): void;
}

const settings = { maxStreams: 3, initialWindow: 4 } as const;
const settingBytes = 6;

/** Of the connection, and of each stream. A stream never needs more, since only its first message is read. */
const receiveWindow = 4 * callLimits.messageBytes;

/** Payloads of a fixed length, by frame type. */
const lengths: Readonly<Record<number, number>> = {
  [frameTypes.reset]: 4,
  [frameTypes.ping]: 8,
  [frameTypes.windowUpdate]: 4,
};

/** `send` takes frames as Latin 1 text, the first of them at once. */
export function createConnection(respond: Respond, send: (frames: string) => void): Connection {
  const calls = createCalls(respond, send);
  let lastStream = 0;
  /** Bytes that were read and are not yet given back to the connection's window. */
  let consumed = 0;

  function takeHeaders({ stream, flags }: Frame): void {
    if (stream % 2 === 0) throw protocolError('a client has only odd streams');
    if (stream > lastStream) calls.open(stream);
    lastStream = Math.max(lastStream, stream);
    calls.receive(stream, undefined, (flags & frameFlags.endStream) !== 0);
  }

  function takeData(arrived: Frame): void {
    const { stream, flags, payload } = arrived;
    if (stream === 0 || stream > lastStream) throw protocolError('DATA has no stream');
    calls.receive(stream, unpadded(arrived), (flags & frameFlags.endStream) !== 0);
    consumed += payload.length;
    if (consumed < receiveWindow / 4) return;
    send(frame(frameTypes.windowUpdate, 0, 0, uint32(consumed)));
    consumed = 0;
  }

  function takeSettings({ payload }: Frame): void {
    if (payload.length % settingBytes !== 0) throw protocolError('SETTINGS has a wrong length');
    for (let at = 0; at < payload.length; at += settingBytes) {
      if (payload.readUInt16BE(at) === settings.initialWindow) calls.setInitialWindow(payload.readUInt32BE(at + 2));
    }
    send(frame(frameTypes.settings, frameFlags.ack, 0));
  }

  /** PRIORITY, CONTINUATION, GOAWAY and unknown types change nothing for us. */
  function take(arrived: Frame): void {
    const { type, flags, stream, payload } = arrived;
    if (payload.length !== (lengths[type] ?? payload.length)) throw protocolError('a frame has a wrong length');
    const isAck = (flags & frameFlags.ack) !== 0;
    if (type === frameTypes.headers) takeHeaders(arrived);
    else if (type === frameTypes.data) takeData(arrived);
    // Envoy resets each stream once it has its answer, or earlier if its caller has gone.
    else if (type === frameTypes.reset) calls.reset(stream);
    else if (type === frameTypes.windowUpdate) calls.widen(stream, uint31(payload, 0));
    else if (type === frameTypes.settings && !isAck) takeSettings(arrived);
    else if (type === frameTypes.ping && !isAck) send(frame(type, frameFlags.ack, 0, payload.toString('latin1')));
    else if (type === frameTypes.push) throw protocolError('a client cannot push');
  }

  const read = createFrameReader(take);
  const ours = setting(settings.maxStreams, callLimits.calls) + setting(settings.initialWindow, receiveWindow);
  send(frame(frameTypes.settings, 0, 0, ours) + frame(frameTypes.windowUpdate, 0, 0, uint32(receiveWindow)));
  return {
    read: (chunk) => {
      read(chunk);
      calls.resume();
    },
    close: (isBroken) => {
      calls.resetAll();
      // The error codes NO_ERROR and PROTOCOL_ERROR.
      send(frame(frameTypes.goAway, 0, 0, uint32(lastStream) + uint32(isBroken ? 1 : 0)));
    },
  };
}

function setting(id: number, value: number): string {
  return String.fromCharCode(0, id) + uint32(value);
}
