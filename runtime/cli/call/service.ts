/** Chooses the Service and the port at which `rossoctl call` calls an agent. */

import type { Pod, Service } from '../../api/kubernetes.ts';
import { isHeadless, offerOf } from '../../features/agent-card/endpoint/service-port.ts';
import { selects } from '../../workload/selector.ts';
import { CliError } from '../cli-error.ts';
import type { CallOptions } from './options.ts';
import type { CallObstacle } from './readiness.ts';

export interface Address {
  readonly host: string;
  readonly port: number;
}

type Choice = Pick<CallOptions, 'name' | 'service' | 'port'>;

/**
 * Considers only Services that select the agent's pods, so that the token cannot go to another workload. Throws
 * `CliError` if `--service` or `--port` does not fit.
 */
export function addressOf(services: readonly Service[], pods: readonly Pod[], choice: Choice): Address | CallObstacle {
  const own = services.filter(
    ({ spec: { selector = {} } = {} }) =>
      Object.keys(selector).length > 0 &&
      pods.some(({ metadata }) => selects({ matchLabels: selector }, metadata.labels ?? {})),
  );
  const named = (name: string | undefined) => own.find(({ metadata }) => metadata.name === name);
  const usual = named(choice.name) ?? own.find((each) => !isHeadless(each)) ?? own[0];
  if (usual === undefined) return { kind: 'suspect', message: 'No Service selects its pods; create one.' };
  const service = choice.service === undefined ? usual : named(choice.service);
  if (service === undefined)
    throw new CliError(
      `--service: the Services of ${choice.name} are ${own.map(({ metadata }) => metadata.name).join(', ')}`,
    );
  return {
    host: `${service.metadata.name}.${service.metadata.namespace}.svc`,
    port: portOf(service, pods, choice.port),
  };
}

function portOf(service: Service, pods: readonly Pod[], wanted: string | undefined): number {
  const ports = service.spec?.ports ?? [];
  const offer = offerOf(service);
  const usual = offer?.kind === 'port' ? String(offer.port.number) : undefined;
  const found = ports.find(({ name, port }) => [name, String(port)].includes(wanted ?? usual ?? ''));
  if (found === undefined) {
    const known = ports.map(({ port }) => port).join(', ') || 'none';
    throw new CliError(`choose a port of Service ${service.metadata.name} with --port; its ports are: ${known}`);
  }
  if (!isHeadless(service)) return found.port;
  // The name of a headless Service resolves to the pods, so the pod's own port is needed.
  const { targetPort = found.port } = found;
  if (typeof targetPort === 'number') return targetPort;
  const declared = pods
    .flatMap(({ spec }) => [...spec.containers, ...(spec.initContainers ?? [])])
    .flatMap((each) => each.ports ?? []);
  return declared.find(({ name }) => name === targetPort)?.containerPort ?? found.port;
}
