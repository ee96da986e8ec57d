/** The AgentCard controller on a real API server, with agents that the test serves. One operator runs at a time. */

import assert from 'node:assert/strict';
import { permissions, trustBundlePermissions } from '../../runtime/features/agent-card/permissions.ts';
import { permissions as policyPermissions } from '../../runtime/features/network-policy/permissions.ts';
import { eventually } from '../support/engine-bed.ts';
import { createAuthority } from '../support/svid.ts';
import { createNamespace, putConfigMap } from '../support/workload-objects.ts';
import { startAgents } from './agents.ts';
import { type Operator, type OperatorOptions, startCluster } from './cluster.ts';

export const bundlePlace = { namespace: 'zero-trust', name: 'spire-bundle' } as const;

export async function startCardBed(name: string) {
  const cluster = await startCluster(name);
  const { client } = cluster;
  await createNamespace(client, bundlePlace.namespace);
  const root = await createAuthority('root');
  const agents = await startAgents();
  let current: Operator | undefined;
  const operator = () => current ?? assert.fail('no operator was started');
  /** Moves the operator's clock past the default sync period of `agentCard` and its jitter. */
  const advance = (periods = 1) => operator().clock.forward(periods * 66_000);

  return {
    client,
    agents,
    root,
    operator,
    advance,
    /** Lets periods pass, and waits in each until these hosts have been polled. */
    poll: async (hosts: readonly string[], periods: number) => {
      for (let period = 0; period < periods; period += 1) {
        const before = hosts.map((host) => ({ host, count: agents.fetches(host) }));
        advance();
        await eventually(() => before.every(({ host, count }) => agents.fetches(host) > count));
      }
    },
    /** Replaces all keys of the trust bundle. */
    writeBundle: (data: Readonly<Record<string, string>> = { 'bundle.crt': root.pem }) =>
      putConfigMap(client, { apiVersion: 'v1', kind: 'ConfigMap', metadata: bundlePlace, data }),
    /** Stops the previous operator. The new one has the declared permissions and no others. */
    startOperator: async ({ settings, ...options }: Partial<OperatorOptions> = {}) => {
      await current?.stop();
      current = await cluster.startOperator({
        select: (all) => all.filter(({ name }) => ['agentcard', 'verifiedlabel', 'networkpolicy'].includes(name)),
        fetchCard: agents.fetchCard,
        permissions: [
          ...permissions,
          ...trustBundlePermissions(bundlePlace.namespace, bundlePlace.name),
          ...(settings?.enforceNetworkPolicies === true ? policyPermissions : []),
        ],
        settings: {
          requireSignature: true,
          trustDomain: 'cluster.local',
          bindingScope: 'trustDomain',
          trustBundleNamespace: bundlePlace.namespace,
          cardTimeoutSeconds: 600,
          enforceNetworkPolicies: false,
          ...settings,
        },
        ...options,
      });
    },
    stop: () => cluster.stop().finally(agents.stop),
  };
}

export type CardBed = Awaited<ReturnType<typeof startCardBed>>;
