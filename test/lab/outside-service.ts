// Lets the pods of a lab reach a server beside the cluster by the name of a Service.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ensureBinaries, pathOf } from './build.ts';
import { noSuchLab } from './chosen-lab.ts';
import { LabError } from './lab-error.ts';
import { labKubeconfigPath } from './locations.ts';
import { runCommand } from './run-command.ts';
import { existingLabs, isUp, type NodeLab, readState } from './state.ts';

export interface Outside {
  readonly address: string;
  readonly port: number;
}

/** Throws unless the lab has a node, whose pods could use `server`. */
export function nodeLab(name: string, server: string): NodeLab {
  const state = readState(name);
  if (state === undefined) throw new LabError(noSuchLab(name, existingLabs(), 'up'));
  if (state.kind === 'node' && isUp(state)) return state;
  throw new LabError(`The lab "${name}" is not up with a node, and ${server} is there for what runs on one.`);
}

/** Applies the objects to the lab, and keeps them as a file in `dir`. */
export async function applyTo(lab: string, dir: string, objects: readonly object[]): Promise<void> {
  const kubectl = pathOf(await ensureBinaries(['kubectl'], () => {}), 'kubectl');
  const file = join(dir, 'objects.json');
  writeFileSync(file, JSON.stringify({ apiVersion: 'v1', kind: 'List', items: objects }));
  const how = ['apply', '--server-side', '--force-conflicts', '--validate=false', '--field-manager=lab', '-f', file];
  await runCommand(kubectl, [`--kubeconfig=${labKubeconfigPath(lab)}`, ...how]);
}

/** A Service in a namespace of its own that leads out of the cluster, to one address. */
export function serviceOutside(service: { namespace: string; name: string; port: number }, { address, port }: Outside) {
  const { namespace, name } = service;
  return [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } },
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { namespace, name },
      spec: { ports: [{ name: 'http', port: service.port, targetPort: port, protocol: 'TCP' }] },
    },
    {
      apiVersion: 'discovery.k8s.io/v1',
      kind: 'EndpointSlice',
      metadata: { namespace, name: `${name}-1`, labels: { 'kubernetes.io/service-name': name } },
      addressType: 'IPv4',
      endpoints: [{ addresses: [address], conditions: { ready: true } }],
      ports: [{ name: 'http', port, protocol: 'TCP' }],
    },
  ];
}
