/** Watches the CRDs and webhook configurations, and reports mismatches in the log, a metric and `readyz?verbose`. */

import { schemaOf } from '../../api/crd-narrowing.ts';
import { crdManifest, crdSources } from '../../api/crds.ts';
import { kinds } from '../../api/kinds.ts';
import type { CustomResourceDefinition, WebhookConfiguration } from '../../api/kubernetes.ts';
import type { PruningSchema } from '../../api/schema-pruning.ts';
import type { Cache } from '../../engine/cache/cache.ts';
import type { Kind, Log, Metrics, Watch } from '../../engine/types.ts';
import type { Health } from '../../process/health.ts';
import type { Gauge } from '../../process/metrics.ts';
import type { Settings } from '../settings.ts';
import { crdObstacle, type InstallObstacle, keptRegistration, leftoverObstacle } from './installation-obstacles.ts';

export interface InstallationOptions {
  readonly settings: Pick<Settings, 'namespace' | 'webhookService' | 'instance' | 'namespaces'>;
  readonly cache: Cache;
  readonly health: Health;
  readonly metrics: Metrics;
  readonly log: Log;
}

export interface Installation {
  /** Returns the cluster's schema for the kind if its CRD is known to be older than this operator. */
  olderSchema(kind: Kind): PruningSchema | undefined;
}

/** A watch, together with the function that checks its objects. */
interface Concern {
  readonly watch: Watch;
  obstacles(): readonly (InstallObstacle | undefined)[];
}

/**
 * Runs until the cache stops. An obstacle never blocks startup or readiness, because the unaffected features keep
 * working, and because every agent pod would be rejected without a ready replica.
 */
export function watchInstallation(options: InstallationOptions): Installation {
  const { cache, health } = options;
  const gauge = obstacleGauge(options.metrics);
  const crds = definitions(cache);
  const concerns = [...crds, ...registrations(options)];
  const known = new Map<Concern, ReadonlyMap<string, InstallObstacle>>();

  function check(concern: Concern): void {
    // Before the first list completes, a missing object may just not have arrived yet.
    if (cache.state(concern.watch).phase !== 'synced') return;
    const found = concern.obstacles().filter((obstacle) => obstacle !== undefined);
    const now = new Map(found.map((obstacle) => [obstacle.name, obstacle]));
    reportChanges(known.get(concern) ?? new Map(), now, { gauge, log: options.log });
    known.set(concern, now);
  }

  for (const concern of concerns) cache.subscribe(concern.watch, () => check(concern));
  // When a CRD appears or becomes served, retry its watches now, because controllers are waiting for them.
  for (const { watch } of crds) cache.subscribe(watch, ({ now }) => now !== undefined && cache.retryNow());
  cache.onState(({ id }) => concerns.filter(({ watch }) => watch.id === id).forEach(check));
  health.degraded('installation', () => {
    const obstacles = [...known.values()].flatMap((map) => [...map.values()].map(({ sentence }) => sentence));
    const sentences = [...obstacles, ...concerns.flatMap(({ watch }) => unreadable(cache, watch))];
    return sentences.length === 0 ? undefined : sentences.join('; ');
  });
  return {
    olderSchema: ({ apiVersion, plural }) => {
      const [group = '', version = ''] = apiVersion.split('/');
      const older = [...known.values()]
        .map((map) => map.get(`${plural}.${group}`)?.older)
        .find((one) => one !== undefined);
      return older === undefined ? undefined : schemaOf(older.definition, version);
    },
  };
}

function definitions(cache: Cache): readonly Concern[] {
  return crdSources.map((source) => {
    const known = crdManifest(source);
    const { name } = known.metadata;
    const watch: Watch<CustomResourceDefinition> = {
      id: `definition-of-${source.facts.plural}`,
      kind: kinds.customResourceDefinition,
      name,
    };
    return {
      watch,
      obstacles: () => {
        const live = cache.get(watch, { name });
        return [crdObstacle(known, live === undefined ? undefined : { spec: live.spec ?? {} })];
      },
    };
  });
}

function registrations({ cache, settings }: InstallationOptions): readonly Concern[] {
  const { namespace, webhookService, instance, namespaces } = settings;
  const own = { service: { namespace, name: webhookService }, instance, namespaces };
  const all = [kinds.mutatingWebhookConfiguration, kinds.validatingWebhookConfiguration];
  return all.map((kind: Kind<WebhookConfiguration>) => {
    const watch: Watch<WebhookConfiguration> = { id: kind.plural, kind, keep: keptRegistration };
    return {
      watch,
      obstacles: () => cache.list(watch).map((object) => leftoverObstacle(kind.kind, object, own)),
    };
  });
}

type Obstacles = ReadonlyMap<string, InstallObstacle>;

/** Reports the obstacles that appeared or disappeared. */
function reportChanges(
  before: Obstacles,
  now: Obstacles,
  { gauge, log }: { readonly gauge: Gauge<'kind' | 'name'>; readonly log: Log },
): void {
  for (const [key, { kind, name, sentence, older }] of now) {
    gauge.set({ kind, name }, 1);
    if (before.get(key)?.sentence !== sentence)
      log.error('the installation does not match this operator', { fault: sentence, missing: older?.missing });
  }
  for (const [key, { kind, name }] of before) {
    if (now.has(key)) continue;
    gauge.remove({ kind, name });
    log.info('the installation matches this operator again', { object: `${kind} ${name}` });
  }
}

/** Reports a refused watch, which happens with the roles of an older release. */
function unreadable(cache: Cache, watch: Watch): readonly string[] {
  const { id, phase, reason = '' } = cache.state(watch);
  if (phase !== 'unavailable') return [];
  return [`the installation cannot be checked, watch ${id}: ${reason}: apply the roles of this release`];
}

function obstacleGauge(metrics: Metrics): Gauge<'kind' | 'name'> {
  return metrics.gauge({
    name: 'rossoctl_installation_fault',
    help: '1 for each CustomResourceDefinition that is absent or older than this operator, and each webhook registration that another install left.',
    labels: ['kind', 'name'],
  });
}
