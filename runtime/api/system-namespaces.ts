/** The namespaces whose pods are never injected, shared by the webhooks, the controller and the constructs. */

export const systemNamespaces = ['kube-system', 'kube-public', 'kube-node-lease'] as const;

export function isSystemNamespace(name: string): boolean {
  return systemNamespaces.some((system) => system === name);
}

/**
 * Returns why a namespace cannot contain agents, or undefined if it can. The caller appends the remedy. `own` is the
 * operator's namespace.
 */
export function neverInjected(name: string, own: string | undefined): string | undefined {
  const whose = isSystemNamespace(name) ? "Kubernetes' own" : name === own ? "the operator's own" : undefined;
  return whose && `${name} is ${whose} namespace, where no pod is ever injected`;
}
