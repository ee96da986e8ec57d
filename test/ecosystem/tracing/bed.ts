/**
 * A pod with a real Envoy and the sidecar's tracer, set up by what the real webhook injects. Applications and their back ends all run in
 * it, with no route to anywhere else, and reach each other through Envoy.
 */

import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import type { EnvVar } from '../../../runtime/api/kubernetes.ts';
import type { PartialConfig } from '../../../runtime/config/schema/platform.ts';
import { systemClock } from '../../../runtime/process/clock.ts';
import { CodedError } from '../../../runtime/process/errors.ts';
import { createRandomIds } from '../../../runtime/process/random-ids.ts';
import { readerOf } from '../../../runtime/sidecar/environment.ts';
import { telemetrySettings } from '../../../runtime/sidecar/telemetry-settings.ts';
import { createSpanSink } from '../../../runtime/sidecar/trace/sink.ts';
import { createTracer, type Tracer } from '../../../runtime/sidecar/trace/tracer.ts';
import { offlineSdkVariables } from '../../lab/python.ts';
import { agentPod, containerOf, envOf, injectedPod } from '../../runtime/features/injection/fixtures.ts';
import { telemetry, tempDir } from '../../runtime/process/fixtures.ts';
import { traceSettings } from '../../runtime/sidecar/trace/fixtures.ts';
import { denied, pass, startBed } from '../../sidecar-envoy/bed.ts';

type Variables = Readonly<Record<string, string>>;

/** A test, or the file. */
interface Owner {
  after(cleanUp: () => unknown): void;
}

export const applicationPort = 8_090;

export async function startTracingBed(owner: Owner) {
  const current: { tracer?: Tracer } = {};
  const bed = await startBed({
    isRecorded: false,
    tracer: { stamp: (...call) => current.tracer?.stamp(...call) ?? { requestId: 'none' } },
  });
  owner.after(() => bed.stop());
  const { namespace } = bed;
  namespace.run('ip', ['route', 'del', 'default']);
  const quiet = { kind: 'pass', reason: 'collector' } as const;
  bed.rule('inbound', ({ destination }) => (destination?.port === applicationPort ? pass : quiet));
  bed.rule('outbound', ({ destination }) => (destination?.address === namespace.ip ? quiet : denied));
  const home = tempDir(owner);

  /** Resolves when the program listens on the port. Its own process namespace ends its workers with it. */
  async function start(lifetime: Owner, port: number, command: readonly string[], variables: Variables = {}) {
    const all = { ...offlineSdkVariables, PATH: process.env['PATH'], HOME: home, PORT: port, ...variables };
    const env = ['env', '-i', '-C', home, ...Object.entries(all).map(([name, value]) => `${name}=${value}`)];
    const child = namespace.start(0, 'unshare', ['--pid', '--kill-child', ...env, ...command], 'pipe');
    let output = '';
    for (const stream of [child.stdout, child.stderr]) stream?.on('data', (chunk) => (output += chunk));
    const closed = once(child, 'close');
    lifetime.after(async () => {
      child.kill('SIGKILL');
      await closed;
    });
    const isListening = async () => (await namespace.read(['ss', '-Hltn', `sport = :${port}`], {})) !== '';
    while (!(await isListening())) {
      if (child.exitCode !== null) throw new Error(`${command.join(' ')} has ended:\n${output}`);
      await sleep(500);
    }
    return { output: () => output };
  }

  /** Injects a pod whose container has these variables. The sidecar follows its result; returns the application's variables. */
  function enrol(test: Owner, config: PartialConfig, own: Variables): Variables {
    const env: readonly EnvVar[] = Object.entries(own).map(([name, value]) => ({ name, value }));
    const gates = { perWorkloadConfigResolution: true };
    const pod = injectedPod({ pod: agentPod({ container: { env } }), config, gates, hasDefaultCollector: false });
    const settings = traceSettings(telemetrySettings(readerOf(envOf(containerOf(pod, 'envoy-proxy')))).trace);
    const parts = { ...telemetry(), clock: systemClock, settings: () => settings };
    const resolve = () => Promise.reject(new CodedError('ENOTFOUND', 'the cluster has no such Service'));
    const sink = createSpanSink({ ...parts, resolve });
    test.after(() => sink.close());
    current.tracer = createTracer({ ...parts, sink, ids: createRandomIds() });
    return envOf(containerOf(pod, 'agent'));
  }

  return { home, start, enrol, url: (port: number, path = '') => bed.url(path, port) };
}
