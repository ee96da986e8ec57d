/** What the operator's account may do on a real API server is what its features declare, in both directions and both modes. */

import assert from 'node:assert/strict';
import { before, describe, test } from 'node:test';
import type { AgentPlatformProps } from '../../constructs/index.ts';
import { allPermissions } from '../../constructs/platform/permissions.ts';
import type { KubeObject, Permission } from '../../runtime/engine/types.ts';
import { platform } from '../constructs/synthesized.ts';
import { lacks } from '../lab/older-releases.ts';
import { eventually } from '../support/engine-bed.ts';
import { makeNamespace, startCluster } from './policy-bed.ts';

const { kube } = await startCluster({ name: 'rbac' });
const namespaces = ['rossoctl-system', 'team1', 'team3', 'spire'];
before(() => Promise.all(namespaces.map((name) => makeNamespace(kube, name))));

const groups = ['system:serviceaccounts', 'system:serviceaccounts:rossoctl-system', 'system:authenticated'];

interface Ask {
  readonly verb: string;
  readonly group: string;
  /** May have a subresource: `deployments/scale`. */
  readonly resource: string;
  /** Absent: cluster-wide. */
  readonly namespace?: string | undefined;
  readonly name?: string | undefined;
}

const verbs = [
  'get',
  'list',
  'watch',
  'create',
  'update',
  'patch',
  'delete',
  'deletecollection',
  'bind',
  'escalate',
  'impersonate',
];
/** What nobody should find in this account, besides every verb on what is declared. */
const sensitive: readonly (readonly [group: string, resource: string])[] = [
  ['', 'secrets'],
  ['', 'nodes'],
  ['', 'pods/exec'],
  ['', 'pods/ephemeralcontainers'],
  ['', 'serviceaccounts/token'],
  ['', 'services'],
  ['apps', 'deployments/scale'],
  ['rbac.authorization.k8s.io', 'roles'],
  ['rbac.authorization.k8s.io', 'clusterrolebindings'],
  ['admissionregistration.k8s.io', 'validatingadmissionpolicies'],
  ['apiextensions.k8s.io', 'customresourcedefinitions'],
  ['networking.k8s.io', 'networkpolicies'],
];

/** Does a declared permission cover the question, in a mode that watches `watched` (absent: everything)? */
function isDeclared(permissions: readonly Permission[], ask: Ask, watched: readonly string[] | undefined): boolean {
  return permissions.some(
    (permission) =>
      permission.apiGroup === ask.group &&
      permission.resources.includes(ask.resource) &&
      permission.verbs.some((verb) => verb === ask.verb) &&
      (permission.resourceNames === undefined || permission.resourceNames.includes(ask.name ?? '')) &&
      covers(permission.scope, ask.namespace, watched),
  );
}

function covers(
  scope: Permission['scope'],
  namespace: string | undefined,
  watched: readonly string[] | undefined,
): boolean {
  if (scope === 'own') return namespace === 'rossoctl-system';
  if (typeof scope === 'object') return namespace === scope.namespace;
  if (scope === 'cluster' || watched === undefined) return true;
  return namespace !== undefined && watched.includes(namespace);
}

interface Rule {
  readonly verbs: readonly string[];
  readonly apiGroups: readonly string[];
  readonly resources: readonly string[];
  readonly resourceNames?: readonly string[];
}

/** As RBAC matches a rule. A wildcard for any subresource counts as one for everything. */
function grants(rule: Rule, { verb, group, resource, name = '' }: Ask): boolean {
  const has = (values: readonly string[], value: string) => values.some((one) => one === value || one.startsWith('*'));
  const isNamed = rule.resourceNames?.includes(name) ?? true;
  return has(rule.verbs, verb) && has(rule.apiGroups, group) && has(rule.resources, resource) && isNamed;
}

/** Questions about everything that is declared by any install, so that what one variant lacks is asked for there too. */
function questions(): readonly Ask[] {
  const everything = modes.flatMap((props) => allPermissions(props));
  const declared = everything.flatMap(({ apiGroup, resources, resourceNames = [] }) =>
    resources.flatMap((resource) =>
      [undefined, ...resourceNames, 'another'].map((name) => ({ group: apiGroup, resource, name })),
    ),
  );
  const undeclared = sensitive.map(([group, resource]) => ({ group, resource, name: undefined }));
  const all = [...declared, ...undeclared].flatMap((what) =>
    [undefined, ...namespaces].flatMap((namespace) => verbs.map((verb) => ({ ...what, namespace, verb }))),
  );
  return [...new Map(all.map((ask) => [JSON.stringify(ask), ask])).values()];
}

