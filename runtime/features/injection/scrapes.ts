/**
 * Warns at admission when a pod's annotations ask for its metrics to be scraped, but the proxy would block the scraper.
 */

import { annotations, containers } from '../../api/names.ts';
import { allContainers } from '../../config/injection/components.ts';
import { portExclusions } from '../../config/injection/port-exclusions.ts';
import { matcherOf } from '../../config/schema/bypass-paths.ts';
import { probedPaths } from './containers/probes.ts';
import type { InjectionFacts } from './snapshot.ts';

/**
 * The annotations of each monitoring system. Below its prefix, each has `scrape` and the listed annotations for the
 * path, the port (by number or name) and TLS.
 */
const conventions = [
  { prefix: 'prometheus.io/', path: 'path', ports: ['port'], tls: 'scheme' },
  {
    prefix: 'k8s.grafana.com/',
    path: 'metrics.path',
    ports: ['metrics.portNumber', 'metrics.portName'],
    tls: 'metrics.scheme',
  },
  { prefix: 'metrics.dynatrace.com/', path: 'path', ports: ['port'], tls: 'secure' },
] as const;

/**
 * Scrapers send no token. The annotated path is not opened automatically, because it would then be open to every
 * caller.
 */
export function scrapeWarnings({ pod, effective, components }: InjectionFacts): readonly string[] {
  if (!components.containers[containers.proxyInit].inject) return [];
  const { annotations: own = {} } = pod.metadata;
  return conventions.flatMap((convention) => {
    const read = (name: string) => own?.[`${convention.prefix}${name}`] || undefined;
    if (read('scrape') !== 'true') return [];
    const exclusions = portExclusions(own);
    const ports = scrapedPorts(pod, convention.ports.map(read).find(Boolean));
    const captured = ports.filter((port) => !(exclusions.ok && exclusions.inbound.includes(port)));
    if (ports.length > 0 && captured.length === 0) return [];
    const what = `the annotation ${convention.prefix}scrape asks for scrapes`;
    const exclude = `on a port of their own, listed in the annotation ${annotations.inboundPortsExclude}`;
    if (['https', 'true'].includes(read(convention.tls) ?? '')) {
      return [`${what} by HTTPS, which the proxy does not pass on; serve the metrics ${exclude}`];
    }
    const path = (read(convention.path) ?? '/metrics').replace(/^\/?/, '/').replace(/\?.*/s, '');
    const isProbed = (port: number) => probedPaths(pod.spec).some((each) => each.port === port && each.path === path);
    const isOpen = effective.config.identity.bypassPaths.some((glob) => matcherOf(glob)(path));
    if (isOpen || (captured.length > 0 && captured.every(isProbed))) return [];
    return [
      `${what} of ${JSON.stringify(path)}, which the proxy refuses without a token; add the path to identity.bypassPaths, or serve the metrics ${exclude}`,
    ];
  });
}

/** Returns the ports that will be scraped. If no annotation names a port, all declared ports are scraped. */
function scrapedPorts({ spec }: InjectionFacts['pod'], wanted: string | undefined): readonly number[] {
  if (wanted !== undefined && /^\d+$/.test(wanted)) return [Number(wanted)];
  return allContainers(spec)
    .flatMap(({ ports }) => ports ?? [])
    .filter(({ name }) => wanted === undefined || name === wanted)
    .map(({ containerPort }) => containerPort);
}
