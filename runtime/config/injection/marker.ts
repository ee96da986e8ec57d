/**
 * Checks the marker, which is the annotation that lists the containers injected into a pod, against the containers that
 * the pod really has. A pod must not be able to avoid injection by claiming that it is injected already.
 */

import type { Pod } from '../../api/kubernetes.ts';
import { annotations } from '../../api/names.ts';
import { allContainers, type ContainerName, containerNames, isOurContainer } from './components.ts';

/**
 * `none` means that the pod is not injected. `claimed` means that the marker and the container names agree, and
 * `verifyInjected` checks the rest. `forged` means that they disagree.
 */
export type Marker =
  | { readonly state: 'none' }
  | { readonly state: 'claimed'; readonly names: readonly ContainerName[] }
  | { readonly state: 'forged'; readonly note: string };

/** A marker on a pod that has none of our containers is stale. It counts as `none`, so the pod is injected as usual. */
export function markerOf(pod: Pick<Pod, 'metadata' | 'spec'>): Marker {
  const marker = pod.metadata.annotations?.[annotations.injected];
  const present = ourNamesIn(pod);
  if (marker === undefined || marker === '' || present.length === 0) return { state: 'none' };
  const claimed = marker.split(',').map((name) => name.trim());
  const unknown = claimed.find((name) => !isOurContainer(name));
  if (unknown !== undefined)
    return forged(`it names ${JSON.stringify(unknown)}, which is not one of the injected containers`);
  const names = containerNames.filter((name) => claimed.includes(name));
  const missing = names.find((name) => !present.includes(name));
  if (missing !== undefined) return forged(`the pod has no container ${missing}`);
  const extra = present.find((name) => !names.includes(name));
  return extra === undefined ? { state: 'claimed', names } : forged(`it does not name the container ${extra}`);
}

function forged(how: string): Marker {
  return { state: 'forged', note: forgedNote(how) };
}

export function forgedNote(how: string): string {
  const remedy =
    'remove the annotation and those containers from the pod template, because they are added at admission. If `rossoctl inject` printed the template, it must be printed again from its source with the release of the operator';
  return `annotation ${annotations.injected} is not true: ${how}; ${remedy}`;
}

/** Returns the names of injected containers that the pod already uses. */
export function ourNamesIn({ spec }: Pick<Pod, 'spec'>): readonly ContainerName[] {
  const names = new Set(allContainers(spec).map(({ name }) => name));
  return containerNames.filter((name) => names.has(name));
}
