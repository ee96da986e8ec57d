/** The marks, ports and matches that the redirects and their guards share, spelled as `iptables-save` prints them. */

import { ztunnelPorts } from '../../api/istio.ts';
import type { CaptureSettings } from './capture-settings.ts';

/** The node proxy of Istio's ambient mode, ztunnel, works inside the pod's network namespace. */
export const ztunnel = {
  /** On all of its sockets. Istio's rules do not redirect a packet that has it. */
  mark: '0x539/0xfff',
  /** Istio's rules put this on the connection of every arriving packet that has `mark`. */
  connectionMark: '0x111/0xfff',
  tunnelPort: ztunnelPorts.tunnel,
  /** Where plain calls from outside the mesh meet Istio's policies. */
  plainPort: ztunnelPorts.plain,
} as const;

/** ztunnel's mark and one more bit. It keeps Istio's redirects off a packet, and the bit tells that it is not ztunnel's. */
export const claimMark = '0x10539/0x10fff';

export const loopback = { ipv4: '127.0.0.1/32', ipv6: '::1/128' } as const;

/** The lists of xt_recent in which the guards note a refusal. The sidecar reads them. */
export const refusalLists = { inbound: 'ROSSOCTL_REFUSED_IN', outbound: 'ROSSOCTL_REFUSED_OUT' } as const;

export const port = (number: number): string => `-p tcp -m tcp --dport ${number}`;
export const marked = `-m mark --mark ${ztunnel.mark}`;
export const claimed = `-m mark --mark ${claimMark}`;
export const proxy = ({ proxyUid }: CaptureSettings): string => `-m owner --uid-owner ${proxyUid}`;

/** Matches SYN only. Resetting a later packet that conntrack considers invalid would break a live connection. */
export const opening = '-p tcp -m tcp --tcp-flags FIN,SYN,RST,ACK SYN';

/** Ports that callers reach without the proxy. */
export function openPorts({ healthPort, inboundExclude }: CaptureSettings): readonly number[] {
  return [healthPort, ...inboundExclude.filter((excluded) => excluded !== healthPort)];
}

/** The sidecar's self-test (`keeper.ts`). Nothing else of the proxy's user calls loopback from the pod's address. */
export function selfTest(settings: CaptureSettings, address: string, to: number): string {
  return `! -s ${address} -d ${address} ${port(to)} ${proxy(settings)}`;
}
