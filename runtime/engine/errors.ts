/** The errors that the engine throws, each with a stable code that callers and logs match on. */

import { CodedError } from '../process/errors.ts';

/** The fields of a failed `Status` response, and its request. */
export interface ApiFailure {
  /** The response body, if it is a JSON object. */
  readonly body?: Readonly<Record<string, unknown>> | undefined;
  readonly status: number;
  /** Kubernetes' CamelCase reason (`NotFound`, `Conflict`, `Expired`), or `''`. */
  readonly reason: string;
  readonly message: string;
  /** From `Retry-After`, in milliseconds. */
  readonly retryAfterMs?: number | undefined;
  readonly details?: unknown;
  /** The method and path without the query, such as `GET /api/v1/pods`. */
  readonly request: string;
}

/** The API server returned an error response. */
export class ApiError extends CodedError {
  readonly status: number;
  readonly reason: string;
  readonly retryAfterMs: number | undefined;
  readonly details: unknown;
  readonly request: string;
  /** The body is private so that it never appears in a log line. */
  readonly #body: ApiFailure['body'];

  constructor(failure: ApiFailure) {
    super('API_ERROR', `${failure.request}: ${failure.status} ${failure.reason} ${failure.message}`.trim());
    this.status = failure.status;
    this.reason = failure.reason;
    this.retryAfterMs = failure.retryAfterMs;
    this.details = failure.details;
    this.request = failure.request;
    this.#body = failure.body;
  }

  get body(): ApiFailure['body'] {
    return this.#body;
  }
}

/**
 * The API server sent no complete response, because the connection was refused, was reset or timed out. A write may or
 * may not have happened.
 */
export class ApiUnreachable extends CodedError {
  constructor(request: string, cause: unknown) {
    const why = cause instanceof Error ? cause.message : String(cause);
    super('API_UNREACHABLE', `${request}: ${why}`, { cause });
  }
}

/** The cache was asked to read a watch that was never started or has not completed its first list. */
export class NotSynced extends CodedError {
  constructor(watch: string, why: string) {
    super('NOT_SYNCED', `watch ${watch} has no complete view yet: ${why}`);
  }
}

/** A write was stopped because the lease may no longer be ours. */
export class LostLease extends CodedError {
  constructor(why: string) {
    super('LOST_LEASE', why);
  }
}

/** The kubeconfig or the pod's service account files cannot be used. */
export class InvalidKubeconfig extends CodedError {
  constructor(message: string, options?: ErrorOptions) {
    super('KUBECONFIG_INVALID', message, options);
  }
}

export function isNotFound(error: unknown): boolean {
  return error instanceof ApiError && error.status === 404;
}

export function isBadRequest(error: unknown): boolean {
  return error instanceof ApiError && error.status === 400;
}

export function isInvalid(error: unknown): boolean {
  return error instanceof ApiError && error.status === 422;
}

export function isConflict(error: unknown): boolean {
  return error instanceof ApiError && error.status === 409;
}

export function isAlreadyExists(error: unknown): boolean {
  return isConflict(error) && error instanceof ApiError && error.reason === 'AlreadyExists';
}

/** Whether admission denied the request with a message that contains `words`. */
export function isRefusedAs(error: unknown, words: string): boolean {
  return error instanceof ApiError && error.status === 403 && error.message.includes(words);
}

/** Whether the requested resourceVersion is too old, reported as HTTP 410 or as an ERROR event. */
export function isExpired(error: unknown): boolean {
  return error instanceof ApiError && (error.status === 410 || error.reason === 'Expired' || error.reason === 'Gone');
}

/** Whether the `metadata.uid` we sent did not match: the object was deleted, and possibly recreated. */
export function isOtherUid(error: unknown): boolean {
  if (!(error instanceof ApiError)) return false;
  if (error.status === 409) return /\buid\b/i.test(error.message);
  return error.status === 422 && /metadata\.uid/.test(`${error.message}${JSON.stringify(error.details ?? null)}`);
}
