/** Computes how much of a ResourceQuota a pod uses, in the same way as the API server. */

import type { Container, PodSpec, QuotaScope, ResourceQuota, ResourceRequirements } from '../../../api/kubernetes.ts';
import { containers } from '../../../api/names.ts';
import { allContainers, isOurContainer } from '../../../config/injection/components.ts';
import { quantity } from '../../../config/quantity.ts';
import { member } from '../../../encoding/json.ts';

type Side = keyof ResourceRequirements;

export interface PodUsage {
  readonly spec: PodSpec;
  readonly amount: (side: Side, resource: string) => number;
}

export const numberOf = (text: unknown): number => (typeof text === 'string' ? (quantity(text) ?? 0) : 0);

export const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);

/** A pod is charged for its peak usage. An init container runs together with the native sidecars that precede it. */
export function usageOf(spec: PodSpec): PodUsage {
  const amount = (side: Side, resource: string) => {
    const of = ({ resources }: Pick<Container, 'resources'>) => numberOf(resources?.[side]?.[resource]);
    let [sidecars, starting] = [0, 0];
    for (const container of spec.initContainers ?? []) {
      starting = Math.max(starting, sidecars + of(container));
      if (container.restartPolicy === 'Always') sidecars += of(container);
    }
    const own = of(spec) || Math.max(starting, sidecars + sum(spec.containers.map(of)));
    return own === 0 && side === 'limits' ? 0 : own + numberOf(member(spec, 'overhead', resource));
  };
  return { spec, amount };
}

/** Estimates the usage of a running pod if its injected containers had the resources in `sidecars`. */
export function usageWith(spec: PodSpec, sidecars: readonly ResourceRequirements[]): PodUsage {
  const had = allContainers(spec)
    .filter(({ name }) => isOurContainer(name) && name !== containers.proxyInit)
    .map(({ resources = {} }) => resources);
  const amount = (side: Side, resource: string) => {
    const total = (all: readonly ResourceRequirements[]) => sum(all.map((each) => numberOf(each[side]?.[resource])));
    return usageOf(spec).amount(side, resource) - total(had) + total(sidecars);
  };
  return { spec, amount };
}

/** Overrides an estimate with the exact amounts in `known`, whose keys are those of a quota, such as `limits.cpu`. */
export function corrected({ spec, amount }: PodUsage, known: Readonly<Record<string, string>>): PodUsage {
  return {
    spec,
    amount: (side, resource) => {
      const text = known[`${side}.${resource}`] ?? (side === 'requests' ? known[resource] : undefined);
      return text === undefined ? amount(side, resource) : numberOf(text);
    },
  };
}

/**
 * Returns what the pod adds to one limit of the quota, such as `pods`, `cpu` or `limits.memory`. A pod outside the
 * quota's scopes adds nothing.
 */
export function chargeOf(pod: PodUsage, { spec = {} }: ResourceQuota, key: string): number {
  const scopes = [
    ...(spec.scopes ?? []).map((scopeName) => ({ scopeName, operator: 'Exists' })),
    ...(spec.scopeSelector?.matchExpressions ?? []),
  ];
  if (!scopes.every((scope) => isInScope(pod, scope))) return 0;
  if (key === 'pods' || key === 'count/pods') return 1;
  return pod.amount(key.startsWith('limits.') ? 'limits' : 'requests', key.replace(/^(limits|requests)\./, ''));
}

function isInScope(pod: PodUsage, { scopeName, operator, values = [] }: QuotaScope): boolean {
  const isTerminating = member(pod.spec, 'activeDeadlineSeconds') !== undefined;
  const isBestEffort = ['cpu', 'memory'].every(
    (name) => pod.amount('requests', name) + pod.amount('limits', name) === 0,
  );
  const priority = member(pod.spec, 'priorityClassName');
  const isListed = values.some((value) => value === priority);
  const byOperator: Readonly<Record<string, boolean>> = {
    In: isListed,
    NotIn: !isListed,
    Exists: priority !== undefined,
    DoesNotExist: priority === undefined,
  };
  const byScope: Readonly<Record<string, boolean | undefined>> = {
    Terminating: isTerminating,
    NotTerminating: !isTerminating,
    BestEffort: isBestEffort,
    NotBestEffort: !isBestEffort,
    PriorityClass: byOperator[operator],
    CrossNamespacePodAffinity: /"namespace(s":\[|Selector":\{)/.test(
      JSON.stringify(member(pod.spec, 'affinity') ?? {}),
    ),
  };
  return byScope[scopeName] ?? false;
}
