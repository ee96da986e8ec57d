/**
 * Connects the fleet page and its API to the operator's data: the cache, the state of the sidecars, and their reports
 * of calls.
 */

import { fleetAudience } from '../api/fleet-access.ts';
import { install } from '../api/names.ts';
import { known } from '../api/readable.ts';
import { operatorHost } from '../api/sidecar-stream.ts';
import { runtimeConfig } from '../config/merge-cache.ts';
import type { Site } from '../engine/admission/site.ts';
import type { Cache } from '../engine/cache/cache.ts';
import { type Client, liveReader } from '../engine/client/client.ts';
import type { Manager } from '../engine/controller/manager.ts';
import type { Watch } from '../engine/types.ts';
import { observe } from '../features/agent-runtime/observe.ts';
import { operatorCaOf } from '../features/agent-runtime/operator-ca.ts';
import { runtimeSidecars } from '../features/agent-runtime/propagation/page.ts';
import { networkPolicies } from '../features/network-policy/watch.ts';
import { createAccess } from '../fleet/access/access.ts';
import { createReviews } from '../fleet/access/fetch.ts';
import { createForwarder } from '../fleet/fetch.ts';
import type { SumsReader } from '../fleet/reports/sums.ts';
import { createRoutes, type RoutesOptions } from '../fleet/routes.ts';
import type { Sources } from '../fleet/views/sources.ts';
import { hostAndPort } from '../polling/failure.ts';
import type { LedgerReader } from '../workload/sidecars/ledger-types.ts';
import { type ChecksOptions, runChecks } from './checks/checks.ts';
import type { PodSkew } from './checks/clocks.ts';
import type { Shared } from './controllers.ts';
import { pageFiles } from './page-files.ts';

export interface FleetOptions extends Pick<Shared, 'settings' | 'layers' | 'watches' | 'clock' | 'log'> {
  readonly cache: Cache;
  /** The client for token and access reviews, which must not queue behind the controllers' requests. */
  readonly client: Client;
  readonly ledger: LedgerReader;
  readonly sums: SumsReader;
  readonly manager: Pick<Manager, 'health'>;
  readonly injector: Watch;
  readonly certificate: ChecksOptions['certificate'];
}

const firstListMs = 3_000;

/** Returns the routes to serve beside the webhooks, or none with `--fleet=false`. */
export function fleetSites(options: FleetOptions): readonly Site[] {
  const { settings, cache, client, ledger, manager, clock, log } = options;
  if (!settings.fleet) return [];
  const { namespace: operatorNamespace, namespaces: watched } = settings;
  const reviews = createReviews(client, fleetAudience(operatorNamespace));
  const sources = sourcesOf(options);
  const started = clock.now();
  /** NetworkPolicies are watched only once somebody has opened the page, to save memory. */
  let policies: Promise<void> | undefined;
  const leaderState: RoutesOptions['leaderState'] = async () => {
    const leads = manager
      .health()
      .controllers.some(({ name, state }) => name === 'agentruntime' && state === 'running');
    if (!leads) return undefined;
    await (policies ??= new Promise((resolve) => {
      clock.after(firstListMs, resolve);
      cache.synced(networkPolicies).then(resolve, () => resolve());
    }));
    return { sources, since: new Date(ledger.openedMs() ?? started) };
  };
  const forward = createForwarder({
    live: liveReader(client),
    lease: { namespace: operatorNamespace, name: install.lease },
    host: operatorHost(settings),
    authority: () => operatorCaOf(cache, options.injector),
    clock,
  });
  const access = createAccess({ reviews, clock, operatorNamespace, watched });
  const checks = () => runChecks({ ...options, reader: cache }, skewsOf(options.sums));
  return [createRoutes({ access, files: pageFiles, leaderState, forward, checks, clock, log })];
}

/** Returns the address at which other replicas reach this one's webhook server, or undefined without `--pod-ip`. */
export function replicaAddress({ podIp, webhookPort }: FleetOptions['settings']): string | undefined {
  return podIp === '' ? undefined : hostAndPort({ address: podIp, port: webhookPort });
}

function skewsOf(sums: SumsReader): readonly PodSkew[] {
  return sums
    .pods()
    .flatMap(({ pod: { namespace, name }, clockSkewMs }) =>
      clockSkewMs === undefined ? [] : { namespace, pod: name, clockSkewMs },
    );
}

function sourcesOf({ settings, cache: reader, ledger, sums, clock, layers, watches }: FleetOptions): Sources {
  const { namespace: operatorNamespace, requireNamespaceLabel: needsEnabledNamespace } = settings;
  const by = { layers, watches, operatorNamespace, needsEnabledNamespace };
  return {
    reader,
    policies: networkPolicies,
    sums,
    ledger,
    sidecarsOf: (runtime) => known(() => runtimeSidecars(observe(runtime, reader, by), ledger, clock.now()).pods) ?? [],
    configOf: (runtime) => {
      const config = known(() => runtimeConfig(layers.lastGood(reader, runtime.metadata.namespace ?? ''), runtime));
      return config === undefined || 'message' in config ? undefined : config;
    },
    clock,
    watched: settings.namespaces,
    verifiesCards: settings.requireSignature,
    traceUrl: settings.traceUrl || undefined,
  };
}
