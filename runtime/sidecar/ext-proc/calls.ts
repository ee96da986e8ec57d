/**
 * Tracks the gRPC calls on one HTTP/2 connection from Envoy. Each call receives one message and sends one response,
 * subject to HTTP/2 flow control. `connection.ts` parses the frames and calls into this file.
 */

import { callLimits } from '../envoy/intent.ts';
import { frame, frameFlags, frameTypes, maxPayload, protocolError, uint32 } from './frames.ts';

/**
 * Ends a call with a response message (bytes as a Latin-1 string) or with a gRPC error status. Does nothing if the call
 * has already ended.
 */
export type EndCall = (answer: string | number) => undefined;

/**
 * Handles the first message of a call. It must not keep the buffer. If it does not end the call at once, it returns a
 * function that cancels the work.
 */
export type Respond = (message: Buffer, end: EndCall) => (() => void) | undefined;

/** gRPC's status codes. */
export const grpcStatus = { invalidArgument: 3, resourceExhausted: 8, internal: 13 } as const;

interface Call {
  readonly stream: number;
  /**
   * The buffer that is being filled, first with the gRPC prefix and then with the message. Undefined once the message
   * is complete or no longer needed.
   */
  arriving: { bytes: Buffer; filled: number; isPrefix: boolean } | undefined;
  cancel: (() => void) | undefined;
  unsent: string;
  /**
   * The stream's send window minus the initial window. Only the difference is stored, because the peer may change the
   * initial window at any time.
   */
  credit: number;
  /** The bytes that this call counts towards `callLimits.heldBytes`. */
  held: number;
}

/** A gRPC message begins with a compression flag and four bytes of length. We never offer compression. */
const prefixBytes = 5;
const noBytes = Buffer.alloc(0);
const maxWindow = 2 ** 31 - 1;

/**
 * The response headers in HPACK (RFC 7541). They set the dynamic table's size to 0, take `:status: 200` from the static
 * table, and give the content type as a literal.
 */
const responseHead = '\x20\x88\x0f\x10\x10application/grpc';
const trailerOf = (status: number): string => `\x00\x0bgrpc-status${String.fromCharCode(`${status}`.length)}${status}`;
const succeeded = trailerOf(0);
const last = frameFlags.endHeaders | frameFlags.endStream;

/**
 * `send` receives the outgoing frames in order. Frames for a stream that is not open are ignored, because the peer may
 * not know yet that the stream has ended.
 */
export function createCalls(respond: Respond, send: (frames: string) => void) {
  const calls = new Map<number, Call>();
  /** The calls whose response is waiting for flow control, oldest first. */
  const blocked = new Set<Call>();
  const windows = { connection: 65_535, initial: 65_535 };
  let held = 0;

  function hold(call: Call, bytes: number): boolean {
    if (held - call.held + bytes > callLimits.heldBytes) return false;
    held += bytes - call.held;
    call.held = bytes;
    return true;
  }

  function forget(call: Call): void {
    hold(call, 0);
    calls.delete(call.stream);
    blocked.delete(call);
  }

  function end(call: Call, answer: string | number): undefined {
    if (!calls.has(call.stream)) return;
    call.arriving = undefined;
    call.cancel = undefined;
    if (typeof answer === 'number') {
      send(frame(frameTypes.headers, last, call.stream, responseHead + trailerOf(answer)));
      forget(call);
    } else if (hold(call, answer.length)) {
      send(frame(frameTypes.headers, frameFlags.endHeaders, call.stream, responseHead));
      call.unsent = `\x00${uint32(answer.length)}${answer}`;
      sendAnswer(call);
    } else end(call, grpcStatus.resourceExhausted);
  }

  function sendAnswer(call: Call): void {
    while (call.unsent !== '') {
      const size = Math.min(call.unsent.length, maxPayload, windows.connection, windows.initial + call.credit);
      if (size <= 0) return void blocked.add(call);
      send(frame(frameTypes.data, 0, call.stream, call.unsent.slice(0, size)));
      call.unsent = call.unsent.slice(size);
      call.credit -= size;
      windows.connection -= size;
    }
    send(frame(frameTypes.headers, last, call.stream, succeeded));
    forget(call);
  }

  function dispatch(call: Call, message: Buffer): void {
    call.arriving = undefined;
    hold(call, 0);
    call.cancel = respond(message, (answer) => end(call, answer));
  }

  function receive(call: Call, piece: Buffer): void {
    const { arriving } = call;
    if (arriving === undefined) return;
    if (arriving.bytes === noBytes) {
      if (isWhole(piece)) return dispatch(call, piece.subarray(prefixBytes));
      arriving.bytes = Buffer.alloc(prefixBytes);
    }
    const copied = piece.copy(arriving.bytes, arriving.filled);
    arriving.filled += copied;
    if (arriving.filled < arriving.bytes.length) return;
    if (!arriving.isPrefix) return dispatch(call, arriving.bytes);
    const length = arriving.bytes.readUInt32BE(1);
    if (arriving.bytes[0] !== 0 || length > callLimits.messageBytes) return end(call, grpcStatus.invalidArgument);
    if (!hold(call, length)) return end(call, grpcStatus.resourceExhausted);
    call.arriving = { bytes: Buffer.alloc(length), filled: 0, isPrefix: false };
    receive(call, piece.subarray(copied));
  }

  function reset(stream: number): void {
    const call = calls.get(stream);
    if (call === undefined) return;
    forget(call);
    call.cancel?.();
  }

  return {
    open: (stream: number): void => {
      if (calls.size >= callLimits.calls) throw protocolError('too many streams are open');
      const arriving = { bytes: noBytes, filled: 0, isPrefix: true };
      calls.set(stream, { stream, arriving, cancel: undefined, unsent: '', credit: 0, held: 0 });
    },
    /** `isLast` means that the peer has closed its side of the stream. */
    receive: (stream: number, piece: Buffer | undefined, isLast: boolean): void => {
      const call = calls.get(stream);
      if (call !== undefined && piece !== undefined) receive(call, piece);
      if (isLast && call?.arriving !== undefined) end(call, grpcStatus.invalidArgument);
    },
    reset,
    resetAll: (): void => calls.forEach(({ stream }) => reset(stream)),
    /** Handles a WINDOW_UPDATE frame. Stream 0 stands for the whole connection. */
    widen: (stream: number, bytes: number): void => {
      const call = calls.get(stream);
      if (call !== undefined) call.credit += bytes;
      if (stream === 0) windows.connection += bytes;
      const widest = Math.max(windows.connection, windows.initial + (call?.credit ?? 0));
      if (bytes === 0 || widest > maxWindow) throw protocolError('a window is out of range');
    },
    setInitialWindow: (bytes: number): void => {
      if (bytes > maxWindow) throw protocolError('a window is out of range');
      windows.initial = bytes;
    },
    /** Sends as much of the blocked responses as the windows now allow. */
    resume: (): void => blocked.forEach(sendAnswer),
  };
}

function isWhole(piece: Buffer): boolean {
  return piece.length >= prefixBytes && piece[0] === 0 && piece.readUInt32BE(1) === piece.length - prefixBytes;
}
