/** Many AgentRuntimes on existing Deployments: time, requests and CPU until all are enrolled, and until the operator is quiet. */

import type { AuditedRequest } from '../audit.ts';
import { allCpuSeconds, type BenchBed, planeCpuSeconds, startBenchBed, untilPlaneRests } from '../bed.ts';
import { type Figure, type Finding, numberText } from '../figures.ts';
import { createDeployments, type Enrolment, enrol, type Fleet, planFleet } from '../fleet.ts';
import { peer } from '../peer.ts';
import { enrolByPlainClient, sampleOf } from '../plain-client.ts';
import type { Usage } from '../process-usage.ts';
import { percentile, tally } from '../statistics.ts';
import type { World } from '../world.ts';

export interface Enrolled {
  readonly bed: BenchBed;
  readonly fleet: Fleet;
  readonly enrolment: Enrolment;
  /** Until all were enrolled. */
  readonly requestsUntilReady: number;
  /** Until quiet. */
  readonly requests: readonly AuditedRequest[];
  /** From the last runtime's enrolment to the last request, in seconds. */
  readonly quietAfter: number;
  readonly cpuSeconds: number;
  /** Of etcd, the API server and the controller manager meanwhile. */
  readonly planeCpuSeconds: number;
  /** Of all processes, the writers included. */
  readonly allCpuSeconds: number;
  readonly usage: Usage;
}

/** Creates the Deployments, restarts the operator, creates the AgentRuntimes, and waits for quiet. */
export async function enrolFleet(
  bed: BenchBed,
  fleet: Fleet,
  make?: Parameters<typeof createDeployments>[2],
): Promise<Enrolled> {
  await createDeployments(bed.client, fleet, make);
  const operator = await bed.restartOperator();
  await operator.untilReady();
  await bed.webhookAuthority();
  await bed.audit.untilQuiet(Date.now());
  await untilPlaneRests(bed);
  const before = operator.usage().cpuMs;
  const planeBefore = planeCpuSeconds(bed);
  const allBefore = await allCpuSeconds(bed);
  const from = Date.now();
  const enrolment = await enrol(bed.users, fleet);
  const readyAt = Date.now();
  const last = await bed.audit.untilQuiet(from);
  const requests = ofFleet(fleet, bed.audit.since(from));
  const usage = operator.usage();
  return {
    bed,
    fleet,
    enrolment,
    requests,
    usage,
    requestsUntilReady: requests.filter(({ at }) => at <= readyAt).length,
    quietAfter: Math.max(0, last - readyAt) / 1000,
    cpuSeconds: (usage.cpuMs - before) / 1000,
    planeCpuSeconds: planeCpuSeconds(bed) - planeBefore,
    allCpuSeconds: (await allCpuSeconds(bed)) - allBefore,
  };
}

export function newFleet(world: World): Fleet {
  return planFleet('fleet', world.size(500));
}

/** The requests in the fleet's namespaces: other workloads on the bed have theirs. */
export function ofFleet({ namespaces }: Fleet, requests: readonly AuditedRequest[]): readonly AuditedRequest[] {
  return requests.filter(({ namespace }) => namespaces.includes(namespace));
}

/** `0.5 list agentruntimes, …`, for each of `count`. */
export function breakdown(requests: readonly AuditedRequest[], count: number): string {
  return tally(requests.map(({ verb, resource }) => `${verb} ${resource}`))
    .map(([what, times]) => `${(times / count).toFixed(2)} ${what}`)
    .join(', ');
}

