/**
 * Wires up the controller that registers an OAuth client for each enrolled workload. A reconcile only hands the
 * registration to its realm (`realm/realm.ts`) and writes the realm's report into the status. The realm talks to the
 * identity provider.
 */

import { randomBytes, randomUUID } from 'node:crypto';
import type { AgentRuntime, AgentRuntimeStatus } from '../../api/agent-runtime.ts';
import { realmStatus } from '../../api/bundled-keycloak.ts';
import { clientConditionTypes } from '../../api/conditions.ts';
import { kinds } from '../../api/kinds.ts';
import type { ConfigMap, Pod } from '../../api/kubernetes.ts';
import { containers, fieldManagers } from '../../api/names.ts';
import { readable } from '../../api/readable.ts';
import { containerOf } from '../../config/injection/components.ts';
import { type Provider, realmKey } from '../../config/providers.ts';
import type { ConfigWatches, PlatformReader } from '../../config/read.ts';
import { type Registrar, registrarsOf } from '../../config/registrars.ts';
import { keyOf } from '../../encoding/object-key.ts';
import type {
  Clock,
  Controller,
  Live,
  Log,
  Metrics,
  ObjectKey,
  Reader,
  SourceContext,
  Watch,
  WritingSource,
} from '../../engine/types.ts';
import { maxAnswerBytes } from '../../oauth/admin-session.ts';
import { createIdpClient } from '../../oauth/fetch.ts';
import { findTarget } from '../../workload/find.ts';
import { workloadRows } from '../../workload/kinds.ts';
import { podsOf } from '../../workload/pods.ts';
import { fileSources, trigger } from '../../workload/trigger.ts';
import { agentRuntimes, enrolledPods, enrolledReplicaSets, namespaces } from '../../workload/watches.ts';
import { decide, type Observed, release } from './decide.ts';
import { createKeycloak } from './keycloak/provider.ts';
import { realmLabel, registrationMetrics } from './metrics.ts';
import { type Need, needOf, type ObserveOptions } from './observe.ts';
import { createDynamicRegistration } from './oidc/provider.ts';
import { createRecords } from './oidc/records.ts';
import { createOperatorAccount } from './operator-account.ts';
import type { ClientProvider } from './provider.ts';
import type { Connection } from './realm/context.ts';
import { createRealm } from './realm/realm.ts';
import { createRealms, type Realms } from './realms.ts';
import type { Registration } from './registration.ts';
import { createReleases } from './releases.ts';
import { createRemovalRequests, removalRequestWatch } from './removal-request.ts';
import { createSecrets } from './secrets.ts';
import { everyRuntime, triggers } from './triggers.ts';

export interface ClientRegistrationOptions extends ObserveOptions {
  readonly layers: PlatformReader;
  readonly watches: ConfigWatches;
  /** The mounted configuration files, by name. */
  readonly files: Readonly<Record<string, Live<unknown>>>;
  readonly serviceAccount: string;
  readonly instance: string;
  /**
   * Marks the clients that belong to this install. If it is empty, the cluster's UID and the instance name are used.
   */
  readonly owner: string;
  readonly requestsAtOnce: number;
  readonly resyncMs: number;
  readonly removalMs: number;
  /** Whether the install runs its own Keycloak, whose status ConfigMap the operator may watch. */
  readonly hasBundledKeycloak?: boolean;
  /** Whether a pod's sidecar has reported that it tries a second secret. */
  readonly readsNextSecret: (podUid: string) => boolean;
  readonly metrics: Metrics;
  readonly clock: Clock;
  readonly log: Log;
}

