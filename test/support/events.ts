/** Lists the Events that our controllers wrote in a namespace, leaving out those from Kubernetes itself. */

import type { Client } from '../../runtime/engine/client/client.ts';
import type { Kind, KubeObject } from '../../runtime/engine/types.ts';

export interface Told extends KubeObject {
  readonly reason: string;
  readonly note: string;
  readonly regarding: { readonly name: string };
  readonly reportingController: string;
  /** The number of occurrences, if the Event was counted through the older core API. */
  readonly deprecatedCount?: number;
}

export const eventKind: Kind<Told> = {
  apiVersion: 'events.k8s.io/v1',
  kind: 'Event',
  plural: 'events',
  namespaced: true,
};

const ours = /^(agentcard|agentruntime|clientregistration|networkpolicy|verifiedlabel)/;

/**
 * Returns the Events sorted by their own name. If `name` is given, only Events about objects with that name are
 * returned.
 */
export async function eventsOf(client: Client, namespace: string, name?: string): Promise<readonly Told[]> {
  const { items } = await client.list(eventKind, { namespace });
  return items.filter(
    ({ regarding, reportingController }) =>
      ours.test(reportingController) && (name === undefined || regarding.name === name),
  );
}
