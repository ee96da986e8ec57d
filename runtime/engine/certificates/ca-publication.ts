/** Publishes our CAs in the webhook configurations and tracks how long they have been trusted. */

import type { X509Certificate } from 'node:crypto';
import type { Clock } from '../../process/clock.ts';
import type { Gauge, Metrics } from '../../process/metrics.ts';
import type { Client } from '../client/client.ts';
import { ApiError } from '../errors.ts';
import type { LiveReader, Log } from '../types.ts';
import { certificatesIn, isIssuedBy } from './authority.ts';
import { bundleOf } from './ca-bundle.ts';
import {
  bundleOperations,
  bundlesIn,
  type ConfigurationRef,
  configurationProblem,
  type WebhookConfigurationObject,
  type WebhookEndpoint,
} from './webhook-configuration.ts';

export interface PublicationOptions {
  readonly configurations: readonly ConfigurationRef[];
  readonly endpoint: WebhookEndpoint;
  readonly reader: LiveReader;
  /** If absent, another component manages `caBundle` and we only read it. */
  readonly patch?: {
    readonly client: Pick<Client, 'jsonPatch'>;
    readonly fieldManager: string;
    /** Authorities of this common name are kept in the bundle as long as they are valid. */
    readonly commonName: string;
  };
  readonly clock: Clock;
  readonly metrics: Metrics;
  readonly log: Log;
}

export interface Publication {
  /** Reads the configurations and, if `patch` is set, updates those that lack the bundle. */
  refresh(bundle: string): Promise<void>;
  /**
   * Returns how long all configurations have trusted a certificate of this PEM chain or its issuer, or undefined if
   * some do not trust it.
   */
  trustedForMs(chain: string): number | undefined;
  /** The problems that the last refresh found; undefined before the first. */
  readonly problems: readonly string[] | undefined;
}

interface Trusted {
  readonly authority: X509Certificate;
  readonly at: number;
}

export function publication(options: PublicationOptions): Publication {
  const { configurations, endpoint, reader, clock, log } = options;
  const gauge = problemGauge(options.metrics);
  const since = new Map<string, Trusted>();
  let problems: readonly string[] | undefined;

  async function refresh(bundle: string): Promise<void> {
    const found = await Promise.all(configurations.map((ref) => readAndPatch(ref, bundle)));
    const now = configurations.flatMap((ref, at) => {
      const problem = configurationProblem(ref, found[at], endpoint);
      gauge.set({ kind: ref.kind.kind, name: ref.name }, problem === undefined ? 0 : 1);
      return problem === undefined ? [] : [problem];
    });
    remember(found.filter((one) => one !== undefined));
    if (now.join() !== (problems ?? []).join()) report(now);
    problems = now;
  }

  /** Reads the configuration and patches our bundle in. A concurrent change is left to the next refresh. */
  async function readAndPatch(ref: ConfigurationRef, bundle: string): Promise<WebhookConfigurationObject | undefined> {
    const { patch } = options;
    const configuration = await reader.get(ref.kind, { name: ref.name });
    if (configuration === undefined || patch === undefined) return configuration;
    const rules = { commonName: patch.commonName, now: clock.now() };
    const operations = bundleOperations(configuration, bundleOf([bundle, ...bundlesIn(configuration)], rules));
    if (operations.length === 0) return configuration;
    const as = { fieldManager: patch.fieldManager };
    try {
      await patch.client.jsonPatch({ kind: ref.kind, name: ref.name }, operations, as);
    } catch (error) {
      if (error instanceof ApiError && [404, 409, 422].includes(error.status)) return configuration;
      throw error;
    }
    log.info('caBundle published', { kind: ref.kind.kind, configurationName: ref.name });
    return (await reader.get(ref.kind, { name: ref.name })) ?? configuration;
  }

  function remember(found: readonly WebhookConfigurationObject[]): void {
    const trusted = found
      .flatMap(bundlesIn)
      .map((text) => new Map(certificatesIn(text).map((authority) => [authority.fingerprint256, authority])));
    const everywhere = new Map([...(trusted[0] ?? [])].filter(([one]) => trusted.every((map) => map.has(one))));
    for (const one of since.keys()) if (!everywhere.has(one)) since.delete(one);
    for (const [one, authority] of everywhere) {
      if (!since.has(one)) since.set(one, { authority, at: clock.monotonicMs() });
    }
  }

  function report(now: readonly string[]): void {
    if (now.length > 0) log.error('webhook configuration is invalid', { faults: now });
    else log.info('webhook configurations are valid again');
  }

  return {
    refresh,
    trustedForMs: (chain) => {
      const links = certificatesIn(chain);
      const signers = [...since.values()].filter(({ authority }) =>
        links.some((link) => isIssuedBy(link, authority) || link.fingerprint256 === authority.fingerprint256),
      );
      return signers.length === 0 ? undefined : clock.monotonicMs() - Math.min(...signers.map(({ at }) => at));
    },
    get problems() {
      return problems;
    },
  };
}

function problemGauge(metrics: Metrics): Gauge<'kind' | 'name'> {
  return metrics.gauge({
    name: 'rossoctl_webhook_configuration_fault',
    help: '1 when the webhook configuration is missing, has an empty caBundle or points to another server.',
    labels: ['kind', 'name'],
  });
}
