/**
 * Computes the `ServiceReady` condition, which says whether a Service targets a port that the application listens on. A
 * pod can be ready although its Service targets the wrong port.
 */

import { type DesiredCondition, runtimeCondition } from '../../../api/conditions.ts';
import type { Service } from '../../../api/kubernetes.ts';
import type { ServiceTarget } from '../../../workload/services.ts';
import type { Workload } from '../../../workload/workload.ts';
import type { PodFacts } from '../observed.ts';
import { listenEverywhere, listensOn } from '../sidecar-health/messages.ts';

export interface ServiceInput {
  readonly workload: Workload;
  readonly pods: readonly PodFacts[];
  /** The Service that has the workload's name. */
  readonly sameNameService: Service | undefined;
  readonly previous: DesiredCondition | undefined;
}

const condition = runtimeCondition('ServiceReady');

/**
 * Returns undefined until the sidecar of a ready pod has reported its ports. The previous condition is kept while a new
 * leader polls the pods again.
 */
export function serviceReady(input: ServiceInput): DesiredCondition | undefined {
  const { pods, previous } = input;
  const reported = pods.flatMap(({ name, targets, sidecar }) =>
    targets !== undefined && sidecar?.kind === 'reported' && sidecar.unpolled === undefined
      ? [{ ...sidecar, name, targets }]
      : [],
  );
  if (reported.length === 0) return pods.some(awaitsPoll) ? previous : undefined;
  if (pods.every(({ targets = [] }) => targets.length === 0)) return unselected(input);
  const known = reported.flatMap(({ listening, ...pod }) => (listening === undefined ? [] : [{ ...pod, listening }]));
  if (known.length === 0) {
    return condition('Unknown', 'PortsUnknown', "The Service's port is not checked: the sidecar reports no ports.");
  }
  const served = known
    .filter(({ targets }) => targets.length > 0)
    .map((pod) => {
      const open = pod.targets.filter(({ port }) => pod.listening.includes(Number(port))).map(({ service }) => service);
      const closed = pod.targets.filter(({ service }) => !open.includes(service));
      const isDown = open.length === 0 || closed.some(({ service }) => service === input.workload.name);
      return { ...pod, closed, isDown };
    });
  const failing = served.filter(({ closed, predatesReady }) => closed.length > 0 && predatesReady !== true);
  const first = failing.find(({ isDown }) => isDown) ?? failing[0];
  if (first !== undefined) {
    const message = `Pod ${first.name}: calls fail, since ${whyClosed(first)}`;
    return condition('False', first.isDown ? 'PortClosed' : 'OtherPortClosed', message);
  }
  if (served.every(({ closed }) => closed.length > 0))
    return condition('Unknown', 'SidecarsSilent', 'No ready pod has reported its ports yet.');
  return condition('True', 'PortOpen', 'A Service leads to a port on which the application listens.');
}

/** Whether a new leader has yet to poll this pod. Only a poll reports ports; the stream does not. */
function awaitsPoll({ sidecar }: ServiceInput['pods'][number]): boolean {
  return sidecar === undefined || (sidecar.kind === 'reported' && sidecar.unpolled === 'old');
}

interface Ports {
  readonly closed: readonly ServiceTarget[];
  readonly listening: readonly number[];
  readonly loopback?: readonly number[] | undefined;
}

/** Returns the cause and the next step. Older sidecars do not report loopback ports. */
function whyClosed({ closed, listening, loopback }: Ports): string {
  const local = closed.find(({ port }) => loopback?.includes(Number(port)) === true);
  if (local !== undefined) {
    return `the application listens on port ${local.port} of loopback alone, which Service ${local.service} cannot reach. Make it listen on 0.0.0.0:${local.port} instead of 127.0.0.1 or localhost.`;
  }
  const leads = closed.slice(0, 3).map(({ service, port }) => `Service ${service} leads to port ${port}`);
  const step = listening.length === 0 ? listenEverywhere : "Set the Service's targetPort to the application's port.";
  return `${leads.join(', ')} and ${listensOn(listening)}. ${step} An application that is still starting needs a readinessProbe.`;
}

function unselected({ workload: { ref, templateLabels }, sameNameService }: ServiceInput): DesiredCondition {
  const missing = Object.entries(sameNameService?.spec?.selector ?? {}).find(
    ([key, value]) => templateLabels[key] !== value,
  );
  if (missing === undefined) {
    return condition(
      'False',
      'NoService',
      `No Service leads to a port of ${ref.kind} ${ref.name}; create one if others call it.`,
    );
  }
  const message = `Service ${ref.name} selects no pod of ${ref.kind} ${ref.name}: they lack the label ${missing.join('=')}. Correct its selector.`;
  return condition('False', 'SelectorMismatch', message);
}
