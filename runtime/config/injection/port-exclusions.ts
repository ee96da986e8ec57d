/** Parses the pod annotations that list the ports whose traffic is not redirected to the proxy. */

import { annotations } from '../../api/names.ts';

/** The sorted, distinct ports of both annotations, or the entries of one annotation that are not valid ports. */
export type Exclusions =
  | { readonly ok: true; readonly outbound: readonly number[]; readonly inbound: readonly number[] }
  | { readonly ok: false; readonly annotation: string; readonly tokens: readonly string[] };

/** Reads `rossoctl.io/outbound-ports-exclude` and `rossoctl.io/inbound-ports-exclude`: comma-separated numbers from 1 to 65535. */
export function portExclusions(pod: Readonly<Record<string, string>> | undefined): Exclusions {
  const outbound = portList(pod?.[annotations.outboundPortsExclude]);
  if (outbound.bad.length > 0) return { ok: false, annotation: annotations.outboundPortsExclude, tokens: outbound.bad };
  const inbound = portList(pod?.[annotations.inboundPortsExclude]);
  if (inbound.bad.length > 0) return { ok: false, annotation: annotations.inboundPortsExclude, tokens: inbound.bad };
  return { ok: true, outbound: outbound.ports, inbound: inbound.ports };
}

/** Empty tokens, as after a trailing comma, are ignored. */
function portList(text: string | undefined): { readonly ports: readonly number[]; readonly bad: readonly string[] } {
  const tokens = (text ?? '').split(',').map((token) => token.trim());
  const named = tokens.filter((token) => token !== '');
  const bad = named.filter((token) => !/^\d{1,5}$/.test(token) || Number(token) < 1 || Number(token) > 65535);
  if (bad.length > 0) return { ports: [], bad };
  return { ports: [...new Set(named.map(Number))].sort((a, b) => a - b), bad };
}

/** Describes on which ports a pod's proxy checks tokens, in the form that `uncheckedPorts` takes. */
export function proxySetup(
  mode: string,
  inboundPort: number,
  podAnnotations: Readonly<Record<string, string>> | undefined,
) {
  return {
    explicitPort: mode === 'proxy-sidecar' ? inboundPort : undefined,
    excluded: portList(podAnnotations?.[annotations.inboundPortsExclude]).ports,
  };
}
