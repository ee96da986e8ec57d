/** Checks whether the cluster can provide a volume for the embedded database of the bundled Keycloak. */

import { bundledKeycloak } from '../../api/bundled-keycloak.ts';
import type { Fields, models } from '../../encoding/wire.ts';
import type { Kind, KubeObject, LiveReader } from '../../engine/types.ts';
import { ifForbidden } from '../cluster/connection.ts';

/** A PersistentVolume or its claim. */
type Volume = KubeObject & Fields<models.V1PersistentVolumeClaim, 'spec' | 'status'>;

const claims: Kind<Volume> = {
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  plural: 'persistentvolumeclaims',
  namespaced: true,
};
const volumes: Kind<Volume> = {
  apiVersion: 'v1',
  kind: 'PersistentVolume',
  plural: 'persistentvolumes',
  namespaced: false,
};
const classes: Kind = {
  apiVersion: 'storage.k8s.io/v1',
  kind: 'StorageClass',
  plural: 'storageclasses',
  namespaced: false,
};

const defaultClassAnnotations = [
  'storageclass.kubernetes.io/is-default-class',
  'storageclass.beta.kubernetes.io/is-default-class',
];

/** The PersistentVolumeClaim that an install will create in the operator's namespace. */
export interface WantedClaim {
  readonly namespace: string;
  /** The value of `keycloak.storage.className`. */
  readonly className: string | undefined;
}

/**
 * Checks before an install, and says what is wrong and what to set. Returns undefined if nothing is wrong or the user
 * may not list StorageClasses.
 */
export async function storageProblem(
  reader: LiveReader,
  { namespace, className }: WantedClaim,
): Promise<string | undefined> {
  const claim = await readClaim(reader, namespace);
  return claim?.spec?.volumeName ? undefined : classProblem(reader, className, claim !== undefined);
}

/** Like `storageProblem`, but checks the claim of an installed Keycloak, if it has one. */
export async function claimProblem(reader: LiveReader, namespace: string): Promise<string | undefined> {
  const claim = await readClaim(reader, namespace);
  return claim === undefined || claim.spec?.volumeName
    ? undefined
    : classProblem(reader, claim.spec?.storageClassName, true);
}

function readClaim(reader: LiveReader, namespace: string): Promise<Volume | undefined> {
  return reader.get(claims, { namespace, name: bundledKeycloak.name }).catch(ifForbidden(undefined));
}

async function classProblem(
  reader: LiveReader,
  className: string | undefined,
  hasClaim: boolean,
): Promise<string | undefined> {
  const [all, existing] = await Promise.all([
    reader.list(classes, {}).catch(ifForbidden(undefined)),
    reader.list(volumes, {}).catch(ifForbidden([])),
  ]);
  const isWantedClass = ({ metadata: { name, annotations = {} } }: KubeObject): boolean =>
    className === undefined ? defaultClassAnnotations.some((mark) => annotations[mark] === 'true') : name === className;
  // A volume that was provisioned manually needs no StorageClass object.
  const isFree = ({ spec, status }: Volume): boolean =>
    status?.phase === 'Available' && (spec?.storageClassName ?? '') === (className ?? '');
  if (all === undefined || all.some(isWantedClass) || existing.some(isFree)) return undefined;
  const lacks = className === undefined ? 'no default StorageClass' : `no StorageClass ${className}`;
  const names = all.map(({ metadata }) => metadata.name).join(', ');
  const choose =
    names === ''
      ? 'Install a storage provisioner with such a class'
      : `Set keycloak.storage.className to one of ${names}`;
  const first = hasClaim
    ? ` After you add a class, delete Keycloak's pod, or it may wait five more minutes. A claim cannot change its class, so delete the unbound PersistentVolumeClaim ${bundledKeycloak.name} before you set another class.`
    : '';
  return `Keycloak needs a volume for its database, and the cluster has ${lacks}. ${choose}, or give Keycloak a PostgreSQL database with keycloak.database.${first}`;
}
