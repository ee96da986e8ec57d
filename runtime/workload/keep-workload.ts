/**
 * Strips a workload down before it is cached, to save memory. It keeps the metadata, the rollout state and the template
 * fields that enrolment and injection read. Code that reads another field from a cached workload must add that field
 * here.
 */

import { isObject, type JsonRecord } from '../encoding/json.ts';
import type { KubeObject, ObjectMeta } from '../engine/types.ts';

/** This annotation holds a copy of the whole manifest, so it is as large as the object. The operator never reads it. */
const lastApplied = 'kubectl.kubernetes.io/last-applied-configuration';

const specFields = [
  'replicas',
  'paused',
  'progressDeadlineSeconds',
  'selector',
  'updateStrategy',
  'strategy',
  'suspend',
  'schedule',
];
const statusFields = [
  'observedGeneration',
  'replicas',
  'updatedReplicas',
  'readyReplicas',
  'availableReplicas',
  'currentRevision',
  'updateRevision',
  'desiredNumberScheduled',
  'currentNumberScheduled',
  'updatedNumberScheduled',
  'numberReady',
  'numberAvailable',
  'startTime',
  'active',
  'ready',
  'succeeded',
  'failed',
];

/**
 * The conditions that the operator reads. They are cached only while they are True, so a healthy running workload has
 * none.
 */
const conditionTypes: readonly unknown[] = ['ReplicaFailure', 'Complete', 'Failed'];
/** Messages are truncated, because they may quote any admission webhook. */
const maxMessageLength = 1024;

/**
 * Strips a workload of any supported kind, whose pod template is at `templatePath`. Only scalar status fields are kept,
 * which drops the list in a CronJob's `status.active`.
 */
export function keepTemplateObject(object: KubeObject, templatePath: readonly string[]): KubeObject {
  const { spec, status } = object as KubeObject & { readonly spec?: unknown; readonly status?: unknown };
  return {
    apiVersion: object.apiVersion,
    kind: object.kind,
    metadata: keepMetadata(object.metadata),
    spec: { ...picked(fieldsOf(spec), specFields), ...keptAlong(spec, templatePath.slice(1)) },
    status: { ...picked(fieldsOf(status), statusFields, isScalar), ...keptConditions(fieldsOf(status)['conditions']) },
  } as KubeObject;
}

/** Drops `managedFields` and kubectl's copy of the manifest. */
export function keepMetadata(metadata: ObjectMeta): ObjectMeta {
  const { managedFields: _, annotations, ...rest } = metadata;
  if (annotations === undefined) return rest;
  const { [lastApplied]: __, ...others } = annotations;
  return { ...rest, annotations: others };
}

function keptConditions(conditions: unknown): JsonRecord {
  if (!Array.isArray(conditions)) return {};
  const kept = conditions
    .map(fieldsOf)
    .filter(({ type, status }) => status === 'True' && conditionTypes.includes(type))
    .map(({ type, status, message }) => ({
      type,
      status,
      ...(typeof message === 'string' ? { message: message.slice(0, maxMessageLength) } : {}),
    }));
  return kept.length === 0 ? {} : { conditions: kept };
}

/** Keeps only the branch of `value` along `path`, which ends in the stripped template. */
function keptAlong(value: unknown, path: readonly string[]): JsonRecord {
  const [step, ...rest] = path;
  if (step === undefined) return keptTemplate(value);
  const next = fieldsOf(value)[step];
  return next === undefined ? {} : { [step]: keptAlong(next, rest) };
}

function keptTemplate(template: unknown): JsonRecord {
  const { metadata, spec } = fieldsOf(template);
  const podSpec = fieldsOf(spec);
  return {
    ...(metadata === undefined ? {} : { metadata: keepMetadata(metadata as ObjectMeta) }),
    spec: {
      ...picked(podSpec, ['serviceAccountName', 'hostNetwork', 'hostUsers', 'os', 'nodeSelector', 'schedulingGates']),
      ...keptAffinity(podSpec),
      ...keptUser(podSpec),
      ...keptVolumes(podSpec['volumes']),
      ...(podSpec['initContainers'] === undefined ? {} : { initContainers: keptContainers(podSpec['initContainers']) }),
      containers: keptContainers(podSpec['containers']),
    },
  };
}

function keptContainers(containers: unknown): readonly JsonRecord[] {
  if (!Array.isArray(containers)) return [];
  return containers
    .map(fieldsOf)
    .map((container) => ({ ...picked(container, ['name', 'ports', 'restartPolicy']), ...keptUser(container) }));
}

/** Keeps only the required node affinity, because it can restrict the pod to an operating system. */
function keptAffinity({ affinity }: JsonRecord): JsonRecord {
  const kept = picked(fieldsOf(fieldsOf(affinity)['nodeAffinity']), ['requiredDuringSchedulingIgnoredDuringExecution']);
  return Object.keys(kept).length === 0 ? {} : { affinity: { nodeAffinity: kept } };
}

/** Keeps `runAsUser` of a pod spec or a container. */
function keptUser({ securityContext }: JsonRecord): JsonRecord {
  const kept = picked(fieldsOf(securityContext), ['runAsUser']);
  return Object.keys(kept).length === 0 ? {} : { securityContext: kept };
}

/** Only volumes with this prefix can conflict with injected ones. */
const volumePrefix = 'rossoctl-';

function keptVolumes(volumes: unknown): JsonRecord {
  if (!Array.isArray(volumes)) return {};
  const kept = volumes
    .map(fieldsOf)
    .filter(({ name }) => typeof name === 'string' && name.startsWith(volumePrefix))
    .map((volume) => picked(volume, ['name', 'emptyDir']));
  return kept.length === 0 ? {} : { volumes: kept };
}

function picked(
  from: JsonRecord,
  names: readonly string[],
  wanted: (value: unknown) => boolean = isPresent,
): JsonRecord {
  return Object.fromEntries(names.filter((name) => wanted(from[name])).map((name) => [name, from[name]]));
}

function isPresent(value: unknown): boolean {
  return value !== undefined;
}

function isScalar(value: unknown): boolean {
  return typeof value === 'number' || typeof value === 'string';
}

function fieldsOf(value: unknown): JsonRecord {
  return isObject(value) ? value : {};
}
