/**
 * Converts the permissions that features declare into RBAC rules. The rules are merged and sorted, and never grant more
 * than was declared.
 */

import type { Permission } from '../../runtime/engine/types.ts';
import { grouped } from '../group-by.ts';

/** One rule of a Role or ClusterRole. */
export interface PolicyRule {
  readonly apiGroups: readonly string[];
  readonly resources: readonly string[];
  readonly resourceNames?: readonly string[];
  readonly verbs: readonly string[];
}

/** All requested verbs for one resource and one set of resource names. */
interface Grant {
  readonly apiGroup: string;
  readonly resource: string;
  readonly resourceNames: readonly string[];
  readonly verbs: readonly string[];
}

const sorted = (values: Iterable<string>): readonly string[] => [...new Set(values)].sort();

const names = ({ resources, apiGroup }: Permission): string =>
  resources.map((resource) => (apiGroup === '' ? resource : `${resource}.${apiGroup}`)).join(', ');

/**
 * Throws on a wildcard. `create` with resource names is valid: it allows creation by server-side apply only, where the
 * name is in the URL.
 */
function rejectWildcards(permission: Permission): void {
  const words = [
    permission.apiGroup,
    ...permission.resources,
    ...permission.verbs,
    ...(permission.resourceNames ?? []),
  ];
  if (words.some((word) => word.includes('*'))) {
    throw new Error(`permission on ${names(permission)}: a wildcard is not allowed; name each verb and resource`);
  }
}

function grantsOf(permissions: readonly Permission[]): readonly Grant[] {
  const merged = new Map<string, Grant>();
  for (const permission of permissions) {
    rejectWildcards(permission);
    const resourceNames = sorted(permission.resourceNames ?? []);
    for (const resource of permission.resources) {
      const key = JSON.stringify([permission.apiGroup, resource, resourceNames]);
      const verbs = sorted([...(merged.get(key)?.verbs ?? []), ...permission.verbs]);
      merged.set(key, { apiGroup: permission.apiGroup, resource, resourceNames, verbs });
    }
  }
  return [...merged.values()];
}

/** The rules that grant exactly `permissions`. The result does not depend on their order. */
export function policyRules(permissions: readonly Permission[]): readonly PolicyRule[] {
  const groups = grouped(grantsOf(permissions), ({ apiGroup, resourceNames, verbs }) =>
    JSON.stringify([apiGroup, resourceNames, verbs]),
  );
  return [...groups.values()]
    .map((grants): PolicyRule => {
      const [first] = grants;
      const limit = first.resourceNames.length === 0 ? {} : { resourceNames: first.resourceNames };
      const resources = sorted(grants.map(({ resource }) => resource));
      return { apiGroups: [first.apiGroup], resources, ...limit, verbs: first.verbs };
    })
    .sort((a, b) => (orderOf(a) < orderOf(b) ? -1 : 1));
}

function orderOf({ apiGroups, resources, resourceNames }: PolicyRule): string {
  return JSON.stringify([...apiGroups, resources.join(), (resourceNames ?? []).join()]);
}

/** One line per permission with its reason, for the administrator who reviews the role. */
export function reasons(permissions: readonly Permission[]): string {
  return sorted(
    permissions.map((permission) => `${names(permission)} (${sorted(permission.verbs).join(', ')}): ${permission.why}`),
  ).join('\n');
}
