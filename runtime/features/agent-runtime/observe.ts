/**
 * The first stage of a reconcile. It reads everything that concerns one AgentRuntime from the cache and changes
 * nothing.
 */

import type { AgentCard } from '../../api/agent-card.ts';
import type { AgentRuntime } from '../../api/agent-runtime.ts';
import { configMaps } from '../../api/names.ts';
import { readable } from '../../api/readable.ts';
import { neverInjected } from '../../api/system-namespaces.ts';
import { isSameTarget, type TargetRef } from '../../api/target-ref.ts';
import { csiRefusalOf } from '../../config/injection/csi-driver.ts';
import { idRangesOf } from '../../config/injection/id-ranges.ts';
import { authBridgeConfigMaps, type ConfigWatches, type LayerReader } from '../../config/read.ts';
import type { Reader, Watch } from '../../engine/types.ts';
import { cardsOf, firstCard, targetOf } from '../../workload/cards/agent-cards.ts';
import { findTarget, lookUpTarget, type Target } from '../../workload/find.ts';
import { noPods } from '../../workload/pod-counts.ts';
import { podCountsOf, podsOf, unseenPods } from '../../workload/pods.ts';
import { byPrecedence } from '../../workload/precedence.ts';
import { quarantineReasonOf } from '../../workload/quarantine.ts';
import { servicesOf } from '../../workload/services.ts';
import {
  agentRuntimes,
  csiDrivers,
  namespaces,
  runtimesTargeting,
  serviceAccounts,
  services,
} from '../../workload/watches.ts';
import type { Workload } from '../../workload/workload.ts';
import { borrowerOf } from './borrowed-template.ts';
import { configurationOf } from './configuration.ts';
import type { ClusterState, Facts, PodObjects } from './observed.ts';
import { operatorCaOf } from './operator-ca.ts';
import { observeQuarantine } from './quarantine/observe.ts';

export interface Observing extends Pick<Facts, 'needsEnabledNamespace' | 'operatorNamespace'> {
  readonly layers: LayerReader;
  readonly watches: Pick<ConfigWatches, 'quarantine'>;
  readonly enrolsIstioAmbient?: boolean;
  /** The watch from `injectorWatch`. Without it, no pod gets the operator's CA. */
  readonly injector?: Watch | undefined;
  /** Why the API server cannot call the webhooks, if that is known. */
  readonly webhookProblem?: () => string | undefined;
}

export function observe(runtime: AgentRuntime, reader: Reader, by: Observing): ClusterState & PodObjects {
  const facts = factsOf(runtime, reader, by);
  const workload = 'found' in facts.target ? facts.target.found : undefined;
  const { namespace = '', deletionTimestamp } = runtime.metadata;
  return {
    ...facts,
    ...(workload === undefined ? { runningPods: [], counts: noPods, unseen: 0 } : podsAndServices(reader, workload)),
    ...observeQuarantine(runtime, workload, reader, by.watches.quarantine),
    meshNamespace: meshNamespaceOf(reader, namespace, by),
    previousTarget: previousTargetOf(runtime, reader, by),
    hasServiceAccount: hasServiceAccount(reader, workload),
    authBridge: reader.get(authBridgeConfigMaps, { namespace, name: configMaps.authBridge.name }),
    operatorCa: operatorCaOf(reader, by.injector),
    borrower: workload && borrowerOf(reader, workload),
    webhookProblem: by.webhookProblem?.(),
    card: cardOf(reader, workload),
    hasNeighbours:
      deletionTimestamp !== undefined && othersAmong(reader.list(agentRuntimes, { namespace }), runtime).length > 0,
  };
}

function meshNamespaceOf(reader: Reader, name: string, { enrolsIstioAmbient, operatorNamespace }: Observing) {
  if (enrolsIstioAmbient !== true || neverInjected(name, operatorNamespace) !== undefined) return undefined;
  return reader.get(namespaces, { name })?.metadata;
}

