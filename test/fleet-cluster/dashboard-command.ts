/** Runs `rossoctl dashboard` as a process, and asks it as a browser would. */

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import path from 'node:path';
import type { TestContext } from 'node:test';
import type { NamespacesAnswer } from '../../runtime/api/fleet.ts';
import { assertUsageError, cli } from '../runtime/cli/run-cli.ts';
import { eventually } from '../support/engine-bed.ts';

const program = path.resolve(import.meta.dirname, '../../bin/rossoctl.js');

/** `kubeconfig` is of somebody who has the Roles of `team1` alone. */
export async function assertDashboardServesTeam(t: TestContext, kubeconfig: string): Promise<void> {
  const dashboard = await startDashboard(t, '-n', 'team1', '--kubeconfig', kubeconfig);
  assert.equal(dashboard.url.hash, '#/agents/team1');
  assert.match(await (await dashboard.get('./')).text(), /<script src="page.js"/);
  assert.match(await (await dashboard.get('page.js')).text(), /Needs you/);
  const { namespaces } = (await (await dashboard.get('api/v1/namespaces')).json()) as NamespacesAnswer;
  assert.deepEqual(namespaces, ['team1']);
  await eventually(() => assert.match(dashboard.said.err, /No browser was opened: no-such-browser is not installed/));
  const second = ['dashboard', '--no-open', '--port', dashboard.url.port, '--kubeconfig', kubeconfig];
  assertUsageError(await cli([...second, '-n', 'team1']), /is in use; choose another with --port/);
  const forbidden = await cli(second);
  assert.equal(forbidden.code, 2);
  assert.match(forbidden.err, /--role rossoctl-fleet-all/);
  assert.equal(await dashboard.interrupt(), 0);
}

/** The browser that it is told to open is not installed. */
async function startDashboard(t: TestContext, ...args: readonly string[]) {
  const env = { ...process.env, BROWSER: 'no-such-browser' };
  const child = spawn(process.execPath, [program, 'dashboard', '--port', '0', ...args], { env });
  t.after(() => child.kill('SIGKILL'));
  const closed = once(child, 'close');
  const said = { out: '', err: '' };
  child.stdout.on('data', (chunk) => (said.out += chunk));
  child.stderr.on('data', (chunk) => (said.err += chunk));
  await eventually(() => assert.match(said.out, /\n/, said.err));
  const url = new URL(said.out);
  const [cookie = ''] = (await fetch(url, { redirect: 'manual' })).headers.get('set-cookie')?.split(';') ?? [];
  return {
    url,
    said,
    get: (relative: string) => fetch(new URL(relative, url), { headers: { cookie } }),
    /** As Ctrl-C does. Returns the exit code. */
    async interrupt(): Promise<unknown> {
      child.kill('SIGINT');
      return (await closed)[0];
    },
  };
}
