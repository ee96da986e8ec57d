/** Resolves a Pulumi input to a plain value with a promise, for code that cannot run inside `apply`. */

import { isSecret, type Output, output } from '@pulumi/pulumi';

export interface Settled {
  readonly isKnown: boolean;
  readonly isSecret: boolean;
  readonly value: unknown;
}

/**
 * Members that the SDK's types omit. Every release has them, because different copies of the SDK use them on each
 * other's Outputs.
 */
interface OutputInternals {
  readonly isKnown: Promise<boolean>;
  promise(): Promise<unknown>;
}

/** Unlike `apply`, this also resolves if the value is unknown. */
export async function settled(input: unknown): Promise<Settled> {
  const wrapped = output(input);
  const internals = wrapped as unknown as OutputInternals;
  const [isKnown, secret, value] = await Promise.all([internals.isKnown, isSecret(wrapped), internals.promise()]);
  return { isKnown, isSecret: secret, value: isKnown ? value : undefined };
}

/**
 * Returns undefined if the value is unknown. Outside a preview, that happens when its resource failed or `--target`
 * skipped it.
 */
export async function valueOf<T>(input: Output<T> | undefined): Promise<T | undefined> {
  return (await settled(input)).value as T | undefined;
}
