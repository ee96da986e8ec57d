/** CRDs of the five SPIRE operands, written for the tests: without rules, or with those of Zero Trust Workload Identity Manager 1.0. */

import { definitionName, operandGroup, operandKinds, type Role } from '../../runtime/features/spire-operand/kinds.ts';
import type { Written } from '../support/workload-objects.ts';

const open = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true };
const text = { type: 'string', maxLength: 512 };
const whole = { type: 'integer' };
const preset = (value: string) => ({ ...text, default: value });
const fixed = { 'x-kubernetes-validations': [{ rule: 'oldSelf == self', message: 'is set once' }] };
const section = (properties: object, ...required: readonly string[]) => ({ type: 'object', properties, required });

/** Unknown fields are dropped, so a misspelt one shows. */
const released: Readonly<Record<Role, object>> = {
  parent: section(
    {
      trustDomain: { ...text, ...fixed },
      clusterName: { ...text, ...fixed },
      bundleConfigMap: { ...preset('spire-bundle'), ...fixed },
    },
    'trustDomain',
    'clusterName',
  ),
  driver: section({ agentSocketPath: preset('/run/spire/agent-sockets'), pluginName: preset('csi.spiffe.io') }),
  server: section(
    {
      logLevel: preset('info'),
      jwtIssuer: text,
      caSubject: section({ commonName: text, country: text, organization: text }),
      persistence: {
        ...section(
          { size: preset('1Gi'), accessMode: preset('ReadWriteOnce'), storageClass: preset('') },
          'size',
          'accessMode',
        ),
        ...fixed,
      },
      datastore: section(
        {
          databaseType: preset('sqlite3'),
          connectionString: preset('/run/spire/data/datastore.sqlite3'),
          maxOpenConns: { ...whole, default: 100 },
          maxIdleConns: { ...whole, default: 2 },
          connMaxLifetime: whole,
        },
        'databaseType',
        'connectionString',
      ),
    },
    'caSubject',
    'datastore',
    'jwtIssuer',
    'persistence',
  ),
  agent: section({
    socketPath: preset('/run/spire/agent-sockets'),
    nodeAttestor: section({ k8sPSATEnabled: text }),
    workloadAttestors: section({ k8sEnabled: text, workloadAttestorsVerification: section({ type: text }) }),
  }),
  provider: section({ csiDriverName: preset('csi.spiffe.io'), jwtIssuer: text }, 'jwtIssuer'),
};

export const permissiveCrd = (role: Role): Written => crd(role, open);
export const releasedCrd = (role: Role): Written => crd(role, released[role]);
/** Before 1.0 the children carried the trust domain. */
export const earlyParentCrd: Written = crd('parent', section({ logLevel: text }));

function crd(role: Role, spec: object): Written {
  const { kind, plural } = operandKinds[role];
  const schema = { openAPIV3Schema: { type: 'object', properties: { spec } } };
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: definitionName(role) },
    spec: {
      group: operandGroup,
      scope: 'Cluster',
      names: { kind, plural },
      versions: [{ name: 'v1alpha1', served: true, storage: true, schema }],
    },
  };
}

const jwtIssuer = 'https://oidc-discovery-provider.prod.example.com';

/** What the operator is expected to create for the trust domain `prod.example.com`. */
export const specs = {
  parent: { trustDomain: 'prod.example.com', clusterName: 'agent-platform', bundleConfigMap: 'spire-bundle' },
  driver: { agentSocketPath: '/run/spire/agent-sockets', pluginName: 'csi.spiffe.io' },
  server: {
    caSubject: { commonName: 'prod.example.com', country: 'US', organization: 'RH' },
    persistence: { size: '5Gi', accessMode: 'ReadWriteOnce' },
    datastore: {
      databaseType: 'sqlite3',
      connectionString: '/run/spire/data/datastore.sqlite3',
      maxOpenConns: 100,
      maxIdleConns: 2,
      connMaxLifetime: 3600,
    },
    jwtIssuer,
  },
  agent: {
    socketPath: '/run/spire/agent-sockets',
    nodeAttestor: { k8sPSATEnabled: 'true' },
    workloadAttestors: { k8sEnabled: 'true', workloadAttestorsVerification: { type: 'auto' } },
  },
  provider: { csiDriverName: 'csi.spiffe.io', jwtIssuer },
};
