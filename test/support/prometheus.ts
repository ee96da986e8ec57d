/** A real Prometheus with the generated files of `monitoring/`. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { parse, stringify } from 'yaml';
import type { ruleGroups } from '../../constructs/monitoring/rules.ts';
import { ensurePrometheus } from '../lab/node/debian-program.ts';
import { makeOwnedDir } from '../lab/owned-dir.ts';
import { findFreePort } from '../lab/ports.ts';
import { reportToStderr } from '../lab/progress.ts';
import { replaceFile } from '../operator-cluster/objects.ts';
import { eventually } from './engine-bed.ts';

export const monitoringFile = (name: string): string => path.resolve(import.meta.dirname, '../../monitoring', name);
const yamlIn = (name: string): unknown => parse(readFileSync(monitoringFile(name), 'utf8'));

export const { groups } = yamlIn('rules.yaml') as { readonly groups: ReturnType<typeof ruleGroups> };
export const alertRules = groups.flatMap(({ rules }) => rules.flatMap((rule) => ('alert' in rule ? [rule] : [])));

interface Job {
  readonly kubernetes_sd_configs: readonly [
    {
      readonly namespaces?: { readonly names: readonly string[] };
      readonly selectors: readonly [{ readonly label: string }];
    },
  ];
}

export const { scrape_configs: jobs } = yamlIn('scrape.yaml') as { readonly scrape_configs: readonly Job[] };

/** One port of a pod. */
export interface Target {
  readonly namespace: string;
  readonly pod: string;
  /** The port's name, which the scrape jobs use to select targets. */
  readonly port: string;
  readonly address: string;
}

export interface PrometheusOptions {
  /** Default: those of `rules.yaml`. */
  readonly groups?: readonly object[];
  /** The scrape interval, which is also the scrape timeout. Defaults to 1. */
  readonly seconds?: number;
  /**
   * Runs Prometheus in another network namespace, given the command that enters it and the address to use there.
   * Defaults to loopback.
   */
  readonly place?: { readonly enter: readonly string[]; readonly host: string };
}

export interface Series {
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

interface Answer {
  readonly error?: string;
  readonly data?: {
    readonly result: readonly { readonly metric: Series['labels']; readonly value: [number, string] }[];
  };
}

export type Prometheus = Awaited<ReturnType<typeof startPrometheus>>;

/**
 * Starts a Prometheus that never outlives this process. Debian builds it without Kubernetes discovery, so `offer` gives
 * both jobs the targets and labels that discovery would provide.
 */
export async function startPrometheus({ place, seconds = 1, ...options }: PrometheusOptions) {
  const dir = makeOwnedDir('prometheus');
  const targets: object[] = [];
  const targetsFile = path.join(dir, 'targets.json');
  writeFileSync(targetsFile, '[]');
  const fromFile = { kubernetes_sd_configs: undefined, file_sd_configs: [{ files: [targetsFile] }] };
  const global = { scrape_interval: `${seconds}s`, evaluation_interval: `${seconds}s` };
  const config = { global, rule_files: ['rules.yaml'], scrape_configs: jobs.map((job) => ({ ...job, ...fromFile })) };
  writeFileSync(path.join(dir, 'rules.yaml'), stringify({ groups: options.groups ?? groups }));
  writeFileSync(path.join(dir, 'prometheus.yaml'), stringify(config));
  const address = `${place?.host ?? '127.0.0.1'}:${await findFreePort()}`;
  const program = [...(place?.enter ?? []), await ensurePrometheus('prometheus', reportToStderr)];
  const flags = ['--config.file=prometheus.yaml', '--storage.tsdb.path=data', `--web.listen-address=${address}`];
  const child = spawn('setpriv', ['--pdeathsig', 'KILL', '--', ...program, ...flags], {
    cwd: dir,
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  const exited = once(child, 'exit');
  let log = '';
  child.stderr.on('data', (chunk: Buffer) => (log += chunk.toString()));

  async function query(expr: string): Promise<readonly Series[]> {
    const body = new URLSearchParams({ query: expr });
    const response = await fetch(`http://${address}/api/v1/query`, { method: 'POST', body });
    const { data, error } = (await response.json()) as Answer;
    if (data === undefined) throw new Error(`${expr}: ${error}`);
    return data.result.map(({ metric, value }) => ({ labels: metric, value: Number(value[1]) }));
  }

  await eventually(() => child.exitCode !== null || query('up'));
  if (child.exitCode !== null) throw new Error(`Prometheus did not start: ${log}`);
  return {
    query,
    offer: ({ namespace, pod, port, address }: Target): void => {
      const meta = Object.entries({ namespace, pod_name: pod, pod_container_port_name: port, pod_phase: 'Running' });
      const labels = Object.fromEntries(meta.map(([name, value]) => [`__meta_kubernetes_${name}`, value]));
      targets.push({ targets: [address], labels });
      replaceFile(targetsFile, JSON.stringify(targets));
    },
    stop: async (): Promise<void> => {
      child.kill('SIGKILL');
      await exited;
      rmSync(dir, { recursive: true, force: true });
    },
  };
}