export function createClientRegistrationController(
  options: ClientRegistrationOptions,
): Controller<AgentRuntime, Observed, AgentRuntimeStatus> {
  /** Defined only while this replica is the leader. */
  let realms: Realms | undefined;
  let removal: ReturnType<typeof createRemovalRequests> | undefined;
  const requests = removalRequestWatch(options.operatorNamespace);
  const counted = registrationMetrics(options.metrics, options.clock, () => realms?.all() ?? []);

  /** Opens and closes realms to match the platform's registrars. An invalid configuration leaves them as they are. */
  function configure(reader: Reader): readonly ObjectKey[] {
    const layers = options.layers.readPlatform(reader);
    if (layers.problems.length === 0) realms?.configure(registrarsOf(layers));
    return trackAll(reader);
  }

  function track(runtime: AgentRuntime, reader: Reader): Need {
    const need = needOf(runtime, reader, options);
    if (need.kind === 'wanted') realms?.register(need);
    else if (need.kind !== 'unknown') realms?.forget(keyOf(runtime));
    return need;
  }

  /**
   * Registers all AgentRuntimes in one go. Otherwise a realm could withdraw an audience only because the AgentRuntime
   * of the called workload had not been reconciled yet.
   */
  function trackAll(reader: Reader): readonly ObjectKey[] {
    for (const runtime of realms === undefined ? [] : reader.list(agentRuntimes))
      readable(() => track(runtime, reader));
    return everyRuntime(reader);
  }

  const source: WritingSource = {
    name: 'realms',
    start: (wake, reader, context) => {
      realms = realmsOf({ ...options, counted }, { ...context, wake, reader });
      removal = createRemovalRequests({ ...options, ...context, realms });
      configure(reader);
      readable(() => removal?.(reader.get(requests, { namespace: options.operatorNamespace, name: requests.name })));
      return () => {
        realms?.configure([]);
        [realms, removal] = [undefined, undefined];
      };
    },
  };
  const deletions = trigger(agentRuntimes, ({ old, now }) => {
    const last = now ?? old;
    if (last !== undefined && (now === undefined || now.metadata.deletionTimestamp !== undefined))
      realms?.forget(keyOf(last));
    return [];
  });
  const requested = trigger(requests, ({ now }) => {
    removal?.(now);
    return [];
  });
  const prepared = options.hasBundledKeycloak ? [realmStatusWatch(options.operatorNamespace)] : [];
  const preparedAgain = prepared.map((watch) =>
    trigger(watch, ({ old, now }) => {
      const [before, after] = [old, now].map((status) => status?.data?.[realmStatus.preparedAt]);
      if (after !== undefined && after !== before) for (const realm of realms?.all() ?? []) realm.recheck();
      return [];
    }),
  );
  const pods = [enrolledPods as Watch, enrolledReplicaSets];
  return {
    name: 'clientregistration',
    fieldManager: fieldManagers.clientRegistration,
    primary: agentRuntimes,
    conditionTypes: clientConditionTypes,
    reads: pods,
    optional: workloadRows.map((row) => row.watch),
    hints: [requests as Watch, ...(prepared as readonly Watch[])],
    triggers: [...triggers(options.watches, configure), deletions, requested, ...preparedAgain],
    sources: [source, ...fileSources(options.files, configure)],
    concurrency: 8,
    wakeOn: 'spec',
    observe: async (runtime, { reader }) => {
      const need = track(runtime, reader);
      if (need.kind !== 'wanted') return { runtime, need };
      const report = realms?.report(keyOf(runtime));
      const stale = report?.isSecretNew ? podsFor(reader, need.registration) : [];
      const stalePods = stale.map((pod) => ({ kind: kinds.pod, ...keyOf(pod), uid: pod.metadata.uid }));
      return { runtime, need, report, stalePods };
    },
    decide,
    release,
  };
}

/**
 * The bundled Keycloak reports in this ConfigMap when its realm is ready, so that clients need not wait for a retry or
 * a resync.
 */
function realmStatusWatch(namespace: string): Watch<ConfigMap> {
  return { id: 'keycloak-status-configmap', kind: kinds.configMap, namespace, name: realmStatus.name };
}

interface Running extends SourceContext {
  readonly wake: (key: ObjectKey) => void;
  readonly reader: Reader;
}

type Wiring = ClientRegistrationOptions & { readonly counted: ReturnType<typeof registrationMetrics> };

function podsFor(reader: Reader, { key, workload }: Registration): readonly Pod[] {
  const target = findTarget(reader, key.namespace, workload);
  return 'found' in target ? podsOf(reader, target.found) : [];
}

function realmsOf(options: Wiring, running: Running): Realms {
  const { reader, live, writer } = running;
  const secrets = createSecrets(writer);
  const unfitPods = (registration: Registration): readonly string[] =>
    podsFor(reader, registration)
      .filter(
        (pod) =>
          containerOf(pod, containers.clientRegistration) !== undefined ||
          !options.readsNextSecret(pod.metadata.uid ?? ''),
      )
      .map(({ metadata }) => metadata.name ?? '');
  return createRealms({
    connect: (registrar) => connect(registrar, options, running),
    open: (connection) => {
      const url = realmKey(connection.registrar);
      return createRealm(connection, {
        ...options,
        log: options.log.child({ realm: url }),
        wake: running.wake,
        random: Math.random,
        newSecret: () => randomBytes(32).toString('base64url'),
        secrets,
        unfitPods,
        releases: createReleases({
          realmKey: url,
          reader,
          live,
          secrets,
          needOf: (runtime) => needOf(runtime, reader, options),
        }),
      });
    },
  });
}

/** Listing a page of clients can take a long time while Keycloak's caches are cold. */
const timeoutOf = (operation: string): number => (operation === 'list' ? 30_000 : 10_000);

function connect(registrar: Registrar, options: Wiring, running: Running): Connection {
  const { clock, operatorNamespace: namespace, serviceAccount: name } = options;
  const idp = createIdpClient({
    connections: options.requestsAtOnce,
    maxBytes: maxAnswerBytes,
    authorities: registrar.ca,
    userAgent: 'rossoctl-operator',
  });
  const account = createOperatorAccount(registrar, { namespace, name }, running);
  const cluster = running.reader.get(namespaces, { name: 'kube-system' })?.metadata.uid;
  const common = {
    ...account,
    registrar,
    send: options.counted(realmLabel(registrar), (operation, request) => {
      running.writer.assertLeading();
      return idp.ask({ ...request, timeoutMs: timeoutOf(operation) });
    }),
    now: () => clock.now(),
  };
  const createProvider: Readonly<Record<Provider, () => ClientProvider>> = {
    keycloak: () =>
      createKeycloak({
        ...common,
        owner: options.owner || `${cluster}/${options.instance}`,
        monotonicMs: () => clock.monotonicMs(),
        newId: randomUUID,
      }),
    oidc: () => createDynamicRegistration({ ...common, records: createRecords(registrar, namespace, running) }),
  };
  const provider = createProvider[registrar.provider]();
  return { registrar, provider, hasNewCredentials: account.hasNewCredentials, close: () => void idp.close() };
}
