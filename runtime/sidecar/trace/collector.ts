/**
 * Lets the application send its own telemetry to the platform's collector, regardless of its routes and of `mtls.mode`.
 */

import { authorityOf, isAddress } from '../../encoding/authority.ts';
import type { Decide, Decision, RequestHead } from '../decision.ts';
import type { AddressCheck, CheckAddress } from '../outbound/addresses.ts';
import { andThen } from '../outbound/and-then.ts';
import { defaultPort } from '../outbound/decide.ts';
import { outboundRefusal } from '../outbound/refusals.ts';

export interface CollectorOptions {
  /** The collector's http or https URL. If it is undefined, no exception is made. */
  readonly endpoint: string | undefined;
  /** The application uses the sidecar as an explicit proxy, so it needs a CONNECT tunnel for gRPC and TLS. */
  readonly isExplicit: boolean;
  readonly checkAddress: CheckAddress;
}

const signals = [
  ['traces', 'trace.v1.TraceService'],
  ['metrics', 'metrics.v1.MetricsService'],
  ['logs', 'logs.v1.LogsService'],
] as const;

/**
 * Wraps the outbound rules `others` so that exports to the collector pass. A request with an `Authorization` header is
 * left to `others`, because the header may hold a caller's token.
 */
export function withCollector(others: Decide, { endpoint = '', isExplicit, checkAddress }: CollectorOptions): Decide {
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
    return andThen(checkAddress(host, dialled, signal), (place) => sentTo(place, dialled, port));
  };
}

/**
 * Pins the request to the collector's address and port. Otherwise a forged Host header would open a path to any
 * destination.
 */
function sentTo(place: AddressCheck, dialled: string | undefined, port: number): Decision {
  const address = place.kind === 'elsewhere' ? place.address : dialled;
  if (place.kind === 'unknown' || address === undefined || !isAddress(address)) {
    // Most clusters have no collector at first. With the reason `collector`, the refusal gets no audit line and does
    // not show as a problem on the fleet page.
    const refusal = outboundRefusal('unresolved', { description: 'the host of trace.endpoint cannot be looked up' });
    return { ...refusal, reason: 'collector' };
  }
  return { kind: 'pass', reason: 'collector', destination: { address, port }, remove: ['proxy-authorization'] };
}
