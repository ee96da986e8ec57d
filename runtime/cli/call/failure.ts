/** The error that ends `rossoctl call` with exit code 1. */

/** The command line was valid, but the agent cannot be called. */
export class CallFailure extends Error {
  override readonly name = 'CallFailure';
}
