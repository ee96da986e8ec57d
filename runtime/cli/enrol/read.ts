/**
 * Reads everything that `rossoctl enrol` needs to judge a workload, and submits the AgentRuntime as a dry run. Nothing
 * in the cluster changes.
 */

import type { AgentRuntime } from '../../api/agent-runtime.ts';
import { kinds } from '../../api/kinds.ts';
import type { Service } from '../../api/kubernetes.ts';
import { credentialsSecretName, labels } from '../../api/names.ts';
import { spiffeCsiDriver } from '../../config/injection/components.ts';
import type { Layers } from '../../config/layers.ts';
import { layersOf } from '../../config/namespace-layers.ts';
import { member } from '../../encoding/json.ts';
import { type Client, liveReader } from '../../engine/client/client.ts';
import { ApiError } from '../../engine/errors.ts';
import type { KubeObject, LiveReader } from '../../engine/types.ts';
import { installsFor } from '../../operator/install/installed-objects.ts';
import { isWatchedBy } from '../../operator/install/installs.ts';
import { selects } from '../../workload/services.ts';
import type { Workload } from '../../workload/workload.ts';
import { readPlatformConfigMaps } from '../cluster/configuration.ts';
import { ifForbidden } from '../cluster/connection.ts';
import { readOperators } from '../cluster/lease.ts';
import { findOperatorNamespace } from '../cluster/operator-namespace.ts';

export interface DryRun {
  /** The API server's message, if it did not accept the AgentRuntime. */
  readonly refusal: string | undefined;
  readonly warnings: readonly string[];
}

/** The input of the checks. A field is undefined if the user may not read it. */
export interface Situation {
  readonly workload: Workload;
  readonly runtime: AgentRuntime;
  /** The AgentRuntimes of the namespace. */
  readonly others: readonly AgentRuntime[];
  readonly dryRun: DryRun;
  readonly isOperatorAway: boolean;
  readonly isWatched: boolean | undefined;
  readonly layers: Layers | undefined;
  /**
   * Whether the operator warns that tools get no proxy. This is checked only if the platform's configuration cannot be
   * read.
   */
  readonly isToolLeftOpen: boolean;
  readonly namespace: KubeObject | undefined;
  readonly hasCsiDriver: boolean | undefined;
  /** Whether a Secret with OAuth client credentials exists for the workload. */
  readonly hasCredentials: boolean | undefined;
  /** The Services that select the workload's pods. */
  readonly services: readonly Service[];
}

type Known = Pick<Situation, 'workload' | 'runtime' | 'others'>;

export async function readSituation(
  client: Client,
  known: Known,
  operatorNamespace: string | undefined,
): Promise<Situation> {
  const { workload, runtime } = known;
  const { namespace: name, templateLabels } = workload;
  const reader = liveReader(client);
  const [dryRun, operators, installs, layers, namespace, hasCsiDriver, hasCredentials, services] = await Promise.all([
    dryRunOf(client, runtime),
    readOperators(reader, new Date()),
    installsFor(client, {}).catch(ifForbidden(undefined)),
    readLayers(reader, name, operatorNamespace ?? (await findOperatorNamespace(client, name))),
    reader.get(kinds.namespace, { name }).catch(ifForbidden(undefined)),
    reader
      .get(kinds.csiDriver, { name: spiffeCsiDriver })
      .then((driver) => driver !== undefined, ifForbidden(undefined)),
    hasSecret(client, workload),
    reader.list(kinds.service, { namespace: name }).catch(ifForbidden([])),
  ]);
  return {
    ...known,
    dryRun,
    isOperatorAway: operators.absentOperators.some(
      ({ namespaces }) => namespaces.length === 0 || namespaces.includes(name),
    ),
    isWatched: installs?.some((each) => isWatchedBy(name, each)),
    layers,
    isToolLeftOpen: layers === undefined && (await isToolLeftOpen(client, runtime, dryRun)),
    namespace,
    hasCsiDriver,
    hasCredentials,
    services: services.filter((service) => selects(service, templateLabels)),
  };
}

async function dryRunOf(client: Client, runtime: AgentRuntime): Promise<DryRun> {
  const warnings = new Set<string>();
  try {
    await client.create(kinds.agentRuntime, runtime, { dryRun: true, onWarning: (text) => warnings.add(text) });
    return { refusal: undefined, warnings: [...warnings] };
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    const message = member(error.body, 'message');
    return { refusal: typeof message === 'string' ? message : error.message, warnings: [] };
  }
}

/**
 * Finds out whether tools get no proxy, for a user who may not read the feature gates. The operator warns about that
 * when a tool lists its callers, so a second dry run with `callers` set returns one more warning.
 */
async function isToolLeftOpen(client: Client, runtime: AgentRuntime, plain: DryRun): Promise<boolean> {
  const { spec } = runtime;
  if (spec.type !== 'tool' || plain.refusal !== undefined) return false;
  const asking = await dryRunOf(client, { ...runtime, spec: { ...spec, identity: { callers: [], ...spec.identity } } });
  return asking.warnings.length > plain.warnings.length;
}

function readLayers(reader: LiveReader, namespace: string, operatorNamespace: string): Promise<Layers | undefined> {
  return Promise.all([
    readPlatformConfigMaps(reader, operatorNamespace),
    reader.list(kinds.configMap, { namespace, labels: `${labels.defaults}=true` }),
  ]).then((lists) => layersOf({ operatorNamespace, namespace, configMaps: lists.flat() }), ifForbidden(undefined));
}

/** Reads only the Secret's metadata. */
function hasSecret(client: Client, { namespace, name }: Workload): Promise<boolean | undefined> {
  const fields = `metadata.name=${credentialsSecretName(namespace, name)}`;
  return client
    .list(kinds.secret, { namespace, fields, metadataOnly: true })
    .then(({ items }) => items.length > 0, ifForbidden(undefined));
}
