/** The CPU of a call in Envoy and the sidecar, beside the last revision whose processor was built on `node:http2`. */

import { execFileSync, fork, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { rmSync, symlinkSync } from 'node:fs';
import path from 'node:path';
import type { Direction } from '../../../runtime/sidecar/decision.ts';
import { recipes } from '../../../scripts/image.ts';
import { makeOwnedDir } from '../../lab/owned-dir.ts';
import { findFreePort } from '../../lab/ports.ts';
import { ends } from '../cleanup.ts';
import { type Figure, type Finding, numberText } from '../figures.ts';
import { authBridge } from '../peer.ts';
import { usageOf } from '../process-usage.ts';
import { answering, called, type From } from '../sidecar-load.ts';
import { routedHost } from '../sidecar-parts.ts';
import type { Pod } from '../sidecar-pod.ts';
import type { World } from '../world.ts';

const root = path.resolve(import.meta.dirname, '../../..');
const formerRevision = '2a800cab';
const connections = 16;
const applicationPort = 9_001;

/** Calls, and the milliseconds of CPU that they took. */
interface Round {
  readonly requests: number;
  readonly envoyMs: number;
  readonly sidecarMs: number;
}

type Call = (direction: Direction, seconds: number) => Promise<Round>;

/** Needs root and the repository's history; without, nothing is measured. */
export async function measureSidecarCpu(world: World): Promise<Finding> {
  const title = 'sidecar: CPU of a call';
  const hasFormer = spawnSync('git', ['cat-file', '-e', formerRevision], { cwd: root }).status === 0;
  if (process.getuid?.() !== 0 || !hasFormer) {
    return { title, how: `Not measured: it takes root, and revision ${formerRevision} in git.`, figures: [] };
  }
  const tool = await findFreePort();
  const endTool = await answering('outside', '{}', [tool]);
  const [now, former] = [await startPod(root, tool), await startPod(checkedOut(formerRevision), tool)];
  const count = world.size(12);
  const figures: Figure[] = [];
  for (const direction of ['inbound', 'outbound'] as const) {
    world.say(`sidecar: CPU, ${direction}`);
    const sides = [now, former].map(({ call }) => ({ call, rounds: [] as Round[] }));
    for (const { call } of sides) await call(direction, world.size(4));
    for (let round = 0; round < count; round += 1) {
      for (const { call, rounds } of round % 2 === 0 ? sides : sides.toReversed())
        rounds.push(await call(direction, 0.5));
    }
    figures.push(...compared(direction, sides[0]?.rounds ?? [], sides[1]?.rounds ?? []));
  }
  for (const end of [now.end, former.end, endTool]) await end();
  return {
    title,
    how: `Two pods as in "sidecar: calls through Envoy", each with its sidecar in a process of its own that has the image's Node flags: this revision, and ${formerRevision}, whose processor used \`node:http2\` and the generated codec. They take turns for ${count} rounds of 1.5 s with ${connections} connections, so other work on the machine slows both. The token was verified, or exchanged, before. AuthBridge, the data plane in Go, does not run here: a separate measurement gave its inbound CPU as a multiple of the former processor's, and its row is calculated from that.`,
    figures,
  };
}

function checkedOut(revision: string): string {
  const tree = makeOwnedDir('bench-former');
  ends(() => Promise.resolve(rmSync(tree, { recursive: true, force: true })));
  const archive = execFileSync('git', ['archive', revision], { cwd: root, maxBuffer: 2 ** 30 });
  execFileSync('tar', ['x', '-C', tree], { input: archive });
  symlinkSync(path.join(root, 'node_modules'), path.join(tree, 'node_modules'));
  return tree;
}

async function startPod(
  tree: string,
  tool: number,
): Promise<{ readonly call: Call; readonly end: () => Promise<void> }> {
  const program = path.join(import.meta.dirname, '../sidecar-pod.ts');
  const child = fork(program, [tree], { execArgv: [...recipes.sidecar.nodeFlags] });
  const exited = once(child, 'exit');
  const endPod = ends(async () => {
    if (child.connected) child.disconnect();
    await exited;
  });
  const [pod] = (await Promise.race([once(child, 'message'), exited])) as [Pod | number | null];
  if (pod === null || typeof pod === 'number') throw new Error(`the sidecar of ${tree} ended before it served`);
  const [first = '', ...rest] = pod.enter;
  const inside: From = {
    uid: 1000,
    namespace: { start: (_uid, file, parameters, stdio) => spawn(first, [...rest, file, ...parameters], { stdio }) },
  };
  const endApplication = await answering(inside, '{}', [applicationPort]);
  const ways = {
    inbound: { from: 'outside', to: { host: pod.ip, port: applicationPort } },
    outbound: { from: inside, to: { host: pod.gateway, port: tool, authority: `${routedHost}:${tool}` } },
  } as const;
  const used = () => ({ envoy: usageOf(pod.envoyPid).cpuMs, sidecar: usageOf(child.pid ?? 0).cpuMs });
  const call: Call = async (direction, seconds) => {
    const { from, to } = ways[direction];
    const before = used();
    const { requests, failed } = await called(from, { ...to, token: pod.token, connections, seconds });
    if (failed > 0) throw new Error(`${failed} of ${requests} ${direction} calls failed in ${tree}`);
    const after = used();
    return { requests, envoyMs: after.envoy - before.envoy, sidecarMs: after.sidecar - before.sidecar };
  };
  return { call, end: () => endApplication().then(endPod) };
}

/** Microseconds a call: sums divided by sums. */
function costOf(rounds: readonly Round[]) {
  const sum = (key: keyof Round): number => rounds.reduce((total, round) => total + round[key], 0);
  const [envoy = 0, sidecar = 0] = [sum('envoyMs'), sum('sidecarMs')].map((ms) => (ms * 1000) / sum('requests'));
  return { total: envoy + sidecar, note: `Envoy ${numberText(envoy)} µs, sidecar ${numberText(sidecar)} µs` };
}

function compared(direction: Direction, now: readonly Round[], former: readonly Round[]): readonly Figure[] {
  const [ours, theirs] = [costOf(now), costOf(former)];
  const ratio = ours.total / theirs.total;
  const single = now.map((round, at) => costOf([round]).total / costOf(former.slice(at, at + 1)).total);
  const range = `single rounds ${numberText(Math.min(...single))} to ${numberText(Math.max(...single))}`;
  const peer: Figure = {
    what: '… AuthBridge ÷ this revision, calculated',
    value: authBridge.asItsChartHasIt / ratio,
    unit: '',
    note: `as its chart configures it; ${numberText(authBridge.headersOnly / ratio)} if it is sent request headers alone`,
  };
  return [
    { what: `${direction}, this revision`, value: ours.total, unit: 'µs', note: ours.note },
    { what: `${direction}, former processor`, value: theirs.total, unit: 'µs', note: theirs.note },
    { what: '… this revision ÷ former', value: ratio, unit: '', goal: { atMost: 0.6 }, note: range },
    ...(direction === 'inbound' ? [peer] : []),
  ];
}
