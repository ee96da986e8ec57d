/** The options of the SPIRE operand controller. */

import { httpUrlPattern } from '../api/agent-runtime.ts';
import { nameOption, oneOf, option } from './option-values.ts';

export const spireOptions = {
  spireOperands: option<'auto' | false | ''>({
    flag: 'manage-spire-operands',
    default: '',
    placeholder: 'MODE',
    help: 'whether to set up SPIRE where Zero Trust Workload Identity Manager is installed: auto or false; default: auto, but false with --namespaces',
    parse: (value) => oneOf('auto', 'false')(value) === 'auto' && 'auto',
  }),
  spireClusterName: nameOption({
    flag: 'spire-cluster-name',
    env: 'ROSSOCTL_SPIRE_CLUSTER_NAME',
    default: 'agent-platform',
    help: 'cluster name of the SPIRE that the operator sets up',
  }),
  spireJwtIssuer: option<string>({
    flag: 'spire-jwt-issuer',
    default: '',
    placeholder: 'URL',
    help: 'JWT issuer of the SPIRE that the operator sets up; default: https://oidc-discovery-provider.TRUST-DOMAIN',
    parse: (value) => {
      if (!new RegExp(`^${httpUrlPattern}$`).test(value)) throw new Error('an http or https URL is expected');
      return value;
    },
  }),
} as const;
