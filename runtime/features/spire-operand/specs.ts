/** Computes the desired `spec` of each SPIRE operand from the platform's configuration. */

import path from 'node:path/posix';
import { spiffeCsiDriver } from '../../config/injection/components.ts';
import { mergeLayers } from '../../config/merge.ts';
import type { JsonRecord } from '../../encoding/json.ts';
import { type Operand, type Role, roles } from './kinds.ts';
import type { Observed, Operands } from './observed.ts';
import { isAdopted, leftAlone, otherManager } from './ownership.ts';

/** Returns the trust domain in which this install expects its agents. The layers must be valid. */
export function configuredTrustDomain({ layers, trustDomain }: Observed): string {
  const { config, origins } = mergeLayers(layers);
  const isSet = origins.get('spiffe.trustDomain')?.layer !== 'default';
  return isSet || trustDomain === '' ? config.spiffe.trustDomain : trustDomain;
}

/**
 * Returns the desired spec of each operand. If the parent exists, its trust domain is used, because it cannot be
 * changed. The layers must be valid.
 */
export function configuredSpecs(observed: Observed, live: Operands): Readonly<Record<Role, JsonRecord>> {
  const actual = live.parent?.spec?.['trustDomain'];
  const trustDomain = typeof actual === 'string' ? actual : configuredTrustDomain(observed);
  const socketPath = path.dirname(mergeLayers(observed.layers).config.spiffe.socketPath.replace(/^unix:\/\//, ''));
  const jwtIssuer = observed.jwtIssuer || `https://oidc-discovery-provider.${trustDomain}`;
  return {
    parent: { trustDomain, clusterName: observed.clusterName, bundleConfigMap: 'spire-bundle' },
    driver: { agentSocketPath: socketPath, pluginName: spiffeCsiDriver },
    server: {
      caSubject: { commonName: trustDomain, country: 'US', organization: 'RH' },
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
      socketPath,
      nodeAttestor: { k8sPSATEnabled: 'true' },
      workloadAttestors: { k8sEnabled: 'true', workloadAttestorsVerification: { type: 'auto' } },
    },
    provider: { csiDriverName: spiffeCsiDriver, jwtIssuer },
  };
}

/** Fields on which two operands must agree. */
const pairs: readonly Readonly<Partial<Record<Role, string>>>[] = [
  { agent: 'socketPath', driver: 'agentSocketPath' },
  { driver: 'pluginName', provider: 'csiDriverName' },
  { server: 'jwtIssuer', provider: 'jwtIssuer' },
];

/**
 * Returns the values that an operand must copy from another operand. That is needed when the two must agree on a field
 * (see `pairs`) and the operator does not manage that field in the other operand.
 */
export function copiedValues(role: Role, live: Operands, operatorNamespace: string): JsonRecord {
  const theirs = (object: Operand | undefined, field: string | undefined): unknown => {
    if (object === undefined || field === undefined) return undefined;
    const isOurs = isAdopted(object) && otherManager(object, operatorNamespace) === undefined;
    return isOurs && !leftAlone(object).includes(field) ? undefined : object.spec?.[field];
  };
  const entries = pairs.flatMap((pair) => {
    const field = pair[role];
    const [value] = roles.flatMap((other) => (other === role ? [] : (theirs(live[other], pair[other]) ?? [])));
    return field === undefined || value === undefined ? [] : [[field, value] as const];
  });
  return Object.fromEntries(entries);
}

/** The fields that the API server refuses to change once they are set. */
export function immutableFields({ definition }: Observed): readonly string[] {
  const bundle = definition.facts?.isBundleImmutable === true ? ['bundleConfigMap'] : [];
  return ['trustDomain', 'clusterName', 'persistence', ...bundle];
}
