/**
 * Detects OpenShift and checks what agents need there: a SecurityContextConstraints object for proxy-init, and a label
 * on the SPIFFE CSI driver.
 */

import { type CheckOutcome, ok, warning } from '../../api/checks.ts';
import { kinds } from '../../api/kinds.ts';
import { proxyInitScc } from '../../api/names.ts';
import { spiffeCsiDriver } from '../../config/injection/components.ts';
import { csiLabelCommand, csiProfileLabel } from '../../config/injection/csi-driver.ts';
import { isNotFound } from '../../engine/errors.ts';
import type { Kind } from '../../engine/types.ts';
import { readPlatformSettings } from '../cluster/configuration.ts';
import type { Cluster } from './check.ts';

const sccKind: Kind = {
  apiVersion: 'security.openshift.io/v1',
  kind: 'SecurityContextConstraints',
  plural: 'securitycontextconstraints',
  namespaced: false,
};

export async function openShift({ client, reader, operatorNamespace }: Cluster): Promise<CheckOutcome> {
  const listed = await client.list(sccKind).catch((error: unknown) => {
    if (!isNotFound(error)) throw error;
  });
  if (listed === undefined) return ok('The cluster is not OpenShift: it has no SecurityContextConstraints.');
  const scc = listed.items.find(({ metadata }) => metadata.name?.startsWith(proxyInitScc));
  const driver = await reader.get(kinds.csiDriver, { name: spiffeCsiDriver });
  const isMountable = driver === undefined || driver.metadata.labels?.[csiProfileLabel] === 'restricted';
  const { config } = await readPlatformSettings(reader, operatorNamespace);
  const lacksScc = scc === undefined && config.authBridge.mode === 'envoy-sidecar';
  const problems = [...(lacksScc ? [noScc] : []), ...(isMountable ? [] : [unlabelledDriver])];
  const found = 'The cluster is OpenShift: sidecars run as a user of their namespace’s range.';
  if (problems.length > 0) return warning([found, ...problems].join(' '));
  if (scc === undefined) return ok(`${found} Mode proxy-sidecar needs no SCC of its own.`);
  return ok(`${found} The SCC ${scc.metadata.name} admits proxy-init where it is bound.`);
}

const noScc = `It has no SCC ${proxyInitScc}, so pods with proxy-init are refused: list the agents’ namespaces in the platform’s proxyInitScc.namespaces, or use authBridgeMode: proxy-sidecar.`;
const unlabelledDriver = `Pods of restricted namespaces get no SPIFFE identity until you run ${csiLabelCommand}.`;
