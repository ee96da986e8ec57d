/** How long a change takes within a pod: from the document's arrival to its acknowledgement, with the real Envoy. */

import { type LivePod, startLivePod } from '../../sidecar-envoy/live-bed.ts';
import { ends } from '../cleanup.ts';
import type { Figure, Finding } from '../figures.ts';
import { percentile } from '../statistics.ts';
import type { World } from '../world.ts';

/** Each goes there and back, and returns the time of the way there. */
const changes: readonly (readonly [what: string, goalMs: number, (pod: LivePod) => Promise<number>])[] = [
  ['rules alone', 50, (pod) => setting(pod, 'BYPASS_PATHS', '[]')],
  ['with Envoy: plain TCP refused', 500, (pod) => setting(pod, 'PLAIN_TCP', '[5432]')],
  ['with Envoy: mutual TLS turned on', 500, (pod) => setting(pod, 'MTLS_MODE', 'strict')],
  ['quarantine, until the new Envoy serves', 1_000, quarantine],
];

async function setting(pod: LivePod, name: string, value: string): Promise<number> {
  const { ms } = await pod.put('settings', { [name]: value });
  await pod.put('settings', { [name]: pod.env[name] ?? '' });
  return ms;
}

async function quarantine(pod: LivePod): Promise<number> {
  const { ms } = await pod.put('quarantine', { reason: 'benchmark' });
  await pod.put('quarantine', null);
  return ms;
}

/** Needs root, for the pod's network; without, nothing is measured. */
export async function measureSidecarChanges(world: World): Promise<Finding> {
  const title = 'sidecar: a change within the pod';
  if (process.getuid?.() !== 0)
    return { title, how: 'Not measured, because creating a network namespace requires root.', figures: [] };
  const pod = await startLivePod({ identity: Promise.resolve() });
  const end = ends(pod.stop);
  const rounds = world.size(20);
  const figures: Figure[] = [];
  for (const [what, atMost, change] of changes) {
    world.say(`sidecar-changes: ${what}`);
    const times: number[] = [];
    while (times.length < rounds) times.push(await change(pod));
    figures.push(
      { what: `${what}, median`, value: percentile(times, 0.5), unit: 'ms' },
      { what: `${what}, slowest`, value: Math.max(...times), unit: 'ms', goal: { atMost } },
    );
  }
  await end();
  return {
    title,
    how: `The complete sidecar runs with Envoy in a pod's network namespace and receives no calls. Each change is applied and reverted ${rounds} times. The sidecar measures the time from receiving the new document to acknowledging it.`,
    figures,
  };
}
