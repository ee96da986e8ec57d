/** Saves what explains a failed round: its report, the calls, and the cluster's statuses, events and logs. */

import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { kinds } from '../../../runtime/api/kinds.ts';
import { install } from '../../../runtime/api/names.ts';
import { allContainers } from '../../../runtime/config/injection/components.ts';
import type { Records } from './invariants.ts';
import { namespace } from './records.ts';
import type { Stage } from './stage.ts';

export const jsonLines = (items: readonly object[]): string =>
  items.map((each) => `${JSON.stringify(each)}\n`).join('');

/** What cannot be read is saved as its error. */
export async function saveEvidence(stage: Stage, folder: string, report: string, records: Records): Promise<void> {
  mkdirSync(folder, { recursive: true });
  const save = async (name: string, content: string | Promise<string>): Promise<void> =>
    writeFileSync(path.join(folder, name), await Promise.resolve(content).catch(String));
  await save('report.txt', report);
  for (const name of ['calls', 'arrivals', 'spans'] as const) await save(`${name}.jsonl`, jsonLines(records[name]));
  await save(
    'status.txt',
    stage.rossoctl('status').then(({ out, err }) => `${out}${err}`),
  );
  await save(
    'events.yaml',
    stage.kubectl('get', 'events', '-A', '--sort-by=.metadata.creationTimestamp', '-o', 'yaml'),
  );
  for (const place of [namespace, install.namespace]) {
    const listed = 'agentruntimes,agentcards,deployments,statefulsets,pods,endpointslices,configmaps,leases';
    await save(`${place}.yaml`, stage.kubectl('-n', place, 'get', listed, '-o', 'yaml'));
    const { items } = await stage.client.list(kinds.pod, { namespace: place }).catch(() => ({ items: [] }));
    for (const { metadata, spec, status } of items) {
      const container = allContainers(spec).find(({ name }) => name === 'envoy-proxy' || name === 'operator')?.name;
      if (container === undefined) continue;
      const logs = ['-n', place, 'logs', metadata.name ?? '', '-c', container, '--tail=3000'];
      await save(`${metadata.name}.log`, stage.kubectl(...logs));
      const states = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
      if (states.some(({ name, restartCount }) => name === container && restartCount > 0))
        await save(`${metadata.name}.previous.log`, stage.kubectl(...logs, '--previous'));
    }
  }
}
