/**
 * Finds the port on which a Service offers the agent's card, and ranks it so that the best of several Services can be
 * chosen.
 */

import type { Service } from '../../../api/kubernetes.ts';
import { annotations } from '../../../api/names.ts';
import { cardPort, isTcp, type Port, portText, type ServedPort } from '../../../workload/ports.ts';

/** Ranks the ways in which a port can be chosen. Lower is better. */
const ranks = { annotated: 0, named: 1, likely: 2, pods: 3 } as const;

export type ServicePortOffer =
  | { readonly kind: 'port'; readonly rank: number; readonly port: ServedPort }
  /**
   * A headless Service without ports. `number` comes from the annotation. If it is absent, the container ports are
   * used.
   */
  | { readonly kind: 'pods'; readonly rank: number; readonly number?: number }
  /** The annotation names a port that the Service does not have. */
  | { readonly kind: 'invalid'; readonly rank: number; readonly message: string };

export function isHeadless({ spec }: Service): boolean {
  return spec?.clusterIP === 'None';
}

/**
 * Returns undefined for an ExternalName Service, a Service without a cluster IP, and a Service without a suitable port.
 */
export function offerOf(service: Service): ServicePortOffer | undefined {
  const { spec, metadata } = service;
  if (spec?.type === 'ExternalName' || !spec?.clusterIP) return undefined;
  const ports = (spec.ports ?? []).map(({ port, ...rest }) => ({ ...rest, number: port }));
  const wanted = metadata.annotations?.[annotations.port];
  if (wanted !== undefined) return annotated(service, wanted.trim(), ports);
  if (ports.length === 0) return isHeadless(service) ? { kind: 'pods', rank: ranks.pods } : undefined;
  const port = cardPort(ports);
  return port && { kind: 'port', port, rank: port.name === 'a2a' ? ranks.named : ranks.likely };
}

function annotated(service: Service, wanted: string, ports: readonly ServedPort[]): ServicePortOffer {
  const rank = ranks.annotated;
  const port = ports.find((one) => isTcp(one) && (one.name === wanted || String(one.number) === wanted));
  if (port !== undefined) return { kind: 'port', port, rank };
  const number = portNumber(wanted);
  if (ports.length === 0 && isHeadless(service) && number !== undefined) return { kind: 'pods', rank, number };
  return { kind: 'invalid', rank, message: notAPort(service, wanted, ports) };
}

function portNumber(text: string): number | undefined {
  if (!/^[0-9]{1,5}$/.test(text)) return undefined;
  const number = Number(text);
  return number >= 1 && number <= 65_535 ? number : undefined;
}

function notAPort({ metadata }: Service, wanted: string, ports: readonly Port[]): string {
  const known = ports.filter(isTcp).map(portText).slice(0, 8).join(', ');
  const choice = known === '' ? 'It has no TCP ports; give a number from 1 to 65535' : `Its TCP ports are ${known}`;
  return `Service ${metadata.name}: annotation ${annotations.port} says ${JSON.stringify(wanted.slice(0, 64))}, which is not one of its ports. ${choice}`;
}
