/**
 * The schema and defaults of the `networkPolicy` section. It says which peers may reach verified agents, which peers
 * those agents may reach, and where the cluster's DNS servers are.
 */

import { Type } from 'typebox';
import { oneOf } from '../../api/schema.ts';

const labelPart = '[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?';
/** A label's key: an optional DNS name and a slash, then the name. */
export const labelKeyPattern = `^([a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?/)?${labelPart}$`;

const LabelValue = Type.String({
  maxLength: 63,
  pattern: `^(${labelPart})?$`,
  description: 'A label’s value, of letters, digits, dashes, dots and underscores, for example team1.',
});

/** A Kubernetes label selector. An empty one selects everything. */
export interface Selector {
  /** Labels that must all have these values. */
  readonly matchLabels?: Readonly<Record<string, string>>;
  /** Conditions that must all hold. */
  readonly matchExpressions?: readonly LabelCondition[];
}

/** One condition on a label. */
export interface LabelCondition {
  /** Key of the label. */
  readonly key: string;
  /** `In` and `NotIn` compare the label with `values`. The other operators test whether the label exists. */
  readonly operator: 'In' | 'NotIn' | 'Exists' | 'DoesNotExist';
  /** The values of `In` and `NotIn`. */
  readonly values?: readonly string[];
}

export const Selector = Type.Object({
  matchLabels: Type.Optional(
    Type.Unsafe<Readonly<Record<string, string>>>({
      type: 'object',
      maxProperties: 16,
      additionalProperties: LabelValue,
    }),
  ),
  matchExpressions: Type.Optional(
    Type.Array(
      Type.Object({
        key: Type.String({
          maxLength: 317,
          pattern: labelKeyPattern,
          description:
            'A label’s key, optionally with a DNS name and a slash before it, for example app.kubernetes.io/name.',
        }),
        operator: oneOf(['In', 'NotIn', 'Exists', 'DoesNotExist']),
        values: Type.Optional(Type.Array(LabelValue, { maxItems: 64 })),
      }),
      { maxItems: 16 },
    ),
  ),
});

const Cidr = Type.String({
  maxLength: 64,
  description: 'A range of addresses in CIDR notation, for example 10.0.0.0/8.',
});

const peer = {
  namespaceSelector: Type.Optional(Selector),
  podSelector: Type.Optional(Selector),
  ipBlock: Type.Optional(Type.Object({ cidr: Cidr, except: Type.Optional(Type.Array(Cidr, { maxItems: 64 })) })),
};

/** A NetworkPolicy peer: selectors that must all match, or an IP block. */
export interface Peer {
  /** Selects the namespaces of the pods by their labels. */
  readonly namespaceSelector?: Selector;
  /** Selects pods by their labels. */
  readonly podSelector?: Selector;
  /** Selects IP addresses instead of pods. */
  readonly ipBlock?: AddressRange;
}

/** Addresses in CIDR notation. */
export interface AddressRange {
  /** The range, for example `10.0.0.0/8`. */
  readonly cidr: string;
  /** Ranges within `cidr` that are excluded. */
  readonly except?: readonly string[];
}

/** A peer that can be limited to certain ports. */
export interface PeerOnPorts extends Peer {
  /** The allowed ports; all if omitted. */
  readonly ports?: readonly PeerPort[];
}

/** A port or a range of ports. */
export interface PeerPort {
  /** Protocol of the port; TCP if omitted. */
  readonly protocol?: 'TCP' | 'UDP' | 'SCTP';
  /** A port's number or name. */
  readonly port?: number | string;
  /** Last port of a range that begins with `port`. */
  readonly endPort?: number;
}

export const Peer = Type.Unsafe<Peer>(Type.Object(peer));

export const PeerOnPorts = Type.Unsafe<PeerOnPorts>(
  Type.Object({
    ...peer,
    ports: Type.Optional(
      Type.Array(
        Type.Object({
          protocol: Type.Optional(oneOf(['TCP', 'UDP', 'SCTP'])),
          /** A port number or name, which `peerViolations` validates. */
          port: Type.Optional(Type.Unsafe<number | string>({ description: 'A port’s number or name.' })),
          endPort: Type.Optional(Type.Integer({ minimum: 1, maximum: 65535 })),
        }),
        { maxItems: 64 },
      ),
    ),
  }),
);

/** The supported DNS setups. See `docs/reference/network-policies.md`. */
export const dnsProfiles = ['default', 'openshift', 'node-local', 'cloud-dns'] as const;
export type DnsProfile = (typeof dnsProfiles)[number];

export const NetworkPolicySection = Type.Object({
  /** NetworkPolicy peers that may reach verified agents, besides other verified agents and the operator. `ports` limits a peer to those ports. */
  ingressFrom: Type.Array(PeerOnPorts, { maxItems: 32 }),
  /** Peers that verified agents may reach with `verifiedEgress: agents`, besides each other, DNS and the operator. */
  egressTo: Type.Array(PeerOnPorts, { maxItems: 32 }),
  /**
   * Where verified agents may connect. `open` allows every destination. `agents` allows only other verified agents,
   * DNS, the operator and `egressTo`.
   */
  verifiedEgress: oneOf(['open', 'agents']),
  /** Peers, such as Prometheus, that may reach the port `rossoctl-health` of every agent, verified or not. */
  scrapers: Type.Array(Peer, { maxItems: 32 }),
  /** The cluster's DNS servers, which every agent may reach. */
  dns: Type.Object({
    /** The cluster's kind of DNS setup. */
    profile: oneOf(dnsProfiles),
    /** Additional DNS servers. */
    peers: Type.Array(Peer, { maxItems: 32 }),
  }),
});
export type NetworkPolicySection = Type.Static<typeof NetworkPolicySection>;

export const networkPolicyDefaults: NetworkPolicySection = {
  ingressFrom: [],
  egressTo: [],
  verifiedEgress: 'open',
  scrapers: [],
  dns: { profile: 'default', peers: [] },
};
