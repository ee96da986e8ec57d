/** Samples the memory of the operator's processes and of the witness's sidecar. */

import { text } from 'node:stream/consumers';
import type { Pod } from '../../../runtime/api/kubernetes.ts';
import { containers } from '../../../runtime/api/names.ts';
import { pause } from '../pause.ts';
import { operatorPods } from './faults.ts';
import type { Sample } from './memory-summary.ts';
import { processesOf } from './processes.ts';
import { briefly, type Stage } from './stage.ts';

const everyMs = 15_000;

async function samplesOf(stage: Stage, pod: Pod, container: string, metricsPort: number): Promise<readonly Sample[]> {
  const { namespace, name } = pod.metadata;
  const path = `/api/v1/namespaces/${namespace}/pods/${name}:${metricsPort}/proxy/metrics`;
  const request = { method: 'GET', path, signal: AbortSignal.timeout(briefly.deadlineMs) } as const;
  const metrics = await stage.transport
    .stream(request)
    .then(text)
    .catch(() => '');
  const heap = /^nodejs_heap_size_used_bytes (\S+)$/m.exec(metrics)?.[1];
  const atMs = Date.now();
  return processesOf(pod, container).flatMap(({ program, pid, residentBytes }) => {
    const process = `${name} ${program} ${pid}`;
    const resident = { series: `${process} resident`, atMs, bytes: residentBytes };
    if (program !== 'node' || heap === undefined) return [resident];
    return [resident, { series: `${process} heap`, atMs, bytes: Number(heap) }];
  });
}

/** The list grows until the lab stops. */
export function sampleMemory(stage: Stage): readonly Sample[] {
  const samples: Sample[] = [];
  void (async () => {
    while (!stage.stopped.aborted) {
      for (const pod of stage.podsOf('witness'))
        samples.push(...(await samplesOf(stage, pod, containers.envoyProxy, 15_125)));
      for (const pod of await operatorPods(stage).catch(() => []))
        samples.push(...(await samplesOf(stage, pod, 'operator', 8_080)));
      await pause(everyMs, stage.stopped);
    }
  })();
  return samples;
}
