/**
 * The volumes of the injected containers. Each is defined together with its mount, so that a pod never gets one without
 * the other.
 */

import path from 'node:path/posix';
import type { Volume, VolumeMount } from '../../../api/kubernetes.ts';
import { configMaps } from '../../../api/names.ts';
import { operatorAccess } from '../../../api/sidecar-stream.ts';
import { spiffeCsiDriver } from '../../../config/injection/components.ts';
import { issuerSetting } from '../../../config/injection/sidecar-variables.ts';
import { volumeNames } from '../../../config/injection/volume-names.ts';
import type { PlatformConfig } from '../../../config/schema/platform.ts';
import type { BuilderInput } from './builder-input.ts';

export const mountPaths = {
  /** Where iptables keeps its lock. */
  run: '/run',
  /** Sockets and generated configuration of the proxy. */
  work: '/run/rossoctl',
  svid: '/etc/rossoctl/svid',
  credentials: '/etc/rossoctl/credentials',
  idpToken: '/etc/rossoctl/idp-token',
  adminCredentials: '/etc/rossoctl/admin-credentials',
} as const;

export interface Mounted {
  readonly volume: Volume;
  readonly mount: VolumeMount;
}

/** Scratch space for proxy-init, whose root filesystem is read-only. */
export const runDirectory: Mounted = scratch(volumeNames.run, mountPaths.run, '1Mi');
/** Scratch space of envoy-proxy. */
export const workDirectory: Mounted = scratch(volumeNames.work, mountPaths.work, '16Mi');
/**
 * The directory to which spiffe-helper writes certificates. To read them, an application declares an emptyDir of the
 * same name and mounts it.
 */
export const svidDirectory: Mounted = scratch(volumeNames.svid, mountPaths.svid, '4Mi');

/** The Workload API socket. A missing host path is created, so that no pod waits for it. */
export function spiffeSocket({ socketPath, volume }: PlatformConfig['spiffe']): Mounted {
  const directory = path.dirname(socketPath.replace(/^unix:\/\//, ''));
  const name = volumeNames.spiffeSocket;
  return {
    volume:
      volume === 'csi'
        ? { name, csi: { driver: spiffeCsiDriver, readOnly: true } }
        : { name, hostPath: { path: directory, type: 'DirectoryOrCreate' } },
    mount: { name, mountPath: directory, readOnly: true },
  };
}

/**
 * The read-only mount of the OAuth client credentials. The Secret is mounted as a directory so that rotation works, and is
 * optional so that no pod waits for it. With `clientRegistration.mode: sidecar` it is that container's output instead.
 */
export function credentials({ effective, credentialsSecret }: BuilderInput): Mounted {
  if (effective.config.clientRegistration.mode === 'sidecar') {
    const { volume, mount } = writtenCredentials;
    return { volume, mount: { ...mount, readOnly: true } };
  }
  return {
    volume: { name: credentialsSecret, secret: { secretName: credentialsSecret, optional: true } },
    mount: { name: credentialsSecret, mountPath: mountPaths.credentials, readOnly: true },
  };
}

export const idpTokenFile = `${mountPaths.idpToken}/token`;

/**
 * The pod's ServiceAccount token for the identity provider, with the shortest lifetime that Kubernetes allows. The
 * sidecar can always read the file, because the kubelet restricts its mode only when it also assigns it to the pod's
 * `fsGroup` or to the user that all containers share.
 */
export function idpToken(config: PlatformConfig): Mounted {
  const name = volumeNames.idpToken;
  const token = { audience: issuerSetting.value(config), expirationSeconds: 600, path: path.basename(idpTokenFile) };
  return {
    volume: { name, projected: { sources: [{ serviceAccountToken: token }], defaultMode: 0o644 } },
    mount: { name, mountPath: mountPaths.idpToken, readOnly: true },
  };
}

/**
 * The token with which the sidecar authenticates to the operator, and the CA certificate with which it verifies the
 * operator. The certificate is optional, so that no pod waits for it.
 */
export function operatorCredentials(host: string): Mounted {
  const { volume: name, directory, tokenFile, caFile, caKey } = operatorAccess;
  const sources = [
    { serviceAccountToken: { audience: host, expirationSeconds: 3600, path: tokenFile } },
    { configMap: { name: configMaps.authBridge.name, items: [{ key: caKey, path: caFile }], optional: true } },
  ];
  return {
    volume: { name, projected: { sources, defaultMode: 0o644 } },
    mount: { name, mountPath: directory, readOnly: true },
  };
}

/** The writable directory in which client-registration stores the client credentials. */
export const writtenCredentials: Mounted = scratch(volumeNames.credentials, mountPaths.credentials, '1Mi');

/** Keycloak's admin credentials, which only client-registration mounts. Undefined if no Secret is configured. */
export function adminCredentials({ adminCredentialsSecret }: PlatformConfig['identity']): Mounted | undefined {
  if (adminCredentialsSecret === '') return undefined;
  const name = volumeNames.adminCredentials;
  return {
    volume: { name, secret: { secretName: adminCredentialsSecret, optional: true } },
    mount: { name, mountPath: mountPaths.adminCredentials, readOnly: true },
  };
}

/** Returns an in-memory emptyDir, so that keys and tokens are never written to disk. */
function scratch(name: string, mountPath: string, sizeLimit: string): Mounted {
  return { volume: { name, emptyDir: { medium: 'Memory', sizeLimit } }, mount: { name, mountPath } };
}
