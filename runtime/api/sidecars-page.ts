/**
 * The JSON of the page `/sidecars`, on which the leader reports the state of every sidecar for `rossoctl proxy-status`.
 * The page needs no authentication, so it never contains the values of settings.
 */

import type { Topic } from './sidecar-stream.ts';

/** The page is served on the operator's metrics port. `?namespace=` selects one namespace. */
export const sidecarsPath = '/sidecars';

/** The states of a sidecar, with the most severe first. */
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
  /** The version that the pod reports as being in effect. */
  readonly inForce: string;
  readonly wanted?: string | undefined;
}

export interface SidecarRow {
  readonly name: string;
  readonly state: SidecarState;
  /** Whether the pod is known to have the wanted version of every topic. */
  readonly isCurrent: boolean;
  /** A time in RFC 3339. It is present only for a pod that has connected. */
  readonly since?: string | undefined;
  /** The settings that the pod could not apply, or the settings that take effect only in a new pod. */
  readonly settings: readonly string[];
  /** Empty for a pod that has not connected. */
  readonly topics: Readonly<Partial<Record<Topic, TopicVersions>>>;
}

export interface RuntimeSidecars {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  readonly generation: number;
  /** The reason of the condition `Ready` if it keeps the settings from reaching any pod, such as `ConfigInvalid`. */
  readonly obstacle?: string | undefined;
  /** The number of pods that were created before the enrolment. They are not listed in `pods`. */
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
  /** The namespaces that the install watches. An empty list means all namespaces. */
  readonly namespaces: readonly string[];
  /**
   * The versions of the ConfigMaps that the pods were compared with. These are the operator's own ConfigMaps and the
   * namespaces' defaults.
   */
  readonly configMaps: readonly ConfigMapVersion[];
  readonly runtimes: readonly RuntimeSidecars[];
}
