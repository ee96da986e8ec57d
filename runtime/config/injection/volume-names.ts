/** The names of the injected volumes, and the check that a pod does not declare or mount one of them itself. */

import type { PodSpec } from '../../api/kubernetes.ts';
import { containers } from '../../api/names.ts';
import { operatorAccess } from '../../api/sidecar-stream.ts';
import type { PlatformConfig } from '../schema/platform.ts';
import type { Components } from './components.ts';

/**
 * The names have a prefix to avoid collisions with a pod's own volumes. The volume of the credentials Secret is named
 * after the Secret instead.
 */
export const volumeNames = {
  run: 'rossoctl-run',
  work: 'rossoctl-work',
  spiffeSocket: 'rossoctl-spiffe-socket',
  svid: 'rossoctl-svid',
  credentials: 'rossoctl-credentials',
  idpToken: 'rossoctl-idp-token',
  adminCredentials: 'rossoctl-admin-credentials',
  operator: operatorAccess.volume,
} as const;

/**
 * Returns the volumes that a pod with these components gets. A test checks that the container builders add exactly
 * these.
 */
export function volumeNamesOf(
  { containers: chosen, spiffe, credentials }: Components,
  { identity, clientRegistration }: PlatformConfig,
  credentialsSecret: string,
): readonly string[] {
  const has = (name: keyof Components['containers']) => chosen[name].inject;
  const hasProxy = has(containers.envoyProxy);
  const registers = has(containers.clientRegistration);
  const read = clientRegistration.mode === 'sidecar' ? volumeNames.credentials : credentialsSecret;
  const rows: readonly (readonly [name: string, isAdded: boolean])[] = [
    [volumeNames.run, has(containers.proxyInit)],
    [volumeNames.work, hasProxy],
    [volumeNames.operator, hasProxy],
    [volumeNames.spiffeSocket, has(containers.spiffeHelper) || (spiffe.inject && (hasProxy || registers))],
    [volumeNames.svid, has(containers.spiffeHelper)],
    [identity.clientAuth === 'service-account' ? volumeNames.idpToken : read, hasProxy && credentials.inject],
    [volumeNames.credentials, registers],
    [volumeNames.adminCredentials, registers && identity.adminCredentialsSecret !== ''],
  ];
  return [...new Set(rows.filter(([, isAdded]) => isAdded).map(([name]) => name))];
}

/**
 * Denies a pod that declares or mounts one of our volumes, because it could then read the client secret or impersonate
 * Envoy. Only the SPIFFE certificates may be shared, through an emptyDir named `rossoctl-svid`. A template cannot mount
 * a volume that it does not declare, so the check of mounts matters only for bare pods.
 */
export function volumeTaken(
  spec: PodSpec,
  names: readonly string[],
): { readonly reason: 'VolumeNameTaken'; readonly note: string } | undefined {
  const note = declaredNote(spec, names) ?? mountedNote(spec, names);
  return note === undefined ? undefined : { reason: 'VolumeNameTaken', note };
}

function declaredNote({ volumes = [] }: PodSpec, names: readonly string[]): string | undefined {
  const taken = volumes.find(({ name, emptyDir }) => names.includes(name) && !(name === volumeNames.svid && emptyDir));
  return (
    taken && `the pod has a volume of its own named ${taken.name}, which is the name of an injected one; rename it`
  );
}

function mountedNote(spec: PodSpec, names: readonly string[]): string | undefined {
  for (const list of ['initContainers', 'containers'] as const) {
    for (const [at, { name, volumeMounts }] of (spec[list] ?? []).entries()) {
      const mount =
        volumeMounts?.findIndex((each) => each.name !== volumeNames.svid && names.includes(each.name)) ?? -1;
      if (mount < 0) continue;
      return `container ${name} mounts ${volumeMounts?.[mount]?.name} (spec.${list}[${at}].volumeMounts[${mount}]), an injected volume that only injected containers may see; take the mount out, or give the container a volume of its own`;
    }
  }
  return undefined;
}
