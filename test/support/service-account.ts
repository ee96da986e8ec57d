/** Creates ServiceAccounts that have exactly the permissions that a test grants. */

import assert from 'node:assert/strict';
import { install } from '../../runtime/api/names.ts';
import type { Client } from '../../runtime/engine/client/client.ts';
import type { Kind, KubeObject, Permission } from '../../runtime/engine/types.ts';
import { eventually } from './engine-bed.ts';

export interface Rule {
  readonly apiGroups: readonly string[];
  readonly resources: readonly string[];
  readonly verbs: readonly string[];
}

const rbac = 'rbac.authorization.k8s.io/v1';

function ofKind(apiVersion: string, kind: string, plural: string, namespaced: boolean): Kind {
  return { apiVersion, kind, plural, namespaced };
}

/** Creates the ServiceAccount and returns a token that is valid for an hour. */
export async function makeServiceAccount(client: Client, namespace: string, name: string): Promise<string> {
  const serviceAccounts = ofKind('v1', 'ServiceAccount', 'serviceaccounts', true);
  await client.create(serviceAccounts, { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { namespace, name } });
  const tokens: Kind<TokenRequest> = ofKind('v1', 'TokenRequest', `serviceaccounts/${name}/token`, true);
  const request = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', metadata: { namespace }, spec: {} };
  const { status } = await client.create(tokens, request);
  return status?.token ?? '';
}

interface TokenRequest extends KubeObject {
  readonly status?: { readonly token: string };
}

/**
 * Grants the rules with a Role if a namespace is given, and otherwise with a ClusterRole. `account` is
 * `namespace/name`.
 */
export async function grant(
  client: Client,
  account: string,
  to: { namespace?: string; name: string; rules: readonly Rule[] },
): Promise<void> {
  const { namespace, name, rules } = to;
  const prefix = namespace === undefined ? 'Cluster' : '';
  const make = (kind: string, plural: string, fields: object) =>
    client.apply(
      {
        kind: ofKind(rbac, `${prefix}${kind}`, `${prefix.toLowerCase()}${plural}`, namespace !== undefined),
        body: { apiVersion: rbac, kind: `${prefix}${kind}`, metadata: { namespace, name }, ...fields },
      },
      { fieldManager: 'test' },
    );
  const [accountNamespace, accountName] = account.split('/');
  await make('Role', 'roles', { rules });
  await make('RoleBinding', 'rolebindings', {
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: `${prefix}Role`, name },
    subjects: [{ kind: 'ServiceAccount', namespace: accountNamespace, name: accountName }],
  });
}

const review = { apiVersion: 'authorization.k8s.io/v1', kind: 'SubjectAccessReview' };
const reviews = { ...review, plural: 'subjectaccessreviews', namespaced: false };

/** Grants each permission in its scope, and waits until the API server's authorizer has seen the grants. */
export async function grantPermissions(
  client: Client,
  account: string,
  permissions: readonly Permission[],
  watched?: string,
): Promise<void> {
  const namespaceOf = ({ scope }: Permission) =>
    typeof scope === 'object' ? scope.namespace : { own: install.namespace, watched, cluster: undefined }[scope];
  for (const [namespace, group] of Map.groupBy(permissions, namespaceOf)) {
    const rules = group.map(({ apiGroup, scope: _scope, why: _why, ...rule }) => ({ ...rule, apiGroups: [apiGroup] }));
    await grant(client, `${install.namespace}/${account}`, { namespace, name: account, rules });
    const { apiGroup, resources, verbs, resourceNames } = group[0] ?? assert.fail();
    const resourceAttributes = {
      namespace,
      group: apiGroup,
      resource: resources[0],
      verb: verbs[0],
      name: resourceNames?.[0],
    };
    await eventually(() => isAllowed(client, account, resourceAttributes));
  }
}

/** Asks the authorizer about an account of the operator's namespace. */
export async function isAllowed(client: Client, account: string, resourceAttributes: object): Promise<boolean> {
  const user = `system:serviceaccount:${install.namespace}:${account}`;
  const body = { ...review, metadata: {}, spec: { user, resourceAttributes }, status: { allowed: false } };
  return (await client.create<typeof body>(reviews, body)).status.allowed;
}
