/** Defines the AgentCard resource: its schema, its TypeScript types, and the names and columns of its CRD. */

import { Type } from 'typebox';
import { durationPattern } from '../encoding/duration.ts';
import type { KubeObject } from '../engine/types.ts';
import { TrustDomain } from './agent-runtime.ts';
import { Conditions, oneOf } from './schema.ts';
import { TargetRef } from './target-ref.ts';

export const bindingScopes = ['trustDomain', 'workload'] as const;
export type BindingScope = (typeof bindingScopes)[number];

/**
 * The defaults of an AgentCard. They are not schema defaults, so that an unset field can be told from one that was set.
 */
export const agentCardDefaults = Object.freeze({
  syncPeriodMs: 30_000,
  /** Shorter periods are raised to this. */
  minSyncPeriodMs: 5_000,
  /**
   * Longer periods are lowered to this. A verdict stays valid for several periods, and an agent that no longer responds
   * must not be trusted for weeks.
   */
  maxSyncPeriodMs: 86_400_000,
  scope: 'trustDomain',
  strict: true,
} as const);

export const IdentityBinding = Type.Object(
  {
    trustDomain: Type.Optional(TrustDomain),
    scope: Type.Optional(
      oneOf(bindingScopes, {
        description:
          'How much of the SPIFFE ID must match: trustDomain (the default, unless the install sets another), or workload, which adds the namespace and ServiceAccount.',
      }),
    ),
    strict: Type.Optional(
      Type.Boolean({
        description: 'Whether an identity mismatch makes the card unverified (the default) or is only reported.',
      }),
    ),
  },
  {
    description:
      'Which identity may sign the card. When absent, the install’s setting applies: by default, any identity in the platform’s trust domain.',
  },
);

export const AgentCardSpec = Type.Object(
  {
    targetRef: TargetRef,
    syncPeriod: Type.Optional(
      Type.String({
        minLength: 2,
        maxLength: 64,
        pattern: durationPattern,
        description: 'How often the card is fetched, for example 30s (the default) or 5m; from 5s to 24h.',
      }),
    ),
    identityBinding: Type.Optional(IdentityBinding),
  },
  { description: 'The workload whose card is fetched, the fetch interval, and the identity that may sign the card.' },
);

const optionalText = (maxLength: number, description: string) => Type.Optional(Type.String({ maxLength, description }));

/**
 * The main facts of a card, for people and for printer columns. These fields are valid whatever the card itself
 * contains.
 */
export const AgentSummary = Type.Object(
  {
    name: optionalText(256, 'Name of the agent.'),
    version: optionalText(128, 'Version of the agent.'),
    url: optionalText(2048, 'URL of the agent: its first interface, or url in older cards.'),
    transport: optionalText(256, 'Transport of that URL, for example JSONRPC.'),
    protocolVersion: optionalText(64, 'A2A protocol version that the card declares.'),
    path: optionalText(256, 'Path at which the card was served.'),
  },
  { description: 'A summary of the agent, taken from its card.' },
);

