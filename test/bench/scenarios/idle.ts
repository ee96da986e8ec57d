/** A while with the fleet and nothing to do. */

import { setTimeout as sleep } from 'node:timers/promises';
import { type BenchBed, untilPlaneRests } from '../bed.ts';
import type { Finding } from '../figures.ts';
import { peer } from '../peer.ts';
import { isWrite } from '../start.ts';
import type { World } from '../world.ts';

export async function measureIdle(world: World): Promise<Finding> {
  const { bed, fleet } = await world.enrolled();
  const seconds = world.size(60);
  world.say(`idle: ${seconds} s`);
  await untilPlaneRests(bed);
  const rest = await atRest(bed, seconds);
  return {
    title: `idle: ${seconds} s with ${fleet.keys.length} runtimes`,
    how: 'Nothing in the cluster changes during the measurement. This operator holds and renews its leader lease, whereas the Go operator ran without leader election.',
    figures: [
      {
        what: 'CPU of the operator',
        value: rest.cpuPercent,
        unit: '% of a core',
        goal: { atMost: 1 },
        peer: peer.idle.cpuPercent,
      },
      { what: 'requests', value: rest.requests, unit: '' },
      { what: 'writes', value: rest.writes, unit: '', goal: { atMost: 0 }, peer: peer.idle.writes },
      { what: 'renewals of the lease', value: rest.renewals, unit: '' },
      {
        what: 'RSS',
        value: rest.rssMib,
        unit: 'MiB',
        goal: { atMost: 150, why: 'about 45 MiB are Node itself' },
        peer: peer.memory.fleet,
      },
    ],
  };
}

/** What the operator uses and requests while nothing changes. */
export async function atRest(bed: BenchBed, seconds: number) {
  const operator = await bed.operator();
  const fetched = () => operator.metric('rossoctl_agentcard_fetches_total');
  const [fetches, before, from, begun] = [await fetched(), operator.usage().cpuMs, Date.now(), performance.now()];
  await sleep(seconds * 1000);
  const after = operator.usage();
  const requests = bed.audit.since(from);
  const cpuMs = after.cpuMs - before;
  return {
    fetches: (await fetched()) - fetches,
    requests: requests.length,
    writes: requests.filter(isWrite).length,
    renewals: bed.audit.leasesSince(from),
    cpuMs,
    cpuPercent: (cpuMs / (performance.now() - begun)) * 100,
    rssMib: after.rssMib,
  };
}
