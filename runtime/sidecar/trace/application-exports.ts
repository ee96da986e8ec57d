/**
 * Detects whether the application exports its own spans to the same collector as the sidecar, by watching its outbound
 * calls.
 */

import { authorityOf } from '../../encoding/authority.ts';
import type { RequestHead } from '../decision.ts';
import { defaultPort } from '../outbound/decide.ts';

/**
 * A span of the sidecar may be the parent of the application's spans only if both go to the same collector. Back ends
 * such as LangSmith and Langfuse drop or garble a trace whose root they never receive. The pod's environment does not
 * reveal the application's collector, because an exporter can be configured in code.
 */
export interface ApplicationExports {
  /** Call this for each outbound call that passes. */
  notice(head: RequestHead): void;
  /** Returns true if the application has been seen exporting to the collector in the current settings. */
  areShared(): boolean;
}

const grpcPath = '/opentelemetry.proto.collector.trace.v1.TraceService/Export';

/** A collector usually takes gRPC on one of these ports and HTTP on the other, so both count as the same collector. */
const otlpPorts: readonly number[] = [4317, 4318];

/** `endpoint` returns the URL of the collector in the current settings. */
export function watchApplicationExports(endpoint: () => string | undefined): ApplicationExports {
  let known: { readonly endpoint: string | undefined; readonly url: URL | null; isSeen: boolean } | undefined;

  function current() {
    const now = endpoint();
    if (known === undefined || known.endpoint !== now)
      known = { endpoint: now, url: URL.parse(now ?? ''), isSeen: false };
    return known;
  }

  return {
    notice: (head) => {
      const collector = current();
      collector.isSeen ||= collector.url !== null && isExport(head, collector.url) && goesTo(head, collector.url);
    },
    areShared: () => current().isSeen,
  };
}

/** An explicit proxy sees only the CONNECT request of a gRPC or TLS exporter, so any CONNECT counts. */
function isExport({ method, path }: RequestHead, { pathname }: URL): boolean {
  if (method === 'CONNECT') return true;
  return method === 'POST' && (path === grpcPath || path.endsWith('/v1/traces') || (path === pathname && path !== '/'));
}

function goesTo({ authority }: RequestHead, url: URL): boolean {
  const [called, collector] = [authorityOf(authority), authorityOf(url.host)];
  if (called === undefined || collector === undefined) return false;
  const calledPort = called.port ?? defaultPort;
  const collectorPort = collector.port ?? (url.protocol === 'https:' ? 443 : defaultPort);
  const isSamePort =
    calledPort === collectorPort || [calledPort, collectorPort].every((port) => otlpPorts.includes(port));
  return isSamePort && shortName(called.host) === shortName(collector.host);
}

/** Shortens the longer DNS names of a Service to `NAME.NAMESPACE`. */
function shortName(host: string): string {
  return host.replace(/^([^.]+\.[^.]+)\.svc(?:\..*)?$/, '$1');
}
