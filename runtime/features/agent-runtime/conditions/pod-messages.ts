/**
 * Builds the messages about refused, missing and outdated pods. They avoid counts and pod names, so that the status
 * does not keep changing.
 */

import type { Deployment, StatefulSet } from '../../../api/kubernetes.ts';
import { annotations, proxyInitScc, webhooks } from '../../../api/names.ts';
import { webhookFailureOf } from '../../../api/webhook-failure.ts';
import type { PlatformConfig } from '../../../config/schema/platform.ts';
import { member } from '../../../encoding/json.ts';
import type { OwnerReference } from '../../../engine/types.ts';
import type { PodCounts } from '../../../workload/pod-counts.ts';
import { isRolling } from '../../../workload/rollout.ts';
import type { Workload } from '../../../workload/workload.ts';
import { type EnrolmentObstacle, error } from '../obstacles.ts';

/** Quotes the API server's refusal, which may come from a webhook. */
export function refused(
  workload: Workload,
  refusal: string,
  unseen: number,
  config?: PlatformConfig,
): EnrolmentObstacle {
  const { kind, name } = workload.ref;
  const sentence = /[.!?…]$/.test(refusal) ? refusal : `${refusal}.`;
  return error(
    'PodsRefused',
    `New pods of ${kind} ${name} are refused: ${sentence} ${nextStep(refusal, config)}. Kubernetes keeps retrying.${olderPodsNote(unseen)}`,
  );
}

const correctIt = 'Fix the problem that the refusal names';
const setProxySidecar = 'set authBridgeMode: proxy-sidecar on the AgentRuntime';
const withoutProxyInit = `Container proxy-init needs root, NET_ADMIN and NET_RAW: ${setProxySidecar}, which needs none but captures no traffic`;

type NextStep = readonly [refusal: RegExp, step: string, when?: (config: PlatformConfig) => boolean];

const hasProxyInit = ({ authBridge }: PlatformConfig) => authBridge.mode === 'envoy-sidecar';

/**
 * The first matching row wins. Each policy engine words its refusals differently, so advice that rests on a loose match
 * says "if".
 */
const nextSteps: readonly NextStep[] = [
  [/failed calling webhook/, 'Make sure that the API server can reach that webhook'],
  [/exceeded quota|^ResourceQuota /, 'Raise the quota, or lower the resources of the pods or their sidecars'],
  [
    /failed quota/,
    'Give the namespace a LimitRange with defaults, or set what is missing under resources in the configuration',
  ],
  [
    /(usage|ratio) per (Container|Pod) is/,
    "Widen the namespace's LimitRange, or change the resources of the pod and its sidecars to fit it",
  ],
  // OpenShift lists the objections of every SCC. It therefore names NET_ADMIN even if our SCC is bound and rejects
  // something else.
  [
    /(security context constraint|required-scc).*NET_ADMIN/s,
    `Container proxy-init needs the SCC ${proxyInitScc}: list the namespace in the platform's proxyInitScc.namespaces, or ${setProxySidecar}. If it is already listed, fix the other problems that the refusal names`,
  ],
  [
    /autogke-default-linux-capabilities/,
    `${withoutProxyInit}, or update the cluster with --workload-policies=allow-net-admin`,
    hasProxyInit,
  ],
  [
    /NET_ADMIN|NET_RAW|capabilit|runAsNonRoot|\broot\b(?![ -]?file)|user[ =]0\b/i,
    `${withoutProxyInit}, or exempt it from that policy`,
    hasProxyInit,
  ],
  [/host-?path/i, 'Set spiffe.volume: csi in the platform configuration', ({ spiffe }) => spiffe.volume === 'hostPath'],
  [
    /\bimages?\b|registr(y|ies)/i,
    `${correctIt}. If it is about an injected image, allow that image or set another under images in the platform configuration`,
  ],
];

/**
 * Returns the advice for a refusal, without a full stop. A refusal from the injection webhook already contains its own
 * advice.
 */
export function nextStep(refusal: string, config: PlatformConfig | undefined): string {
  if (refusal.includes(`"${webhooks.inject.name}" denied`)) return correctIt;
  const [, step = correctIt] =
    nextSteps.find(([words, , when]) => words.test(refusal) && (when === undefined || (config && when(config)))) ?? [];
  return webhookFailureOf(refusal)?.remedy ?? step;
}

/** The obstacle for a workload that creates no pods and whose status does not say why. */
export function stalled(workload: Workload, { lacking }: PodCounts, unseen: number): EnrolmentObstacle {
  const { namespace, ref } = workload;
  const { kind, name } = lacking ?? ref;
  const message = `${kind} ${name} is not creating new pods. Its events say why: kubectl describe ${kind.toLowerCase()} ${name} -n ${namespace}.${olderPodsNote(unseen)}`;
  return { reason: 'RolloutStalled', phase: 'Pending', message };
}

function olderPodsNote(unseen: number): string {
  return unseen > 0 ? ' Pods from before its enrolment keep running without sidecars.' : '';
}

