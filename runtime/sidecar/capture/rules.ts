/**
 * Defines the iptables rules that redirect a pod's IPv4 and IPv6 traffic to Envoy. The comment on `captureRules`
 * explains the design, and `apply.ts` installs the rules.
 */

import { ambientProbeRanges } from '../../api/istio.ts';
import type { CaptureSettings } from './capture-settings.ts';
import { arrivalGuards, departureGuards } from './guards.ts';
import { claimed, claimMark, loopback, marked, opening, openPorts, port, proxy, selfTest, ztunnel } from './matches.ts';

export const families = ['ipv4', 'ipv6'] as const;
export type Family = (typeof families)[number];

/** The tables in the order in which they are written. The raw table is last, because its rules rely on the others. */
export const tables = ['nat', 'mangle', 'filter', 'raw'] as const;
export type Table = (typeof tables)[number];

/** One of our chains. The first rule of the built-in chain `from` jumps to it. */
export interface Chain {
  readonly table: Table;
  readonly name: `ROSSOCTL_${string}`;
  readonly from: 'PREROUTING' | 'INPUT' | 'OUTPUT';
}

const inbound: Chain = { table: 'nat', name: 'ROSSOCTL_INBOUND', from: 'PREROUTING' };
const outbound: Chain = { table: 'nat', name: 'ROSSOCTL_OUTBOUND', from: 'OUTPUT' };
const delivery: Chain = { table: 'mangle', name: 'ROSSOCTL_DELIVERY', from: 'OUTPUT' };
const arrival: Chain = { table: 'filter', name: 'ROSSOCTL_ARRIVAL', from: 'INPUT' };
const departure: Chain = { table: 'filter', name: 'ROSSOCTL_DEPARTURE', from: 'OUTPUT' };
const meshTest: Chain = { table: 'raw', name: 'ROSSOCTL_MESH_TEST', from: 'PREROUTING' };
const meshTestEnd: Chain = { table: 'mangle', name: 'ROSSOCTL_MESH_TEST_END', from: 'INPUT' };
export const chains: readonly Chain[] = [inbound, outbound, delivery, meshTestEnd, arrival, departure, meshTest];

/** Returns the chains that contain any of these rules. */
export function chainsOf(rules: readonly Rule[]): readonly Chain[] {
  return chains.filter((chain) => rules.some((rule) => rule.chain === chain));
}

/**
 * An iptables rule. `match` and `target` are spelled as `iptables-save` prints them, so that the rule can be verified.
 * `why` is only for the reader.
 */
export interface Rule {
  readonly chain: Chain;
  readonly match: string;
  readonly target: string;
  readonly why: string;
}

/** The optional rules, which need kernel modules that basic capture does not. */
export interface Extras {
  /**
   * Whether plaintext inbound calls go to Istio's ztunnel first. With `tested`, the rules decide for each connection,
   * which needs the raw table and xt_connmark.
   */
  readonly mesh: 'tested' | 'present' | 'absent';
  /** Whether rejected connections are recorded for the sidecar's health check, which needs xt_recent. */
  readonly notesRefusals: boolean;
}

const allExtras: Extras = { mesh: 'tested', notesRefusals: true };

/**
 * Returns the rules in order. Within a chain, the first matching rule decides.
 *
 * **Inbound.** TCP to any port of the pod, including the proxy's own ports, is redirected to Envoy's inbound port. The
 * exceptions are the health port, ports excluded by annotation, and port 15008, where Istio's ambient mode receives its
 * tunnels. An application that listens on 15008 is therefore not protected. A connection that reaches the inbound or
 * outbound port without a redirect is reset, even from inside the pod, so that nothing can loop through the proxy. In
 * both directions, `guards.ts` rejects a connection that should have been redirected and was not.
 *
 * **Outbound.** TCP from every user except the proxy's is redirected to Envoy's outbound port. The exceptions are
 * excluded ports and connections within the pod (to loopback or the pod's own addresses), because the containers of a
 * pod trust each other. A call to the pod's own Service leaves the pod and comes back like any other call. Link-local
 * addresses are captured too, so requests to cloud metadata servers go through the proxy.
 *
 * **Other protocols.** The proxy cannot read UDP (including HTTP/3) or SCTP, so they would reach the application
 * without a token. New inbound flows are therefore rejected, except for UDP to excluded ports. Replies to the pod's own
 * requests pass. Outbound, both protocols pass, because DNS, metrics and time synchronisation need them. QUIC is
 * encrypted like TLS over TCP, which also passes; use a NetworkPolicy to limit where an agent may connect. DNS over TCP
 * is captured and forwarded like other TCP that is not HTTP. ICMP is left alone.
 *
 * **Istio's ambient mode.** Istio's node proxy, ztunnel, works inside the pod's network namespace and marks its packets
 * with `0x539`. A marked packet to the pod itself is a call from outside that ztunnel has taken out of its tunnel, so
 * it goes to the inbound port. Only the port is rewritten, because the packet has the caller's real source address and
 * would be dropped if it were sent to loopback. A marked packet to any other address has already passed our proxy. The
 * proxy's packets to the application get the mark too, so that ztunnel does not tunnel them again. The kubelet's probes
 * come from `169.254.7.127` in this mode. That address is not exempt, because another pod on the same bridge could use
 * it. Probes are let in by their path, as they are without Istio.
 *
 * Whether Istio's redirects or ours run first depends on the backends and on which were installed later, and a running
 * pod may join or leave the mesh. New connections therefore get `claimMark`, which Istio's redirects skip, so that our
 * chains decide in either order. The application's connections go to the outbound port. For a connection from outside,
 * Istio's mangle table reacts to that mark by setting a connection mark, which shows that the pod is in the mesh. The
 * connection then goes to ztunnel, which applies Istio's policies and delivers it to the inbound port. Both marks are
 * removed before the connection reaches a socket.
 *
 * **Limits.** An application that can set marks (`NET_RAW`) or change its user (`SETUID`) can bypass the proxy for
 * outbound calls, but inbound calls are still checked. With `NET_ADMIN` it can remove all rules. The Pod Security level
 * "restricted" forbids all three capabilities.
 */
