// The error type for expected failures of the lab, with a message for the person who ran the command.

/** Thrown for every expected failure of the lab; the command line prints its message without a stack. */
export class LabError extends Error {
  override readonly name = 'LabError';
}
