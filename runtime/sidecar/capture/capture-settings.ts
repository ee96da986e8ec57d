/**
 * Reads and validates the environment variables of the `proxy-init` container: the proxy's ports and user, and the
 * ports that are excluded from capture.
 */

import { CodedError } from '../../process/errors.ts';
import type { Environment } from '../environment.ts';
import { type Backend, backends } from './backend.ts';

export interface CaptureSettings {
  /** The port of Envoy to which outbound TCP is redirected. */
  readonly outboundPort: number;
  /** The port of Envoy to which inbound TCP is redirected. */
  readonly inboundPort: number;
  /** The port on which the sidecar responds to the kubelet's probes. It is never captured. */
  readonly healthPort: number;
  /** The user that the proxy runs as. Connections of this user are never captured. */
  readonly proxyUid: number;
  /** Destination ports that the pod reaches without the proxy. */
  readonly outboundExclude: readonly number[];
  /** The pod's ports that callers reach without the proxy, TCP and UDP alike. */
  readonly inboundExclude: readonly number[];
  /** The only backend to use. If it is undefined, the backend is detected. */
  readonly backend: Backend | undefined;
}

/**
 * Throws `CAPTURE_SETTINGS_INVALID` with every problem that it finds. The four ports and `PROXY_UID` are required. The
 * excluded ports and `IPTABLES_BACKEND` are optional.
 */
export function captureSettings(env: Environment): CaptureSettings {
  const problems: string[] = [];
  const settings: CaptureSettings = {
    outboundPort: numberIn(env, 'PROXY_PORT', highestPort, problems),
    inboundPort: numberIn(env, 'INBOUND_PROXY_PORT', highestPort, problems),
    healthPort: numberIn(env, 'HEALTH_PORT', highestPort, problems),
    proxyUid: numberIn(env, 'PROXY_UID', highestUid, problems),
    outboundExclude: portsIn(env, 'OUTBOUND_PORTS_EXCLUDE', problems),
    inboundExclude: portsIn(env, 'INBOUND_PORTS_EXCLUDE', problems),
    backend: backendIn(env, problems),
  };
  const adminPort = numberIn(env, 'ADMIN_PORT', highestPort, problems);
  if (problems.length === 0) problems.push(...portConflicts(settings, adminPort));
  if (problems.length > 0) throw new CodedError('CAPTURE_SETTINGS_INVALID', problems.join('; '));
  return Object.freeze(settings);
}

const highestPort = 65_535;
/** The last value, 2³² − 1, means "no user". */
const highestUid = 4_294_967_294;

/**
 * Parses a number from 1 to `highest`. Zero is also rejected as a user id, because all of root's traffic would then
 * bypass capture.
 */
function numberIn(env: Environment, name: string, highest: number, problems: string[]): number {
  const text = env[name] ?? '';
  const value = /^\d{1,10}$/.test(text) ? Number(text) : 0;
  if (value >= 1 && value <= highest) return value;
  problems.push(
    text === '' ? `${name} is not set` : `${name}: ${JSON.stringify(text)} is not a number from 1 to ${highest}`,
  );
  return 0;
}

function portsIn(env: Environment, name: string, problems: string[]): readonly number[] {
  const words = (env[name] ?? '').split(',').map((word) => word.trim());
  const ports = words
    .filter((word) => word !== '')
    .map((word) => numberIn({ [name]: word }, name, highestPort, problems));
  return [...new Set(ports)].sort((a, b) => a - b);
}

function backendIn(env: Environment, problems: string[]): Backend | undefined {
  const text = env['IPTABLES_BACKEND'] ?? '';
  const named = backends.find((backend) => backend === text);
  if (named === undefined && text !== '') {
    problems.push(`IPTABLES_BACKEND: ${JSON.stringify(text)} must be one of ${backends.join(', ')}`);
  }
  return named;
}

/**
 * Finds ports that are used for two purposes, which would misroute traffic. Also finds ports of the sidecar that are
 * excluded from capture, which would expose them to the network.
 */
function portConflicts({ outboundPort, inboundPort, healthPort, inboundExclude }: CaptureSettings, adminPort: number) {
  const own = { PROXY_PORT: outboundPort, INBOUND_PROXY_PORT: inboundPort, ADMIN_PORT: adminPort };
  const roles = Object.entries({ ...own, HEALTH_PORT: healthPort });
  const twice = roles.filter(([, port], index) => roles.findIndex(([, other]) => other === port) < index);
  const opened = Object.entries(own).filter(([, port]) => inboundExclude.includes(port));
  return [
    ...twice.map(([name, port]) => `${name}: port ${port} is already used for another purpose`),
    ...opened.map(
      ([name, port]) => `INBOUND_PORTS_EXCLUDE: ${port} is a port of the sidecar (${name}); remove it from the list`,
    ),
  ];
}
