/** The input of the functions in this folder that build the injected containers. `planned-additions.ts` computes it. */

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
  /** The `runAsUser` to set on the pod, if its own containers need one (on OpenShift). */
  readonly podUser: number | undefined;
  readonly ports: Ports;
  readonly exclusions: { readonly outbound: readonly number[]; readonly inbound: readonly number[] };
  /** The kubelet's probes of the application containers. */
  readonly probes: readonly ProbedPath[];
  /** The probes that the sidecar forwards to the application, encoded as URL queries. */
  readonly applicationProbes: readonly string[];
  /** The path at which the pod serves its agent card, if it is not a well-known path. */
  readonly cardPath?: string | undefined;
  /** The settings for `proxy-sidecar` mode. Undefined if traffic is redirected by iptables. */
  readonly explicit: ExplicitProxySettings | undefined;
  /** Secret (and volume) with the workload's OAuth client credentials. */
  readonly credentialsSecret: string;
  /** The Keycloak client id, used if the pod registers itself. */
  readonly clientId: string;
  /**
   * The ID of an OAuth client that has no secret. Undefined if the sidecar reads the ID from the Secret or the SVID.
   */
  readonly federatedClientId?: string | undefined;
  readonly nativeSidecars: boolean;
  /**
   * The operator host that streams live settings to the proxy, and the pod annotation that records this. Undefined when
   * rebuilding a pod of a release that had no stream.
   */
  readonly following?: { readonly host: string; readonly annotation: string } | undefined;
  /** The reason for the quarantine, if the pod must start quarantined. */
  readonly quarantine?: string | undefined;
  /**
   * The hash of the configuration that the pod is built from. If it is undefined, the pod's annotation is left
   * unchanged.
   */
  readonly configHash: string | undefined;
}
