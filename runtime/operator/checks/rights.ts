/**
 * The check `rights`: verifies that the operator has every permission that it declares, and names the role that lacks
 * one.
 */

import { type CheckOutcome, failed, ok, unknown } from '../../api/checks.ts';
import { install, nameOfInstance } from '../../api/names.ts';
import { registrarsIn } from '../../config/registrars.ts';
import type { PlatformConfig } from '../../config/schema/platform.ts';
import { type Access, isAllowed, isCovered, rulesIn } from '../../engine/client/access-review.ts';
import type { Client } from '../../engine/client/client.ts';
import type { Permission } from '../../engine/types.ts';
import { permissionsFor } from '../../permissions.ts';
import type { Settings } from '../settings.ts';

export interface RightsOptions {
  readonly settings: Settings;
  readonly config: PlatformConfig;
  readonly client: Client;
  /** The name of the operator's ServiceAccount. */
  readonly account: string;
  readonly signal: AbortSignal;
}

interface Right extends Access {
  readonly role: string;
}

const maxReviews = 32;
const maxNamed = 6;

/**
 * One review lists all rules for a namespace. Permissions that those rules do not cover are then reviewed one by one,
 * because not every authorizer can list its rules.
 */
export async function rights(options: RightsOptions): Promise<CheckOutcome> {
  const { client, signal } = options;
  const declared = permissionsOf(options).flatMap((permission) => rightsOf(permission, options));
  const byNamespace = [...Map.groupBy(declared, ({ namespace }) => namespace)].map(async ([namespace, wanted]) => {
    const rules = await rulesIn(client, namespace, { signal });
    return wanted.filter((right) => !isCovered(right, rules));
  });
  const doubtful = [
    ...new Map((await Promise.all(byNamespace)).flat().map((right) => [textOf(right), right])).values(),
  ];
  const asked = doubtful.slice(0, maxReviews);
  const answers = await Promise.all(asked.map((right) => isAllowed(client, right, { signal })));
  const missing = asked.filter((_, at) => !answers[at]);
  if (missing.length > 0) {
    const named = missing.slice(0, maxNamed).map(textOf).join(', ');
    const roles = [...new Set(missing.map(({ role }) => role))].join(', ');
    return failed(
      `The operator may not ${named}${missing.length > maxNamed ? ', and more' : ''}. Apply the manifests of its release: ${roles} or its binding is missing or changed.`,
    );
  }
  if (doubtful.length > asked.length)
    return unknown("The cluster's authorizer does not list the operator's permissions.");
  return ok('The operator has every permission that it needs.');
}

function permissionsOf({ settings, config, account }: RightsOptions): readonly Permission[] {
  const trustBundle = { namespace: settings.trustBundleNamespace, name: settings.trustBundleConfigMap };
  return permissionsFor({
    deploymentName: settings.deploymentName,
    instance: settings.instance,
    makesCertificate: settings.certificates === 'self-managed',
    trustBundle: settings.requireSignature ? trustBundle : undefined,
    enforcesNetworkPolicies: settings.enforceNetworkPolicies,
    // An install may withhold the permission to write Secrets. The check `oauth-clients` reports any agent that needs
    // it.
    registration: { registrars: registrarsIn(config), serviceAccountName: account, writesSecrets: false },
    spireOperands: settings.spireOperands === '' ? undefined : settings.spireOperands,
    isNamespaced: settings.namespaces.length > 0,
    servesFleet: settings.fleet,
    enrolsIstioAmbient: settings.enrolIstioAmbient,
  });
}

function rightsOf(
  { apiGroup: group, resources, verbs, resourceNames, scope }: Permission,
  options: RightsOptions,
): readonly Right[] {
  const names = resourceNames ?? [undefined];
  return rolesOf(scope, options).flatMap((role) =>
    resources.flatMap((resource) =>
      verbs.flatMap((verb) => names.map((name) => ({ ...role, group, resource, verb, name }))),
    ),
  );
}

/** Returns the roles that the manifests create for a scope. */
function rolesOf(
  scope: Permission['scope'],
  { settings, account }: RightsOptions,
): readonly Pick<Right, 'namespace' | 'role'>[] {
  const prefix = settings.instance === '' ? account : nameOfInstance(install.serviceAccount, settings.instance);
  const role = (word: string, namespace?: string) => ({
    namespace,
    role: `${namespace === undefined ? 'ClusterRole ' : `Role ${namespace}/`}${prefix}-${word}-role`,
  });
  if (scope === 'own') return [role('own', settings.namespace)];
  if (scope === 'cluster') return [role('cluster')];
  if (scope !== 'watched') return [role('reader', scope.namespace)];
  return settings.namespaces.length === 0
    ? [role('manager')]
    : settings.namespaces.map((each) => role('manager', each));
}

function textOf({ verb, resource, name, namespace }: Right): string {
  return [verb, resource, name, namespace && `in ${namespace}`].filter(Boolean).join(' ');
}
