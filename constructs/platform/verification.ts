/**
 * Defines and validates the props `verification`, `cardFetches` and `networkPolicies` of `AgentPlatform`, and converts
 * them to the operator's flags. A verdict is the result of verifying the signature of an agent's card.
 */

import { Type } from 'typebox';
import { type BindingScope, bindingScopes } from '../../runtime/api/agent-card.ts';
import { TrustDomain } from '../../runtime/api/agent-runtime.ts';
import { oneOf } from '../../runtime/api/schema.ts';
import type { Violation } from '../../runtime/config/violation.ts';
import { NamespaceName, ObjectName } from '../props/prop-schemas.ts';

/** The ConfigMap in which SPIRE publishes its trust bundle. Signers must chain to one of its CAs. */
export interface TrustBundleSource {
  /**
   * Name of the ConfigMap.
   * @default 'spire-bundle'
   */
  readonly name?: string;
  /**
   * Namespace of the ConfigMap. The operator gets a Role in it, so it must exist when the install is applied.
   * @default 'spire'
   */
  readonly namespace?: string;
  /**
   * Key of the bundle, in PEM or as a SPIFFE bundle.
   * @default bundle.crt, then bundle.spiffe, then the only key
   */
  readonly key?: string;
}

/** Whether and how the signatures of agent cards are verified. */
export interface VerificationProps {
  /**
   * Verify the signature of every agent's card against the trust bundle, and label the pods of verified agents.
   * @default false: cards are fetched and shown, but not verified
   */
  readonly requireSignature?: boolean;
  /**
   * Report verdicts without acting on them: no pod labels and no NetworkPolicies, even with `networkPolicies.enforce`.
   * Use it while you roll out signing. Requires `requireSignature`.
   * @default false
   */
  readonly audit?: boolean;
  /**
   * Which encodings of the signed payload are accepted. `all` accepts those of all known signers. `jcs` accepts only
   * the RFC 8785 canonical form of the card as it is served.
   * @default 'all'
   */
  readonly profiles?: 'all' | 'jcs';
  /**
   * Trust domain whose identities may sign.
   * @default `spiffe.trustDomain` of the platform's configuration
   */
  readonly trustDomain?: string;
  /**
   * Who may sign a card, unless its AgentCard specifies that. `trustDomain` accepts any identity in the trust domain,
   * so another agent can serve a copy of a signed card. `workload` accepts only the ServiceAccount of the workload that
   * serves the card.
   * @default 'trustDomain'
   */
  readonly scope?: BindingScope;
  /**
   * Location of the trust bundle that signers must chain to.
   * @default ConfigMap `spire-bundle` in namespace `spire`
   */
  readonly trustBundle?: TrustBundleSource;
  /**
   * Number of sync periods that an agent may be unreachable before the verdict on its card is withdrawn.
   * @default 3
   */
  readonly syncPeriods?: number;
}

/** How agents' cards are fetched. */
export interface CardFetchProps {
  /**
   * Maximum number of concurrent fetches.
   * @default 64
   */
  readonly atOnce?: number;
  /**
   * Timeout of one fetch.
   * @default 10
   */
  readonly timeoutSeconds?: number;
}

/** Whether NetworkPolicies isolate agents whose card is not verified. */
export interface NetworkPolicyProps {
  /**
   * Maintain a NetworkPolicy for each agent with a card: verified agents can reach each other, and the others are
   * isolated. Requires `verification.requireSignature` and a network plug-in that enforces policies.
   * @default false
   */
  readonly enforce?: boolean;
  /**
   * Confirms that a policy of your network plug-in lets nodes reach the agents. Required for `enforce` with `hostNetwork`,
   * where the operator fetches cards from its node's address.
   * @default false
   */
  readonly nodesAdmitted?: boolean;
}

const optional = Type.Optional;

