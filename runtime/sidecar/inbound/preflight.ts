/** Recognises a browser's CORS preflight, which never carries a token. */

import type { RequestHead } from '../decision.ts';

/**
 * Browsers never send these headers in a preflight. With any of them, a server might treat the request as something
 * more than a preflight.
 */
const forbiddenHeaders = ['authorization', 'upgrade', 'x-http-method', 'x-http-method-override', 'x-method-override'];

/**
 * A preflight has exactly one value for each of these headers. The patterns exclude commas, because Envoy joins
 * repeated values of some headers with a comma.
 */
const required = { origin: /^[^\s,]+$/, 'access-control-request-method': /^[\w!#$%&'*+.^`|~-]+$/ };

export function isPreflight({ method, hasBody, values }: RequestHead): boolean {
  return (
    method === 'OPTIONS' &&
    !hasBody &&
    Object.entries(required).every(([name, form]) => form.test(values(name).join(','))) &&
    forbiddenHeaders.every((name) => values(name).length === 0)
  );
}
