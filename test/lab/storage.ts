// Gives a lab with a node a default StorageClass, whose volumes are folders of the node.
import { join } from 'node:path';
import { LabError } from './lab-error.ts';
import { labDir } from './locations.ts';
import { runInside } from './node/namespaces.ts';
import { nodeName } from './node/node-layout.ts';
import { applyTo, nodeLab } from './outside-service.ts';

const className = 'lab';
/** The number of volumes is fixed. There is no provisioner, and a volume is not reused after its claim is deleted. */
const volumeCount = 8;
/** Inside the lab's namespaces, so it ends with the lab. */
const volumesDir = '/var/lib/lab-volumes';

/**
 * Like the classes of kind and of the clouds, it binds a claim only once a pod needs it. The folders belong to root, so a
 * pod needs `fsGroup` to write, as it does on a disk. Can be repeated.
 */
export async function provideStorage(lab: string): Promise<void> {
  const { init } = nodeLab(lab, 'storage');
  if (init === undefined) throw new LabError(`The lab "${lab}" has no node.`);
  const names = Array.from({ length: volumeCount }, (_, index) => `lab-${index}`);
  await runInside({ init }, 'mkdir', '-p', ...names.map((name) => join(volumesDir, name)));
  await applyTo(lab, labDir(lab), [storageClass, ...names.map(volume)]);
}

const storageClass = {
  apiVersion: 'storage.k8s.io/v1',
  kind: 'StorageClass',
  metadata: { name: className, annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' } },
  provisioner: 'kubernetes.io/no-provisioner',
  volumeBindingMode: 'WaitForFirstConsumer',
};

function volume(name: string): object {
  const onNode = { matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: [nodeName] }] };
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name },
    spec: {
      storageClassName: className,
      capacity: { storage: '10Gi' },
      accessModes: ['ReadWriteOnce'],
      local: { path: join(volumesDir, name) },
      nodeAffinity: { required: { nodeSelectorTerms: [onNode] } },
    },
  };
}
