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
  remedy: 'Use a network plug-in that enforces policies. Without one, `networkPolicies.enforce` has no effect.',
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
    description: 'Whether you may create every kind of object in the manifests.',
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
      "Whether the nodes' clocks agree with the API server's. If the issuer sends a `Date` header (Keycloak itself does not), its clock is also compared with those of the API server and of agents' pods. A difference of `identity.clockSkewSeconds` or 10 s, whichever is more, is tolerated.",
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
    description: "Whether the operator's pods are ready.",
    remedy: 'Fix the cause in the message, such as an image that cannot be pulled.',
  },
  {
    id: 'operator-health',
    group: 'operator',
    run: operatorHealth,
    description: '`/readyz?verbose` of each replica.',
    remedy: 'Follow the message of the failing health check.',
  },
  {
    id: 'leader',
    group: 'operator',
    run: leader,
    description: "Whether a replica holds the operator's Lease.",
    remedy: 'A replica becomes the leader once it is ready, so see `operator-ready`.',
  },
  {
    id: 'rights',
    group: 'operator',
    source: 'operator',
    run: byOperator('rights'),
    description:
      "Whether the operator has every permission that it declares. The permission to write agents' Secrets is not checked.",
    remedy: 'Apply the named role and its binding again.',
  },
  {
    id: 'webhook-certificate',
    group: 'operator',
    source: 'operator',
    run: byOperator('webhook-certificate'),
    description: 'When the serving certificate expires, and whether each `caBundle` trusts it.',
    remedy:
      'Find out why it is not renewed. The operator renews its own certificate, and a mounted one is renewed by its issuer.',
  },
  {
    id: 'webhook-reachable',
    group: 'operator',
    run: webhookReachable,
    description: "Whether the API server reaches the injection webhook, by creating an agent's pod as a dry run.",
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
      'Whether the defaults of namespaces are valid, and whether a ConfigMap has the label `rossoctl.io/defaults: "true"` misspelt or as an annotation.',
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
    remedy: 'Set `networkPolicy.dns` as the message says.',
  },
  {
    id: 'issuer',
    group: 'identity',
    source: 'operator',
    run: byOperator('issuer'),
    description: 'The discovery document at `identity.url`. A default address that does not resolve is a warning.',
    remedy: 'Start the provider, or correct the setting in the message: `identity.url`, `realm`, `issuer` or `ca`.',
  },
  {
    id: 'issuer-keys',
    group: 'identity',
    source: 'operator',
    run: issuerKeys,
    description:
      "Whether the issuer's keys can be fetched from the URL that sidecars use, and the condition `TokensReady`.",
    remedy: 'Correct `identity.jwksUrl`, or let agents reach the provider.',
  },
  {
    id: 'oauth-clients',
    group: 'identity',
    source: 'status',
    run: oauthClients,
    description:
      'The bundled Keycloak, if there is one, and the condition `ClientRegistered`. An audience that is not granted shows under `agents`, once a call needs it.',
    remedy: 'Look up the reason in the message with `rossoctl help REASON`.',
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
      'If the signatures of cards are verified, the ConfigMap of the trust bundle, its key and its certificates.',
    remedy: 'Install SPIRE, or set `verification.trustBundle`.',
  },
  {
    id: 'collector',
    group: 'telemetry',
    source: 'operator',
    run: byOperator('collector'),
    description:
      'Whether `trace.endpoint` accepts an empty export. If all `trace` settings have their defaults, the cluster need not have a collector.',
    remedy: 'Correct `trace.endpoint` or `trace.protocol`, or set `trace.sampling.type: never`.',
  },
  {
    id: 'monitoring',
    group: 'telemetry',
    run: monitoring,
    isIncidental: true,
    description:
      "If the cluster supports PodMonitors, whether the platform has its own and whether the agents' NetworkPolicies admit a scraper.",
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
      'Whether a workload that asks for protection lacks its proxy (`ProxyMissing`), or has a Service that bypasses it (`ProxyBypassed`).',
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
      'The state of each AgentRuntime, with its recent calls and the URL of its card; and workloads that wait for their AgentRuntime. This check is a summary, so it repeats problems that other checks report.',
    remedy: 'See why with `rossoctl status`.',
  },
];
