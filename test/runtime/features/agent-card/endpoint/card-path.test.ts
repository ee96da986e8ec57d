/** Which path a card is fetched from. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findCardEndpoint } from '../../../../../runtime/features/agent-card/endpoint/endpoint.ts';
import { keepPod } from '../../../../../runtime/workload/keep-pod.ts';
import { keepService } from '../../../../../runtime/workload/keep-service.ts';
import { deployment, pods, service } from '../endpoint-fixtures.ts';

const svc = service('weather-svc', { ports: [{ port: 80, targetPort: 8080 }] });

/** The path that is fetched, or the message, for these annotations on the pod and on its Service. */
function pathWith(ofPod: string, ofService: string): string | undefined {
  const annotated = <T extends { readonly metadata: object }>(object: T, path: string): T => ({
    ...object,
    metadata: { ...object.metadata, annotations: { 'rossoctl.io/card-path': path } },
  });
  const result = findCardEndpoint({
    workload: deployment(),
    services: [keepService(annotated(svc, ofService))],
    pods: pods.map((each) => keepPod(annotated(each, ofPod))),
    slicesOf: () => [],
  });
  return 'found' in result ? result.found[0].path : result.message;
}

test("the card's path is that of the pod, else that of the Service", () => {
  assert.equal(pathWith(' /a/card.json\n', '/b'), '/a/card.json');
  assert.equal(pathWith('', '/card.json?id=a%2Fb'), '/card.json?id=a%2Fb');
  assert.equal(pathWith('', ''), undefined);
});

test('a path that is not plain is reported with its object', () => {
  for (const path of [
    'card.json',
    'http://a/b',
    '//a/b',
    '/a/../b',
    '/a%2Fb',
    '/a?b c',
    '/a#b',
    `/${'a'.repeat(256)}`,
  ]) {
    assert.match(
      pathWith(path, '/b') ?? '',
      /^The pods of Deployment weather: annotation rossoctl\.io\/card-path/,
      path,
    );
    assert.match(pathWith('', path) ?? '', /^Service weather-svc: .* not a plain path/, path);
  }
});
