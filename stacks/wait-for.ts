/** Decides what the Kubernetes provider waits for, and which agents the program waits for itself (decision 0035). */

import { member } from '../runtime/encoding/json.ts';
import { rowOf } from '../runtime/workload/kinds.ts';
import { selects } from '../runtime/workload/selector.ts';
import { targetOf, workloadOf } from './targets.ts';
import { isBesideOperator, type Manifest } from './tree.ts';

/**
 * This condition is true as soon as the object exists, and replaces the provider's own readiness check. Unlike with
 * `skipAwait`, the provider still waits for a deletion to finish.
 */
const exists = 'jsonpath={.metadata.uid}';
const isTrusted = 'jsonpath={.webhooks[*].clientConfig.caBundle}';
const isSeenByOperator = 'jsonpath={.status.phase}';
const hasAddress = 'jsonpath={.status.loadBalancer.ingress}';

/** An AgentRuntime, and its workload if that is in the same app. */
export interface Enrolling {
  readonly runtime: Manifest;
  readonly workload: Manifest | undefined;
}

/** The objects that the program waits for in place of the provider, so that it can fail early and say why. */
export interface OwnWaits {
  /** The agents and tools. */
  readonly agents: readonly Enrolling[];
  /** The Deployments of the bundled Keycloak. */
  readonly keycloaks: readonly Manifest[];
}

export function ownWaitsIn(manifests: readonly Manifest[]): OwnWaits {
  const keycloaks = manifests.filter((each) => each.kind === 'Deployment' && isBesideOperator(each));
  return { agents: enrollingIn(manifests), keycloaks };
}

function enrollingIn(manifests: readonly Manifest[]): readonly Enrolling[] {
  const workloads = new Map(
    manifests.filter((each) => rowOf(each) !== undefined).map((each) => [workloadOf(each), each]),
  );
  return manifests
    .filter((each) => each.kind === 'AgentRuntime' && targetOf(each) !== undefined)
    .map((runtime) => ({ runtime, workload: workloads.get(targetOf(runtime) ?? '') }));
}

/**
 * Returns a function that gives an object's `pulumi.com/waitFor` annotation, if it needs one.
 *
 * The Pulumi CLI cannot exit while the provider is waiting. To let the program fail early, no condition may depend on
 * the pods that the program waits for, so their workloads and Services only have to exist. The same holds for
 * Keycloak's Service and volume claim, which may be created before its pod.
 *
 * An AgentRuntime is ready when the operator has seen it, which ensures that the first pod of its workload is injected.
 * A webhook configuration is ready when it has its `caBundle`.
 */
export function waitConditions({ agents, keycloaks }: OwnWaits): (manifest: Manifest) => string | undefined {
  const enrolled = new Set(agents.flatMap(({ workload }) => workload ?? []));
  return (manifest) => {
    if (manifest.kind.endsWith('WebhookConfiguration')) return isTrusted;
    if (manifest.kind === 'AgentRuntime') return isSeenByOperator;
    if (enrolled.has(manifest) || keycloaks.includes(manifest)) return exists;
    if (isBesideOperator(manifest) && ['Service', 'PersistentVolumeClaim'].includes(manifest.kind)) return exists;
    if (manifest.kind !== 'Service' || ![...enrolled].some((each) => leadsTo(manifest, each))) return undefined;
    return member(manifest, 'spec', 'type') === 'LoadBalancer' ? hasAddress : exists;
  };
}

function leadsTo(service: Manifest, workload: Manifest): boolean {
  if (service.apiVersion !== 'v1' || service.metadata.namespace !== workload.metadata.namespace) return false;
  const matchLabels = (member(service, 'spec', 'selector') ?? {}) as Readonly<Record<string, string>>;
  const podLabels = rowOf(workload)?.template(workload)?.metadata?.labels ?? {};
  return Object.keys(matchLabels).length > 0 && selects({ matchLabels }, podLabels);
}