/** The message for pods that predate the enrolment and are not being replaced. */
export function olderPodsMessage({ row, ref: { kind, name } }: Workload): string {
  const why = row.restartsPods
    ? 'They stay while spec.paused is true, while updateStrategy requires deleting them by hand, or while a new pod does not become ready'
    : 'They end with their Job';
  return `Pods of ${kind} ${name} from before its enrolment run without sidecars. ${why}.`;
}

/** The message for pods that another controller creates from the workload's template. */
export function borrowedTemplateMessage({ ref: { kind, name } }: Workload, borrower: OwnerReference): string {
  return `${borrower.kind} ${borrower.name} runs pods from the template of ${kind} ${name}. They get no sidecars, because a ${borrower.kind} cannot be enrolled. Run the agent with the ${kind} only.`;
}

/** A pod and the settings in which it differs from a new pod; empty if they are unknown. */
export interface OutdatedPod {
  readonly name: string;
  readonly settings: readonly string[];
}

const settingsShown = 8;

/**
 * Advises against a restart. `cause` consists of whole sentences, and `see` is a clause that says where to learn more.
 */
export function adviseAgainstRestart(cause: string, see?: string): string {
  return `${cause} Do not restart them yet${see === undefined ? '' : `: ${see}`}.`;
}

/**
 * The advice for pods that were created while the injection webhook was not being called. `hold` is the result of
 * `restartHold`.
 */
export function deletionAdvice(workload: Workload, count: number, hold: string | undefined): string {
  if (hold !== undefined) return hold;
  const { wanted } = workload.row.pods(workload.object);
  const isOnly = workload.row.restartsPods && wanted === 1;
  const pace = workload.row.restartsPods && count > 1 ? ' one at a time' : '';
  return `${isOnly ? outage('it has only one pod') : ''}Delete them${pace}, so that their replacements are injected.`;
}

/** Names settings instead of pods, so that the message stays the same while pods are replaced. */
export function outdatedPods(workload: Workload, pods: readonly OutdatedPod[], hold?: string): string {
  const { kind, name } = workload.ref;
  return `Pods of ${kind} ${name} are from before a change of ${changed(pods)}. ${replacement(workload, pods, hold)}`;
}

/** The message for a change that needs new pods, although the running pods accept other changes. */
export function newPodsMessage(
  workload: Workload,
  pods: readonly OutdatedPod[],
  isRolling: boolean,
  hold?: string,
): string {
  const step = isRolling ? (hold ?? 'The running ones are being replaced.') : replacement(workload, pods, hold);
  return `Only new pods take the change of ${changed(pods)}. ${step}`;
}

function changed(pods: readonly OutdatedPod[]): string {
  const settings = [...new Set(pods.flatMap((pod) => pod.settings))].sort();
  const shown = `${settings.slice(0, settingsShown).join(', ')}${settings.length > settingsShown ? ' and more' : ''}`;
  return settings.length === 0 ? 'the configuration' : shown;
}

/** Says how to replace the pods. If there is a command, it comes last so that it is easy to copy. */
function replacement(workload: Workload, pods: readonly OutdatedPod[], hold: string | undefined): string {
  const { row, ref, namespace, templateAnnotations } = workload;
  const kind = ref.kind.toLowerCase();
  if (hold !== undefined && row.restartsPods) return hold;
  if (templateAnnotations[annotations.injected] !== undefined) {
    return 'Their template contains the injected containers. Generate it again: npx rossoctl inject';
  }
  if (ref.kind === 'CronJob') return 'The next run uses the current settings.';
  if (!row.restartsPods) return 'They end with their Job.';
  const isOnly = row.pods(workload.object).wanted === 1;
  if (isReplacedByHand(workload)) {
    const [first, ...more] = pods.map(({ name }) => name).sort();
    const pace = more.length === 0 ? '' : ' one at a time, each when all others are ready';
    return `${isOnly ? outage('it has only one pod') : ''}Replace them${pace}: kubectl delete pod -n ${namespace} ${first}`;
  }
  return `${rolloutOutage(workload, isOnly)}Restart them: kubectl rollout restart ${kind}/${ref.name} -n ${namespace}`;
}

function outage(why: string): string {
  return `Replacing them takes the agent down until a new pod is ready, because ${why}. `;
}

/** Warns that a rollout would take the agent down. Returns an empty string if some pod keeps serving throughout. */
function rolloutOutage(workload: Workload, isOnly: boolean): string {
  if (member(workload.object, 'spec', 'strategy', 'type') === 'Recreate') return outage('its strategy is Recreate');
  return isOnly && !workload.row.addsPodFirst(workload.object)
    ? outage('its only pod ends before the next one starts')
    : '';
}

/** True if `rollout restart` would fail or skip some pods. Deleting a pod replaces it under any strategy. */
function isReplacedByHand({ object }: Workload): boolean {
  const { paused = false, updateStrategy } = (object as Deployment & StatefulSet).spec;
  return paused || !isRolling(updateStrategy) || (updateStrategy?.rollingUpdate?.partition ?? 0) > 0;
}
