/**
 * Checks whether a namespace's quotas have room for a whole rollout. A dry run only shows whether they have room for
 * one more pod.
 */

import type { ResourceQuota } from '../../../api/kubernetes.ts';
import { chargeOf, numberOf, type PodUsage, sum } from './pod-usage.ts';

export interface Replacement {
  readonly running: readonly PodUsage[];
  /** The usage of the pod that replaces each running pod. */
  readonly next: PodUsage;
  /** Whether the rollout starts each new pod before it removes the old one. */
  readonly addsFirst: boolean;
}

/** How much more the workload uses once its rollout has finished, keyed by `QUOTA/LIMIT`. */
export type Growth = ReadonlyMap<string, number>;

export interface QuotaRoom {
  /** A clause that names the first limit that the rollout would exceed. */
  readonly shortage: string | undefined;
  readonly growth: Growth;
}

/** `others` are the other rollouts in progress in the namespace. Their full growth counts as used already. */
export function quotaRoom(
  quotas: readonly ResourceQuota[],
  { running, next, addsFirst }: Replacement,
  others: readonly Growth[],
): QuotaRoom {
  const growth = new Map<string, number>();
  const limits = quotas.flatMap((quota) =>
    Object.entries(quota.status?.hard ?? {}).map(([key, hard]) => ({ quota, key, hard })),
  );
  for (const { quota, key, hard } of limits) {
    const charge = chargeOf(next, quota, key);
    if (charge === 0) continue;
    const id = `${quota.metadata.name}/${key}`;
    const freed = sum(running.map((pod) => chargeOf(pod, quota, key))) / running.length;
    const total = running.length * (charge - freed);
    const promised = sum(others.map((other) => other.get(id) ?? 0));
    // If pods grow, usage peaks at the last replacement. If they shrink, it peaks at the first.
    const peak = Math.max(total, charge - freed) + (addsFirst ? freed : 0);
    const needed = numberOf(quota.status?.used?.[key]) + promised + peak;
    if (thousandths(needed) > thousandths(numberOf(hard))) {
      const who = promised > 0 ? 'this rollout and others under way need' : 'the rollout needs';
      const shortage = `ResourceQuota ${quota.metadata.name} limits ${key} to ${hard}, and ${who} ${shown(key, needed)} in the namespace`;
      return { shortage, growth: new Map() };
    }
    if (total > 0) growth.set(id, total);
  }
  return { shortage: undefined, growth };
}

const thousandths = (amount: number) => Math.round(amount * 1000);

function shown(key: string, amount: number): string {
  if (key.endsWith('cpu')) return `${thousandths(amount)}m`;
  return /memory|storage|hugepages/.test(key) ? `${Math.ceil(amount / 2 ** 20)}Mi` : `${Math.ceil(amount)}`;
}

/**
 * Parses a refusal for an exceeded quota. Returns the quota's name and what the pod requests of each limit that it
 * exceeds.
 */
export function exceededQuota(refusal: string) {
  const [, name, amounts = ''] =
    /^pods "[^"]*" is forbidden: exceeded quota: (\S+), requested: (\S+), used: /.exec(refusal) ?? [];
  const requested: Readonly<Record<string, string>> = Object.fromEntries(
    amounts.split(',').map((pair) => pair.split('=')),
  );
  return name === undefined ? undefined : { name, requested };
}
