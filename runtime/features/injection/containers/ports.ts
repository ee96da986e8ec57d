/** Chooses the proxy's ports so that none is one the application uses. */

import type { Container, PodSpec } from '../../../api/kubernetes.ts';
import { allContainers } from '../../../config/injection/components.ts';
import type { PlatformConfig } from '../../../config/schema/platform.ts';
import { probesOf } from './probes.ts';

export const portRoles = ['outbound', 'inbound', 'admin', 'health'] as const;
export type PortRole = (typeof portRoles)[number];
export type Ports = Readonly<Record<PortRole, number>>;

/** A port that the proxy wanted and the container that uses it. */
export interface PortInUse {
  readonly role: PortRole;
  readonly port: number;
  readonly container: string;
}

const highestPort = 65535;

export function configuredPorts({ outboundPort, inboundPort, adminPort, healthPort }: PlatformConfig['proxy']): Ports {
  return { outbound: outboundPort, inbound: inboundPort, admin: adminPort, health: healthPort };
}

/**
 * Maps each port in use to its container, init containers included. Counts declared ports, host ports, a literal `PORT` variable
 * and numeric probe ports.
 */
export function usedPorts(spec: PodSpec): ReadonlyMap<number, string> {
  const used = new Map<number, string>();
  for (const container of allContainers(spec)) {
    for (const port of [...declaredPorts(container), ...probedPorts(container)]) {
      if (!used.has(port)) used.set(port, container.name);
    }
  }
  return used;
}

/** Configured proxy ports that a container probes but none declares. The probe may be meant for the proxy, which moves to another port. */
export function probesOfProxy(wanted: Ports, spec: PodSpec): readonly PortInUse[] {
  const own = allContainers(spec);
  const listening = new Set(own.flatMap(declaredPorts));
  return own.flatMap((container) =>
    portRoles
      .filter((role) => probedPorts(container).includes(wanted[role]) && !listening.has(wanted[role]))
      .map((role) => ({ role, port: wanted[role], container: container.name })),
  );
}

/** The ports that the container declares in `ports` or `PORT`. */
function declaredPorts({ ports, env }: Container): readonly number[] {
  const declared = (ports ?? []).flatMap(({ containerPort, hostPort }) => [containerPort, hostPort ?? 0]);
  const named = (env ?? []).filter(({ name }) => name === 'PORT').map(({ value }) => portIn(expanded(value, env)));
  return [...declared, ...named].filter(isPort);
}

/** A port given by name is among the declared ones. */
function probedPorts(container: Container): readonly number[] {
  const ports = probesOf(container).map(
    ({ httpGet, tcpSocket, grpc }) => httpGet?.port ?? tcpSocket?.port ?? grpc?.port,
  );
  return ports.map(Number).filter(isPort);
}

function isPort(port: number): boolean {
  return port > 0 && port <= highestPort;
}

/** `$(NAME)` of a variable with a literal value, as the kubelet expands it; one level is enough for a port. */
function expanded(value: string | undefined, env: Container['env']): string | undefined {
  return value?.replaceAll(/\$\(([A-Za-z_][A-Za-z0-9_.-]*)\)/g, (reference: string, name: string) => {
    return env?.findLast((variable) => variable.name === name)?.value ?? reference;
  });
}

/** The port of `8080`, `:8080` or `0.0.0.0:8080`; 0 for anything else. */
function portIn(value: string | undefined): number {
  const digits = /^(?:[^\s]*:)?(\d{1,5})$/.exec(value?.trim() ?? '')?.[1];
  return digits === undefined ? 0 : Number(digits);
}

/**
 * Distinct free ports: the configured one where it is free, else the next free one above it. A role whose configured port is free keeps it,
 * also when another role moves past it.
 */
export function chosenPorts(wanted: Ports, used: ReadonlyMap<number, string>): Ports | PortInUse {
  const chosen = { ...wanted };
  const taken = new Map(used);
  const displaced: PortRole[] = [];
  for (const role of portRoles) {
    if (taken.has(wanted[role])) displaced.push(role);
    else taken.set(wanted[role], role);
  }
  for (const role of displaced) {
    while (taken.has(chosen[role])) chosen[role] += 1;
    if (chosen[role] > highestPort) return { role, port: wanted[role], container: taken.get(wanted[role]) ?? '' };
    taken.set(chosen[role], role);
  }
  return chosen;
}
