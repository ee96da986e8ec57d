/**
 * Computes an AgentCard's `Reachable` condition, which warns when the card advertises a URL that other pods cannot use
 * to reach the agent.
 */

import { interfacesOf } from '../../api/a2a-card.ts';
import type { AgentSummary } from '../../api/agent-card.ts';
import type { agentCardReasons, DesiredCondition } from '../../api/conditions.ts';
import type { Service } from '../../api/kubernetes.ts';
import type { JsonRecord } from '../../encoding/json.ts';
import { plainText } from '../../encoding/plain-text.ts';
import type { PodEndpoint } from '../../polling/types.ts';
import { isHeadless } from './endpoint/service-port.ts';

type Reason = (typeof agentCardReasons.Reachable)[number];

/** Matches unspecified and loopback hosts, in the form to which `URL` normalises them. */
const local =
  /^(?:(?:.+\.)?localhost(?:\.localdomain)?\.?|0\.0\.0\.0|127(?:\.\d+){3}|\[::1?\]|\[::ffff:(?:0:0|7f..:.+)\])$/;

/** Limits the work that a hostile card can cause. */
const maxUrls = 16;

/**
 * Returns a False condition for the first URL that is certainly wrong, or undefined if there is none. The URLs of all
 * interfaces are checked, because a client may pick any of them. The check never calls a URL, and it accepts unknown
 * hosts, which may belong to a gateway. If the card was too large to store, only the URL in its summary is checked.
 */
export function reachableCondition(
  { card = {}, agent }: { readonly card?: JsonRecord | undefined; readonly agent?: AgentSummary | undefined },
  endpoint: PodEndpoint,
  services: readonly Service[],
): DesiredCondition | undefined {
  const urls = [agent, ...interfacesOf(card).slice(1, maxUrls)].flatMap((each) => each?.url ?? []);
  const [url, fault] = urls.map((each) => [each, faultOf(parse(each), services)] as const).find(([, it]) => it) ?? [];
  if (url === undefined || fault === undefined) return undefined;
  const [reason, why] = fault;
  // Without a Service, the host is a pod's IP address. That address changes, so the agent should not advertise it.
  const remedy = endpoint.host.includes('.svc:')
    ? `The card is served through ${endpoint.host}: make the agent advertise that address, or a public one`
    : 'Create a Service for the agent, and make the agent advertise its address';
  const message = `The card's URL ${plainText(url, 200)} ${why}. ${remedy}.`;
  return { type: 'Reachable', status: 'False', reason, message };
}

/** Parses a URL as HTTP or HTTPS. A gRPC address, which may have another scheme or none, is treated as HTTPS. */
function parse(url: string): URL | null {
  if (url.startsWith('/')) return null;
  return URL.parse(/^https?:\/\//i.test(url) ? url : `https://${url.replace(/^[a-z][a-z0-9+.-]*:\/+/i, '')}`);
}

function faultOf(url: URL | null, services: readonly Service[]): readonly [Reason, why: string] | undefined {
  if (url === null) return ['InvalidUrl', 'has no valid host and port'];
  if (local.test(url.hostname)) return ['LocalAddress', 'is a local address, so callers would connect to themselves'];
  const port = Number(url.port || (url.protocol === 'http:' ? 80 : 443));
  const service = services.find((each) => isNameOf(each, url.hostname));
  // The name of a headless Service resolves to the pods themselves, so any port can work.
  if (service === undefined || isHeadless(service)) return undefined;
  if (service.spec?.ports?.some((each) => each.port === port) === true) return undefined;
  return ['PortNotServed', `has port ${port}, which is not a port of Service ${service.metadata.name}`];
}

function isNameOf({ metadata: { name, namespace } }: Service, host: string): boolean {
  return host === name || host === `${name}.${namespace}` || `${host}.`.startsWith(`${name}.${namespace}.svc.`);
}
