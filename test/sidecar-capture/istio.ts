/**
 * The rules that Istio's ambient mode writes into a pod, and a stand-in for its node proxy, ztunnel.
 *
 * The rules follow istio/istio: `cni/pkg/iptables/iptables.go`, and `cni/pkg/nftables/nftables.go` with its golden files, with DNS capture
 * on. The stand-in follows istio/ztunnel (`src/inpod/config.rs`, `src/proxy/inbound_passthrough.rs`): it runs as root, marks all of its
 * sockets, and delivers a call from the caller's own address.
 */

import { type Answering, addresses, both } from './pod-network.ts';

export const meshMark = 0x5_39;

export const istioBackends = ['iptables-nft', 'iptables-legacy', 'nftables'] as const;
export type IstioBackend = (typeof istioBackends)[number];

const families = [
  { program: 'iptables', ip: 'ip', flag: '-4', loopback: '127.0.0.1', probe: addresses.probe },
  { program: 'ip6tables', ip: 'ip6', flag: '-6', loopback: '::1', probe: addresses.probe6 },
] as const;
type Family = (typeof families)[number];

/** Each rule in the words of iptables and of nftables. */
function rules({ ip, loopback, probe }: Family) {
  const unmarked = ['-m mark ! --mark 0x539/0xfff', 'meta mark & 0xfff != 0x539'];
  const remote = [`! -d ${loopback}`, `${ip} daddr != ${loopback}`];
  const tcp = ['-p tcp', 'meta l4proto tcp'];
  const accept = ['-j ACCEPT', 'accept'];
  const redirect = (port: number) => [`-j REDIRECT --to-ports ${port}`, `redirect to :${port}`];
  const rule = (table: string, hook: string, ...parts: string[][]) => ({ table, hook, parts });
  return [
    rule('mangle', 'PREROUTING', [
      '-m mark --mark 0x539/0xfff -j CONNMARK --set-xmark 0x111/0xfff',
      'meta mark & 0xfff == 0x539 ct mark set ct mark & 0xfffff000 | 0x111',
    ]),
    rule('mangle', 'OUTPUT', [
      '-m connmark --mark 0x111/0xfff -j CONNMARK --restore-mark',
      'ct mark & 0xfff == 0x111 meta mark set ct mark',
    ]),
    rule('nat', 'PREROUTING', [`-s ${probe}`, `${ip} saddr ${probe}`], tcp, accept),
    rule('nat', 'PREROUTING', remote, ['-p tcp ! --dport 15008', 'tcp dport != 15008'], unmarked, redirect(15_006)),
    rule('nat', 'OUTPUT', [`-d ${probe}`, `${ip} daddr ${probe}`], tcp, accept),
    rule('nat', 'OUTPUT', ['! -o lo -p udp --dport 53', 'oifname != lo udp dport 53'], unmarked, redirect(15_053)),
    rule('nat', 'OUTPUT', remote, ['-p tcp --dport 53', 'tcp dport 53'], unmarked, redirect(15_053)),
    rule('nat', 'OUTPUT', tcp, ['-m mark --mark 0x111/0xfff', 'meta mark & 0xfff == 0x111'], accept),
    rule('nat', 'OUTPUT', remote, ['-o lo', 'oifname lo'], accept),
    rule('nat', 'OUTPUT', remote, tcp, unmarked, redirect(15_001)),
  ];
}

const chainOf = (hook: string) => (hook === 'OUTPUT' ? 'ISTIO_OUTPUT' : 'ISTIO_PRERT');
const hooks = [
  { table: 'mangle', hook: 'PREROUTING', type: 'filter', priority: -150 },
  { table: 'mangle', hook: 'OUTPUT', type: 'route', priority: -150 },
  { table: 'nat', hook: 'PREROUTING', type: 'nat', priority: -100 },
  { table: 'nat', hook: 'OUTPUT', type: 'nat', priority: -100 },
];

/** Istio appends its jumps, so they come after those that are there already. */
function iptablesScript(backend: IstioBackend, family: Family, tables: readonly string[]): string {
  const text = tables.flatMap((name) => [
    `*${name}`,
    ...['PREROUTING', 'OUTPUT'].flatMap((hook) => [`-N ${chainOf(hook)}`, `-A ${hook} -j ${chainOf(hook)}`]),
    ...rules(family)
      .filter(({ table }) => table === name)
      .map(({ hook, parts }) => `-A ${chainOf(hook)} ${parts.map(([words]) => words).join(' ')}`),
    'COMMIT',
  ]);
  return `${backend.replace('iptables', family.program)}-restore --noflush <<END\n${text.join('\n')}\nEND`;
}

function nftablesScript(): string {
  const text = [
    ...hooks.flatMap(({ table, hook, type, priority }) => [
      `add table inet istio-ambient-${table}`,
      `add chain inet istio-ambient-${table} ${hook} { type ${type} hook ${hook.toLowerCase()} priority ${priority}; }`,
    ]),
    ...families
      .flatMap(rules)
      .map(
        ({ table, hook, parts }) =>
          `add rule inet istio-ambient-${table} ${hook} ${parts.map(([, words]) => words).join(' ')}`,
      ),
  ];
  return `nft -f - <<END\n${text.join('\n')}\nEND`;
}

/** The shell script by which a pod joins the mesh. */
export function joinScript(backend: IstioBackend, tables: readonly string[] = ['mangle', 'nat']): string {
  const routes = families.flatMap(({ flag }) => [
    `ip ${flag} route add local default dev lo table 100`,
    `ip ${flag} rule add fwmark 0x111/0xfff lookup 100`,
  ]);
  const filter =
    backend === 'nftables' ? [nftablesScript()] : families.map((family) => iptablesScript(backend, family, tables));
  return [...routes, ...filter].join('\n');
}

/** The shell script by which it leaves again. */
export function leaveScript(backend: IstioBackend): string {
  if (backend === 'nftables')
    return 'nft delete table inet istio-ambient-nat; nft delete table inet istio-ambient-mangle';
  return families
    .flatMap(({ program }) =>
      hooks.map(
        ({ table, hook }) => `${backend.replace('iptables', program)} -t ${table} -D ${hook} -j ${chainOf(hook)}`,
      ),
    )
    .join('\n');
}

/** Its policy refuses plain calls to port 8081, as a STRICT PeerAuthentication would. */
export const ztunnel: readonly Answering[] = [
  ...both({ name: 'ztunnel', port: 15_001, mark: meshMark, relay: 'outward' }),
  ...both({ name: 'ztunnel', port: 15_006, mark: meshMark, relay: 'inward', denies: 8081 }),
  ...both({ name: 'tunnel', port: 15_008, mark: meshMark }),
];
