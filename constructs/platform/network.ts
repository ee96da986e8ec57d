/** Defaults and validation for the ports of the operator's pods and for the prop `hostNetwork`. */

import { Type } from 'typebox';
import { streamPort } from '../../runtime/api/sidecar-stream.ts';
import type { Violation } from '../../runtime/config/violation.ts';
import type { AgentPlatformProps } from '../agent-platform-props.ts';

/** The operator is not root, so it cannot listen on lower ports. */
const Port = Type.Optional(Type.Integer({ minimum: 1024, maximum: 65535 }));

export const networkSchemas = {
  webhookPort: Port,
  metricsPort: Port,
  healthPort: Port,
  streamPort: Port,
  hostNetwork: Type.Optional(Type.Boolean()),
} as const;

type NetworkProps = Pick<AgentPlatformProps, keyof typeof networkSchemas | 'networkPolicies' | 'verification'>;

/** Container ports by name. The prop of each is its name followed by `Port`. */
export type Ports = Readonly<Record<'webhook' | 'metrics' | 'health' | 'stream', number>>;

/**
 * Returns the ports with the operator's defaults filled in. If another port is set to the stream's default, the stream
 * moves to the next free port, so that existing installs which use that number stay valid.
 */
export function portsOf(props: NetworkProps): Ports {
  const { webhookPort: webhook = 9443, metricsPort: metrics = 8080, healthPort: health = 8081 } = props;
  let free = streamPort;
  while ([webhook, metrics, health].includes(free)) free += 1;
  return { webhook, metrics, health, stream: props.streamPort ?? free };
}

/** The ports of the kubelet and of kube-proxy. */
const nodePorts = [10248, 10249, 10250, 10256];

/**
 * Reports port conflicts and settings that do not work on the host network. The props must already match the schema.
 */
export function networkViolations(props: NetworkProps): readonly Violation[] {
  const ports = Object.entries(portsOf(props));
  const given = ports.filter(([name]) => `${name}Port` in props);
  const taken = given.flatMap(([name, port]) => {
    const other = ports.find(([otherName, otherPort]) => otherName !== name && otherPort === port)?.[0];
    const isTakenOnNode = props.hostNetwork === true && nodePorts.includes(port);
    const by = isTakenOnNode ? 'Kubernetes on every node, whose ports hostNetwork shares' : other && `${other}Port`;
    return by === undefined ? [] : [{ path: `${name}Port`, message: `${port} is taken by ${by}; choose another` }];
  });
  return [...taken, ...policyViolations(props)];
}

/** A pod on the host's network has its node's address, and no pod selector of a NetworkPolicy matches it. */
function policyViolations({ hostNetwork, networkPolicies, verification }: NetworkProps): readonly Violation[] {
  const isEnforced = networkPolicies?.enforce === true && verification?.audit !== true;
  if (hostNetwork !== true || !isEnforced || networkPolicies.nodesAdmitted === true) return [];
  const message =
    "with networkPolicies.enforce, agents on other nodes would refuse the operator's card fetches and stay isolated; let nodes reach the agents with a policy of Calico or Cilium, then set networkPolicies.nodesAdmitted: true (docs/reference/network-policies.md)";
  return [{ path: 'hostNetwork', message }];
}
