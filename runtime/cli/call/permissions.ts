/**
 * Checks the user's Kubernetes permissions before `rossoctl call` waits for or creates anything, and lists all that are
 * missing.
 */

import { bundledKeycloak } from '../../api/bundled-keycloak.ts';
import { member } from '../../encoding/json.ts';
import type { Transport } from '../../engine/client/transport.ts';
import { CliError } from '../cli-error.ts';

interface Permission {
  readonly verb: string;
  readonly resource: string;
  readonly subresource?: string;
  readonly group?: string;
  readonly name?: string;
}

const { caller } = bundledKeycloak;

const tokenPermissions: readonly Permission[] = [
  { verb: 'create', resource: 'serviceaccounts', subresource: 'token', name: caller },
  { verb: 'get', resource: 'deployments', group: 'apps', name: bundledKeycloak.name },
];

const podPermissions: readonly Permission[] = [
  ...['create', 'get', 'list', 'delete'].map((verb) => ({ verb, resource: 'pods' })),
  { verb: 'get', resource: 'pods', subresource: 'log' },
  { verb: 'create', resource: 'secrets' },
  { verb: 'list', resource: 'services' },
  { verb: 'list', resource: 'replicasets', group: 'apps' },
];

/** Throws `CliError` if a permission is missing. The agent's namespace is not checked while it is unknown. */
export async function requirePermissions(
  transport: Transport,
  operatorNamespace: string,
  namespace: string | undefined,
): Promise<void> {
  const [forToken, forPod] = await Promise.all([
    missingPermissions(transport, tokenPermissions, operatorNamespace),
    namespace === undefined ? '' : missingPermissions(transport, podPermissions, namespace),
  ]);
  const problems = [
    forToken &&
      `you may not ${forToken} in namespace ${operatorNamespace}. If the platform has keycloak.caller on, an administrator grants that with: kubectl create rolebinding NAME -n ${operatorNamespace} --role ${caller} --user YOU`,
    forPod &&
      `you may not ${forPod} in namespace ${namespace}, where the calling pod runs. The ClusterRole edit includes these permissions`,
  ].filter((problem) => problem !== '');
  if (problems.length > 0) throw new CliError(problems.join('; and '));
}

async function missingPermissions(
  transport: Transport,
  permissions: readonly Permission[],
  namespace: string,
): Promise<string> {
  const reviews = await Promise.all(
    permissions.map((permission) =>
      transport.request({
        method: 'POST',
        path: '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews',
        body: {
          apiVersion: 'authorization.k8s.io/v1',
          kind: 'SelfSubjectAccessReview',
          spec: { resourceAttributes: { ...permission, namespace } },
        },
      }),
    ),
  );
  return permissions
    .filter((_, index) => member(reviews[index], 'status', 'allowed') !== true)
    .map(
      ({ verb, resource, subresource, name }) =>
        `${verb} ${resource}${subresource ? `/${subresource}` : ''}${name ? ` ${name}` : ''}`,
    )
    .join(', ');
}
