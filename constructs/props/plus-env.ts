/** Translates the `EnvValue`s of any release of cdk8s-plus, such as `secret.envValue('key')`, into the values of the prop `env`. */

import { isObject } from '../../runtime/encoding/json.ts';
import type { AgentProps } from '../agent-props.ts';
import { type PlainObject, recordOf } from '../pods-in-object.ts';

export interface PlainEnv {
  /** The prop without values of cdk8s-plus. It is not validated yet. */
  readonly env: AgentProps['env'];
  /**
   * The variables that read a field or a resource of the pod, as entries of a container's `env`. The prop cannot
   * express them, so `env` has an empty string for each. That preserves their order for `$(NAME)` references.
   */
  readonly fromPod: readonly PlainObject[];
}

/** Converts the cdk8s-plus values in `env`. Other values are left unchanged for the schema to validate. */
export function plainEnv(env: AgentProps['env']): PlainEnv {
  if (!isObject(env)) return { env, fromPod: [] };
  const entries = Object.entries<unknown>(env);
  const fromPod = entries.flatMap(([name, value]) => {
    const valueFrom = isPlusValue(value) ? podSource(recordOf(value['valueFrom'])) : undefined;
    return valueFrom === undefined ? [] : [{ name, valueFrom }];
  });
  const plain = entries.map(([name, value]) => [name, isPlusValue(value) ? plainValue(value) : value]);
  return { env: Object.fromEntries(plain), fromPod };
}

function isPlusValue(value: unknown): value is PlainObject {
  const keys = isObject(value) ? Object.keys(value) : [];
  return keys.length > 0 && keys.every((key) => key === 'value' || key === 'valueFrom');
}

function plainValue(given: PlainObject): unknown {
  // `EnvValue.fromProcess` has neither member if the variable is not set.
  if (given['valueFrom'] === undefined) return given['value'] ?? '';
  const source = recordOf(given['valueFrom']);
  for (const kind of ['secret', 'configMap']) {
    const reference = source[`${kind}KeyRef`];
    if (!isObject(reference)) continue;
    const { name, ...key } = reference;
    return { [kind]: name, ...key };
  }
  return podSource(source) === undefined ? given : '';
}

function podSource({ fieldRef, resourceFieldRef }: PlainObject): PlainObject | undefined {
  if (isObject(fieldRef)) return { fieldRef };
  if (!isObject(resourceFieldRef)) return undefined;
  // cdk8s-plus wraps the divisor in an object with the member `value`.
  const { divisor } = resourceFieldRef;
  return { resourceFieldRef: { ...resourceFieldRef, divisor: isObject(divisor) ? divisor['value'] : divisor } };
}
