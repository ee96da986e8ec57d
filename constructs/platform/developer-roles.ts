/**
 * Gives developers access to AgentRuntimes and AgentCards, through ClusterRoles that aggregate into Kubernetes' `view`,
 * `edit` and `admin` roles.
 */

import { Construct } from 'constructs';
import { kinds } from '../../runtime/api/kinds.ts';
import { apiGroup } from '../../runtime/api/names.ts';
import { activityRule } from '../../runtime/fleet/permissions.ts';
import { platformObject } from './platform-objects.ts';

const component = 'rbac';
const aggregateTo = (role: string) => `rbac.authorization.k8s.io/aggregate-to-${role}`;

const resources = [kinds.agentRuntime, kinds.agentCard];
const roles = [
  { word: 'viewer', aggregates: ['view'], verbs: ['get', 'list', 'watch'] },
  {
    word: 'editor',
    aggregates: ['edit', 'admin'],
    verbs: ['create', 'delete', 'get', 'list', 'patch', 'update', 'watch'],
  },
] as const;

/**
 * The role that also allows reading an agent's activity. This reveals nothing new, because `view` can read the same
 * data in the pods' logs.
 */
const activityRole = 'rossoctl-agentruntime-viewer';

/** Two aggregated ClusterRoles per resource. A user with `edit` in a namespace may enrol workloads and manage cards there. */
export class DeveloperRoles extends Construct {
  constructor(scope: Construct, id: string) {
    super(scope, id);
    for (const { kind, plural } of resources) {
      for (const { word, aggregates, verbs } of roles) {
        const name = `rossoctl-${kind.toLowerCase()}-${word}`;
        platformObject(this, name, {
          apiVersion: 'rbac.authorization.k8s.io/v1',
          kind: 'ClusterRole',
          name,
          component,
          labels: Object.fromEntries(aggregates.map((role) => [aggregateTo(role), 'true'])),
          content: {
            rules: [
              { apiGroups: [apiGroup], resources: [plural], verbs },
              ...(name === activityRole ? [activityRule] : []),
            ],
          },
        });
      }
    }
  }
}
