/** Translates the `EnvValue`s of any release of cdk8s-plus, such as `secret.envValue('key')`, into the values of the prop `env`. */

import { isObject } from '../../runtime/encoding/json.ts';
import type { AgentProps } from '../agent-props.ts';
import { type PlainObject, recordOf } from '../pods-in-object.ts';

export interface PlainEnv {
  /** The prop without values of cdk8s-plus. It is not validated yet. */
  readonly env: AgentProps['env'];
  /**
   * The variables that come from a field or a resource of the pod, as entries of a container's `env`. The prop has no form for those,
   * so it holds an empty text in their place, which keeps their position for `$(NAME)`.
   */
  readonly fromPod: readonly PlainObject[];
}

/** Anything that is not a value of cdk8s-plus stays as it is, for the schema to judge. */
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
