/** Which packets go to the proxy: the pod's packet filter as a table of rules, for IPv4 and IPv6 alike. */

import { ambientProbeRanges } from '../../api/istio.ts';
import type { CaptureSettings } from './capture-settings.ts';
import { arrivalGuards, departureGuards } from './guards.ts';
import { claimed, claimMark, loopback, marked, opening, openPorts, port, proxy, selfTest, ztunnel } from './matches.ts';

export const families = ['ipv4', 'ipv6'] as const;
export type Family = (typeof families)[number];

/** In the order in which they are written. Table raw is last, since its rules rely on the others. */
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

/** The chains that hold any of these rules. */
export function chainsOf(rules: readonly Rule[]): readonly Chain[] {
  return chains.filter((chain) => rules.some((rule) => rule.chain === chain));
}

/** Spelled as `iptables-save` prints it, so that it can be verified. */
export interface Rule {
  readonly chain: Chain;
  readonly match: string;
  readonly target: string;
  readonly why: string;
}

/** The parts of the rules that need more of the kernel than capture itself does. */
export interface Extras {
  /** Whether plain calls go to ztunnel first. `tested` decides for each call, and needs the table raw and xt_connmark. */
  readonly mesh: 'tested' | 'present' | 'absent';
  /** Refusals are noted for the sidecar's health, which needs xt_recent. */
  readonly notesRefusals: boolean;
}

const allExtras: Extras = { mesh: 'tested', notesRefusals: true };

/**
 * The rules in order; within a chain the first that matches decides.
 *
 * **Inbound.** Every TCP port of the pod is redirected to the inbound port, whoever dials and whichever port it is, the proxy's own included. Left
 * alone are the health port, ports excluded by annotation, and port 15008, where a node proxy of Istio's ambient mode takes its tunnels (an
 * application that listens there is not protected). A direct dial of the inbound or outbound port is refused by a reset: a connection that was not
 * redirected to them has no business there, also from inside the pod, so a connection can never loop through the proxy. In both directions
 * `guards.ts` refuses a connection that should have been redirected to the proxy and was not.
 *
 * **Outbound.** Every TCP connection of every user but the proxy's is redirected to the outbound port. Left alone are connections inside the pod
 * (loopback and the pod's own addresses: the pod is one zone of trust) and excluded ports. A pod that calls its own Service leaves it and comes
 * back as anybody's call does. Link-local addresses are no exception: metadata servers speak HTTP and are asked through the proxy.
 *
 * **What is not TCP.** From outside, UDP (so HTTP/3 too) and SCTP would reach the application without a token, and the proxy cannot read them: new
 * flows are refused, except those to excluded ports and the answers to what the pod asked. From inside they pass: name resolution, metrics and time
 * need them, and QUIC is TLS, which passes over TCP as well; where an agent may go is a NetworkPolicy's to say. DNS over TCP is captured and passed
 * on like any TCP that is not HTTP. ICMP is left alone.
 *
 * **Istio's ambient mode.** Its node proxy works inside the pod's namespace and marks its packets `0x539`. Marked packets to the pod itself are calls
 * from outside, already unwrapped: they go to the inbound port (by port alone: the address must stay, for the caller's is the real one and loopback
 * would drop it). Marked packets to elsewhere are ours already. The proxy's packets to the application get the mark, so that they are not wrapped again.
 * The address `169.254.7.127`, from which that mode's probes come, is *not* left alone: a neighbour on the same bridge can take it, and probes pass by
 * what they ask for, as everywhere.
 *
 * Whether Istio's redirects or ours run first depends on the backends and on who came later, and Istio may come and go while the pod runs. So new
 * connections get `claimMark`, which Istio's redirects pass over, and our chains decide in every order. The application's go to the outbound port.
 * On a call from outside, Istio's table mangle answers that mark with a connection mark. Then the mesh is here, and the call goes to ztunnel, which
 * applies Istio's policies and delivers it to the inbound port. Both marks are removed before the call reaches a socket.
 *
 * An application that may set marks (`NET_RAW`) or become another user (`SETUID`) can call out past the proxy, though nobody can call it so; one that
 * has `NET_ADMIN` can undo everything. Pod Security "restricted" takes all three away.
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

/** The rule as `iptables-save` prints it. */
export function line({ chain, match, target }: Rule): string {
  return `-A ${chain.name} ${match} -j ${target}`;
}

/** The jump into the chain, as `iptables-save` prints it: all protocols for arrivals, else TCP only. */
export function jump({ name, from }: Chain): string {
  return `-A ${from} ${name === arrival.name ? '' : '-p tcp '}-j ${name}`;
}
