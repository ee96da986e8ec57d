/** Sends the TokenReviews and SubjectAccessReviews that authenticate and authorize users of the fleet API. */

import { fleet } from '../../api/fleet-access.ts';
import { kinds } from '../../api/kinds.ts';
import { apiGroup } from '../../api/names.ts';
import type { Fields, models } from '../../encoding/wire.ts';
import type { Client } from '../../engine/client/client.ts';
import { reviewUser } from '../../engine/client/token-review.ts';
import type { Kind, KubeObject } from '../../engine/types.ts';
import type { Reviews } from './access.ts';

type SubjectAccessReview = KubeObject & Fields<models.V1SubjectAccessReview, 'spec' | 'status'>;

const kind: Kind<SubjectAccessReview> = {
  apiVersion: 'authorization.k8s.io/v1',
  kind: 'SubjectAccessReview',
  plural: 'subjectaccessreviews',
  namespaced: false,
};

const permissions = { sees: { verb: 'list' }, details: { verb: 'get', subresource: fleet.activity } } as const;

export function createReviews(client: Pick<Client, 'create'>, audience: string): Reviews {
  return {
    userOf: (token) => reviewUser(client, token, audience),
    may: async ({ username: user, uid, groups, extra }, permission, namespace) => {
      const resourceAttributes = {
        group: apiGroup,
        resource: kinds.agentRuntime.plural,
        namespace,
        ...permissions[permission],
      };
      const spec = { user, uid, groups, extra, resourceAttributes };
      const review = { apiVersion: kind.apiVersion, kind: kind.kind, metadata: {}, spec };
      const { status } = await client.create<SubjectAccessReview>(kind, review, { retries: 0, deadlineMs: 10_000 });
      return status?.allowed === true;
    },
  };
}
