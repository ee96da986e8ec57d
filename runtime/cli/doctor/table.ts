/**
 * Lists every check of `rossoctl doctor`, with causes before their effects. docs/reference/checks.md is generated from
 * this table.
 */

import { agents, inForce, issuerKeys, podsInjected, protectedAsAsked } from './agents.ts';
import { byOperator } from './by-operator.ts';
import type { Check } from './check.ts';
import { clocks, nodeClocks } from './clocks.ts';
import { installPermissions, kubernetesVersion, spire } from './cluster.ts';
import { dns } from './dns.ts';
import { monitoring } from './monitoring.ts';
import { namespaceDefaults } from './namespace-defaults.ts';
import { oauthClients } from './oauth-clients.ts';
import { openShift } from './openshift.ts';
import { configuration, crds, leader, operatorHealth, operatorReady } from './operator.ts';
import { webhookReachable } from './webhook.ts';

export interface Row {
  readonly id: string;
  readonly group: 'cluster' | 'operator' | 'settings' | 'identity' | 'network' | 'telemetry' | 'workloads';
  /**
   * Where the result comes from. With `operator` the operator runs the check, and with `status` it is read from the
   * conditions of AgentRuntimes. By default the CLI checks with the user's permissions.
   */
  readonly source?: 'operator' | 'status';
  /** The check for an installed platform. */
  readonly run?: Check;
  readonly runBeforeInstall?: Check;
  /** The check can pass without seeing any part of the platform, so it does not show that doctor had access. */
  readonly isIncidental?: true;
  /** What the check examines. This text and `remedy` appear only in the reference. */
  readonly description: string;
  readonly remedy: string;
}

/** This check runs only with `--probe`, after all others. */
export const probeRow: Row = {
  id: 'network-enforced',
  group: 'network',
  description: 'Only with `--probe`: whether a NetworkPolicy cuts the connection between two pods within 30 s.',
  remedy: 'Use a network plug-in that enforces policies. Without one, `networkPolicies.enforce` closes nothing.',
};

