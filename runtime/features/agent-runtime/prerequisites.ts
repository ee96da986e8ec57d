/**
 * Plans the objects that must exist before an injected pod can start: the namespace's ConfigMap with the sidecars'
 * settings, and the ServiceAccount that the template names.
 */

import { kinds } from '../../api/kinds.ts';
import { configMaps, labels, managedBy } from '../../api/names.ts';
import { operatorAccess } from '../../api/sidecar-stream.ts';
import { authBridgeData } from '../../config/injection/sidecar-variables.ts';
import { defaultsText } from '../../config/last-good.ts';
import { isEqualJson } from '../../encoding/json.ts';
import type { Fragment, KubeObject, ObjectRef } from '../../engine/types.ts';
import type { Workload } from '../../workload/workload.ts';
import { inForce } from './configuration.ts';
import type { Observed } from './observed.ts';

const ours = { [labels.managedBy]: managedBy };

/** The operator changes and deletes only objects that it created. */
export function isMadeByUs(object: KubeObject): boolean {
  return object.metadata.labels?.[labels.managedBy] === managedBy;
}

/**
 * Returns the objects to create or update. A ConfigMap that a user created is left alone, and so is a terminating
 * namespace.
 */
export function prerequisites(observed: Observed, workload: Workload): readonly Fragment[] {
  if (observed.namespace.isTerminating) return [];
  return [...settingsFor(observed), ...serviceAccount(observed, workload)];
}

/**
 * Returns the namespace's ConfigMap if it needs a write. It holds the settings that pods refer to, the operator's CA
 * and the last good configuration.
 */
export function settingsFor(observed: Observed): readonly Fragment[] {
  const { runtime, configuration, authBridge, namespace: where } = observed;
  const used = where.isTerminating ? undefined : inForce(configuration);
  if (used === undefined || (authBridge !== undefined && !isMadeByUs(authBridge))) return [];
  const { namespace = '' } = runtime.metadata;
  // An installer can wipe the `caBundle` for a while. Keep the stored CA until it is back, because pods need it.
  const ca = observed.operatorCa ?? authBridge?.data?.[operatorAccess.caKey];
  const data = {
    ...authBridgeData(used.shared),
    [configMaps.authBridge.lastGood]: used.lastGood,
    [configMaps.authBridge.lastGoodDefaults]: defaultsText(used.layers),
    ...(ca === undefined ? {} : { [operatorAccess.caKey]: ca }),
  };
  if (authBridge !== undefined && isEqualJson(authBridge.data ?? {}, data)) return [];
  return [managedObject(kinds.configMap, { namespace, name: configMaps.authBridge.name }, { data })];
}

function serviceAccount({ hasServiceAccount }: Observed, workload: Workload): readonly Fragment[] {
  const { namespace, serviceAccount: name } = workload;
  return hasServiceAccount || name === undefined ? [] : [managedObject(kinds.serviceAccount, { namespace, name }, {})];
}

function managedObject(
  kind: Fragment['kind'],
  key: { readonly namespace: string; readonly name: string },
  content: Readonly<Record<string, unknown>>,
): Fragment {
  const { apiVersion, kind: name } = kind;
  return { kind, body: { apiVersion, kind: name, metadata: { ...key, labels: ours }, ...content } };
}

/**
 * Returns the namespace's ConfigMap for deletion if the operator created it and no other AgentRuntime remains in the
 * namespace. ServiceAccounts are never deleted, because pods may still use them.
 */
export function leftovers({ authBridge, hasNeighbours }: Observed): readonly ObjectRef[] {
  if (authBridge === undefined || !isMadeByUs(authBridge) || hasNeighbours) return [];
  const { namespace, name = '', uid } = authBridge.metadata;
  return [{ kind: kinds.configMap, namespace, name, uid }];
}
