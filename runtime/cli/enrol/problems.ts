/** Finds the problems that stop `rossoctl enrol`, because the workload would stay unprotected or would stop serving. */

import { credentialsSecretName, labels } from '../../api/names.ts';
import { webhookFailureOf } from '../../api/webhook-failure.ts';
import { componentsOf } from '../../config/injection/components.ts';
import { strictConflict } from '../../config/injection/conflicts.ts';
import { idRangesOf } from '../../config/injection/id-ranges.ts';
import { closedGate, missingProxy, optsOut } from '../../config/injection/missing-proxy.ts';
import { clientIdentity } from '../../config/injection/oauth-client.ts';
import { registrarFor } from '../../config/registrars.ts';
import { configurationOf } from '../../features/agent-runtime/configuration.ts';
import type { UsableConfiguration } from '../../features/agent-runtime/observed.ts';
import { refusalOfNewPods } from '../../features/agent-runtime/rollout/template-refusal.ts';
import { bypassWarnings } from '../../features/validation/protection/judge.ts';
import { isWaitingJob } from '../../workload/scheduling-gate.ts';
import type { Situation } from './read.ts';

/** Explains why the AgentRuntime cannot be created or would never take effect. `--force` does not override this. */
export function obstacleOf({ workload, dryRun: { refusal } }: Situation): string | undefined {
  const { row, object, ref, name } = workload;
  const owner = object.metadata.ownerReferences?.find(({ controller }) => controller === true);
  if (owner?.kind === 'CronJob')
    return `Job ${name} is a run of CronJob ${owner.name}. Enrol that instead: rossoctl enrol cronjob/${owner.name}`;
  if (!row.canLabelTemplate(object) && !isWaitingJob(workload)) {
    return `${ref.kind} ${name} has started, so its pod template can no longer be changed. Create it again with suspend: true, enrol it, and then resume it.`;
  }
  if (refusal === undefined) return undefined;
  const failure = webhookFailureOf(refusal);
  if (failure === undefined) return `The API server refuses the AgentRuntime: ${refusal}`;
  return `The operator does not answer (${failure.cause}). ${failure.remedy}.`;
}

/** Returns the workload's effective settings, or undefined if they cannot be read or are invalid. */
export function settingsOf({ layers, runtime }: Situation): UsableConfiguration | undefined {
  const configuration = layers && configurationOf(layers, runtime);
  return configuration?.kind === 'usable' ? configuration : undefined;
}

/** Lists the problems that `--force` can override. Each says what would happen and what to do. */
export function problemsOf(situation: Situation): readonly string[] {
  const { workload, layers, dryRun, isOperatorAway, isWatched, isToolLeftOpen } = situation;
  const settings = settingsOf(situation);
  const rows = [
    [isOperatorAway, 'No operator is running, so nothing would protect the workload. See why: rossoctl doctor'],
    [isWatched === false, `No operator watches namespace ${workload.namespace}. Add it to the platform's namespaces.`],
    [
      optsOut(workload.templateLabels),
      `A label of the pod template turns the proxy off, so callers would need no token. Remove ${labels.inject} and ${labels.envoyProxyInject} from it.`,
    ],
    [
      isToolLeftOpen,
      'This platform gives tools no proxy, so callers would need no token. Set featureGates.injectTools to true on the platform, or use --type agent.',
    ],
  ] as const;
  const found = [
    ...rows.filter(([holds]) => holds).map(([, message]) => message),
    ...(layers?.problems ?? []).map(({ message }) => `The configuration is invalid: ${message}`),
    ...(settings === undefined ? [] : rules.flatMap((rule) => rule(situation, settings) ?? [])),
  ];
  // The dry run's warnings repeat some of these problems in the same words, so duplicates are dropped.
  return [...found, ...dryRun.warnings.filter((warning) => !found.some((own) => own.includes(warning)))];
}

type Rule = (situation: Situation, settings: UsableConfiguration) => string | undefined;

const rules: readonly Rule[] = [noProxy, refusedPods, bypassingService, noClient, sharedClient];

function noProxy(
  { runtime: { spec }, workload: { templateLabels } }: Situation,
  { effective: { gates } }: UsableConfiguration,
) {
  const gate = closedGate(spec.type, gates);
  if (gate === undefined) return undefined;
  return (
    missingProxy({ spec, templateLabels, gates }) ??
    `Its pods would get no proxy, so callers would need no token: the feature gate ${gate} is false. Set featureGates.${gate}: true on the platform.`
  );
}

function refusedPods(situation: Situation, configuration: UsableConfiguration): string | undefined {
  const { runtime, workload, hasCsiDriver = true } = situation;
  const { labels: own = {}, annotations } = situation.namespace?.metadata ?? {};
  const namespace = { labels: own, idRanges: idRangesOf(annotations) };
  const refusal = refusalOfNewPods(
    { runtime, configuration, namespace, needsEnabledNamespace: false, hasCsiDriver },
    workload,
  );
  if (refusal !== undefined) return `New ${refusal}.`;
  const { effective } = configuration;
  const pod = { metadata: { labels: workload.templateLabels } };
  const strict = strictConflict({
    pod,
    csiDriver: hasCsiDriver,
    effective,
    components: componentsOf(pod, effective, hasCsiDriver),
  });
  return strict && `New pods would be refused: ${strict.note}.`;
}

function bypassingService(
  { runtime, workload, services }: Situation,
  { effective }: UsableConfiguration,
): string | undefined {
  const parts = bypassWarnings({ runtime, effective, requiredIn: undefined }, workload, services);
  return parts.length === 0 ? undefined : [...parts, serviceOrder].join(' ');
}

const serviceOrder =
  'The running pods have no proxy yet, so change the Service only after they are replaced: enrol with --force, and change it when rossoctl status shows no pod under BARE.';

/**
 * Without a client ID or an allowed audience, no token is valid for the workload, so its proxy would refuse every call.
 */
function noClient(
  { workload, hasCredentials }: Situation,
  { effective: { config }, registrars }: UsableConfiguration,
): string | undefined {
  const { identity, clientRegistration } = config;
  const { namespace, name } = workload;
  const getsClient = registrarFor(registrars, config, namespace) !== undefined || clientRegistration.mode === 'sidecar';
  if (
    getsClient ||
    identity.allowedAudiences.length > 0 ||
    identity.clientAuth !== 'client-secret' ||
    hasCredentials !== false
  )
    return undefined;
  return `Every call would be refused, because no token could be valid for this workload. The operator registers no OAuth clients here, and Secret ${credentialsSecretName(namespace, name)} does not exist. Name the audience of your callers' tokens with --audience, or set up a registrar (rossoctl prepare-realm --help).`;
}

function sharedClient(
  { workload, others }: Situation,
  { effective: { config } }: UsableConfiguration,
): string | undefined {
  const id = clientIdentity(config, workload);
  const other = others.find(({ status }) => status?.identity?.clientId === id);
  if (other === undefined || config.identity.clientAuth === 'client-secret') return undefined;
  return `It would share the identity ${id} with AgentRuntime ${other.metadata.name}, so a token for one would be accepted by both. ${ownAccountAdvice(workload)}`;
}

export function ownAccountAdvice({ name }: Situation['workload']): string {
  return `First create a ServiceAccount ${name}, give it the roles and pull secrets that the pods need, and name it in serviceAccountName of the pod template.`;
}
