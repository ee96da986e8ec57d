/**
 * Describes for `rossoctl enrol` what enrolment will change for a workload and its callers, and which risks to review
 * first.
 */

import { closedGate, optsOut } from '../../config/injection/missing-proxy.ts';
import { clientIdentity } from '../../config/injection/oauth-client.ts';
import { issuerSetting } from '../../config/injection/sidecar-variables.ts';
import { registrarFor } from '../../config/registrars.ts';
import { member } from '../../encoding/json.ts';
import type { UsableConfiguration } from '../../features/agent-runtime/observed.ts';
import type { Workload } from '../../workload/workload.ts';
import { ownAccountAdvice, settingsOf } from './problems.ts';
import type { Situation } from './read.ts';

/** Lists in order what will happen once the AgentRuntime is applied. */
export function effectsOf(situation: Situation): readonly string[] {
  const { workload, runtime } = situation;
  const settings = settingsOf(situation);
  const isOpen =
    optsOut(workload.templateLabels) ||
    situation.isToolLeftOpen ||
    (settings && closedGate(runtime.spec.type, settings.effective.gates));
  const { kind, name } = workload.ref;
  if (isOpen) return [`${kind} ${name} is labelled as enrolled, which replaces its pods, but they get no proxy.`];
  const isRegistered = settings && registrarFor(settings.registrars, settings.effective.config, workload.namespace);
  return [
    ...(isRegistered
      ? [`The operator registers the OAuth client ${clientIdentity(settings.effective.config, workload)}.`]
      : []),
    workload.row.restartsPods
      ? `Kubernetes replaces the pods of ${kind} ${name} with pods that have the proxy.`
      : `Pods of ${kind} ${name} that start from now on get the proxy. Running ones stay as they are.`,
    `From then on, callers get 401 unless they send ${neededToken(workload, settings)}. Give them their tokens first.`,
    `Calls that the workload makes with a caller's token need a route. To see refused calls: rossoctl why ${workload.namespace}/${runtime.metadata.name}`,
  ];
}

function neededToken(workload: Workload, settings: UsableConfiguration | undefined): string {
  if (settings === undefined) return 'a bearer token for this workload';
  const { config } = settings.effective;
  const hasClient =
    registrarFor(settings.registrars, config, workload.namespace) !== undefined ||
    config.identity.clientAuth !== 'client-secret';
  const audiences = [...(hasClient ? [clientIdentity(config, workload)] : []), ...config.identity.allowedAudiences];
  return `a bearer token of ${issuerSetting.value(config)} with the audience ${audiences.join(' or ') || 'of its OAuth client'}`;
}

/** Lists the risks that are reported but do not stop the command. */
export function warningsOf(situation: Situation): readonly string[] {
  const { workload, layers } = situation;
  const owner = workload.object.metadata.ownerReferences?.find(({ controller }) => controller === true);
  const rows = [
    [
      layers === undefined,
      "You may not read the platform's configuration, so only the operator's own checks were made. If it registers no OAuth clients, name the audience of your callers' tokens with --audience.",
    ],
    [
      (workload.serviceAccount ?? 'default') === 'default',
      `Its pods use the ServiceAccount default, so an identity based on that account is shared with other pods of the namespace, and would change if you set an account later. ${ownAccountAdvice(workload)}`,
    ],
    [
      owner !== undefined,
      `${owner?.kind} ${owner?.name} manages this workload and may undo the labels that the operator sets.`,
    ],
  ] as const;
  return [...rows.filter(([holds]) => holds).map(([, message]) => message), ...rolloutWarnings(workload)];
}

function rolloutWarnings({ row, object }: Workload): readonly string[] {
  const spec = (...path: readonly string[]) => member(object, 'spec', ...path);
  const { existing, wanted } = row.pods(object);
  if (!row.restartsPods || existing === 0) return [];
  const isProbed = row
    .template(object)
    ?.spec.containers.some(({ readinessProbe, startupProbe }) => readinessProbe ?? startupProbe);
  const isManual =
    spec('updateStrategy', 'type') === 'OnDelete' || Number(spec('updateStrategy', 'rollingUpdate', 'partition')) > 0;
  const rows = [
    [
      isProbed !== true,
      'No container has a readinessProbe, so the old pods end before the application in the new ones listens, and calls fail meanwhile. Add one first.',
    ],
    [
      spec('strategy', 'type') === 'Recreate' || (row.kind !== 'Deployment' && wanted === 1),
      'Its pods end before their replacements start, so it will not answer for a moment.',
    ],
    [spec('paused') === true, 'The Deployment is paused, so its pods stay unprotected until you resume it.'],
    [
      isManual,
      'Its updateStrategy does not replace every pod by itself. The others stay unprotected until you replace them.',
    ],
  ] as const;
  return rows.filter(([holds]) => holds).map(([, message]) => message);
}
