/** What Istio's ambient mode expects of a namespace. */

import { labels } from './names.ts';

export const ambientLabels = { [labels.istioDataplaneMode]: 'ambient', [labels.istioDiscovery]: 'enabled' } as const;
