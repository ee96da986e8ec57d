/** Reads which namespaces a webhook selects by name. */

import type { WebhookEntry } from '../../api/kubernetes.ts';
import { namespaceNameLabel } from '../../api/names.ts';
import { selects } from '../../workload/selector.ts';

/** Whether the webhook may match this namespace. Requirements on other labels are assumed to hold. */
export function coversNamespace({ namespaceSelector = {} }: WebhookEntry, namespace: string): boolean {
  const byName = (namespaceSelector.matchExpressions ?? []).filter(({ key }) => key === namespaceNameLabel);
  return selects({ matchExpressions: byName }, { [namespaceNameLabel]: namespace });
}

/** Returns the namespaces that the webhook's selector lists explicitly. */
export function listedNamespaces({ namespaceSelector = {} }: WebhookEntry): readonly string[] {
  const lists = (namespaceSelector.matchExpressions ?? []).filter(
    ({ key, operator }) => key === namespaceNameLabel && operator === 'In',
  );
  return lists.flatMap(({ values = [] }) => values);
}