export const rows: readonly Row[] = [
  {
    id: 'kubernetes-version',
    group: 'cluster',
    run: kubernetesVersion,
    runBeforeInstall: kubernetesVersion,
    isIncidental: true,
    description: 'The versions of the API server and of kubelets.',
    remedy: 'Upgrade the cluster, or keep agents off the named nodes.',
  },
  {
    id: 'install-rights',
    group: 'cluster',
    runBeforeInstall: installPermissions,
    description: 'Whether you may create each kind that the manifests hold.',
    remedy: 'Install as a cluster administrator.',
  },
  {
    id: 'openshift',
    group: 'cluster',
    run: openShift,
    runBeforeInstall: openShift,
    isIncidental: true,
    description: "On OpenShift: the SCC for `proxy-init`, and the label of SPIRE's CSI driver.",
    remedy: 'Set `proxyInitScc.namespaces`, or run the named command.',
  },
  {
    id: 'clocks',
    group: 'cluster',
    run: clocks,
    runBeforeInstall: nodeClocks,
    isIncidental: true,
    description:
      "Nodes against the API server, by their Leases. If the issuer sends a `Date` header, which Keycloak itself does not: also the issuer against the API server, and agents' pods against their issuer. `identity.clockSkewSeconds` is tolerated, and 10 s at least.",
    remedy: 'Synchronize the named node or server by NTP.',
  },
  {
    id: 'crds',
    group: 'operator',
    run: crds,
    description: 'Whether the CRDs exist and have every field of this release.',
    remedy: 'Apply the CRDs of this release.',
  },
  {
    id: 'operator-ready',
    group: 'operator',
    run: operatorReady,
    description: "The operator's pods.",
    remedy: 'Mend the named reason, such as an image that cannot be pulled.',
  },
  {
    id: 'operator-health',
    group: 'operator',
    run: operatorHealth,
    description: '`/readyz?verbose` of each replica.',
    remedy: 'Do what the named check of the replica says.',
  },
  {
    id: 'leader',
    group: 'operator',
    run: leader,
    description: "Whether a replica holds the operator's Lease.",
    remedy: 'A ready replica takes it: see `operator-ready`.',
  },
  {
    id: 'rights',
    group: 'operator',
    source: 'operator',
    run: byOperator('rights'),
    description: "Each permission that the operator declares, except that to write agents' Secrets.",
    remedy: 'Apply the named role and its binding again.',
  },
  {
    id: 'webhook-certificate',
    group: 'operator',
    source: 'operator',
    run: byOperator('webhook-certificate'),
    description: 'The end of the serving certificate, and whether each `caBundle` trusts it.',
    remedy: 'Look at who renews it: the operator, or the issuer of a mounted certificate.',
  },
  {
    id: 'webhook-reachable',
    group: 'operator',
    run: webhookReachable,
    description: "A dry run of an agent's pod: the API server must bring the webhook's answer.",
    remedy: 'Open the webhook port to the API server, or set `webhookPort` or `hostNetwork`.',
  },
  {
    id: 'configuration',
    group: 'settings',
    run: configuration,
    description: "The ConfigMaps with the platform's configuration and feature gates.",
    remedy: 'Correct the named line.',
  },
  {
    id: 'namespace-defaults',
    group: 'settings',
    run: namespaceDefaults,
    description:
      'The defaults of namespaces, and ConfigMaps with a label or annotation that is nearly `rossoctl.io/defaults: "true"`.',
    remedy: 'Correct the named line, or the label.',
  },
  {
    id: 'dns-names',
    group: 'network',
    source: 'operator',
    run: byOperator('dns-names'),
    description: 'The host names in `identity.url`, `identity.jwksUrl`, `tokenExchange.tokenUrl` and `trace.endpoint`.',
    remedy: "Correct the named setting, or the cluster's DNS.",
  },
  {
    id: 'dns',
    group: 'network',
    run: dns,
    isIncidental: true,
    description: "Whether the agents' NetworkPolicies admit the DNS pods that run.",
    remedy: 'Set `networkPolicy.dns` as named.',
  },
  {
    id: 'issuer',
    group: 'identity',
    source: 'operator',
    run: byOperator('issuer'),
    description: 'The discovery document at `identity.url`. A default address that does not resolve is a warning.',
    remedy: 'Start the provider, or correct the named one of `identity.url`, `realm`, `issuer` and `ca`.',
  },
  {
    id: 'issuer-keys',
    group: 'identity',
    source: 'operator',
    run: issuerKeys,
    description: "The issuer's keys, where sidecars fetch them; and the condition `TokensReady`.",
    remedy: 'Correct `identity.jwksUrl`, or let agents reach the provider.',
  },
  {
    id: 'oauth-clients',
    group: 'identity',
    source: 'status',
    run: oauthClients,
    description:
      'The bundled Keycloak, if there is one, and the condition `ClientRegistered`. An audience that is not granted shows under `agents`, once a call needs it.',
    remedy: 'Do what the named reason says: `rossoctl help REASON`.',
  },
  {
    id: 'spire',
    group: 'identity',
    source: 'status',
    run: spire,
    runBeforeInstall: spire,
    description:
      "SPIRE's CSI driver, and the condition `SpiffeReady`. A missing driver is a warning only if a setting asks for an identity.",
    remedy: 'Install SPIRE with its CSI driver, or register the named workload.',
  },
  {
    id: 'trust-bundle',
    group: 'identity',
    source: 'operator',
    run: byOperator('trust-bundle'),
    description:
      'Where signatures of cards are verified: the ConfigMap of the trust bundle, its key and its certificates.',
    remedy: 'Install SPIRE, or set `verification.trustBundle`.',
  },
  {
    id: 'collector',
    group: 'telemetry',
    source: 'operator',
    run: byOperator('collector'),
    description:
      'An export without spans to `trace.endpoint`. If no `trace` setting is changed, the cluster need not have a collector.',
    remedy: 'Correct `trace.endpoint` or `trace.protocol`, or set `trace.sampling.type: never`.',
  },
  {
    id: 'monitoring',
    group: 'telemetry',
    run: monitoring,
    isIncidental: true,
    description:
      "Where PodMonitors are served: whether the platform has its own, and the agents' NetworkPolicies admit a scraper.",
    remedy: 'Set `monitoring.prometheusOperator` or `monitoring.scrapers`.',
  },
  {
    id: 'pods-injected',
    group: 'workloads',
    source: 'status',
    run: podsInjected,
    description: 'The condition `PodsInjected`: whether every pod has its sidecars.',
    remedy: 'Follow the message, which says whether the pods can be replaced now.',
  },
  {
    id: 'protected',
    group: 'workloads',
    source: 'status',
    run: protectedAsAsked,
    description:
      'Whether a workload that asks for protection lacks its proxy (`ProxyMissing`), or has a Service that leads past it (`ProxyBypassed`).',
    remedy: 'Turn on the named gate, label the namespace, or correct the Service.',
  },
  {
    id: 'in-force',
    group: 'workloads',
    source: 'status',
    run: inForce,
    description: 'The condition `ConfigPropagated`: whether every sidecar has the current settings.',
    remedy: 'See each pod with `rossoctl proxy-status`.',
  },
  {
    id: 'agents',
    group: 'workloads',
    source: 'status',
    run: agents,
    description:
      'The state of each AgentRuntime, with its recent calls and the URL of its card; and workloads that wait for their AgentRuntime. It sums up, so it also shows the faults that other checks name.',
    remedy: 'See why with `rossoctl status`.',
  },
];
