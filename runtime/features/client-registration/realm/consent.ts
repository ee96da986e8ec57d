/** Whether a workload may get tokens for another: the called side decides, by its `callers`. */

import { isPartLike } from '../../../encoding/wildcard.ts';
import type { Registration } from '../registration.ts';

export interface Caller {
  readonly namespace: string;
  readonly name: string;
}

/** A token for a shared client is good at all of its workloads, so each of them must consent. */
export function consents(callees: readonly Pick<Registration, 'key' | 'callers'>[], caller: Caller): boolean {
  return (
    callees.length > 0 &&
    callees.every(({ key, callers }) => callers.some((glob) => matches(glob, key.namespace, caller)))
  );
}

function matches(glob: string, own: string, { namespace, name }: Caller): boolean {
  const [namespaces = '', names = ''] = glob.split('/');
  return isPartLike(namespaces === '.' ? own : namespaces, namespace) && isPartLike(names, name);
}
