/** The options for the registration of OAuth clients. */

import { install } from '../api/names.ts';
import { booleanOption, nameOption, numberOption, option } from './option-values.ts';

function count(value: string): number {
  if (!/^[1-9]\d{0,2}$/.test(value)) throw new Error('a whole number from 1 to 999 is expected');
  return Number(value);
}

export const registrationOptions = {
  serviceAccount: nameOption({
    flag: 'service-account',
    default: install.serviceAccount,
    help: 'ServiceAccount of this operator, with whose token it logs in to Keycloak',
  }),
  idpRequestsAtOnce: option({
    flag: 'idp-requests-at-once',
    default: 8,
    placeholder: 'N',
    help: 'concurrent requests to the identity provider, for each realm',
    parse: count,
  }),
  idpResyncMinutes: numberOption({
    flag: 'idp-resync-minutes',
    default: 10,
    help: 'how often all OAuth clients and their Secrets are checked',
  }),
  clientRemovalMinutes: numberOption({
    flag: 'client-removal-minutes',
    default: 10,
    help: 'how long an OAuth client outlives its AgentRuntime at least',
  }),
  clientOwner: nameOption({
    flag: 'client-owner',
    default: '',
    help: 'name of this install on its OAuth clients; default: the uid of namespace kube-system, a slash, and --instance',
  }),
  bundledKeycloak: booleanOption({
    flag: 'bundled-keycloak',
    default: false,
    help: 'check all OAuth clients whenever the Keycloak of this install reports that it has prepared its realm',
  }),
} as const;
