/**
 * Checks every few seconds that the pod's iptables rules still work, and reports the result in the sidecar's health
 * checks. It only opens test connections and reads `/proc`, so it needs no Linux capability.
 */

import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import net from 'node:net';
import path from 'node:path';
import { captureChecks } from '../../api/capture-checks.ts';
import { type Clock, pause } from '../../process/clock.ts';
import { errorCode } from '../../process/errors.ts';
import type { Log } from '../../process/types.ts';
import type { SidecarHealth } from '../health-checks.ts';
import { refusalLists } from './matches.ts';

export interface CaptureWatch {
  readonly pod: { readonly addresses: readonly string[] };
  readonly ports: { readonly inbound: number };
  readonly healthPort: number;
  /** A folder that survives a restart of the container, but not the deletion of the pod. */
  readonly folder: string;
  /** Set in `proxy-sidecar` mode. That mode has no iptables rules, so there is nothing to check. */
  readonly explicit: unknown;
}

interface Parts {
  readonly health: Pick<SidecarHealth, 'ready' | 'degraded'>;
  readonly clock: Clock;
  readonly log: Log;
}

const periodMs = 3_000;
/** How long the health check keeps reporting a rejected connection. */
const reportedMs = 45_000;

const remedy = 'Find the program that changes the packet filter of the pod and keep it out, then delete the pod';
const faults = {
  open: `the pod's filter rules were removed or overridden, so connections may pass unchecked. ${remedy}`,
  closed: `the pod's redirects were removed or overridden, so its connections are refused. ${remedy}`,
  inbound: `calls to the pod are refused, because they were not redirected to the proxy. ${remedy}`,
  outbound: `calls of the application are refused, because they were not redirected to the proxy. ${remedy}`,
} as const;

/**
 * Adds the health checks `capture-rules` and `capture-refusals`, and updates them in the background until `signal`
 * aborts.
 */
export async function watchCapture(watch: CaptureWatch, parts: Parts, signal: AbortSignal): Promise<void> {
  const { health, clock, log } = parts;
  if (!(await hasSelfTest(watch, log))) return;
  let fault = await selfTest(watch);
  const refusals = await followRefusals(clock);
  health.ready(captureChecks.rules, () => fault);
  health.degraded(captureChecks.refusals, refusals.problem);
  const follow = async (): Promise<void> => {
    let logged: string | undefined;
    for (;;) {
      const problem = fault ?? refusals.problem();
      if (problem !== undefined && problem !== logged) log.error('capture has stopped working', { why: problem });
      logged = problem;
      await pause(clock, periodMs, signal);
      if (signal.aborted) return;
      [fault] = await Promise.all([selfTest(watch), refusals.read()]);
    }
  };
  void follow();
}

/**
 * Returns whether the pod's rules support the self-test; those of older releases do not. The result is saved in a file,
 * so that a restarted container does not mistake removed rules for old ones.
 */
async function hasSelfTest({ pod, healthPort, folder, explicit }: CaptureWatch, log: Log): Promise<boolean> {
  const [address] = pod.addresses;
  if (explicit !== undefined || address === undefined) return false;
  const file = path.join(folder, 'captured');
  if (existsSync(file)) return true;
  if ((await dial(address, loopbackOf(address), healthPort)) !== 'refused') return false;
  await writeFile(file, '').catch((error: unknown) => log.warn('a file cannot be written', { file, error }));
  return true;
}

const loopbackOf = (address: string): string => (net.isIPv6(address) ? '::1' : '127.0.0.1');

/**
 * Opens three test connections for each address of the pod, and returns the problem, if any. The departure guards must
 * reject the first, the arrival guards must reject the second, and the outbound chain must redirect the third. All go
 * to loopback, so none can leave the pod.
 */
async function selfTest({ pod, ports, healthPort }: CaptureWatch): Promise<string | undefined> {
  const results = await Promise.all(
    pod.addresses.map(async (address) => {
      const loopback = loopbackOf(address);
      const [departure, arrival, redirect] = await Promise.all([
        dial(address, loopback, healthPort),
        dial(loopback, loopback, ports.inbound),
        dial(address, loopback, ports.inbound),
      ]);
      return { isOpen: departure === 'connected' || arrival === 'connected', isClosed: redirect === 'refused' };
    }),
  );
  if (results.some(({ isOpen }) => isOpen)) return faults.open;
  return results.some(({ isClosed }) => isClosed) ? faults.closed : undefined;
}

/** A timeout or a lack of sockets says nothing about the rules, so both give `unknown`. */
function dial(localAddress: string, host: string, port: number): Promise<'connected' | 'refused' | 'unknown'> {
  return new Promise((resolve) => {
    const socket = net.connect({ localAddress, host, port, timeout: 10_000 });
    const end = (result: 'connected' | 'refused' | 'unknown'): void => {
      socket.destroy();
      resolve(result);
    };
    socket.on('connect', () => end('connected'));
    socket.on('timeout', () => end('unknown'));
    socket.on('error', (error) => end(errorCode(error) === 'ECONNREFUSED' ? 'refused' : 'unknown'));
  });
}

/**
 * Watches the xt_recent lists in which the guards record rejected connections. This detects another program's rule that
 * takes real connections but leaves those of the self-test alone.
 */
async function followRefusals(clock: Clock) {
  const lists = await Promise.all(
    (['inbound', 'outbound'] as const).map(async (direction) => {
      const read = () => readFile(`/proc/net/xt_recent/${refusalLists[direction]}`, 'utf8').catch(() => undefined);
      return { direction, read, text: await read(), changedMs: -Infinity };
    }),
  );
  return {
    read: async (): Promise<void> => {
      for (const list of lists) {
        const text = (await list.read()) ?? list.text;
        if (text !== list.text) Object.assign(list, { text, changedMs: clock.monotonicMs() });
      }
    },
    problem: (): string | undefined => {
      const recent = lists.find(({ changedMs }) => clock.monotonicMs() - changedMs < reportedMs);
      return recent && faults[recent.direction];
    },
  };
}