export const verificationSchemas = {
  verification: optional(
    Type.Object({
      requireSignature: optional(Type.Boolean()),
      audit: optional(Type.Boolean()),
      profiles: optional(oneOf(['all', 'jcs'])),
      trustDomain: optional(TrustDomain),
      scope: optional(oneOf(bindingScopes)),
      trustBundle: optional(
        Type.Object({
          name: optional(ObjectName),
          namespace: optional(NamespaceName),
          key: optional(
            Type.String({
              minLength: 1,
              maxLength: 253,
              pattern: '^[-._a-zA-Z0-9]+$',
              description:
                'Key of a ConfigMap, of letters, digits, dashes, dots and underscores, for example bundle.crt.',
            }),
          ),
        }),
      ),
      syncPeriods: optional(Type.Number({ minimum: 1, maximum: 1000 })),
    }),
  ),
  cardFetches: optional(
    Type.Object({
      atOnce: optional(Type.Integer({ minimum: 1, maximum: 1024 })),
      timeoutSeconds: optional(Type.Number({ minimum: 1, maximum: 300 })),
    }),
  ),
  networkPolicies: optional(
    Type.Object({ enforce: optional(Type.Boolean()), nodesAdmitted: optional(Type.Boolean()) }),
  ),
} as const;

export interface CardProps {
  readonly verification?: VerificationProps | undefined;
  readonly cardFetches?: CardFetchProps | undefined;
  readonly networkPolicies?: NetworkPolicyProps | undefined;
}

/** Rejects props that depend on verdicts while signatures are not verified. */
export function verificationViolations({ verification = {}, networkPolicies = {} }: CardProps): readonly Violation[] {
  if (verification.requireSignature === true) return [];
  const { requireSignature: _, audit: __, ...idle } = verification;
  const unused = Object.entries(idle).filter(([, value]) => value !== undefined);
  const remedy = 'set verification.requireSignature: true';
  const closed =
    'needs verified signatures: without them every agent counts as unverified and none could reach another';
  const noVerdicts = 'reports verdicts on signatures, and without requireSignature there are none';
  return [
    ...(networkPolicies.enforce === true
      ? [
          {
            path: 'networkPolicies.enforce',
            message: `${closed}; ${remedy} (with verification.audit: true until the agents sign their cards), or leave enforce out`,
          },
        ]
      : []),
    ...unused.map(([name]) => ({
      path: `verification.${name}`,
      message: `has no effect unless signatures are verified; ${remedy}, or leave ${name} out`,
    })),
    ...(verification.audit === true
      ? [{ path: 'verification.audit', message: `${noVerdicts}; ${remedy}, or leave audit out` }]
      : []),
  ];
}

/** The location of the trust bundle, with the operator's defaults filled in. */
export function trustBundleOf({ trustBundle = {} }: VerificationProps): {
  readonly namespace: string;
  readonly name: string;
} {
  return { namespace: trustBundle.namespace ?? 'spire', name: trustBundle.name ?? 'spire-bundle' };
}

/** Returns the operator's flags. An absent prop produces no flag, so the operator uses its default. */
export function verificationFlags(props: CardProps): Readonly<Record<string, string | number>> {
  const { verification = {}, cardFetches = {}, networkPolicies = {} } = props;
  const { name, namespace, key } = verification.trustBundle ?? {};
  const all = {
    'require-a2a-signature': on(verification.requireSignature),
    'signature-audit-mode': on(verification.audit),
    'signature-profiles': verification.profiles,
    'spire-trust-domain': verification.trustDomain,
    'identity-binding-scope': verification.scope,
    'spire-trust-bundle-configmap': name,
    'spire-trust-bundle-configmap-namespace': namespace,
    'spire-trust-bundle-configmap-key': key,
    'verdict-sync-periods': verification.syncPeriods,
    'card-fetches-at-once': cardFetches.atOnce,
    'card-fetch-timeout-seconds': cardFetches.timeoutSeconds,
    'enforce-network-policies': on(networkPolicies.enforce),
  };
  return Object.fromEntries(
    Object.entries(all).flatMap(([flag, value]) => (value === undefined ? [] : [[flag, value]])),
  );
}

function on(value: boolean | undefined): string | undefined {
  return value === true ? 'true' : undefined;
}
