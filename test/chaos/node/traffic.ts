/** Tells the caller in the cluster whom to call, and reads what it and the applications have recorded. */

import { chmodSync, closeSync, fstatSync, mkdirSync, openSync, readSync, renameSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { Pod } from '../../../runtime/api/kubernetes.ts';
import { agentLabel } from './objects.ts';
import { type AgentName, agents } from './plan.ts';
import { sharedFiles, type Target } from './programs.ts';
import type { Arrival, Call, CallKind } from './records.ts';

export type Tokens = Readonly<Record<AgentName | 'extra' | 'foreign', string>>;

export const agentOf = ({ metadata }: Pod): AgentName | undefined =>
  agents.find((name) => name === metadata.labels?.[agentLabel]);

/** A StatefulSet uses a pod's name again. */
export const podId = ({ metadata }: Pod): string => `${metadata.name}/${metadata.uid?.slice(0, 4)}`;

const hostile: readonly CallKind[] = ['none', 'forged', 'foreign'];

/** Pods are called at their own addresses too, because one that is starting or ending must be protected like any other. */
function targetsOf(services: ReadonlyMap<string, string>, pods: readonly Pod[], all: Tokens): readonly Target[] {
  return agents.flatMap((agent) => {
    const forged = `${all[agent].split('.', 2).join('.')}.${all.foreign.split('.')[2]}`;
    const tokens = { valid: all[agent], hop: all[agent], extra: all.extra, foreign: all.foreign, forged };
    const address = services.get(agent) ?? '';
    const others = agent === 'orders' || agent === 'witness' ? ['hop', 'open', 'hop'] : ['valid', 'open', 'valid'];
    const direct = pods.flatMap((pod) => {
      const { podIP } = pod.status ?? {};
      if (agentOf(pod) !== agent || podIP === undefined) return [];
      return {
        agent,
        pod: podId(pod),
        address: podIP,
        tokens,
        kinds: hostile.flatMap((kind) => ['extra', 'valid', kind]),
      };
    });
    return [
      { agent, address, tokens, kinds: ['valid'] },
      { agent, address, tokens, kinds: [...others, 'none'] },
      ...direct,
    ];
  });
}

/** Returns a reader of the whole lines that were added since its last call. */
function follow(file: string): () => readonly unknown[] {
  writeFileSync(file, '');
  chmodSync(file, 0o666);
  let offset = 0;
  return () => {
    const descriptor = openSync(file, 'r');
    const added = Buffer.alloc(fstatSync(descriptor).size - offset);
    readSync(descriptor, added, 0, added.length, offset);
    closeSync(descriptor);
    const whole = added.subarray(0, added.lastIndexOf('\n') + 1);
    offset += whole.length;
    const lines = whole.toString().split('\n').slice(0, -1);
    return lines.map((line) => JSON.parse(line) as unknown);
  };
}

/** Prepares the shared folder. `keys`: the realm's, as JSON. */
export function startTraffic(folder: string, keys: string) {
  mkdirSync(folder, { recursive: true });
  chmodSync(folder, 0o755);
  const put = (name: string, text: string): void => {
    const file = path.join(folder, name);
    writeFileSync(`${file}.new`, text);
    chmodSync(`${file}.new`, 0o644);
    renameSync(`${file}.new`, file);
  };
  put(sharedFiles.keys, keys);
  put(sharedFiles.targets, '[]');
  const newCalls = follow(path.join(folder, sharedFiles.calls)) as () => readonly Call[];
  const newArrivals = follow(path.join(folder, sharedFiles.arrivals)) as () => readonly Arrival[];
  let unjudged: readonly Call[] = [];
  const calls = (): readonly Call[] => (unjudged = unjudged.concat(newCalls()));
  return {
    aim: (services: ReadonlyMap<string, string>, pods: readonly Pod[], tokens: Tokens): void =>
      put(sharedFiles.targets, JSON.stringify(targetsOf(services, pods, tokens))),
    /** The calls that have ended since the last `take`. */
    calls,
    /** What has been recorded since the last time. */
    take: () => {
      const taken = { calls: calls(), arrivals: newArrivals() };
      unjudged = [];
      return taken;
    },
  };
}
