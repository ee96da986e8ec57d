/** Reads a Pulumi input as a promise. */

import { isSecret, type Output, output } from '@pulumi/pulumi';

export interface Settled {
  readonly isKnown: boolean;
  readonly isSecret: boolean;
  readonly value: unknown;
}

/** Members that every release of the SDK has, because its copies use them on each other's Outputs. Its types leave them out. */
interface OutputInternals {
  readonly isKnown: Promise<boolean>;
  promise(): Promise<unknown>;
}

/** Unlike `apply`, this also answers for a value that is unknown. */
export async function settled(input: unknown): Promise<Settled> {
  const wrapped = output(input);
  const internals = wrapped as unknown as OutputInternals;
  const [isKnown, secret, value] = await Promise.all([internals.isKnown, isSecret(wrapped), internals.promise()]);
  return { isKnown, isSecret: secret, value: isKnown ? value : undefined };
}

/** Undefined for an unknown value. An update has those too: the outputs of a resource that has failed, or that `--target` skips. */
export async function valueOf<T>(input: Output<T> | undefined): Promise<T | undefined> {
  return (await settled(input)).value as T | undefined;
}
