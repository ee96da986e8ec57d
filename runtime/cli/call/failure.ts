/** The error that ends `rossoctl call` with exit code 1. */

/** The command was used rightly, but the agent cannot be called. */
export class CallFailure extends Error {
  override readonly name = 'CallFailure';
}