/** Each mode has its own account, and therefore its own roles. */
const modes: readonly Partial<AgentPlatformProps>[] = [
  { serviceAccountName: 'cluster-mode' },
  {
    serviceAccountName: 'namespaced-mode',
    watch: { kind: 'namespaced', namespaces: ['team1'] },
    certificates: 'cert-manager',
    verification: { requireSignature: true },
    networkPolicies: { enforce: true },
  },
];

for (const props of modes) {
  describe(props.serviceAccountName, () => {
    const account = `system:serviceaccount:rossoctl-system:${props.serviceAccountName}`;
    const watched = props.watch?.kind === 'namespaced' ? props.watch.namespaces : undefined;
    before(async () => {
      const roles = platform(props).filter(({ kind }) => kind.includes('Role'));
      // The roles for people who quarantine or see the fleet are the same in every mode.
      const common = ['rossoctl-quarantine', 'rossoctl-fleet', 'rossoctl-fleet-all'];
      const isCreated = ({ metadata: { name = '' } }: KubeObject) => props === modes[0] || !common.includes(name);
      for (const role of roles.filter(isCreated)) await kube.create(role);
    });

    const isAllowed = async ({ verb, group, resource, namespace, name }: Ask): Promise<boolean> => {
      const [main, subresource] = resource.split('/');
      const answer = await kube.request('POST', '/apis/authorization.k8s.io/v1/subjectaccessreviews', {
        apiVersion: 'authorization.k8s.io/v1',
        kind: 'SubjectAccessReview',
        spec: {
          user: account,
          groups,
          resourceAttributes: { verb, group, resource: main, subresource, namespace, name },
        },
      });
      const { allowed } = answer.body['status'] as { allowed: boolean };
      return allowed;
    };

    /** The rules that hold cluster-wide are those of a namespace without bindings. */
    const rulesIn = async (namespace: string | undefined) => {
      const path = '/apis/authorization.k8s.io/v1/selfsubjectrulesreviews';
      const review = { spec: { namespace: namespace ?? 'without-bindings' } };
      const { body } = await kube.request('POST', path, review, { who: { user: account, groups } });
      const status = body['status'] as { readonly incomplete: boolean; readonly resourceRules: readonly Rule[] };
      assert.equal(status.incomplete, false);
      return [namespace, status.resourceRules] as const;
    };

    test('every question is answered as declared: nothing is missing, nothing is too much', async () => {
      const asked = questions();
      const permissions = allPermissions(props);
      assert.ok(asked.length > 500, `${asked.length} questions`);
      const declared = asked.filter((ask) => isDeclared(permissions, ask, watched));
      // Asking the authorizer each of the others too would take ten times as long. Its rules answer them, once it has seen every role.
      await eventually(async () => {
        const rules = new Map(await Promise.all([undefined, ...namespaces].map(rulesIn)));
        const granted = asked.filter((ask) => rules.get(ask.namespace)?.some((rule) => grants(rule, ask)));
        assert.deepEqual(granted, declared);
      });
      const answers = await Promise.all(declared.map(isAllowed));
      assert.deepEqual(
        declared.filter((_, index) => !answers[index]),
        [],
      );
    });

    test('the account reads what it watches and nothing beside it', async () => {
      const who = { user: account, groups };
      const expectStatus = (url: string, code: number) => kube.untilStatus(url, code, who);
      await expectStatus('/api/v1/namespaces/team1/pods', 200);
      const own = '/api/v1/namespaces/rossoctl-system/configmaps';
      for (const name of ['rossoctl-platform-config', 'rossoctl-feature-gates']) {
        await expectStatus(`${own}?fieldSelector=metadata.name%3D${name}`, 200);
        const watching = `watch=true&timeoutSeconds=1&allowWatchBookmarks=true&fieldSelector=metadata.name%3D${name}`;
        await expectStatus(`${own}?${watching}`, 200);
        const streaming = `${watching}&sendInitialEvents=true&resourceVersionMatch=NotOlderThan`;
        if (!lacks('streamed lists by default', 34)) await expectStatus(`${own}?${streaming}`, 200);
      }
      // In cluster mode the defaults of namespaces are read everywhere.
      const beside = watched === undefined ? 200 : 403;
      await expectStatus(own, beside);
      await expectStatus(`${own}?fieldSelector=metadata.name%3Danother`, beside);
      await expectStatus(`${own}?watch=true&timeoutSeconds=1`, beside);
      await expectStatus('/api/v1/namespaces/team3/pods', watched === undefined ? 200 : 403);
      await expectStatus('/api/v1/pods', watched === undefined ? 200 : 403);
      await expectStatus('/api/v1/secrets', 403);
    });
  });
}
