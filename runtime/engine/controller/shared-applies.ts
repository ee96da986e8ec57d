/**
 * Deduplicates identical applies that several reconciles of one controller plan, such as the apply of a namespace's
 * shared ConfigMap.
 */

import { isEqualJson } from '../../encoding/json.ts';
import { keyOf, keyText } from '../../encoding/object-key.ts';
import type { Fragment, KubeObject } from '../types.ts';
import type { Expectations } from './expectations.ts';

/**
 * Calls `send`, unless an identical fragment is in flight or was written and has not reached the cache yet. In those
 * cases it returns the result of that write.
 */
export type ShareApply = (fragment: Fragment, send: () => Promise<KubeObject>) => Promise<KubeObject>;

interface Apply {
  readonly body: KubeObject;
  readonly answer: Promise<KubeObject>;
  isUnderWay: boolean;
}

/**
 * `expectations` must not be shared with other code. If a write fails, every caller that waited for it gets the error,
 * and the next caller sends it again.
 */
export function createSharedApplies(expectations: Expectations): ShareApply {
  const latest = new Map<string, Apply>();
  return async ({ kind, body }, send) => {
    for (const [id, { isUnderWay }] of latest) if (!isUnderWay && !expectations.isBehind(id)) latest.delete(id);
    const key = keyOf(body);
    const id = `${kind.apiVersion}/${kind.plural}/${keyText(key)}`;
    const shared = latest.get(id);
    if (shared !== undefined && isEqualJson(shared.body, body)) return shared.answer;
    const apply = { body, answer: send(), isUnderWay: true };
    latest.set(id, apply);
    expectations.forget(id);
    try {
      const object = await apply.answer;
      const { uid, resourceVersion } = object.metadata;
      if (latest.get(id) === apply) expectations.wrote(id, { kind, key, uid, resourceVersion });
      return object;
    } finally {
      apply.isUnderWay = false;
    }
  };
}
