/**
 * A minimal HTTP/2 server connection for Envoy's calls to the processor. There is only one gRPC method, so the request
 * headers of a call are ignored and no HPACK decoder is needed.
 */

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

/**
 * The receive window of the connection and of each stream. A stream's window is never refilled, because only its first
 * message is read.
 */
const receiveWindow = 4 * callLimits.messageBytes;

/** The payload length of each frame type that has a fixed one. */
const lengths: Readonly<Record<number, number>> = {
  [frameTypes.reset]: 4,
  [frameTypes.ping]: 8,
  [frameTypes.windowUpdate]: 4,
};

/** `send` receives outgoing frames as Latin-1 strings. It is first called before this function returns. */
export function createConnection(respond: Respond, send: (frames: string) => void): Connection {
  const calls = createCalls(respond, send);
  let lastStream = 0;
  /** The bytes received since the last WINDOW_UPDATE for the connection. */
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

  /** PRIORITY, CONTINUATION, GOAWAY and unknown frame types are ignored. */
  function take(arrived: Frame): void {
    const { type, flags, stream, payload } = arrived;
    if (payload.length !== (lengths[type] ?? payload.length)) throw protocolError('a frame has a wrong length');
    const isAck = (flags & frameFlags.ack) !== 0;
    if (type === frameTypes.headers) takeHeaders(arrived);
    else if (type === frameTypes.data) takeData(arrived);
    // Envoy resets each stream once it has the response, or earlier if its client has disconnected.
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
