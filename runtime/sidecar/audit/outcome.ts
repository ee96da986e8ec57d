/**
 * Classifies a call as a success or a failure, from the sidecar's decision and from the status and flags that Envoy
 * reports when the call ends.
 */

import type { CallFailure } from '../../api/recent-calls.ts';
import { plainText } from '../../encoding/plain-text.ts';
import type { CallRefusal, Decided, RequestHead } from '../decision.ts';
import type { CallEnd } from '../envoy/call-ends.ts';

/** `ignored` means that the call says nothing about the health of either side. */
export type CallOutcome = 'succeeded' | 'ignored' | CallFailure;

/** The reasons of refusals that are caused by one user's token and not by the agent's configuration. */
const personalRefusals: ReadonlySet<string> = new Set([
  'expired',
  'refused',
  'forbidden',
  'headers_too_large',
  'task-limit',
  'task-logged-out',
  'task-not-renewed',
]);

export function refusalFailure(head: RequestHead, { reason, status, description }: CallRefusal): CallFailure {
  const isPersonal = personalRefusals.has(reason);
  return { kind: 'refused', code: status, reason, method: methodOf(head), isPersonal, description };
}

/** Envoy's response flags for a client that closed or reset its request, or that broke the protocol. */
const clientLeft = /\b(?:DC|DR|DPE)\b/;
/**
 * Envoy's response flags for an upstream connection that failed, timed out or was lost. Envoy then generates the
 * response itself.
 */
const upstreamLost = /\b(?:UF|UH|UC|UR|UT|UO|UPE|URX|NC|NR|DF|LR)\b/;

/**
 * A client that gives up after this long has probably timed out: the shortest default timeout of common HTTP clients is
 * five seconds. An earlier cancellation is assumed to be deliberate.
 */
const abandonedAfterMs = 4_000;

const grpc = { cancelled: 1, permissionDenied: 7, resourceExhausted: 8, unauthenticated: 16 } as const;
/** UNKNOWN, DEADLINE_EXCEEDED, UNIMPLEMENTED, INTERNAL, UNAVAILABLE and DATA_LOSS. */
const grpcServerErrors: readonly number[] = [2, 4, 12, 13, 14, 15];
const grpcRejections: readonly number[] = [grpc.permissionDenied, grpc.resourceExhausted, grpc.unauthenticated];
const httpRejections: readonly number[] = [401, 403, 407, 408, 429];

/** Classifies a call that the sidecar forwarded. */
export function outcomeOf({ head, decision }: Pick<Decided, 'head' | 'decision'>, end: CallEnd): CallOutcome {
  const found = endingOf(head, end);
  if (typeof found === 'string') return found;
  const [kind, code] = found;
  const { reason, facts } = decision;
  const isDenied = code === (kind === 'grpc' ? grpc.permissionDenied : 403);
  const isUnauthenticated = code === (kind === 'grpc' ? grpc.unauthenticated : 401);
  // An exchanged token is fresh, so a 401 for it would happen to every user. A token that was passed through unchanged
  // may just be stale.
  const isPersonal = facts?.tokenDigest !== undefined && (isDenied || (isUnauthenticated && reason === 'passthrough'));
  return { kind, code, reason, method: methodOf(head), isPersonal };
}

type Ending = 'succeeded' | 'ignored' | readonly [kind: CallFailure['kind'], code: number];

function endingOf(head: RequestHead, end: CallEnd): Ending {
  const { status, grpcStatus, flags = '' } = end;
  const hasClientLeft = clientLeft.test(flags);
  if (status === 0 && hasClientLeft) return isAbandoned(head, end) ? ['abandoned', 0] : 'ignored';
  if (status === 0 || (status >= 500 && upstreamLost.test(flags))) return ['no-answer', status];
  if (status !== 200 || grpcStatus === undefined) return httpEnding(head, status);
  // A gRPC stream that the client closes has no status, and Envoy reports UNKNOWN for it.
  return hasClientLeft ? 'succeeded' : grpcEnding(head, grpcStatus);
}

function isAbandoned({ direction, method }: RequestHead, { tookMs }: CallEnd): boolean {
  // A GET may be a long poll, or a stream whose server sends its headers with the first event.
  return direction === 'outbound' && method !== 'GET' && tookMs >= abandonedAfterMs;
}

function httpEnding({ direction, method }: RequestHead, status: number): Ending {
  // An MCP server answers 405 if it offers no GET stream or does not let clients end a session. That is not a failure.
  if (status === 405 && (method === 'GET' || method === 'DELETE')) return 'ignored';
  if (status >= 500) return ['status', status];
  if (direction === 'inbound') return 'succeeded';
  // A 404 for a GET is an ordinary response, but a 404 or 405 for a POST means that the agent has the wrong URL.
  const isMisdirected = method === 'POST' && (status === 404 || status === 405);
  return isMisdirected || httpRejections.includes(status) ? ['status', status] : 'succeeded';
}

function grpcEnding({ direction }: RequestHead, code: number): Ending {
  if (code === grpc.cancelled) return 'ignored';
  const isFailure = grpcServerErrors.includes(code) || (direction === 'outbound' && grpcRejections.includes(code));
  return isFailure ? ['grpc', code] : 'succeeded';
}

function methodOf({ method }: RequestHead): string {
  return /^[A-Z]{1,16}$/.test(method) ? method : plainText(method, 16);
}
