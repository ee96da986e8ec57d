/** Decides what the Kubernetes provider waits for, and which agents the program waits for itself (decision 0035). */

import { member } from '../runtime/encoding/json.ts';
import { rowOf } from '../runtime/workload/kinds.ts';
import { selects } from '../runtime/workload/selector.ts';
import { targetOf, workloadOf } from './targets.ts';
import { isBesideOperator, type Manifest } from './tree.ts';

/** The provider turns off its own wait for an object that has a condition. Unlike `skipAwait`, this one leaves it waiting for a deletion. */
const exists = 'jsonpath={.metadata.uid}';
const isTrusted = 'jsonpath={.webhooks[*].clientConfig.caBundle}';
const isSeenByOperator = 'jsonpath={.status.phase}';
const hasAddress = 'jsonpath={.status.loadBalancer.ingress}';

/** An AgentRuntime, and its workload if that is in the same app. */
export interface Enrolling {
  readonly runtime: Manifest;
  readonly workload: Manifest | undefined;
}

/** What the program waits for itself, because it can tell early that waiting is pointless. */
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
 * The CLI does not end while the provider waits for something. So no condition may depend on the pods that the
 * program waits for: their workloads and Services only have to exist. An AgentRuntime waits until the operator has seen it, so that
 * the first pod of the workload that follows is injected. A webhook configuration waits for its `caBundle`.
 * Keycloak's Service and claim may come before its pod, so they too only have to exist.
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
