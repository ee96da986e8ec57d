/** Mismatches between the operator and its installed objects: each indicator alone, and what is not one. */

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { crdManifest, crdSources } from '../../../../runtime/api/crds.ts';
import type { WebhookEntry } from '../../../../runtime/api/kubernetes.ts';
import {
  crdObstacle,
  keptRegistration,
  leftoverObstacle,
  type OwnInstall,
} from '../../../../runtime/operator/install/installation-obstacles.ts';

describe('a definition', () => {
  const [known] = crdSources.map(crdManifest);
  assert.ok(known !== undefined);
  const spec = { ...known.spec, versions: [] };

  test('that is current or has additional fields is no obstacle', () => {
    assert.equal(crdObstacle(known, known), undefined);
    const versions = [...(known.spec['versions'] as readonly object[]), { name: 'v1', served: true }];
    assert.equal(crdObstacle(known, { spec: { ...known.spec, versions } }), undefined);
  });

  test('whose pattern a newer release has relaxed is not called older', () => {
    const relaxed = JSON.parse(
      JSON.stringify(known.spec).replace(/"pattern":"[^"]+"/, '"pattern":".*"'),
    ) as typeof spec;
    assert.notDeepEqual(relaxed, known.spec);
    assert.equal(crdObstacle(known, { spec: relaxed }), undefined);
  });

  test('that lacks something is named with what it lacks and what to do', () => {
    const obstacle = crdObstacle(known, { spec });
    assert.equal(obstacle?.kind, 'CustomResourceDefinition');
    assert.deepEqual(obstacle.older?.missing, ['v1alpha1: not served']);
    assert.match(
      obstacle.sentence,
      /agentruntimes\.agent\.rossoctl\.dev is older than this operator \(v1alpha1: not served\).*apply the CustomResourceDefinitions of release \S+ \(folder 10-crds/,
    );
  });

  test('that lacks many fields: the message names the first three and counts the rest', () => {
    const other = { spec: { ...spec, group: 'a', scope: 'b', names: { kind: 'c', plural: 'd' } } };
    const obstacle = crdObstacle(known, other);
    assert.equal(obstacle?.older?.missing.length, 5);
    assert.match(obstacle.sentence, /; and 2 more\)/);
  });

  test('that is absent is told apart from one that is older', () => {
    const obstacle = crdObstacle(known, undefined);
    assert.match(obstacle?.sentence ?? '', /does not exist: apply/);
    assert.equal(obstacle?.older, undefined);
  });
});

