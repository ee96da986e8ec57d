/**
 * The RBAC rules that client registration needs, each with its reason. They depend on the registrars that an install
 * has. The status, the events and the annotation on pods need no rules beyond those that the operator already has.
 */

import { realmStatus } from '../../api/bundled-keycloak.ts';
import { policies, secretPrefixes } from '../../api/names.ts';
import { providerOf } from '../../config/providers.ts';
import type { Registrar } from '../../config/registrars.ts';
import type { Permission } from '../../engine/types.ts';

export interface RegistrationUse {
  readonly registrars: readonly Registrar[];
  readonly serviceAccountName: string;
  /** Some agents log in with a client secret. */
  readonly writesSecrets: boolean;
  readonly hasBundledKeycloak?: boolean;
}

export function permissions({
  registrars,
  serviceAccountName,
  writesSecrets,
  hasBundledKeycloak,
}: RegistrationUse): readonly Permission[] {
  const names = registrars.map(({ credentialsSecret }) => credentialsSecret);
  const secrets = [...new Set(names)].filter((name) => name !== '');
  const credentials: Permission = {
    apiGroup: '',
    resources: ['secrets'],
    verbs: ['get'],
    resourceNames: secrets,
    scope: 'own',
    why: 'The credentials with which the operator registers OAuth clients.',
  };
  const token: Permission = {
    apiGroup: '',
    resources: ['serviceaccounts/token'],
    verbs: ['create'],
    resourceNames: [serviceAccountName],
    scope: 'own',
    why: 'The operator logs in to Keycloak with a token of its own account.',
  };
  const agents: Permission = {
    apiGroup: '',
    resources: ['secrets'],
    // `patch` is left out because the API server's response to a malformed patch contains the Secret.
    verbs: ['create', 'update', 'delete'],
    scope: 'watched',
    why: `The credentials of agents’ OAuth clients. The admission policy ${policies.operatorLimits} refuses writes of any other Secret.`,
  };
  const records: Permission = {
    apiGroup: '',
    resources: ['secrets'],
    verbs: ['get', 'list', 'create', 'update', 'delete'],
    scope: 'own',
    why: `What a provider answers to a dynamic client registration is kept in Secrets ${secretPrefixes.registration}*. RBAC cannot select names by prefix.`,
  };
  const prepared: Permission = {
    apiGroup: '',
    resources: ['configmaps'],
    verbs: ['list', 'watch'],
    resourceNames: [realmStatus.name],
    scope: 'own',
    why: 'The bundled Keycloak reports here when it has prepared its realm, and the operator then checks every client.',
  };
  return [
    ...(hasBundledKeycloak ? [prepared] : []),
    ...(registrars.some((registrar) => providerOf(registrar).keepsRecords) ? [records] : []),
    ...(secrets.length > 0 ? [credentials] : []),
    ...(names.includes('') ? [token] : []),
    ...(registrars.length > 0 && writesSecrets ? [agents] : []),
  ];
}
