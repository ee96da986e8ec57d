/** Chooses the proxy's ports so that they do not collide with the application's. */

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

/**
 * Returns the configured proxy ports that a container probes but no container declares. Such a probe may be meant for
 * the proxy, but it makes the proxy move to another port.
 */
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

/** Returns the numeric ports of the container's probes. Named ports are already covered by `declaredPorts`. */
function probedPorts(container: Container): readonly number[] {
  const ports = probesOf(container).map(
    ({ httpGet, tcpSocket, grpc }) => httpGet?.port ?? tcpSocket?.port ?? grpc?.port,
  );
  return ports.map(Number).filter(isPort);
}

function isPort(port: number): boolean {
  return port > 0 && port <= highestPort;
}

/**
 * Expands `$(NAME)` references to literal variables, as the kubelet does. One level of expansion is enough for a port.
 */
function expanded(value: string | undefined, env: Container['env']): string | undefined {
  return value?.replaceAll(/\$\(([A-Za-z_][A-Za-z0-9_.-]*)\)/g, (reference: string, name: string) => {
    return env?.findLast((variable) => variable.name === name)?.value ?? reference;
  });
}

/** Parses the port from `8080`, `:8080` or `0.0.0.0:8080`. Returns 0 for anything else. */
function portIn(value: string | undefined): number {
  const digits = /^(?:[^\s]*:)?(\d{1,5})$/.exec(value?.trim() ?? '')?.[1];
  return digits === undefined ? 0 : Number(digits);
}

/**
 * Chooses a distinct free port for each role. Roles whose configured port is free keep it, and each remaining role gets
 * the next free port above its configured one. Returns a `PortInUse` if there is no such port.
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
