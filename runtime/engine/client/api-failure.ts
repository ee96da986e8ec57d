/** Converts Kubernetes `Status` objects from responses and watch events to `ApiError`. */

import { isObject, type JsonRecord, member } from '../../encoding/json.ts';
import { ApiError } from '../errors.ts';

export interface FailedAnswer {
  readonly status: number;
  readonly text: string;
  readonly retryAfter: string | readonly string[] | undefined;
  /** The method and path, such as `GET /api/v1/pods`. */
  readonly request: string;
}

/** If the body is not a `Status` (a proxy's error page, say), its first 500 characters become the message. */
export function apiErrorOf({ status, text, retryAfter, request }: FailedAnswer): ApiError {
  const body = parsed(text);
  const fields = fieldsOf(body ?? { message: text.slice(0, 500) });
  return new ApiError({
    ...fields,
    body,
    status,
    request,
    retryAfterMs: fields.retryAfterMs ?? retryAfterMs(retryAfter),
  });
}

/** Converts the object of a watch's ERROR event. */
export function watchFailure(object: unknown, request: string): ApiError {
  const code = member(object, 'code');
  return new ApiError({
    ...fieldsOf(isObject(object) ? object : {}),
    status: typeof code === 'number' ? code : 500,
    request,
  });
}

function parsed(text: string): JsonRecord | undefined {
  try {
    const value: unknown = JSON.parse(text);
    return isObject(value) ? value : undefined;
  } catch {
    return undefined;
  }
}

function fieldsOf({ reason, message, details }: JsonRecord) {
  const seconds = member(details, 'retryAfterSeconds');
  return {
    reason: typeof reason === 'string' ? reason : '',
    message: typeof message === 'string' ? message : '',
    details,
    retryAfterMs: typeof seconds === 'number' ? seconds * 1000 : undefined,
  };
}

/** Converts `Retry-After` from seconds to milliseconds. The API server never sends the date form. */
function retryAfterMs(header: string | readonly string[] | undefined): number | undefined {
  const seconds = typeof header === 'string' ? Number(header) : Number.NaN;
  return Number.isFinite(seconds) && seconds >= 0 ? seconds * 1000 : undefined;
}
