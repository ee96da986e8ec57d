/** An error that ends a Pulumi update with one message and no stack trace, also if it travels through Outputs. */

import { RunError } from '@pulumi/pulumi';

export function updateFailure(message: string): Error {
  const error = new RunError(message);
  // Once the program has returned, the SDK logs `stack`. It also prefixes `message` for each Output that it cannot serialize.
  error.stack = message;
  return Object.defineProperty(error, 'message', { get: () => message, set: () => {} });
}
