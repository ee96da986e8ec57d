/**
 * Decides whether one workload may get tokens for another. The called workload decides, with the globs in its
 * `callers`. The diagnosis of refused calls uses the same rule.
 */

import { isPartLike } from '../../../encoding/wildcard.ts';
import type { Registration } from '../registration.ts';

export interface Caller {
  readonly namespace: string;
  readonly name: string;
}

/**
 * `callees` are the workloads that share the called client. A token for that client is valid at all of them, so each
 * must consent.
 */
export function consents(callees: readonly Pick<Registration, 'key' | 'callers'>[], caller: Caller): boolean {
  return (
    callees.length > 0 &&
    callees.every(({ key, callers }) => callers.some((glob) => matches(glob, key.namespace, caller)))
  );
}

/**
 * `glob` has the form `NAMESPACE/WORKLOAD`. The namespace `.` stands for `own`, the namespace of the called workload.
 */
function matches(glob: string, own: string, { namespace, name }: Caller): boolean {
  const [namespaces = '', names = ''] = glob.split('/');
  return isPartLike(namespaces === '.' ? own : namespaces, namespace) && isPartLike(names, name);
}