export const AgentCardStatus = Type.Object(
  {
    protocol: optionalText(63, 'Protocol of the agent, from the label protocol.rossoctl.io/<name> of its workload.'),
    agent: Type.Optional(AgentSummary),
    card: Type.Optional(
      Type.Unsafe<Readonly<Record<string, unknown>>>({
        type: 'object',
        'x-kubernetes-preserve-unknown-fields': true,
        // Server-side apply then replaces the card as a whole, and it takes one entry in managedFields however large it
        // is.
        'x-kubernetes-map-type': 'atomic',
        description:
          'The card as the agent served it. If signatures are verified, it contains only the members that the signature covers. It is absent if the card is larger than 256 KiB.',
      }),
    ),
    cardHash: optionalText(64, 'SHA-256 of the canonical JSON (RFC 8785) of the card without its signatures.'),
    lastSyncTime: Type.Optional(
      Type.String({
        format: 'date-time',
        description:
          'When the card was last fetched. While the card does not change, this field is updated only once an hour.',
      }),
    ),
    observedGeneration: Type.Optional(
      Type.Integer({ format: 'int64', minimum: 0, description: 'Generation of the spec that this status describes.' }),
    ),
    verdictFor: optionalText(
      64,
      'Hash of the spec fields (target and identity binding) that the Verified condition applies to.',
    ),
    targetRef: Type.Optional(TargetRef),
    conditions: Type.Optional(Conditions),
    validSignature: Type.Optional(
      Type.Boolean({ description: 'Whether the card has a valid signature with a trusted certificate.' }),
    ),
    signatureKeyId: optionalText(256, 'Key ID (kid) of that signature.'),
    signatureSpiffeId: optionalText(2048, 'SPIFFE ID of the signing certificate.'),
    signatureAlgorithm: optionalText(16, 'Algorithm of that signature, for example ES256.'),
    signatureProfile: optionalText(16, 'Form of the payload that was signed: jcs, jcs-spec, jcs-clean or go-clean.'),
    signatureVerificationDetails: optionalText(1024, 'The verdict in a sentence.'),
    unsignedMembers: Type.Optional(
      Type.Array(Type.String({ maxLength: 1024 }), {
        maxItems: 64,
        description:
          'JSON pointers to the members that were served but are not covered by the signature. They are left out of the field card.',
      }),
    ),
    trustBundleHash: optionalText(64, 'SHA-256 of the trust bundle used for verification.'),
    bindingStatus: Type.Optional(
      Type.Object(
        {
          bound: Type.Boolean({ description: 'Whether the signer’s identity is allowed to sign this card.' }),
          reason: Type.String({ maxLength: 128, description: 'Machine-readable reason, in one word.' }),
          message: Type.String({ maxLength: 4096, description: 'Explanation and next step.' }),
        },
        { description: 'Result of checking the signer’s identity against the identity binding.' },
      ),
    ),
    certificateExpires: Type.Optional(
      Type.String({
        format: 'date-time',
        description: 'Earliest expiry in the signature’s certificate chain. The verdict expires at the same time.',
      }),
    ),
  },
  { description: 'Observed state of the card. Only the operator writes it.' },
);

export type IdentityBinding = Type.Static<typeof IdentityBinding>;
export type AgentSummary = Type.Static<typeof AgentSummary>;
export type AgentCardSpec = Type.Static<typeof AgentCardSpec>;
export type AgentCardStatus = Type.Static<typeof AgentCardStatus>;
export interface AgentCard extends KubeObject {
  readonly spec: AgentCardSpec;
  readonly status?: AgentCardStatus;
}

const condition = (type: string) => `.status.conditions[?(@.type=="${type}")].status`;

export const agentCardCrd = {
  plural: 'agentcards',
  singular: 'agentcard',
  shortNames: ['card', 'cards'],
  categories: ['rossoctl'],
  columns: [
    { name: 'Protocol', type: 'string', jsonPath: '.status.protocol' },
    { name: 'Kind', type: 'string', jsonPath: '.spec.targetRef.kind' },
    { name: 'Target', type: 'string', jsonPath: '.spec.targetRef.name' },
    { name: 'Agent', type: 'string', jsonPath: '.status.agent.name' },
    { name: 'Verified', type: 'string', jsonPath: condition('Verified') },
    { name: 'Bound', type: 'string', jsonPath: condition('Bound') },
    { name: 'Synced', type: 'string', jsonPath: condition('Synced') },
    { name: 'LastSync', type: 'date', jsonPath: '.status.lastSyncTime' },
    { name: 'Age', type: 'date', jsonPath: '.metadata.creationTimestamp' },
    // New columns go last, because scripts rely on the positions.
    { name: 'Reachable', type: 'string', jsonPath: condition('Reachable') },
  ],
  /** Field selectors on custom resources need Kubernetes 1.31 or later. */
  selectableFields: ['.spec.targetRef.name'],
} as const;
