/**
 * Works out which identity must have signed a card: the trust domain, whether the SPIFFE ID must be the workload's own,
 * and whether a mismatch fails verification.
 */

import { type AgentCard, agentCardDefaults, type BindingScope } from '../../../api/agent-card.ts';
import type { Layers } from '../../../config/layers.ts';
import { namespaceConfig } from '../../../config/merge-cache.ts';
import type { LayerReader } from '../../../config/read.ts';
import type { Reader } from '../../../engine/types.ts';
import type { ExpectedIdentity } from '../../../signature/binding.ts';
import type { Workload } from '../../../workload/workload.ts';

/** The name of the trust domain, or a sentence that says why it is not known. */
export type KnownTrustDomain = { readonly name: string } | { readonly unknown: string };

/** The install's defaults for cards without a binding. */
export interface InstallBinding {
  readonly trustDomain: KnownTrustDomain;
  readonly scope: BindingScope;
}

export interface BindingPolicy {
  readonly trustDomain: KnownTrustDomain;
  /** If set, the signer's SPIFFE ID must also have this namespace and ServiceAccount. */
  readonly workload: { readonly namespace: string; readonly serviceAccount: string } | undefined;
  /** If true, a mismatching identity fails verification. Otherwise the mismatch is only reported. */
  readonly isStrict: boolean;
  /** True if the card has `spec.identityBinding` or the scope is `workload`. The card then gets a Bound condition. */
  readonly hasBoundCondition: boolean;
}

/** Combines the card's `spec.identityBinding` with the install's defaults. Binding is strict by default. */
export function bindingPolicyOf(
  card: AgentCard,
  workload: Workload | undefined,
  install: InstallBinding,
): BindingPolicy {
  const requested = (card as Partial<AgentCard>).spec?.identityBinding;
  const { scope = install.scope, strict = agentCardDefaults.strict, trustDomain } = requested ?? {};
  const isWorkload = scope === 'workload' && workload !== undefined;
  return {
    trustDomain: trustDomain === undefined ? install.trustDomain : { name: trustDomain },
    workload: isWorkload
      ? { namespace: workload.namespace, serviceAccount: workload.serviceAccount ?? 'default' }
      : undefined,
    isStrict: strict,
    hasBoundCondition: requested !== undefined || scope === 'workload',
  };
}

export function expectedIdentity({ trustDomain, workload }: BindingPolicy): ExpectedIdentity {
  const name = 'name' in trustDomain ? trustDomain.name : '';
  return { trustDomain: name, ...(workload === undefined ? {} : { workload }) };
}

/**
 * Returns a function that finds a namespace's trust domain. It uses `name`, from the operator's flag, or the last valid
 * configuration if `name` is empty.
 */
export function createTrustDomains(
  name: string,
  layers: LayerReader,
): (reader: Reader, namespace: string) => KnownTrustDomain {
  if (name !== '') return () => ({ name });
  return (reader, namespace) => domainOf(layers.lastGood(reader, namespace));
}

function domainOf(layers: Layers): KnownTrustDomain {
  const [problem] = layers.problems;
  return problem === undefined
    ? { name: namespaceConfig(layers).config.spiffe.trustDomain }
    : { unknown: problem.message };
}
