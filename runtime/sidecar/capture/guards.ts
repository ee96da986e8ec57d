/**
 * The guards are iptables filter rules that reject connections which were not redirected to the proxy. They keep the
 * application protected if our redirects are removed, or if another program's redirect takes a connection first.
 */

import type { CaptureSettings } from './capture-settings.ts';
import {
  claimed,
  loopback,
  marked,
  opening,
  openPorts,
  port,
  proxy,
  refusalLists,
  selfTest,
  ztunnel,
} from './matches.ts';

export interface Guard {
  readonly match: string;
  readonly target: string;
  readonly why: string;
}

export interface Guarded {
  readonly settings: CaptureSettings;
  readonly family: keyof typeof loopback;
  /** Whether to record rejected connections. This needs the kernel module xt_recent. */
  readonly notesRefusals: boolean;
}

const reset = 'REJECT --reject-with tcp-reset';
const unreachable = { ipv4: 'icmp-port-unreachable', ipv6: 'icmp6-port-unreachable' } as const;
const everyAddress = { ipv4: '0.0.0.0', ipv6: '::' } as const;
const redirected = '-m conntrack --ctstate DNAT';
const direct = '-m conntrack ! --ctstate DNAT';
/** Matches the original destination port, before any redirect. */
const dialled = (number: number): string => `-m conntrack --ctorigdstport ${number}`;
/** The user of Istio's sidecar, which does not depend on our settings. */
const istioProxyUid = 1337;

const pass = (match: string, why: string): Guard => ({ match, target: 'RETURN', why });
const refuse = (match: string, why: string): Guard => ({ match, target: reset, why });

/**
 * Extends `match` so that the kernel records the rejection in an xt_recent list, which `monitor.ts` reads. Use it only
 * for rejections that no caller can cause while the redirects work. The mask gives each list a single entry, which
 * changes with every rejection.
 */
function recorded({ family, notesRefusals }: Guarded, direction: keyof typeof refusalLists, match: string): string {
  const note = `-m recent --set --name ${refusalLists[direction]} --mask ${everyAddress[family]} --rsource`;
  return notesRefusals ? `${match} ${note}` : match;
}

/**
 * Returns the guards for incoming packets. A TCP connection from outside must end at the proxy, at ztunnel, or at a
 * port that is not captured.
 */
export function arrivalGuards(guarded: Guarded): readonly Guard[] {
  const { settings, family } = guarded;
  const { outboundPort, inboundPort, inboundExclude } = settings;
  const target = `REJECT --reject-with ${unreachable[family]}`;
  return [
    pass('-m conntrack --ctstate RELATED,ESTABLISHED', 'answers, and what was let in'),
    ...[outboundPort, inboundPort].map((own) => refuse(`${port(own)} ${direct}`, 'dialled, not redirected')),
    pass('-i lo', 'the pod with itself'),
    ...inboundExclude.map((each) => pass(`-p udp -m udp --dport ${each}`, 'excluded by annotation')),
    ...openPorts(settings).map((each) => pass(`-p tcp ${dialled(each)}`, 'health, or excluded by annotation')),
    pass(port(ztunnel.tunnelPort), "ambient's tunnels"),
    pass(port(inboundPort), 'redirected to the proxy'),
    pass(`${port(ztunnel.plainPort)} ${redirected}`, 'redirected to ztunnel, which delivers to the proxy'),
    refuse(port(ztunnel.plainPort), 'dialled, not redirected'),
    refuse(recorded(guarded, 'inbound', `${opening} -m conntrack --ctstate NEW`), 'not redirected to the proxy'),
    refuse(opening, 'not tracked, so not redirected'),
    ...['udp', 'sctp'].map((protocol) => ({ match: `-p ${protocol}`, target, why: 'no token can be asked for' })),
  ];
}

/**
 * Returns the guards for outgoing packets. A TCP connection must come from the proxy or ztunnel, stay inside the pod,
 * go to an excluded port, or end at the proxy.
 */
export function departureGuards(guarded: Guarded): readonly Guard[] {
  const { settings, family } = guarded;
  const { outboundPort, inboundPort, healthPort, outboundExclude } = settings;
  const deliverable = [...openPorts(settings), ztunnel.tunnelPort, inboundPort];
  return [
    ...istioSidecarGuards(guarded),
    pass(opening.replace('--tcp-flags', '! --tcp-flags'), 'not a new connection'),
    refuse(
      `${selfTest(settings, loopback[family], healthPort)} ${direct}`,
      'tells the sidecar that this chain is here',
    ),
    pass(proxy(settings), "the proxy's own"),
    pass(`-d ${loopback[family]} ${port(outboundPort)}`, 'redirected to the proxy'),
    refuse(recorded(guarded, 'outbound', `-p tcp ${claimed}`), "the application's, and not redirected to the proxy"),
    ...deliverable.map((each) =>
      pass(`-o lo ${port(each)} ${marked}`, 'ztunnel delivers to the proxy or an open port'),
    ),
    refuse(recorded(guarded, 'inbound', `-o lo -p tcp ${marked}`), 'ztunnel would deliver past the proxy'),
    pass(marked, 'ztunnel carries on what the proxy sent'),
    pass(`-o lo ${direct}`, 'the pod with itself'),
    ...outboundExclude.map((each) => pass(dialled(each), 'excluded by annotation')),
    refuse(recorded(guarded, 'outbound', '-p tcp'), 'not redirected to the proxy'),
  ];
}

/**
 * Istio's sidecar listens on the same port as ztunnel, but does not mark the packets that it delivers, so its calls
 * would reach the application unchecked. These guards recognise it by its user id, and stop it from responding to a
 * connection that it received ahead of our proxy.
 */
function istioSidecarGuards(guarded: Guarded): readonly Guard[] {
  const answer = `! -o lo -p tcp -m tcp --sport ${ztunnel.plainPort}`;
  return [
    ...openPorts(guarded.settings).map((each) =>
      pass(`${answer} ${dialled(each)}`, 'health, or excluded by annotation'),
    ),
    refuse(
      recorded(guarded, 'inbound', `${answer} -m owner --uid-owner ${istioProxyUid}`),
      "Istio's sidecar came first",
    ),
  ];
}
