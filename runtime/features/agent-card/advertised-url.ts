/** The condition `Reachable`: reports a card with a URL that cannot lead other pods to the agent. */

import { interfacesOf } from '../../api/a2a-card.ts';
import type { AgentSummary } from '../../api/agent-card.ts';
import type { agentCardReasons, DesiredCondition } from '../../api/conditions.ts';
import type { Service } from '../../api/kubernetes.ts';
import type { JsonRecord } from '../../encoding/json.ts';
import { plainText } from '../../encoding/plain-text.ts';
import type { PodEndpoint } from '../../polling/types.ts';
import { isHeadless } from './endpoint/service-port.ts';

type Reason = (typeof agentCardReasons.Reachable)[number];

/** Unspecified and loopback hosts, as `URL` normalises them. */
const local =
  /^(?:(?:.+\.)?localhost(?:\.localdomain)?\.?|0\.0\.0\.0|127(?:\.\d+){3}|\[::1?\]|\[::ffff:(?:0:0|7f..:.+)\])$/;

/** Bounds the work that a hostile card causes. */
const maxUrls = 16;

/**
 * Names the first URL that is known to be wrong, since a client may pick any interface. URLs are never called, and may be those of
 * a gateway. Of a card that is too large to be stored, only the summary's URL is known.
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
  // Without a Service the host is a pod's address, which does not last.
  const remedy = endpoint.host.includes('.svc:')
    ? `The card is served through ${endpoint.host}: make the agent advertise that address, or a public one`
    : 'Create a Service for the agent, and make the agent advertise its address';
  const message = `The card's URL ${plainText(url, 200)} ${why}. ${remedy}.`;
  return { type: 'Reachable', status: 'False', reason, message };
}

/** A gRPC address may have a scheme of its own, or none. */
function parse(url: string): URL | null {
  if (url.startsWith('/')) return null;
  return URL.parse(/^https?:\/\//i.test(url) ? url : `https://${url.replace(/^[a-z][a-z0-9+.-]*:\/+/i, '')}`);
}

function faultOf(url: URL | null, services: readonly Service[]): readonly [Reason, why: string] | undefined {
  if (url === null) return ['InvalidUrl', 'has no valid host and port'];
  if (local.test(url.hostname)) return ['LocalAddress', 'leads each caller to itself'];
  const port = Number(url.port || (url.protocol === 'http:' ? 80 : 443));
  const service = services.find((each) => isNameOf(each, url.hostname));
  // The name of a headless Service leads to every port of its pods.
  if (service === undefined || isHeadless(service)) return undefined;
  if (service.spec?.ports?.some((each) => each.port === port) === true) return undefined;
  return ['PortNotServed', `has port ${port}, which is no port of Service ${service.metadata.name}`];
}

function isNameOf({ metadata: { name, namespace } }: Service, host: string): boolean {
  return host === name || host === `${name}.${namespace}` || `${host}.`.startsWith(`${name}.${namespace}.svc.`);
}
