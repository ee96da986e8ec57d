/** Beside Istio's ambient mode, each call passes both ztunnel and our proxy. `ecosystem/mesh/` has all orders and backends. */

import { test } from 'node:test';
import { inMesh, openPod, skip, testOrder } from './ambient.suite.ts';
import { joinScript } from './istio.ts';

// One table for both, Istio's table ahead of ours, and ours ahead of Istio's.
testOrder('nft', 'iptables-nft', 'we');
testOrder('nft', 'nftables', 'we');
testOrder('legacy', 'nftables', 'Istio');

test('an Istio that does not mark connections still gets plain calls if it was there first', { skip }, async (t) => {
  const network = await openPod(t);
  network.sh(joinScript('iptables-nft', ['nat']));
  network.capture('nft');
  network.expect(inMesh.filter(([says]) => /policy refuses|kubelet|outward/.test(says)));
});
