/** Limits interim responses (1xx, RFC 9110 section 15.2), which a hostile server could send forever at no cost. */

/** A normal server sends one or two. */
const maxResponses = 8;

export class InterimOverflow extends Error {
  readonly code = 'INTERIM_OVERFLOW';
  constructor() {
    super(`more than ${maxResponses} interim answers`);
  }
}

/** Returns a function to call for each interim response of one request. It calls `end` when there are too many. */
export function interimGuard(end: (error: InterimOverflow) => void): () => void {
  let count = 0;
  return () => {
    count += 1;
    if (count === maxResponses + 1) end(new InterimOverflow());
  };
}
