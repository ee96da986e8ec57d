/**
 * Holds back an enrolment or a restart while new pods would need an OAuth client that the operator has not registered
 * yet. Without a client, those pods would reject every call.
 */

import {
  clientConditionTypes,
  conditionOf,
  type DesiredCondition,
  runtimeCondition,
  transientClientReasons,
} from '../../../api/conditions.ts';
import { containers } from '../../../api/names.ts';
import { componentsOf } from '../../../config/injection/components.ts';
import { clientFor, registeredClientId } from '../../../config/injection/oauth-client.ts';
import { type PodSettings, settingOf } from '../../../config/injection/pod-settings.ts';
import { realmKey } from '../../../config/providers.ts';
import { isServed, registrarFor } from '../../../config/registrars.ts';
import { enrolled } from '../../../workload/enrolment.ts';
import { hasGatedTemplate } from '../../../workload/scheduling-gate.ts';
import type { Workload } from '../../../workload/workload.ts';
import { inForce } from '../configuration.ts';
import { injectionOff } from '../injection-off.ts';
import type { Facts, UsableConfiguration } from '../observed.ts';
import type { EnrolmentObstacle } from '../obstacles.ts';

/** Returns the obstacle for a step that restarts pods with `settings`, or undefined if the step may go ahead. */
export function awaitedClient(
  facts: Facts,
  workload: Workload,
  settings: PodSettings | undefined,
): EnrolmentObstacle | undefined {
  const used = inForce(facts.configuration);
  if (used === undefined || !lacksClient(facts, workload, used)) {
    return unservedRealm(facts, workload, [facts.runtime.status?.podSettings]);
  }
  const isFirst = enrolled(workload).configHash === undefined;
  if (!isFirst && !changesClient(facts, workload, used, settings)) return undefined;
  const condition = conditionOf(facts.runtime.status, 'ClientRegistered');
  // Somebody else created the credentials Secret, and the pods will use that.
  if (isFirst && condition?.reason === 'SecretTaken') return undefined;
  const why = condition === undefined || condition.status === 'True' ? undefined : condition;
  const meanwhile = isFirst ? untilEnrolled(workload) : 'keeps its pods until its new OAuth client exists';
  return {
    reason: 'ClientAwaited',
    phase: why === undefined || transientClientReasons.includes(why.reason) ? 'Pending' : 'Error',
    message: [why?.message, `${workload.ref.kind} ${workload.name} ${meanwhile}.`].filter(Boolean).join(' '),
  };
}

function untilEnrolled(workload: Workload): string {
  return hasGatedTemplate(workload)
    ? 'is not enrolled until its OAuth client exists, and its new pods do not start until then'
    : 'is not enrolled until its OAuth client exists, so its pods run without sidecars. To enrol it now and refuse its calls until then, set oauthClients.await: false';
}

/**
 * Returns the conditions of the controller `clientregistration` as input for `Healthy`. A short wait for a client is
 * not written to the status, so a condition for it is added here.
 */
export function clientConditions(facts: Facts, workload: Workload | undefined): readonly DesiredCondition[] {
  const stored = clientConditionTypes.flatMap((type) => conditionOf(facts.runtime.status, type) ?? []);
  const used = inForce(facts.configuration);
  const isUnexplained = conditionOf(facts.runtime.status, 'ClientRegistered')?.status !== 'False';
  if (workload === undefined || used === undefined || !isUnexplained || !lacksClient(facts, workload, used))
    return stored;
  return [
    ...stored,
    runtimeCondition('ClientRegistered')('False', 'ClientPending', 'Its OAuth client is not registered yet.'),
  ];
}

function lacksClient(facts: Facts, workload: Workload, used: UsableConfiguration): boolean {
  const { config } = used.effective;
  const registrar = registrarFor(used.registrars, config, workload.namespace);
  if (registrar === undefined) return false;
  if (registrar.isImplied && conditionOf(facts.runtime.status, 'ClientRegistered')?.reason === 'RealmNotServed')
    return false;
  // Pods that accept calls by `allowedAudiences` can start without a client.
  if (config.identity.allowedAudiences.length > 0) return false;
  return awaitsOperator(facts, workload, used) && registeredClientId(facts.runtime, config, workload) === undefined;
}

/**
 * Blocks a move from a realm that a configured registrar serves to a realm that none serves, because that is most
 * likely a misspelt realm or URL. `built` holds the settings of the existing pods. `allowedAudiences` does not lift the
 * block, because new pods would have no keys to verify tokens with.
 */
export function unservedRealm(
  facts: Facts,
  workload: Workload,
  built: readonly (PodSettings | undefined)[],
): EnrolmentObstacle | undefined {
  const used = inForce(facts.configuration);
  if (used === undefined) return undefined;
  const { config } = used.effective;
  const listed = used.registrars.filter(({ isImplied }) => !isImplied);
  const leaves = (had: PodSettings | undefined): boolean => {
    if (had === undefined || had['sidecars'] === 'none') return false;
    const [url, realm] = [settingOf(had, 'identity.url'), settingOf(had, 'identity.realm')];
    const isMoved = url !== config.identity.url || realm !== config.identity.realm;
    return isMoved && isServed(listed, { url, realm }, workload.namespace);
  };
  if (registrarFor(used.registrars, config, workload.namespace) !== undefined) return undefined;
  if (!built.some(leaves) || !awaitsOperator(facts, workload, used)) return undefined;
  const message = `${workload.ref.kind} ${workload.name} keeps its pods, because no registrar serves its new identity provider, ${realmKey(config.identity)}. Correct identity.url and identity.realm, or add a registrar. To move with a client of your own, set oauthClients.await: false.`;
  return { reason: 'ClientAwaited', phase: 'Error', message };
}

/**
 * Whether new pods depend on a client that the operator registers. They do not if they register themselves or need no
 * client.
 */
function awaitsOperator(facts: Facts, workload: Workload, { effective }: UsableConfiguration): boolean {
  const { config } = effective;
  if (!config.oauthClients.await) return false;
  const components = componentsOf({ metadata: { labels: workload.templateLabels } }, effective, true);
  return (
    components.credentials.inject &&
    components.containers[containers.envoyProxy].inject &&
    config.clientRegistration.mode === 'operator' &&
    injectionOff(facts, workload) === undefined
  );
}

const clientSettings = ['identity.url', 'identity.realm', 'identity.clientAuth', 'clientRegistration.mode', 'sidecars'];

/**
 * Whether the restart moves pods to a different client. Any other restart may go ahead, because its pods are no worse
 * off than the running ones.
 */
function changesClient(
  { runtime: { status } }: Facts,
  workload: Workload,
  used: UsableConfiguration,
  settings: PodSettings | undefined,
): boolean {
  const had = status?.identity?.clientFor;
  if (had !== undefined && had !== clientFor(used.effective.config, workload, true)) return true;
  const before = status?.podSettings;
  return before !== undefined && clientSettings.some((name) => before[name] !== settings?.[name]);
}
