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
  /** `GET /api/v1/…`: method and path, no query. */
  readonly request: string;
}

/** The API server returned an error response. */
export class ApiError extends CodedError {
  readonly status: number;
  readonly reason: string;
  readonly retryAfterMs: number | undefined;
  readonly details: unknown;
  readonly request: string;
  /** Private, so that no log line repeats it. */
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

/** No answer: refused, reset, timed out, or cut off in the middle. Whether a write happened is unknown. Code `API_UNREACHABLE`. */
export class ApiUnreachable extends CodedError {
  constructor(request: string, cause: unknown) {
    const why = cause instanceof Error ? cause.message : String(cause);
    super('API_UNREACHABLE', `${request}: ${why}`, { cause });
  }
}

/** The cache was asked for a watch that has not completed its first list, or was never started. Code `NOT_SYNCED`. */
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

/** The kubeconfig, or the pod's service account files, cannot be used. Code `KUBECONFIG_INVALID`. */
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
