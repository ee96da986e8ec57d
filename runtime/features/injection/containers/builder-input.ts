/** The input of the container builders, with every choice already made. */

import type { Components } from '../../../config/injection/components.ts';
import type { SidecarIds } from '../../../config/injection/id-ranges.ts';
import type { Effective } from '../../../config/layers.ts';
import type { ExplicitProxySettings } from './explicit-proxy.ts';
import type { Ports } from './ports.ts';
import type { ProbedPath } from './probes.ts';

export interface BuilderInput {
  readonly effective: Effective;
  readonly components: Components;
  readonly workload: {
    readonly namespace: string;
    readonly kind: string;
    readonly name: string;
    readonly type: 'agent' | 'tool';
  };
  readonly ids: SidecarIds;
  /** The user for the pod's own containers, if they need one. */
  readonly podUser: number | undefined;
  readonly ports: Ports;
  readonly exclusions: { readonly outbound: readonly number[]; readonly inbound: readonly number[] };
  /** The kubelet's probes of the application containers. */
  readonly probes: readonly ProbedPath[];
  /** The probes that the sidecar forwards, as queries. */
  readonly applicationProbes: readonly string[];
  /** Where the pod serves its card, if not at the well-known paths. */
  readonly cardPath?: string | undefined;
  /** Undefined where the traffic is redirected. */
  readonly explicit: ExplicitProxySettings | undefined;
  /** Secret (and volume) with the workload's OAuth client credentials. */
  readonly credentialsSecret: string;
  /** The Keycloak client id, used if the pod registers itself. */
  readonly clientId: string;
  /** The id of a client without a secret; undefined if the sidecar takes it from the Secret or the SVID. */
  readonly federatedClientId?: string | undefined;
  readonly nativeSidecars: boolean;
  /** The operator that the proxy takes settings from, and the pod's annotation for that. Absent in what older releases built. */
  readonly following?: { readonly host: string; readonly annotation: string } | undefined;
  /** Why the pod starts closed, if it does. */
  readonly quarantine?: string | undefined;
  /** Configuration hash the pod is built from; absent: the pod's annotation stays as it is. */
  readonly configHash: string | undefined;
}
