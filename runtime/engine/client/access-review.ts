/** Asks the API server which permissions the current user has. */

import type { models, Wire } from '../../encoding/wire.ts';
import type { Kind, KubeObject } from '../types.ts';
import type { CallOptions, Client } from './client.ts';

export interface Access {
  readonly verb: string;
  readonly group: string;
  /** The resource with its subresource, written as in a role, such as `pods/proxy`. */
  readonly resource: string;
  readonly name?: string | undefined;
  /** Undefined means all namespaces. */
  readonly namespace?: string | undefined;
}

type Rule = Wire<models.V1ResourceRule>;

interface Review extends KubeObject {
  readonly spec: object;
  readonly status?: { readonly allowed?: boolean; readonly resourceRules?: readonly Rule[] };
}

function review(client: Client, kind: string, spec: object, options: CallOptions): Promise<Review> {
  const apiVersion = 'authorization.k8s.io/v1';
  const reviews: Kind<Review> = { apiVersion, kind, plural: `${kind.toLowerCase()}s`, namespaced: false };
  return client.create(reviews, { apiVersion, kind, metadata: {}, spec }, options);
}

export async function isAllowed(client: Client, access: Access, options: CallOptions = {}): Promise<boolean> {
  const [resource, subresource] = access.resource.split('/');
  const { verb, group, name, namespace } = access;
  const resourceAttributes = { verb, group, resource, subresource, name, namespace };
  return (await review(client, 'SelfSubjectAccessReview', { resourceAttributes }, options)).status?.allowed === true;
}

/** No namespace can have this name, so a review for it returns only the cluster-wide rules. */
const nowhere = 'no.namespace';

/**
 * Returns the current user's rules in a namespace, or the cluster-wide rules if it is undefined. An authorizer other
 * than RBAC may allow more.
 */
export async function rulesIn(
  client: Client,
  namespace: string | undefined,
  options: CallOptions,
): Promise<readonly Rule[]> {
  const { status } = await review(client, 'SelfSubjectRulesReview', { namespace: namespace ?? nowhere }, options);
  return status?.resourceRules ?? [];
}

export function isCovered({ verb, group, resource, name = '' }: Access, rules: readonly Rule[]): boolean {
  const has = (list: readonly string[] | undefined, word: string) =>
    list?.some((each) => each === word || each === '*');
  return rules.some(
    ({ verbs, apiGroups, resources, resourceNames = [] }) =>
      has(verbs, verb) &&
      has(apiGroups, group) &&
      has(resources, resource) &&
      (resourceNames.length === 0 || resourceNames.includes(name)),
  );
}
