/** `npm test -- --times`: the slowest test files, and the programs that use the most CPU time. Samples /proc, so it needs Linux. */

import { readdirSync, readFileSync } from 'node:fs';
import { cpus } from 'node:os';
import path from 'node:path';
import { columns } from '../../runtime/cli/columns.ts';

interface Sample {
  readonly program: string;
  /** The test file that it descends from. */
  readonly file: string | undefined;
  readonly firstSeenMs: number;
  readonly seconds: number;
  readonly cpuSeconds: number;
}

/** Starts sampling every process that begins from now on. The returned function stops, and gives the tables. */
export function measureTimes(): () => string {
  const earlier = new Set(processIds());
  const samples = new Map<string, Sample>();
  const ended: Sample[] = [];
  const idleMs = (): number => cpus().reduce((sum, { times }) => sum + times.idle, 0) / cpus().length;
  const began = { ms: performance.now(), idleMs: idleMs() };
  const timer = setInterval(() => {
    const running = new Set(processIds().filter((pid) => !earlier.has(pid)));
    // A long run uses process ids again.
    for (const [pid, last] of samples) {
      if (running.has(pid)) continue;
      ended.push(last);
      samples.delete(pid);
    }
    for (const pid of running) sample(pid, samples);
  }, 1_000);
  return () => {
    clearInterval(timer);
    const ms = performance.now() - began.ms;
    const idle = Math.round((100 * (idleMs() - began.idleMs)) / ms);
    const all = [...ended, ...samples.values()];
    const tables = [table('file', all), table('program', all)];
    return `\n${tables.join('\n\n')}\n\n${Math.round(ms / 1000)} s in all, the cores ${idle} % idle\n`;
  };
}

function processIds(): readonly string[] {
  return readdirSync('/proc').filter((name) => /^\d+$/.test(name));
}

/** The fields are those of proc_pid_stat(5), where times count in hundredths of a second. */
function sample(pid: string, samples: Map<string, Sample>): void {
  const [, name, rest] = /\((.*)\) (.*)/s.exec(readProc(pid, 'stat')) ?? [];
  if (name === undefined || rest === undefined) return;
  const fields = rest.split(' ');
  const script = readProc(pid, 'cmdline')
    .split('\0')
    .find((word) => /^\S+\.m?[jt]s$/.test(word));
  const short = script?.split(path.sep).slice(-2).join('/');
  const isTest = short?.endsWith('.test.ts') === true;
  const { firstSeenMs = performance.now(), file = samples.get(fields[1] ?? '')?.file } = samples.get(pid) ?? {};
  samples.set(pid, {
    program: isTest ? 'test files' : (short ?? name),
    file: isTest ? short : file,
    firstSeenMs,
    seconds: (performance.now() - firstSeenMs) / 1000,
    cpuSeconds: (Number(fields[11]) + Number(fields[12])) / 100,
  });
}

/** Empty for a process that has just ended. */
function readProc(pid: string, file: string): string {
  try {
    return readFileSync(`/proc/${pid}/${file}`, 'utf8');
  } catch {
    return '';
  }
}

function table(by: 'file' | 'program', samples: readonly Sample[]): string {
  const groups = [...Map.groupBy(samples, (each) => each[by] ?? 'none')].map(([name, its]) => ({
    name,
    count: its.length,
    seconds: Math.max(...its.map(({ seconds }) => seconds)),
    cpu: its.reduce((sum, { cpuSeconds }) => sum + cpuSeconds, 0),
  }));
  const most = groups.sort((a, b) => (by === 'file' ? b.seconds - a.seconds : b.cpu - a.cpu)).slice(0, 40);
  const rows = [
    [by.toUpperCase(), 'PROCESSES', 'LONGEST-S', 'CPU-S'],
    ...most.map(({ name, count, seconds, cpu }) => [name, String(count), seconds.toFixed(), cpu.toFixed()]),
  ];
  return rows.map(columns(rows)).join('\n');
}
