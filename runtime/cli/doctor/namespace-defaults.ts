/** Finds ConfigMaps with namespace defaults that are invalid, or that are ignored because their label is misspelt. */

import { type CheckOutcome, failed, ok, warning } from '../../api/checks.ts';
import { kinds } from '../../api/kinds.ts';
import { labels } from '../../api/names.ts';
import { layersOf } from '../../config/namespace-layers.ts';
import { suggestion } from '../../config/suggest.ts';
import { shortClauses } from '../../encoding/sentence.ts';
import { eachPage } from '../../engine/client/client.ts';
import type { ObjectMeta } from '../../engine/types.ts';
import { readPlatformConfigMaps } from '../cluster/configuration.ts';
import type { Cluster } from './check.ts';

export async function namespaceDefaults(cluster: Cluster): Promise<CheckOutcome> {
  const problems = (await invalidDefaults(cluster)).map(({ message }) => message);
  return problems.length === 0 ? misspeltLabels(cluster) : failed(shortClauses(problems, 1));
}

async function invalidDefaults({ reader, namespace: only, operatorNamespace }: Cluster) {
  const [labelled, platform] = await Promise.all([
    reader.list(kinds.configMap, { namespace: only, labels: `${labels.defaults}=true` }),
    readPlatformConfigMaps(reader, operatorNamespace),
  ]);
  return [...Map.groupBy(labelled, ({ metadata }) => metadata.namespace ?? '')]
    .flatMap(
      ([namespace, own]) => layersOf({ operatorNamespace, namespace, configMaps: [...platform, ...own] }).problems,
    )
    .filter(({ source }) => source.layer === 'namespace');
}

async function misspeltLabels({ client, namespace }: Cluster): Promise<CheckOutcome> {
  const found: string[] = [];
  const where = { namespace, labels: `${labels.defaults}!=true`, metadataOnly: true };
  await eachPage(client, kinds.configMap, where, {
    begin: () => void (found.length = 0),
    take: (page) => void found.push(...page.flatMap(({ metadata }) => mistakeOf(metadata))),
  });
  const [first, ...more] = found;
  if (first === undefined)
    return ok(`The defaults of namespaces are valid, and no ConfigMap has a misspelt label ${labels.defaults}.`);
  const others = more.length === 0 ? '' : ` ${more.length} more have such a mistake.`;
  return warning(`${first}, so it sets no defaults. The label is ${labels.defaults}: "true".${others}`);
}

function mistakeOf({ namespace, name, labels: own = {}, annotations = {} }: ObjectMeta): readonly string[] {
  const it = `ConfigMap ${namespace}/${name}`;
  if (own[labels.defaults] === 'false') return [];
  const [label, annotation] = [own, annotations].map((keys) => Object.keys(keys).find(resemblesDefaultsLabel));
  if (label !== undefined) return [`${it} has the label ${label}: ${JSON.stringify(own[label])}`];
  return annotation === undefined ? [] : [`${it} has ${annotation} as an annotation`];
}

/** Whether the key looks like the defaults label with a typo or a wrong domain, such as `rossoctl.dev/defaults`. */
function resemblesDefaultsLabel(key: string): boolean {
  return (
    /rossoctl.*[-./]defaults?$/i.test(key) ||
    (/^.?ro|ctl/i.test(key) && suggestion(key, [labels.defaults]) !== undefined)
  );
}