export async function reportEnrolment(world: World): Promise<Finding> {
  world.say('enrol: Deployments, then AgentRuntimes');
  const enrolled = await world.enrolled();
  const { fleet, enrolment, requests, requestsUntilReady, quietAfter, cpuSeconds, planeCpuSeconds, usage } = enrolled;
  const count = fleet.keys.length;
  const plain = await measurePlainClient(world, enrolled);
  const ofNamespaces = requests.filter(({ resource }) => resource === 'configmaps');
  const ofRuntimes = requests.filter(({ resource }) => resource !== 'configmaps');
  const theirs = peer.enrol;
  const isWhole = !world.isQuick;
  const figures: readonly Figure[] = [
    {
      what: `all ${count} carry the hash and are Ready`,
      value: enrolment.seconds,
      unit: 's',
      goal: {
        atMost: 8,
        why: 'the API server is the bottleneck, as the rows for the control plane and the plain client show',
      },
      ...(isWhole ? { peer: theirs.seconds } : {}),
      note: `the last AgentRuntime was created after ${enrolment.creating.toFixed(1)} s`,
    },
    { what: '… runtimes a second', value: count / enrolment.seconds, unit: '/s' },
    {
      what: '… as fast as a plain client that sends the same writes',
      value: plain.seconds / enrolment.seconds,
      unit: '×',
      goal: {
        atLeast: 1,
        why: 'both runs are CPU-bound and send the same writes, and the operator must also watch and decide, so the ratio cannot exceed 1',
      },
      ratio: `the plain client: ${numberText(plain.seconds)} s in this run, ${breakdown(ofFleet(fleet, plain.requests), count)}`,
    },
    {
      what: '… the same by the CPU of all processes, which other work hardly changes',
      value: plain.allCpuSeconds / enrolled.allCpuSeconds,
      unit: '×',
      ratio: `${numberText(plain.allCpuSeconds)} s with the plain client, ${numberText(enrolled.allCpuSeconds)} s with the operator`,
    },
    {
      what: '… the same by the CPU of the control plane alone',
      value: plain.planeCpuSeconds / planeCpuSeconds,
      unit: '×',
      ratio: `${numberText(plain.planeCpuSeconds)} s with the plain client, ${numberText(planeCpuSeconds)} s with the operator`,
      note: 'this is the ratio that matters when the API server has its own cores',
    },
    {
      what: '… each, p50',
      value: percentile(enrolment.latencies, 0.5),
      unit: 'ms',
      ...(isWhole ? { peer: theirs.p50 } : {}),
    },
    { what: '… each, p99', value: percentile(enrolment.latencies, 0.99), unit: 'ms' },
    {
      what: 'requests a runtime until then',
      value: requestsUntilReady / count,
      unit: '',
      peer: theirs.requestsUntilReady,
    },
    {
      what: 'requests a runtime until quiet',
      value: ofRuntimes.length / count,
      unit: '',
      goal: { atMost: 4 },
      peer: theirs.requestsInAll,
      note: `${breakdown(ofRuntimes, count)}; the validating webhook lists AgentRuntimes to check that no other one has the same target`,
    },
    {
      what: '… and for each namespace',
      value: ofNamespaces.length / fleet.namespaces.length,
      unit: '',
      note: breakdown(ofNamespaces, fleet.namespaces.length),
    },
    { what: 'last request after the last enrolment', value: quietAfter, unit: 's', goal: { atMost: 1 } },
    {
      what: 'CPU of the operator until quiet',
      value: cpuSeconds,
      unit: 's',
      goal: { atMost: 6 },
      ...(isWhole ? { peer: theirs.cpuSeconds } : {}),
    },
    {
      what: 'CPU of etcd, API server and controller manager meanwhile',
      value: planeCpuSeconds,
      unit: 's',
      note: 'this figure divided by the number of cores is the shortest possible time on this machine',
    },
    {
      what: 'RSS afterwards',
      value: usage.rssMib,
      unit: 'MiB',
      goal: { atMost: 150, why: 'about 45 MiB are Node itself' },
      ...(isWhole ? { peer: peer.memory.fleet } : {}),
    },
    { what: 'RSS at its peak', value: usage.peakMib, unit: 'MiB' },
  ];
  return {
    title: `enrol: ${count} AgentRuntimes on existing Deployments`,
    how: `The benchmark starts with ${count} Deployments in ${fleet.namespaces.length} namespaces and a freshly started operator. The Deployments have 0 replicas, because the cluster has no node. Then 16 concurrent writers create the AgentRuntimes as fast as the API server and the validating webhook accept them. A watch records when each Deployment has the configuration hash and its AgentRuntime is Ready. The operator's requests are counted in the audit log, excluding lease renewals and watches. The "plain client" is a baseline that runs on a separate control plane with the same objects, writers and webhooks. For each new AgentRuntime it sends the same writes as the operator (the Deployment's labels, the status and the event), 8 at a time.`,
    figures,
  };
}

/** On a control plane of its own, so that both begin with the same objects. */
async function measurePlainClient(world: World, { bed, fleet }: Enrolled) {
  world.say('enrol: the same writes by a plain client');
  const sample = await sampleOf(bed.client, fleet);
  await untilPlaneRests(bed);
  const own = await startBenchBed({ name: 'plain', bundle: world.bundle, withControllerManager: true });
  try {
    return await enrolByPlainClient(own, fleet, sample);
  } finally {
    await own.stop();
  }
}
