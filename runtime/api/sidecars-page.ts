/** The page on which the holder of the Lease reports every sidecar. The network can read it, so it has no values of settings. */

import type { Topic } from './sidecar-stream.ts';

/** On the operator's metrics port. `?namespace=` selects one namespace. */
export const sidecarsPath = '/sidecars';

/** The most severe first. */
export const sidecarStates = [
  'held-back',
  'refused',
  'waiting',
  'disconnected',
  'older',
  'needs-restart',
  'behind',
  'unheard',
  'starting',
  'no-proxy',
  'in-force',
] as const;
export type SidecarState = (typeof sidecarStates)[number];

export interface TopicVersions {
  /** By the pod's own word. */
  readonly inForce: string;
  readonly wanted?: string | undefined;
}

export interface SidecarRow {
  readonly name: string;
  readonly state: SidecarState;
  /** The pod is known to have everything that is wanted. */
  readonly isCurrent: boolean;
  /** RFC 3339; only for a pod that has connected. */
  readonly since?: string | undefined;
  /** The settings at fault, or those that only a new pod takes. */
  readonly settings: readonly string[];
  /** Empty for a pod that has not connected. */
  readonly topics: Readonly<Partial<Record<Topic, TopicVersions>>>;
}

export interface RuntimeSidecars {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  readonly generation: number;
  /** The reason of `Ready` for which its settings reach no pod, such as `ConfigInvalid`. */
  readonly obstacle?: string | undefined;
  /** How many pods are from before the enrolment. They have no rows. */
  readonly unenrolledPods: number;
  readonly pods: readonly SidecarRow[];
}

export interface ConfigMapVersion {
  readonly namespace: string;
  readonly name: string;
  /** Absent if the ConfigMap does not exist. */
  readonly resourceVersion?: string | undefined;
}

export interface SidecarsPage {
  /** The namespaces that the install watches; empty means all. */
  readonly namespaces: readonly string[];
  /** The ConfigMaps that `runtimes` were compared with: the operator's own, and the defaults of namespaces. */
  readonly configMaps: readonly ConfigMapVersion[];
  readonly runtimes: readonly RuntimeSidecars[];
}
