/** Whose signature counts for a card: the trust domain, how much of the SPIFFE ID must agree, and what follows when it does not. */

import { type AgentCard, agentCardDefaults, type BindingScope } from '../../../api/agent-card.ts';
import type { Layers } from '../../../config/layers.ts';
import { namespaceConfig } from '../../../config/merge-cache.ts';
import type { LayerReader } from '../../../config/read.ts';
import type { Reader } from '../../../engine/types.ts';
import type { ExpectedIdentity } from '../../../signature/binding.ts';
import type { Workload } from '../../../workload/workload.ts';

/** The trust domain of the install, or a sentence saying why it is not known. */
export type KnownTrustDomain = { readonly name: string } | { readonly unknown: string };

/** The install's defaults for cards without a binding. */
export interface InstallBinding {
  readonly trustDomain: KnownTrustDomain;
  readonly scope: BindingScope;
}

export interface BindingPolicy {
  readonly trustDomain: KnownTrustDomain;
  /** Namespace and ServiceAccount must agree, too. */
  readonly workload: { readonly namespace: string; readonly serviceAccount: string } | undefined;
  /** An identity that does not agree withholds verification; else it is only reported. */
  readonly isStrict: boolean;
  /** The card or the install asks for more than the trust domain: the result is a condition of its own. */
  readonly isAsked: boolean;
}

/** Without `spec.identityBinding`: what the install says, strictly. */
export function bindingPolicyOf(
  card: AgentCard,
  workload: Workload | undefined,
  install: InstallBinding,
): BindingPolicy {
  const asked = (card as Partial<AgentCard>).spec?.identityBinding;
  const { scope = install.scope, strict = agentCardDefaults.strict, trustDomain } = asked ?? {};
  const isWorkload = scope === 'workload' && workload !== undefined;
  return {
    trustDomain: trustDomain === undefined ? install.trustDomain : { name: trustDomain },
    workload: isWorkload
      ? { namespace: workload.namespace, serviceAccount: workload.serviceAccount ?? 'default' }
      : undefined,
    isStrict: strict,
    isAsked: asked !== undefined || scope === 'workload',
  };
}

export function expectedIdentity({ trustDomain, workload }: BindingPolicy): ExpectedIdentity {
  const name = 'name' in trustDomain ? trustDomain.name : '';
  return { trustDomain: name, ...(workload === undefined ? {} : { workload }) };
}

/** The trust domain of a namespace: `name` from the operator's flag or, if that is empty, the last valid configuration. */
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
