/** Our capture rules beside those of Istio's ambient mode, with every pair of backends and in both orders. */

import { testOrder } from '../../sidecar-capture/ambient.suite.ts';
import { istioBackends } from '../../sidecar-capture/istio.ts';

for (const ours of ['nft', 'legacy'] as const) {
  for (const istio of istioBackends) {
    for (const first of ['we', 'Istio'] as const) testOrder(ours, istio, first);
  }
}