describe('a webhook registration', () => {
  const own = { namespace: 'rossoctl-system', name: 'rossoctl-webhook' };
  const us: OwnInstall = { service: own, instance: '', namespaces: [] };
  const kind = 'MutatingWebhookConfiguration';
  const service = { namespace: 'elsewhere', name: 'some-service', path: '/some-path' };
  const hook = (more: object = {}): WebhookEntry => ({
    name: 'some.example',
    failurePolicy: 'Fail',
    clientConfig: { service: { ...service, ...more } },
  });
  const registration = (entry: WebhookEntry, metadata: object = { name: 'old' }) => ({ metadata, webhooks: [entry] });

  const signs: readonly (readonly [sign: string, object: ReturnType<typeof registration>])[] = [
    ['that calls our Service', registration(hook(own))],
    ['with the path of our injector', registration(hook({ path: '/mutate-workloads-authbridge' }))],
    ['with the path of a validator', registration(hook({ path: '/validate-agent-rossoctl-dev-v1alpha1-agentcard' }))],
    [
      'by URL, with a path of ours',
      registration({ ...hook(), clientConfig: { url: 'https://10.0.0.1/mutate-workloads-authbridge' } }),
    ],
    ['with a webhook of our name', registration({ ...hook(), name: 'inject.rossoctl.io' })],
    [
      'with our label',
      registration(hook(), { name: 'old', labels: { 'app.kubernetes.io/name': 'rossoctl-operator' } }),
    ],
  ];
  for (const [sign, object] of signs) {
    test(`${sign} is a leftover of another install`, () => {
      const { sentence = '' } = leftoverObstacle(kind, object, us) ?? {};
      assert.match(
        sentence,
        /MutatingWebhookConfiguration old is left over from another install: its webhook \S+ calls /,
      );
      assert.match(sentence, /refuses every matching request when that call fails/);
      assert.match(sentence, /kubectl delete mutatingwebhookconfiguration old/);
      assert.equal(leftoverObstacle(kind, { ...object, metadata: { name: 'rossoctl-injector' } }, us), undefined);
    });
  }

  test('that ignores failures is reported without the warning about refused pods', () => {
    const { sentence = '' } = leftoverObstacle(kind, registration({ ...hook(own), failurePolicy: 'Ignore' }), us) ?? {};
    assert.match(sentence, /is called in addition to this install/);
  });

  test('of somebody else is no obstacle', () => {
    const others = [
      registration(hook()),
      registration(hook({ name: own.name })),
      registration(hook({ namespace: own.namespace })),
      registration({ ...hook(), clientConfig: { url: 'https://10.0.0.1/other' } }),
    ];
    for (const other of others) assert.equal(leftoverObstacle(kind, other, us), undefined);
    assert.equal(leftoverObstacle(kind, { metadata: { name: 'empty' } }, us), undefined);
  });

  test('is cached without its caBundle, with the same result', () => {
    const entry = { ...hook(own), clientConfig: { caBundle: 'LS0t', service: { ...service, ...own } } };
    const kept = keptRegistration({ apiVersion: 'v1', kind, ...registration(entry) });
    assert.equal(JSON.stringify(kept).includes('LS0t'), false);
    assert.deepEqual(leftoverObstacle(kind, kept, us), leftoverObstacle(kind, registration(entry), us));
  });

  describe('with several installs, a webhook configuration', () => {
    const blue: OwnInstall = { service: own, instance: 'blue', namespaces: ['team1', 'team2'] };
    const asked = (operator: string, values: readonly string[], more: object = {}) =>
      registration({
        ...hook({ path: '/mutate-workloads-authbridge', ...more }),
        namespaceSelector: { matchExpressions: [{ key: 'kubernetes.io/metadata.name', operator, values }] },
      } as WebhookEntry);

    test('that matches only other namespaces belongs to another live install', () => {
      assert.equal(leftoverObstacle(kind, asked('In', ['team3']), blue), undefined);
      assert.equal(leftoverObstacle(kind, asked('NotIn', ['team1', 'team2']), blue), undefined);
      const labelled = {
        ...asked('In', ['team3']),
        metadata: { labels: { 'app.kubernetes.io/name': 'rossoctl-operator' } },
      };
      assert.equal(leftoverObstacle(kind, labelled, blue), undefined);
      const own = { ...asked('In', ['team1']), metadata: { name: 'rossoctl-injector-blue' } };
      assert.equal(leftoverObstacle(kind, own, blue), undefined);
    });

    test('that matches one of our namespaces is reported with that namespace, and a remedy in case it is in use', () => {
      for (const object of [asked('In', ['team2', 'team3']), asked('NotIn', ['team1'])]) {
        const { sentence = '' } = leftoverObstacle(kind, object, blue) ?? {};
        assert.match(
          sentence,
          /delete it .*, or, if that install is still in use, let only one of the two watch team2$/,
        );
      }
      const plain = { ...asked('In', ['team1']), metadata: { name: 'rossoctl-injector' } };
      assert.match(
        leftoverObstacle(kind, plain, blue)?.sentence ?? '',
        /rossoctl-injector is left over from another install/,
      );
    });

    test('that calls our Service is a leftover, whatever it matches', () => {
      const { sentence = '' } = leftoverObstacle(kind, asked('In', ['team3'], own), blue) ?? {};
      assert.match(sentence, /delete it \(kubectl delete mutatingwebhookconfiguration old\)$/);
    });

    test('never counts as another install for an operator in cluster mode', () => {
      assert.match(
        leftoverObstacle(kind, asked('In', ['team3']), us)?.sentence ?? '',
        /is left over from another install.*old\)$/,
      );
      // An application name label from another tool is ignored.
      const labels = { 'app.kubernetes.io/instance': 'some-application' };
      const red = { ...asked('In', ['team3']), metadata: { name: 'rossoctl-injector-red', labels } };
      assert.match(
        leftoverObstacle(kind, red, us)?.sentence ?? '',
        /delete it .*, or, if the install red is still in use, restrict this one to namespaces/,
      );
    });
  });
});