export function captureRules(settings: CaptureSettings, family: Family, extras: Extras = allExtras): readonly Rule[] {
  const guarded = { settings, family, notesRefusals: extras.notesRefusals };
  return [
    ...inboundRules(settings, family, extras),
    ...outboundRules(settings, family),
    ...markRules(settings),
    ...(extras.mesh === 'tested' ? meshTestRules(settings, family) : []),
    ...arrivalGuards(guarded).map((guard) => ({ chain: arrival, ...guard })),
    ...departureGuards(guarded).map((guard) => ({ chain: departure, ...guard })),
  ];
}

function row(chain: Chain, match: string, target: string, why: string): Rule {
  return { chain, match, target, why };
}

const meshProbes = { ipv4: ambientProbeRanges[0], ipv6: ambientProbeRanges[1] } as const;

const uncapturedPorts = (settings: CaptureSettings): readonly number[] => [...openPorts(settings), ztunnel.tunnelPort];

function inboundRules(settings: CaptureSettings, family: Family, { mesh }: Extras): readonly Rule[] {
  const answered = mesh === 'tested' ? ` -m connmark --mark ${ztunnel.connectionMark}` : '';
  const toMesh = row(
    inbound,
    `! -s ${meshProbes[family]} -p tcp${answered}`,
    `REDIRECT --to-ports ${ztunnel.plainPort}`,
    "Istio's policies come first, except for the kubelet",
  );
  return [
    ...uncapturedPorts(settings).map((open) => row(inbound, port(open), 'RETURN', 'health, excluded, or a tunnel')),
    ...(mesh === 'absent' ? [] : [toMesh]),
    row(inbound, '-p tcp', `REDIRECT --to-ports ${settings.inboundPort}`, 'everything else'),
  ];
}

function outboundRules(settings: CaptureSettings, family: Family): readonly Rule[] {
  const { inboundPort, outboundPort, healthPort } = settings;
  const own = uncapturedPorts(settings).map((open) =>
    row(outbound, `-o lo ${port(open)} ${marked}`, 'RETURN', 'ambient delivers to a port that is not captured'),
  );
  const excluded = settings.outboundExclude.map((each) =>
    row(outbound, port(each), 'RETURN', 'excluded by annotation'),
  );
  return [
    row(
      outbound,
      selfTest(settings, loopback[family], inboundPort),
      `REDIRECT --to-ports ${healthPort}`,
      'tells the sidecar that this chain is here',
    ),
    row(outbound, proxy(settings), 'RETURN', "the proxy's own, or it would go round for ever"),
    row(outbound, `-p tcp ${claimed}`, `REDIRECT --to-ports ${outboundPort}`, "the application's"),
    ...own,
    row(outbound, `-o lo -p tcp ${marked}`, `DNAT --to-destination :${inboundPort}`, 'ambient delivers a call'),
    row(outbound, marked, 'RETURN', 'ambient carries on what the proxy sent'),
    row(outbound, '-o lo', 'RETURN', 'the pod with itself'),
    ...excluded,
    row(outbound, '-p tcp', `REDIRECT --to-ports ${outboundPort}`, 'everything else, should the mark be missing'),
  ];
}

function markRules(settings: CaptureSettings): readonly Rule[] {
  const applications = `! -o lo ${opening} -m owner ! --uid-owner ${settings.proxyUid} -m mark ! --mark ${ztunnel.mark}`;
  return [
    row(delivery, `-o lo -p tcp ${proxy(settings)}`, `MARK --set-xmark ${ztunnel.mark}`, 'not to be wrapped again'),
    ...settings.outboundExclude.map((each) => row(delivery, port(each), 'RETURN', 'excluded by annotation')),
    row(delivery, applications, `MARK --set-xmark ${claimMark}`, 'not for Istio to redirect'),
  ];
}

function meshTestRules(settings: CaptureSettings, family: Family): readonly Rule[] {
  const tested = `! -i lo ${claimed}`;
  return [
    ...uncapturedPorts(settings).map((open) => row(meshTest, port(open), 'RETURN', 'left to Istio')),
    row(meshTest, `! -s ${meshProbes[family]} ! -i lo ${opening}`, `MARK --set-xmark ${claimMark}`, 'is Istio here?'),
    row(meshTestEnd, tested, 'CONNMARK --set-xmark 0x0/0xfff', 'or Istio would route the answers to loopback'),
    row(meshTestEnd, tested, 'MARK --set-xmark 0x0/0x10fff', 'the test is over'),
  ];
}

/** Formats the rule as `iptables-save` prints it. */
export function line({ chain, match, target }: Rule): string {
  return `-A ${chain.name} ${match} -j ${target}`;
}

/**
 * Formats the jump into the chain as `iptables-save` prints it. The arrival chain sees all protocols, and the others
 * only TCP.
 */
export function jump({ name, from }: Chain): string {
  return `-A ${from} ${name === arrival.name ? '' : '-p tcp '}-j ${name}`;
}
