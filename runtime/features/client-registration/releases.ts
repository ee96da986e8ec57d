/**
 * Decides whether the cluster no longer needs a client, so that `realm/orphans.ts` may remove it. A missing CRD or an
 * unreadable namespace is never taken as proof of that.
 */

import type { AgentRuntime } from '../../api/agent-runtime.ts';
import { conditionOf } from '../../api/conditions.ts';
import { kinds } from '../../api/kinds.ts';
import { apiGroup } from '../../api/names.ts';
import { readable } from '../../api/readable.ts';
import type { LiveReader, Reader } from '../../engine/types.ts';
import { agentRuntimes } from '../../workload/watches.ts';
import type { Need } from './observe.ts';
import type { OwnClient } from './provider.ts';
import type { Releases } from './realm/orphans.ts';
import { partsOfPath } from './registration.ts';
import type { Secrets } from './secrets.ts';

export interface ReleasesOptions {
  readonly realmKey: string;
  readonly reader: Reader;
  readonly live: LiveReader;
  readonly needOf: (runtime: AgentRuntime) => Need;
  readonly secrets: Secrets;
}

export function createReleases({ realmKey, reader, live, needOf, secrets }: ReleasesOptions): Releases {
  /**
   * Whether no AgentRuntime targets the client's workload any more, or all the workload's pods have moved to another
   * client.
   */
  function isReleasedBy(runtimes: readonly AgentRuntime[], { identity, workload }: OwnClient): boolean {
    const { kind, name } = partsOfPath(workload);
    return runtimes
      .filter(({ spec }) => spec?.targetRef?.kind === kind && spec.targetRef.name === name)
      .every((runtime) => {
        const need = needOf(runtime);
        const hasMoved =
          'location' in need && (need.location.realmKey !== realmKey || need.location.identity !== identity);
        return hasMoved && conditionOf(runtime.status, 'PodsInjected')?.reason === 'AllInjected';
      });
  }

  async function isCrdServed(): Promise<boolean> {
    const name = `${kinds.agentRuntime.plural}.${apiGroup}`;
    const found = await live.list(kinds.customResourceDefinition, { fields: `metadata.name=${name}` });
    return found.some(({ metadata }) => metadata.name === name && metadata.deletionTimestamp === undefined);
  }

  return {
    isReleased: (client) => {
      const { namespace, name } = partsOfPath(client.workload);
      const where = { namespace, index: { name: 'targetName', value: name } };
      const read = readable(() => name !== '' && isReleasedBy(reader.list(agentRuntimes, where), client));
      return 'value' in read && read.value;
    },
    release: async (client) => {
      const { namespace, name } = partsOfPath(client.workload);
      if (!(await isCrdServed())) return false;
      const all = await live.list(kinds.agentRuntime, { namespace, fields: `spec.targetRef.name=${name}` });
      // The CRD is checked again after the list, because deleting a CRD deletes its objects first.
      if (!(await isCrdServed()) || !isReleasedBy(all, client)) return false;
      const isSecretUsed = all
        .map(needOf)
        .some((need) => 'location' in need && need.location.identity === client.identity);
      if (client.identity === `${namespace}/${name}` && !isSecretUsed) await secrets.remove(namespace, name);
      return true;
    },
  };
}
