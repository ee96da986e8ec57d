/** Lets the application's own telemetry reach the platform's collector, whatever its routes and `mtls.mode` say. */

import { authorityOf, isAddress } from '../../encoding/authority.ts';
import type { Decide, Decision, RequestHead } from '../decision.ts';
import type { Place, PlaceOf } from '../outbound/addresses.ts';
import { andThen } from '../outbound/and-then.ts';
import { defaultPort } from '../outbound/decide.ts';
import { outboundRefusal } from '../outbound/refusals.ts';

export interface CollectorOptions {
  /** An http or https URL. Undefined: no collector is open. */
  readonly endpoint: string | undefined;
  /** The application reaches the sidecar as a proxy, and so needs a tunnel for gRPC and TLS. */
  readonly isExplicit: boolean;
  readonly placeOf: PlaceOf;
}

const signals = [
  ['traces', 'trace.v1.TraceService'],
  ['metrics', 'metrics.v1.MetricsService'],
  ['logs', 'logs.v1.LogsService'],
] as const;

/** A request with credentials is left to `others`, since they may be a caller's token. */
export function withCollector(others: Decide, { endpoint = '', isExplicit, placeOf }: CollectorOptions): Decide {
  const url = URL.parse(endpoint);
  const host = authorityOf(url?.host ?? '')?.host;
  if (url === null || host === undefined) return others;
  const isPlain = url.protocol === 'http:';
  const port = Number(url.port) || (isPlain ? defaultPort : 443);
  const base = url.pathname.replace(/(?:\/v1\/traces)?\/?$/, '');
  const paths = signals.flatMap(([name, rpc]) => [
    `${base}/v1/${name}`,
    `/opentelemetry.proto.collector.${rpc}/Export`,
  ]);

  function isExport({ method, path, values }: RequestHead): boolean {
    if (method === 'CONNECT') return isExplicit;
    const isOtlp = isPlain && method === 'POST' && (paths.includes(path) || (base !== '' && path === url?.pathname));
    return isOtlp && values('authorization').length === 0;
  }

  return (head, signal) => {
    const named = isExport(head) ? authorityOf(head.authority) : undefined;
    if (named?.host !== host || (named.port ?? defaultPort) !== port) return others(head, signal);
    const dialled = isExplicit ? undefined : head.destination?.address;
    return andThen(placeOf(host, dialled, signal), (place) => sentTo(place, dialled, port));
  };
}

/** The Host header alone must not open another address or port. */
function sentTo(place: Place, dialled: string | undefined, port: number): Decision {
  const address = place.kind === 'elsewhere' ? place.address : dialled;
  if (place.kind === 'unknown' || address === undefined || !isAddress(address)) {
    // Most clusters have no collector at first. With its reason the refusal gets no audit line, and troubles nobody on the fleet page.
    const refusal = outboundRefusal('unresolved', { description: 'the host of trace.endpoint cannot be looked up' });
    return { ...refusal, reason: 'collector' };
  }
  return { kind: 'pass', reason: 'collector', destination: { address, port }, remove: ['proxy-authorization'] };
}
