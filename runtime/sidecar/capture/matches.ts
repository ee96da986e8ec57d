/**
 * The packet marks, ports and iptables matches that `rules.ts` and `guards.ts` share. They are spelled as
 * `iptables-save` prints them, so that the installed rules can be compared as text.
 */

import { ztunnelPorts } from '../../api/istio.ts';
import type { CaptureSettings } from './capture-settings.ts';

/** Facts about ztunnel, the node proxy of Istio's ambient mode. It opens sockets inside the pod's network namespace. */
export const ztunnel = {
  /** The mark on all of ztunnel's sockets. Istio's rules do not redirect a packet with this mark. */
  mark: '0x539/0xfff',
  /** Istio's rules put this on the connection of every arriving packet that has `mark`. */
  connectionMark: '0x111/0xfff',
  tunnelPort: ztunnelPorts.tunnel,
  /** The port on which ztunnel applies Istio's policies to plaintext calls from outside the mesh. */
  plainPort: ztunnelPorts.plain,
} as const;

/**
 * The mark with which we claim a connection for our proxy. It contains ztunnel's mark, so Istio does not redirect the
 * packet. One more bit lets our rules tell it from a packet of ztunnel.
 */
export const claimMark = '0x10539/0x10fff';

export const loopback = { ipv4: '127.0.0.1/32', ipv6: '::1/128' } as const;

/** The xt_recent lists in which the guards record rejected connections for `monitor.ts`. */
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

/**
 * Matches a test connection of `monitor.ts`. The proxy's user makes no other connection from the pod's address to
 * loopback.
 */
export function selfTest(settings: CaptureSettings, address: string, to: number): string {
  return `! -s ${address} -d ${address} ${port(to)} ${proxy(settings)}`;
}
