/** What spans and audit lines cost a call, beside a sidecar that records nothing. */

import { fork, spawn } from 'node:child_process';
import { once } from 'node:events';
import net from 'node:net';
import path from 'node:path';
import type { TraceSettings } from '../../../runtime/sidecar/telemetry-settings.ts';
import { recipes } from '../../../scripts/image.ts';
import { startJaeger } from '../../lab/jaeger.ts';
import { listening } from '../../runtime/process/fixtures.ts';
import { ends } from '../cleanup.ts';
import { type Figure, type Finding, numberText } from '../figures.ts';
import { usageOf } from '../process-usage.ts';
import type { Timing } from '../sidecar-calls.ts';
import { answering, called, type From } from '../sidecar-load.ts';
import type { Pod } from '../sidecar-pod.ts';
import type { World } from '../world.ts';

const applicationPort = 9_001;

interface Round extends Timing {
  readonly envoyMs: number;
  readonly sidecarMs: number;
}

type Side = Awaited<ReturnType<typeof startSide>>;

/** Needs root; without, nothing is measured. */
export async function measureSidecarTelemetry(world: World): Promise<Finding> {
  const title = 'sidecar: spans and audit lines';
  if (process.getuid?.() !== 0)
    return { title, how: 'Not measured, because this scenario requires root.', figures: [] };
  await using owned = new AsyncDisposableStack();
  const jaeger = await startJaeger('127.0.0.1');
  owned.defer(ends(jaeger.stop));
  const mute = net.createServer((socket) => socket.on('error', () => undefined));
  const hanging = `http://127.0.0.1:${await listening({ after: (close) => owned.defer(close) }, mute)}`;
  const endpoint = jaeger.endpoints.grpc;
  const off = await startSide(owned, null);
  const usual = await startSide(owned, { endpoint, sampling: 'probabilistic', maxSpansPerSecond: 200 });
  const always = await startSide(owned, { endpoint });
  const hangs = await startSide(owned, { endpoint: hanging });
  const sides = [off, usual, always, hangs];
  const count = world.size(6);
  for (const side of sides) await side.call(64, world.size(5));
  for (const connections of [64, 1] as const) {
    world.say(`sidecar: telemetry, ${connections} at a time`);
    for (let round = 0; round < count; round += 1) {
      for (const { call, rounds } of round % 2 === 0 ? sides : sides.toReversed()) {
        rounds[connections].push(await call(connections, 1));
      }
    }
  }
  return {
    title,
    how: `Four pods are set up as in "sidecar: CPU of a call". They take turns for ${count} rounds of inbound calls, with a token whose verification is already cached. The first pod records nothing. The other three write audit lines and export spans over gRPC. One exports to a real Jaeger with the default settings, one exports every call to that Jaeger with no rate limit, and one exports to a collector that accepts connections but never responds. Times and rates are medians of the rounds. The sidecars run from source rather than from the image's bundle.`,
    figures: figuresOf({ off, usual, always, hangs }),
  };
}

async function startSide(owned: AsyncDisposableStack, trace: Partial<TraceSettings> | null) {
  const program = path.join(import.meta.dirname, '../telemetry-pod.ts');
  const child = fork(program, [JSON.stringify(trace)], { execArgv: [...recipes.sidecar.nodeFlags] });
  const exited = once(child, 'exit');
  owned.defer(
    ends(async () => {
      if (child.connected) child.disconnect();
      await exited;
    }),
  );
  const [pod] = (await Promise.race([once(child, 'message'), exited])) as [Pod | number | null];
  if (pod === null || typeof pod === 'number') throw new Error('a sidecar ended before it served');
  const [first = '', ...rest] = pod.enter;
  const inside: From = {
    uid: 1000,
    namespace: { start: (_uid, file, parameters, stdio) => spawn(first, [...rest, file, ...parameters], { stdio }) },
  };
  owned.defer(await answering(inside, '{}', [applicationPort]));
  const used = () => ({ envoy: usageOf(pod.envoyPid), sidecar: usageOf(child.pid ?? 0) });
  return {
    rounds: { 1: [] as Round[], 64: [] as Round[] },
    rssMib: () => used().envoy.rssMib + used().sidecar.rssMib,
    call: async (connections: number, seconds: number): Promise<Round> => {
      const before = used();
      const timing = await called('outside', {
        host: pod.ip,
        port: applicationPort,
        token: pod.token,
        connections,
        seconds,
      });
      if (timing.failed > 0) throw new Error(`${timing.failed} of ${timing.requests} calls failed`);
      const { envoy, sidecar } = used();
      return { ...timing, envoyMs: envoy.cpuMs - before.envoy.cpuMs, sidecarMs: sidecar.cpuMs - before.sidecar.cpuMs };
    },
  };
}

/** Microseconds a call at 64 at a time: sums divided by sums. */
function cpuUs({ rounds }: Side, of: 'envoyMs' | 'sidecarMs'): number {
  const sum = (key: keyof Round): number => rounds[64].reduce((total, round) => total + round[key], 0);
  return (sum(of) * 1000) / sum('requests');
}

function median(rounds: readonly Round[], of: keyof Round): number {
  return rounds.map((round) => round[of]).toSorted((a, b) => a - b)[Math.floor(rounds.length / 2)] ?? Number.NaN;
}

function figuresOf({
  off,
  usual,
  always,
  hangs,
}: Readonly<Record<'off' | 'usual' | 'always' | 'hangs', Side>>): Figure[] {
  const more = (side: Side, of: (side: Side) => number) => of(side) - of(off);
  const cpu = (what: string, side: Side, atMost: number): Figure => ({
    what: `… more, ${what}`,
    value: more(side, (it) => cpuUs(it, 'sidecarMs')),
    unit: 'µs',
    goal: { atMost },
    note: `Envoy ${numberText(more(side, (it) => cpuUs(it, 'envoyMs')))} µs more`,
  });
  const ratio = (side: Side, of: keyof Round) => median(side.rounds[64], of) / median(off.rounds[64], of);
  const p50 = (side: Side) => median(side.rounds[1], 'p50Ms');
  const rss = (side: Side) => side.rssMib();
  const base = (value: number, unit: string) => `${numberText(value)} ${unit} if nothing is recorded`;
  return [
    {
      what: 'CPU of the processor a call, nothing recorded',
      value: cpuUs(off, 'sidecarMs'),
      unit: 'µs',
      note: `Envoy ${numberText(cpuUs(off, 'envoyMs'))} µs`,
    },
    cpu('default settings', usual, 20),
    cpu('every call sampled', always, 45),
    {
      what: 'p50 of one call at a time: more, default settings',
      value: more(usual, p50),
      unit: 'ms',
      goal: { atMost: 0.03 },
      note: base(p50(off), 'ms'),
    },
    {
      what: 'calls a second at 64 at a time: default settings ÷ nothing recorded',
      value: ratio(usual, 'perSecond'),
      unit: '',
      goal: { atLeast: 0.9 },
      note: base(median(off.rounds[64], 'perSecond'), 'req/s'),
    },
    {
      what: 'p99 at 64 at a time: collector hangs ÷ nothing recorded',
      value: ratio(hangs, 'p99Ms'),
      unit: '',
      note: base(median(off.rounds[64], 'p99Ms'), 'ms'),
    },
    {
      what: 'memory of processor and Envoy: more, default settings',
      value: more(usual, rss),
      unit: 'MiB',
      goal: { atMost: 8 },
      note: `${base(rss(off), 'MiB')}; ${numberText(more(hangs, rss))} MiB more while the collector hangs`,
    },
  ];
}
