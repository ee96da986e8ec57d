/** Tests the generated iptables rules as text. `test/sidecar-capture/` tests them in a real kernel. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { captureSettings } from '../../../../runtime/sidecar/capture/capture-settings.ts';
import { captureRules, chains, families, jump, line } from '../../../../runtime/sidecar/capture/rules.ts';
import { environment } from './environment.ts';

const settings = captureSettings(environment);
const lines = (family: 'ipv4' | 'ipv6', chain: string) =>
  captureRules(settings, family)
    .map(line)
    .filter((each) => each.startsWith(`-A ${chain} `))
    .map((each) => each.slice(`-A ${chain} `.length));

test('inbound: all TCP is redirected, except the excluded ports', () => {
  assert.deepEqual(lines('ipv4', 'ROSSOCTL_INBOUND'), [
    '-p tcp -m tcp --dport 15125 -j RETURN',
    '-p tcp -m tcp --dport 9000 -j RETURN',
    '-p tcp -m tcp --dport 15008 -j RETURN',
    '! -s 169.254.7.127/32 -p tcp -m connmark --mark 0x111/0xfff -j REDIRECT --to-ports 15006',
    '-p tcp -j REDIRECT --to-ports 15124',
  ]);
});

test('outbound: all TCP is redirected, except that of the proxy’s user', () => {
  assert.deepEqual(lines('ipv4', 'ROSSOCTL_OUTBOUND'), [
    '! -s 127.0.0.1/32 -d 127.0.0.1/32 -p tcp -m tcp --dport 15124 -m owner --uid-owner 1337 -j REDIRECT --to-ports 15125',
    '-m owner --uid-owner 1337 -j RETURN',
    '-p tcp -m mark --mark 0x10539/0x10fff -j REDIRECT --to-ports 15123',
    '-o lo -p tcp -m tcp --dport 15125 -m mark --mark 0x539/0xfff -j RETURN',
    '-o lo -p tcp -m tcp --dport 9000 -m mark --mark 0x539/0xfff -j RETURN',
    '-o lo -p tcp -m tcp --dport 15008 -m mark --mark 0x539/0xfff -j RETURN',
    '-o lo -p tcp -m mark --mark 0x539/0xfff -j DNAT --to-destination :15124',
    '-m mark --mark 0x539/0xfff -j RETURN',
    '-o lo -j RETURN',
    '-p tcp -m tcp --dport 5432 -j RETURN',
    '-p tcp -j REDIRECT --to-ports 15123',
  ]);
  assert.deepEqual(lines('ipv4', 'ROSSOCTL_DELIVERY'), [
    '-o lo -p tcp -m owner --uid-owner 1337 -j MARK --set-xmark 0x539/0xfff',
    '-p tcp -m tcp --dport 5432 -j RETURN',
    '! -o lo -p tcp -m tcp --tcp-flags FIN,SYN,RST,ACK SYN -m owner ! --uid-owner 1337 -m mark ! --mark 0x539/0xfff -j MARK --set-xmark 0x10539/0x10fff',
  ]);
});

test('arrival: direct connections to the proxy’s ports and unsolicited non-TCP traffic are rejected', () => {
  assert.deepEqual(lines('ipv6', 'ROSSOCTL_ARRIVAL'), [
    '-m conntrack --ctstate RELATED,ESTABLISHED -j RETURN',
    '-p tcp -m tcp --dport 15123 -m conntrack ! --ctstate DNAT -j REJECT --reject-with tcp-reset',
    '-p tcp -m tcp --dport 15124 -m conntrack ! --ctstate DNAT -j REJECT --reject-with tcp-reset',
    '-i lo -j RETURN',
    '-p udp -m udp --dport 9000 -j RETURN',
    '-p tcp -m conntrack --ctorigdstport 15125 -j RETURN',
    '-p tcp -m conntrack --ctorigdstport 9000 -j RETURN',
    '-p tcp -m tcp --dport 15008 -j RETURN',
    '-p tcp -m tcp --dport 15124 -j RETURN',
    '-p tcp -m tcp --dport 15006 -m conntrack --ctstate DNAT -j RETURN',
    '-p tcp -m tcp --dport 15006 -j REJECT --reject-with tcp-reset',
    '-p tcp -m tcp --tcp-flags FIN,SYN,RST,ACK SYN -m conntrack --ctstate NEW -m recent --set --name ROSSOCTL_REFUSED_IN --mask :: --rsource -j REJECT --reject-with tcp-reset',
    '-p tcp -m tcp --tcp-flags FIN,SYN,RST,ACK SYN -j REJECT --reject-with tcp-reset',
    '-p udp -j REJECT --reject-with icmp6-port-unreachable',
    '-p sctp -j REJECT --reject-with icmp6-port-unreachable',
  ]);
});

test('IPv4 and IPv6 have the same rules, except for addresses and the ICMP error', () => {
  const [ipv4, ipv6] = families.map((family) =>
    captureRules(settings, family).map((rule) => line(rule).replaceAll(/(-s|-d|--mask) \S+/g, '$1 ADDRESS')),
  );
  assert.deepEqual(
    ipv6?.map((each) => each.replace('icmp6-', 'icmp-')),
    ipv4,
  );
});

test('a health port that is also excluded is listed only once', () => {
  const excluded = captureSettings({ ...environment, INBOUND_PORTS_EXCLUDE: '15125' });
  const named = captureRules(excluded, 'ipv4').filter(
    ({ chain, match }) => chain.name === 'ROSSOCTL_INBOUND' && match.includes('15125'),
  );
  assert.equal(named.length, 1);
});

test('every rule has a comment and belongs to a chain with a jump', () => {
  for (const { why, chain } of captureRules(settings, 'ipv4')) {
    assert.ok(why.length > 5);
    assert.ok(chains.includes(chain));
  }
  assert.deepEqual(chains.map(jump), [
    '-A PREROUTING -p tcp -j ROSSOCTL_INBOUND',
    '-A OUTPUT -p tcp -j ROSSOCTL_OUTBOUND',
    '-A OUTPUT -p tcp -j ROSSOCTL_DELIVERY',
    '-A INPUT -p tcp -j ROSSOCTL_MESH_TEST_END',
    '-A INPUT -j ROSSOCTL_ARRIVAL',
    '-A OUTPUT -p tcp -j ROSSOCTL_DEPARTURE',
    '-A PREROUTING -p tcp -j ROSSOCTL_MESH_TEST',
  ]);
});