function podsAndServices(reader: Reader, workload: Workload) {
  const counts = podCountsOf(reader, workload);
  const runningPods = podsOf(reader, workload);
  const read = readable(() => ({
    services: servicesOf(reader, workload, runningPods),
    sameNameService: reader.get(services, workload.key),
  }));
  return { runningPods, counts, unseen: unseenPods(reader, workload, counts), ...('value' in read ? read.value : {}) };
}

function factsOf(runtime: AgentRuntime, reader: Reader, by: Observing): Facts {
  const { namespace = '' } = runtime.metadata;
  const ref = targetOf(runtime);
  const object = reader.get(namespaces, { name: namespace });
  const [driver] = reader.list(csiDrivers);
  const csiRefusal = csiRefusalOf(driver, object);
  // A deletion must not finish while the target is unreadable, because its enrolment would stay. `findTarget` throws
  // then, so the reconcile is logged and retried.
  const find = runtime.metadata.deletionTimestamp === undefined ? lookUpTarget : findTarget;
  return {
    runtime,
    target: ref === undefined ? noTarget : find(reader, namespace, ref),
    siblings: ref === undefined ? [] : siblingsOf(reader, runtime, ref),
    configuration: configurationOf(by.layers.read(reader, namespace), runtime, by.layers.lastGood(reader, namespace)),
    namespace: {
      labels: object?.metadata.labels ?? {},
      idRanges: idRangesOf(object?.metadata.annotations),
      isTerminating: object?.metadata.deletionTimestamp !== undefined,
    },
    needsEnabledNamespace: by.needsEnabledNamespace,
    operatorNamespace: by.operatorNamespace,
    hasCsiDriver: driver !== undefined && csiRefusal === undefined,
    csiRefusal,
  };
}

const noTarget: Target = { unsupported: 'spec.targetRef is missing' };

/** The other AgentRuntimes with this target that are not being deleted, in order of precedence. */
function siblingsOf(reader: Reader, runtime: AgentRuntime, ref: TargetRef): readonly AgentRuntime[] {
  return othersAmong(runtimesTargeting(reader, runtime.metadata.namespace, ref), runtime).toSorted(byPrecedence);
}

function othersAmong(all: readonly AgentRuntime[], { metadata: { uid } }: AgentRuntime): readonly AgentRuntime[] {
  return all.filter(({ metadata }) => metadata.uid !== uid && metadata.deletionTimestamp === undefined);
}

/**
 * Returns the workload in `status.target` if it must be unenrolled because the spec now names another one. A workload
 * is left alone if it was recreated, is quarantined, or is the target of another AgentRuntime.
 */
function previousTargetOf(runtime: AgentRuntime, reader: Reader, { watches }: Observing): Workload | undefined {
  const recorded = runtime.status?.target;
  const ref = targetOf(runtime);
  if (recorded === undefined || (ref !== undefined && isSameTarget(recorded, ref))) return undefined;
  const target = findTarget(reader, runtime.metadata.namespace ?? '', recorded);
  if (!('found' in target) || target.found.uid !== recorded.uid) return undefined;
  const { namespace } = target.found;
  if (quarantineReasonOf(reader, watches.quarantine, { namespace, workload: recorded }) !== undefined) return undefined;
  return siblingsOf(reader, runtime, recorded).length > 0 ? undefined : target.found;
}

function hasServiceAccount(reader: Reader, workload: Workload | undefined): boolean {
  if (workload?.serviceAccount === undefined) return true;
  return reader.get(serviceAccounts, { namespace: workload.namespace, name: workload.serviceAccount }) !== undefined;
}

/** The card is only informational, so lacking permission to read cards is not an error. */
function cardOf(reader: Reader, workload: Workload | undefined): AgentCard | undefined {
  if (workload === undefined) return undefined;
  const cards = readable(() => cardsOf(reader, workload.namespace, workload.ref));
  return 'value' in cards ? firstCard(cards.value) : undefined;
}
