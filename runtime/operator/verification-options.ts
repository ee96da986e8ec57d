/** The options for fetching and verifying agent cards and for acting on the verdict. */

import { agentCardDefaults, type BindingScope, bindingScopes } from '../api/agent-card.ts';
import type { VerificationOptions } from '../features/agent-card/controller.ts';
import {
  booleanOption,
  nameOption,
  numberOption,
  type Option,
  oneOf,
  option,
  text,
  trustDomain,
} from './option-values.ts';

/** The options of a process that verifies no signatures. */
export const noVerification: VerificationOptions = {
  isRequired: false,
  isAudit: false,
  profiles: 'all',
  trustDomain: '',
  scope: agentCardDefaults.scope,
  bundle: { namespace: '', name: '', key: '' },
  verdictSyncPeriods: 1,
};

export const verificationOptions = {
  requireSignature: booleanOption({
    flag: 'require-a2a-signature',
    default: false,
    help: 'verify the signatures of agent cards against the SPIRE trust bundle',
  }),
  signatureAudit: booleanOption({
    flag: 'signature-audit-mode',
    default: false,
    help: 'report verdicts on signatures without acting on them: no label, no NetworkPolicy',
  }),
  signatureProfiles: option({
    flag: 'signature-profiles',
    default: 'all' as const,
    placeholder: 'WHICH',
    help: 'forms of the signed payload that are accepted: all, or jcs for RFC 8785 over the card as served',
    parse: oneOf('all', 'jcs'),
  } as Option<'all' | 'jcs'>),
  trustDomain: option({
    flag: 'spire-trust-domain',
    env: 'ROSSOCTL_SPIRE_TRUST_DOMAIN',
    default: '',
    placeholder: 'NAME',
    help: "trust domain whose identities may sign; default: the platform configuration's spiffe.trustDomain",
    parse: trustDomain,
  }),
  bindingScope: option({
    flag: 'identity-binding-scope',
    default: agentCardDefaults.scope,
    placeholder: 'SCOPE',
    help: 'how much of the identity must agree where a card does not say: trustDomain, or workload for its own ServiceAccount',
    parse: oneOf(...bindingScopes),
  } as Option<BindingScope>),
  trustBundleConfigMap: nameOption({
    flag: 'spire-trust-bundle-configmap',
    default: 'spire-bundle',
    help: 'ConfigMap with the trust bundle',
  }),
  trustBundleNamespace: nameOption({
    flag: 'spire-trust-bundle-configmap-namespace',
    default: 'spire',
    help: 'its namespace',
  }),
  trustBundleKey: option({
    flag: 'spire-trust-bundle-configmap-key',
    default: '',
    placeholder: 'KEY',
    help: 'its key; default: bundle.crt, then bundle.spiffe, then the only one',
    parse: text,
  }),
  enforceNetworkPolicies: booleanOption({
    flag: 'enforce-network-policies',
    default: false,
    help: 'open or close the network of each agent by the verdict on its card',
  }),
  verdictSyncPeriods: numberOption({
    flag: 'verdict-sync-periods',
    default: 3,
    help: 'sync periods without contact after which a verdict on a card is withdrawn',
  }),
  cardFetches: numberOption({
    flag: 'card-fetches-at-once',
    default: 64,
    help: 'agent cards fetched at once',
  }),
  cardTimeoutSeconds: numberOption({
    flag: 'card-fetch-timeout-seconds',
    default: 10,
    help: 'after how long a fetch of an agent card is given up',
  }),
} as const;
