/** A cluster without an operator for the tests of `rossoctl why`, and the lines of its sidecars' logs. */

import type { TestContext } from 'node:test';
import { injected, pod } from '../diagnosis/objects.ts';
import { fakeCluster, listOf } from './api-server.ts';

export const requestId = '2f0a1c1e-7d3b-4c55-9d0e-3b1f6f0f7a11';
export const at = (ms: number) => `2026-01-01T10:00:00.${ms}Z`;
const call = { direction: 'inbound', method: 'POST', path: '/', requestId };
export const audit = (ms: number, more: object) => ({
  log: 'audit',
  time: at(ms),
  ...call,
  target: 'team1/weather',
  ...more,
});
export const access = (ms: number, more: object) => ({ log: 'access', time: at(ms), ...call, peer: null, ...more });
export const refusal = audit(483, {
  decision: 'refuse',
  reason: 'expired',
  status: 401,
  description: 'the token has expired',
});

type Answer = readonly [status: number, body: object | string, headers?: Record<string, string>];

export interface Given {
  /** By workload; one pod each. */
  readonly logs?: Readonly<Record<string, readonly (object | string)[] | number>>;
  readonly previous?: readonly object[];
  /** When the first line of each log was written. The sidecars started on 2026-01-01. */
  readonly begins?: string;
  /** By the end of the path. */
  readonly others?: Readonly<Record<string, Answer>>;
}

/** Without an operator. */
export function cluster(t: TestContext, { logs = {}, previous, begins, others = {} }: Given) {
  const lastState = previous && { terminated: { exitCode: 1 } };
  const state = begins === undefined ? undefined : { running: { startedAt: at(100) } };
  const pods = Object.keys(logs).map((name) => {
    const { metadata, status, ...rest } = pod(name, 1, injected('h'));
    const initContainerStatuses = [{ name: 'envoy-proxy', restartCount: 0, state, lastState }];
    const spec = { containers: [{ name: 'envoy-proxy', env: [{ name: 'WORKLOAD_NAME', value: name }] }] };
    const labels = { ...metadata.labels, app: name };
    return { ...rest, metadata: { ...metadata, labels }, spec, status: { ...status, initContainerStatuses } };
  });
  const text = (lines: readonly (object | string)[]) =>
    lines.map((line) => `${typeof line === 'string' ? line : JSON.stringify(line)}\n`).join('');
  return fakeCluster(t, (path, query) => {
    const other = Object.entries(others).find(([end]) => path.endsWith(end));
    if (other !== undefined) return other[1];
    if (query.has('timestamps') && begins !== undefined) return [200, `${begins} {"log"`];
    const log = query.get('previous') === 'true' ? previous : logs[/\/pods\/(.*)-abc-1\/log$/.exec(path)?.[1] ?? ''];
    if (log !== undefined) return typeof log === 'number' ? [log, { message: 'no way' }] : [200, text(log)];
    if (path.endsWith('/pods')) return [200, listOf(pods)];
    return path.endsWith('s') ? [200, listOf()] : [404, { reason: 'NotFound' }];
  });
}
