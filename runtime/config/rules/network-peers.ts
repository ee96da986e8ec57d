/** Refuses NetworkPolicy peers that pass the schema but that the API server would reject, or that allow more than they seem to. */

import { type Cidr, isCanonical, isStrictlyWithin, parseCidr } from '../../encoding/cidr.ts';
import { shown } from '../problem.ts';
import {
  type AddressRange,
  type LabelCondition,
  labelKeyPattern,
  type PeerOnPorts,
  type PeerPort,
  type Selector,
} from '../schema/network-policy.ts';
import type { PartialConfig } from '../schema/platform.ts';
import type { Violation } from '../violation.ts';

/**
 * Checks all peers in the `networkPolicy` section. The configuration must have passed the schema, which does not check
 * for required fields.
 */
export function peerViolations({ networkPolicy }: PartialConfig): readonly Violation[] {
  const { ingressFrom, egressTo, scrapers, dns } = networkPolicy ?? {};
  return Object.entries({ ingressFrom, egressTo, scrapers, 'dns.peers': dns?.peers }).flatMap(([list, peers = []]) =>
    peersViolations(peers, `networkPolicy.${list}`),
  );
}

/** Checks one list of peers. */
export function peersViolations(peers: readonly PeerOnPorts[], path: string): readonly Violation[] {
  return peers.flatMap((peer, i) => checkPeer(peer, `${path}[${i}]`));
}

function checkPeer(peer: PeerOnPorts, path: string): readonly Violation[] {
  const { namespaceSelector = {}, podSelector = {}, ipBlock, ports } = peer;
  return [
    ...checkShape(peer, path),
    ...checkSelector(namespaceSelector, `${path}.namespaceSelector`),
    ...checkSelector(podSelector, `${path}.podSelector`),
    ...(ipBlock ? checkBlock(ipBlock, `${path}.ipBlock`) : []),
    ...(ports ?? []).flatMap((port, i) => checkPort(port, `${path}.ports[${i}]`)),
    ...(ports?.length === 0 ? [violation(`${path}.ports`, 'is empty; remove it for all ports')] : []),
  ];
}

/** Checks that the peer says explicitly whom it allows, so that a forgotten field never opens access. */
function checkShape({ namespaceSelector, podSelector, ipBlock }: PeerOnPorts, path: string): readonly Violation[] {
  const hasSelector = namespaceSelector !== undefined || podSelector !== undefined;
  if (!hasSelector && ipBlock === undefined) {
    return [violation(path, 'selects nothing; write podSelector, namespaceSelector or ipBlock')];
  }
  if (hasSelector && ipBlock !== undefined) {
    return [violation(path, 'has both selectors and ipBlock; make two entries of it')];
  }
  const isEverybody = namespaceSelector !== undefined && podSelector === undefined && isEmpty(namespaceSelector);
  const remedy = 'is every pod of every namespace; if that is meant, write podSelector: {} beside it';
  return isEverybody ? [violation(`${path}.namespaceSelector`, remedy)] : [];
}

/** An empty selector selects everything. */
function isEmpty({ matchLabels = {}, matchExpressions = [] }: Selector): boolean {
  return Object.keys(matchLabels).length + matchExpressions.length === 0;
}

function checkSelector({ matchLabels = {}, matchExpressions = [] }: Selector, path: string): readonly Violation[] {
  return [
    ...Object.keys(matchLabels)
      .filter((key) => !new RegExp(labelKeyPattern).test(key))
      .map((key) => violation(`${path}.matchLabels`, `${shown(key)} cannot be a label’s key`)),
    ...matchExpressions.flatMap((each, i) => checkExpression(each, `${path}.matchExpressions[${i}]`)),
  ];
}

function checkExpression({ key, operator, values = [] }: LabelCondition, path: string): readonly Violation[] {
  const missing = Object.entries({ key, operator }).filter(([, value]) => value === undefined);
  if (missing.length > 0) return missing.map(([name]) => violation(path, `has no ${name}`));
  const hasValues = values.length > 0;
  const takesValues = operator === 'In' || operator === 'NotIn';
  if (takesValues === hasValues) return [];
  return [violation(path, `${operator} takes ${takesValues ? 'at least one entry in values' : 'no values'}`)];
}

function checkBlock({ cidr, except: exceptions = [] }: AddressRange, path: string): readonly Violation[] {
  if (typeof cidr !== 'string') return [violation(path, 'has no cidr')];
  const outer = parseCidr(cidr);
  return [
    ...checkRange(cidr, `${path}.cidr`),
    ...exceptions.flatMap((exception, i) => checkException(exception, outer, `${path}.except[${i}]`)),
  ];
}

function checkException(text: string, outer: Cidr | undefined, path: string): readonly Violation[] {
  const inner = parseCidr(text);
  if (inner === undefined || outer === undefined || isStrictlyWithin(inner, outer)) return checkRange(text, path);
  return [violation(path, `${shown(text)} is not within cidr`)];
}

function checkRange(text: string, path: string): readonly Violation[] {
  const cidr = parseCidr(text);
  if (cidr === undefined) return [violation(path, `${shown(text)} is not a range of addresses such as 10.0.0.0/8`)];
  if (isCanonical(cidr)) return [];
  const whole = `/${cidr.bits} for the one address, or the first address of the range`;
  return [violation(path, `${shown(text)} has bits beyond its prefix; write ${whole}`)];
}

function checkPort({ port, endPort }: PeerPort, path: string): readonly Violation[] {
  if (port !== undefined && !isPort(port)) {
    return [violation(`${path}.port`, `${shown(port)} is not a port; write a number from 1 to 65535, or its name`)];
  }
  if (endPort === undefined) return [];
  if (typeof port !== 'number') return [violation(`${path}.endPort`, 'needs a port that is a number')];
  return endPort < port ? [violation(`${path}.endPort`, `${shown(endPort)} is below port ${port}`)] : [];
}

function isPort(port: unknown): boolean {
  if (typeof port === 'number') return Number.isInteger(port) && port >= 1 && port <= 65535;
  return typeof port === 'string' && /^(?=.{1,15}$)(?=.*[a-z])[a-z0-9]+(-[a-z0-9]+)*$/.test(port);
}

function violation(path: string, message: string): Violation {
  return { path, message };
}
