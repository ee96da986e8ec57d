/** The CPU of a call in Envoy and the sidecar, beside the last revision whose processor was built on `node:http2`, and beside AuthBridge. */

import { execFileSync, fork, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { rmSync, symlinkSync } from 'node:fs';
import path from 'node:path';
import type { Direction } from '../../../runtime/sidecar/decision.ts';
import { recipes } from '../../../scripts/image.ts';
import { makeOwnedDir } from '../../lab/owned-dir.ts';
import { findFreePort } from '../../lab/ports.ts';
import { commitOf, startAuthBridge } from '../authbridge-pod.ts';
import { ends } from '../cleanup.ts';
import { type Figure, type Finding, numberText } from '../figures.ts';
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

/** A pod that runs, with the process that its Envoy asks. */
interface Started {
  readonly pod: Pod;
  readonly pid: number;
  readonly end: () => Promise<void>;
}

type Side = Awaited<ReturnType<typeof sideOf>>;

const peerVariants = [
  { name: 'request headers alone', responseHeaders: 'SKIP' },
  { name: 'as its chart configures it', responseHeaders: 'SEND' },
] as const;

/** Needs root and the repository's history; without, nothing is measured. */
export async function measureSidecarCpu(world: World): Promise<Finding> {
  const title = 'sidecar: CPU of a call';
  const hasFormer = spawnSync('git', ['cat-file', '-e', formerRevision], { cwd: root }).status === 0;
  if (process.getuid?.() !== 0 || !hasFormer) {
    return {
      title,
      how: `Not measured, because this scenario requires root and revision ${formerRevision} in git.`,
      figures: [],
    };
  }
  const tool = await findFreePort();
  const endTool = await answering('outside', '{}', [tool]);
  const { authBridge } = world;
  const now = await sideOf(await startSidecar(root), tool);
  const former = await sideOf(await startSidecar(checkedOut(formerRevision)), tool);
  const peers: Side[] = [];
  if (authBridge !== undefined) {
    for (const { responseHeaders } of peerVariants)
      peers.push(await sideOf(await startAuthBridge(authBridge, responseHeaders), tool));
  }
  const [ours = [], before = [], ...theirs] = await inTurns(world, 'inbound', [now, former, ...peers]);
  const [oursOut = [], beforeOut = []] = await inTurns(world, 'outbound', [now, former]);
  for (const { end } of [now, former, ...peers]) await end();
  await endTool();
  const peer =
    authBridge === undefined
      ? 'AuthBridge, the public data plane in Go, is measured only with `--authbridge`.'
      : `AuthBridge, the public data plane in Go (rossoctl/cortex, commit ${commitOf(authBridge)}), runs in two more pods that take turns with the others, behind the same Envoy and listener. It runs \`jwt-validation\` with a local key set, records sessions (its default), and logs only errors. It verifies the signature on every call. Its Helm chart configures Envoy to send it the response headers as well.`;
  return {
    title,
    how: `Two pods are set up as in "sidecar: calls through Envoy", but each sidecar runs in its own process with the image's Node flags. One pod runs this revision. The other runs revision ${formerRevision}, whose processor used \`node:http2\` and the generated codec. The pods take turns for ${ours.length} rounds of 1.5 s with ${connections} connections, so other work on the machine slows them equally. The result of verifying or exchanging the token is already cached. Our sidecar writes no audit lines or spans here; see "sidecar: spans and audit lines" for their cost. ${peer}`,
    figures: [
      ...compared('inbound', ours, before),
      ...peerVariants.flatMap(({ name }, at) => besidePeer(name, ours, theirs[at] ?? [])),
      ...compared('outbound', oursOut, beforeOut),
    ],
  };
}

/** The rounds of each side, after warming up. */
async function inTurns(world: World, direction: Direction, sides: readonly Side[]): Promise<readonly Round[][]> {
  world.say(`sidecar: CPU, ${direction}`);
  const turns = sides.map(({ call }) => ({ call, rounds: [] as Round[] }));
  for (const { call } of turns) await call(direction, world.size(4));
  for (let round = 0; round < world.size(12); round += 1) {
    for (const { call, rounds } of round % 2 === 0 ? turns : turns.toReversed())
      rounds.push(await call(direction, 0.5));
  }
  return turns.map(({ rounds }) => rounds);
}

function checkedOut(revision: string): string {
  const tree = makeOwnedDir('bench-former');
  ends(() => Promise.resolve(rmSync(tree, { recursive: true, force: true })));
  const archive = execFileSync('git', ['archive', revision], { cwd: root, maxBuffer: 2 ** 30 });
  execFileSync('tar', ['x', '-C', tree], { input: archive });
  symlinkSync(path.join(root, 'node_modules'), path.join(tree, 'node_modules'));
  return tree;
}

async function startSidecar(tree: string): Promise<Started> {
  const program = path.join(import.meta.dirname, '../sidecar-pod.ts');
  const child = fork(program, [tree], { execArgv: [...recipes.sidecar.nodeFlags] });
  const exited = once(child, 'exit');
  const endPod = ends(async () => {
    if (child.connected) child.disconnect();
    await exited;
  });
  const [pod] = (await Promise.race([once(child, 'message'), exited])) as [Pod | number | null];
  if (pod === null || typeof pod === 'number') throw new Error(`the sidecar of ${tree} ended before it served`);
  return { pod, pid: child.pid ?? 0, end: endPod };
}

/** Starts the application. Throws unless the pod refuses a bad signature: one that checks nothing would be cheap. */
async function sideOf({ pod, pid, end }: Started, tool: number) {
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
  const unsigned = await called('outside', {
    ...ways.inbound.to,
    token: pod.token,
    isTokenNew: true,
    connections: 1,
    seconds: 0,
  });
  if (unsigned.failed < unsigned.requests) throw new Error(`the pod at ${pod.ip} lets tokens with a bad signature in`);
  const used = () => ({ envoy: usageOf(pod.envoyPid).cpuMs, sidecar: usageOf(pid).cpuMs });
  const call = async (direction: Direction, seconds: number): Promise<Round> => {
    const { from, to } = ways[direction];
    const before = used();
    const { requests, failed } = await called(from, { ...to, token: pod.token, connections, seconds });
    if (failed > 0) throw new Error(`${failed} of ${requests} ${direction} calls failed in the pod at ${pod.ip}`);
    const after = used();
    return { requests, envoyMs: after.envoy - before.envoy, sidecarMs: after.sidecar - before.sidecar };
  };
  return { call, end: () => endApplication().then(end) };
}

/** Microseconds a call: sums divided by sums. */
function costOf(rounds: readonly Round[]) {
  const sum = (key: keyof Round): number => rounds.reduce((total, round) => total + round[key], 0);
  const [envoy = 0, sidecar = 0] = [sum('envoyMs'), sum('sidecarMs')].map((ms) => (ms * 1000) / sum('requests'));
  return { total: envoy + sidecar, note: `Envoy ${numberText(envoy)} µs, sidecar ${numberText(sidecar)} µs` };
}

/** Of the sums, with the range of single rounds. */
function ratioOf(above: readonly Round[], below: readonly Round[]): Pick<Figure, 'value' | 'unit' | 'note'> {
  const single = above.map((round, at) => costOf([round]).total / costOf(below.slice(at, at + 1)).total);
  const note = `single rounds ${numberText(Math.min(...single))} to ${numberText(Math.max(...single))}`;
  return { value: costOf(above).total / costOf(below).total, unit: '', note };
}

function costRow(what: string, rounds: readonly Round[]): Figure {
  const { total, note } = costOf(rounds);
  return { what, value: total, unit: 'µs', note };
}

function compared(direction: Direction, now: readonly Round[], former: readonly Round[]): readonly Figure[] {
  return [
    costRow(`${direction}, this revision`, now),
    costRow(`${direction}, former processor`, former),
    { what: '… this revision ÷ former', ...ratioOf(now, former), goal: { atMost: 0.6 } },
  ];
}

function besidePeer(variant: string, now: readonly Round[], peer: readonly Round[]): readonly Figure[] {
  const what = `inbound, AuthBridge, ${variant}`;
  if (peer.length === 0) return [{ what, value: Number.NaN, unit: '', note: 'not measured' }];
  return [costRow(what, peer), { what: '… AuthBridge ÷ this revision', ...ratioOf(peer, now), goal: { atLeast: 3 } }];
}
