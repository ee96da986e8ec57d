/**
 * The outbound rules for `proxy-sidecar` mode, in which the application uses Envoy as an explicit HTTP proxy. They
 * apply the usual rules of `decide.ts`, and also resolve the host to an address for Envoy to connect to.
 */

import { authorityOf, isAddress, normalizeAddress } from '../../encoding/authority.ts';
import type { CallRefusal, Decide, Decision, Endpoint, RequestHead } from '../decision.ts';
import type { CheckAddress } from './addresses.ts';
import { andThen } from './and-then.ts';
import { defaultPort, isOwn } from './decide.ts';
import type { FindAddresses } from './find.ts';
import { outboundRefusal } from './refusals.ts';
import { type Route, routeOf } from './routes.ts';

export interface ExplicitOptions {
  /** The rules for captured calls. */
  readonly outbound: Decide;
  readonly routes: readonly Route[];
  readonly checkAddress: CheckAddress;
  /** The pod's own addresses. */
  readonly own: readonly string[];
  /** The port of the outbound proxy. */
  readonly port: number;
}

/**
 * A proxied request names only a host, so its address is resolved here. A tunnelled request already has a destination and is
 * decided like a captured one. A request to the proxy itself would loop and is refused.
 */
export function createExplicit(options: ExplicitOptions): Decide {
  const { outbound, own, port } = options;
  return (head, signal) => {
    const { destination } = head;
    const isProxied = destination === undefined || (destination.port === port && isOwn(destination.address, own));
    if (!isProxied) return outbound(head, signal);
    return head.method === 'CONNECT' ? tunnelled(options, head, signal) : proxied(options, head, signal);
  };
}

function proxied(options: ExplicitOptions, head: RequestHead, signal: AbortSignal): Decision | Promise<Decision> {
  if (head.values(':scheme')[0] === 'https') return outboundRefusal('not-a-tunnel');
  return andThen(options.outbound({ ...head, destination: undefined }, signal), (decision) => {
    if (decision.kind === 'refuse') return decision;
    const authority = authorityOf(head.authority);
    if (authority === undefined) return outboundRefusal('authority');
    const wanted = { host: authority.host, port: authority.port ?? defaultPort };
    const remove = [...(decision.remove ?? []), ...forTheProxy];
    return andThen(
      decision.destination ?? resolveEndpoint(options, wanted, signal),
      (destination): Decision =>
        'kind' in destination ? { ...destination, facts: decision.facts ?? {} } : { ...decision, destination, remove },
    );
  });
}

/** Headers that are addressed to the proxy and never forwarded (RFC 9110, section 11.7.2). */
const forTheProxy = ['proxy-authorization'];

/** A tunnel needs no token, but `deny` routes still apply. */
async function tunnelled(options: ExplicitOptions, head: RequestHead, signal: AbortSignal): Promise<Decision> {
  const authority = authorityOf(head.authority);
  if (authority?.port === undefined) return outboundRefusal('authority', { description: needsPort });
  const route = routeOf(options.routes, authority.host);
  if (route?.action === 'deny') return { ...outboundRefusal('denied'), facts: { route: route.host } };
  const destination = await resolveEndpoint(options, { host: authority.host, port: authority.port }, signal);
  return 'kind' in destination ? destination : { kind: 'pass', reason: 'tunnel', destination };
}

const needsPort = 'a tunnel needs a host with its port: CONNECT HOST:PORT';

function resolveEndpoint(
  { checkAddress, own, port: ours }: ExplicitOptions,
  { host, port }: { readonly host: string; readonly port: number },
  signal: AbortSignal,
): Endpoint | CallRefusal | Promise<Endpoint | CallRefusal> {
  return andThen(checkAddress(host, undefined, signal), (check) => {
    if (check.kind !== 'elsewhere' || !isAddress(check.address)) {
      return outboundRefusal('unresolved', { description: 'the host cannot be looked up' });
    }
    return port === ours && isOwn(check.address, own) ? outboundRefusal('loop') : { address: check.address, port };
  });
}

/** Sorts addresses of the pod's own IP family first. */
export function ownFamilyFirst(resolve: FindAddresses, own: readonly string[]): FindAddresses {
  const isV6 = own[0] !== undefined && normalizeAddress(own[0]).includes(':');
  return async (host) => {
    const found = await resolve(host);
    const isSame = (address: string) => address.includes(':') === isV6;
    return [...found.filter(isSame), ...found.filter((address) => !isSame(address))];
  };
}
