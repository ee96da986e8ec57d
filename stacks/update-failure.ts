/**
 * Creates an error that ends a Pulumi update with one message and no stack trace, even if it is passed through Outputs.
 */

import { RunError } from '@pulumi/pulumi';

export function updateFailure(message: string): Error {
  const error = new RunError(message);
  // After the program has returned, the SDK logs `stack` instead of `message`. It also adds a prefix to `message` for
  // each Output that it cannot serialize, so the setter ignores changes.
  error.stack = message;
  return Object.defineProperty(error, 'message', { get: () => message, set: () => {} });
}
