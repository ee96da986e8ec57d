/** Finds ConfigMaps that look like a namespace's defaults but do not count, because their label is not quite right. */

import { type Outcome, ok, warning } from '../../api/checks.ts';
import { kinds } from '../../api/kinds.ts';
import { labels } from '../../api/names.ts';
import { suggestion } from '../../config/suggest.ts';
import { eachPage } from '../../engine/client/client.ts';
import type { ObjectMeta } from '../../engine/types.ts';
import type { Cluster } from './check.ts';

export async function namespaceDefaults({ client, namespace }: Cluster): Promise<Outcome> {
  const found: string[] = [];
  const where = { namespace, labels: `${labels.defaults}!=true`, metadataOnly: true };
  await eachPage(client, kinds.configMap, where, {
    begin: () => void (found.length = 0),
    take: (page) => void found.push(...page.flatMap(({ metadata }) => mistakeOf(metadata))),
  });
  const [first, ...more] = found;
  if (first === undefined) return ok(`No ConfigMap has a misspelt label ${labels.defaults}.`);
  const others = more.length === 0 ? '' : ` ${more.length} more have such a mistake.`;
  return warning(`${first}, so it sets no defaults. The label is ${labels.defaults}: "true".${others}`);
}

function mistakeOf({ namespace, name, labels: own = {}, annotations = {} }: ObjectMeta): readonly string[] {
  const it = `ConfigMap ${namespace}/${name}`;
  if (own[labels.defaults] === 'false') return [];
  const [label, annotation] = [own, annotations].map((keys) => Object.keys(keys).find(isMeant));
  if (label !== undefined) return [`${it} has the label ${label}: ${JSON.stringify(own[label])}`];
  return annotation === undefined ? [] : [`${it} has ${annotation} as an annotation`];
}

/** A typo, or another domain of ours, such as `rossoctl.dev/defaults`. */
function isMeant(key: string): boolean {
  return (
    /rossoctl.*[-./]defaults?$/i.test(key) ||
    (/^.?ro|ctl/i.test(key) && suggestion(key, [labels.defaults]) !== undefined)
  );
}
