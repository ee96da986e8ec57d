/** On a node with the cluster's own DNS, a sidecar finds each holder of the Lease without the help of kube-proxy. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { kinds } from '../../../runtime/api/kinds.ts';
import { install } from '../../../runtime/api/names.ts';
import { canRunNode } from '../../lab/up.ts';
import { loadOwnImage, localPlatform, startNodeBed } from '../../node-cluster/node-bed.ts';
import { cli } from '../../runtime/cli/run-cli.ts';
import { bedIn, startIssuerAndTool } from '../../sidecar-cluster/bed.ts';
import { deployment, service, sidecarImage } from '../../sidecar-cluster/objects.ts';
import { agent } from '../../sidecar-cluster/programs.ts';
import { applyAll } from '../../support/operator-platform.ts';
import { untilSucceeds } from '../../support/until.ts';
import { runtimeFor } from '../../support/workload-objects.ts';

const skip = !canRunNode() && 'a node needs root on Linux';

test('with its own streamPort and a Service that leads to no holder, changes reach a running pod', {
  skip,
}, async (t) => {
  const local = localPlatform();
  const images = { envoyProxy: sidecarImage, proxyInit: sidecarImage, sidecar: sidecarImage };
  const node = await startNodeBed({ ...local, config: { ...local.config, images }, replicas: 2, streamPort: 19_444 });
  t.after(() => node.stop());
  await loadOwnImage(node, 'sidecar', sidecarImage);
  const { client } = node;
  const nowhere = [{ op: 'replace', path: '/spec/ports/2/targetPort', value: 19_445 }] as const;
  await client.jsonPatch({ kind: kinds.service, namespace: install.namespace, name: install.webhookService }, nowhere);

  const namespace = 'replicas';
  const bed = await bedIn({ ...node, hostAddress: '', nodeAddress: '' }, namespace);
  const tokenFor = await startIssuerAndTool(bed);
  const own = deployment({ namespace, name: 'agent', program: ['-e', agent] });
  const allow = (audience: string) =>
    untilSucceeds(() => applyAll(client, [runtimeFor(own, { identity: { allowedAudiences: [audience] } })]));
  await allow('first');
  await applyAll(client, [own, service(namespace, 'agent')]);
  const pod = await bed.untilInjected('agent');
  const followed = await cli(['proxy-status', '--wait', '-n', namespace, '--kubeconfig', bed.kubeconfig]);
  assert.equal(followed.code, 0, followed.out + followed.err);
  await untilSucceeds(async () => assert.match(await bed.logOf('agent', 'envoy-proxy'), /following the operator/));

  const { spec } = await client.get(kinds.lease, { namespace: install.namespace, name: install.lease });
  await node.kubectl('-n', install.namespace, 'delete', 'pod', spec?.holderIdentity?.split('_')[0] ?? '');
  await allow('second');
  await bed.untilServed('tool', 'http://agent:8080/', await tokenFor('second'));
  const pods = await node.podsOf(namespace, 'agent');
  assert.deepEqual(
    pods.map(({ metadata }) => metadata.uid),
    [pod.metadata.uid],
  );
});
