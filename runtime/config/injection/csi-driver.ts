/** Checks whether OpenShift lets the pods of a namespace mount the SPIFFE CSI driver. */

import type { KubeObject } from '../../engine/types.ts';
import { spiffeCsiDriver } from './components.ts';
import { idRangesOf } from './id-ranges.ts';

export const csiProfileLabel = 'security.openshift.io/csi-ephemeral-volume-profile';

/** The Pod Security levels, strictest first. */
const levels: readonly (string | undefined)[] = ['restricted', 'baseline', 'privileged'];

/**
 * Returns why the installed driver may not be mounted and how to fix that, or undefined if it may. OpenShift rejects a
 * driver whose profile is less strict than the namespace's Pod Security level. Without labels, it treats the driver as
 * privileged and the namespace as restricted. A namespace without OpenShift's ID ranges is never affected.
 */
export function csiRefusalOf(driver: KubeObject | undefined, namespace: KubeObject | undefined): string | undefined {
  if (driver === undefined || idRangesOf(namespace?.metadata.annotations) === undefined) return undefined;
  const profile = driver.metadata.labels?.[csiProfileLabel] ?? 'privileged';
  const level = namespace?.metadata.labels?.['pod-security.kubernetes.io/enforce'] ?? 'restricted';
  if (levels.includes(profile) && levels.indexOf(profile) <= levels.indexOf(level)) return undefined;
  return `OpenShift does not let pods of namespace ${namespace?.metadata.name} mount the CSI driver ${spiffeCsiDriver}, whose profile is ${JSON.stringify(profile)}; run ${csiLabelCommand}`;
}

export const csiLabelCommand = `kubectl label --overwrite csidriver ${spiffeCsiDriver} ${csiProfileLabel}=restricted`;
