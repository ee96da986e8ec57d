/** The page of the first agent: every command of it, run in its order, shows what the page says. */

import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { certificates } from '../../examples/demo/programs.ts';
import { stepsOf } from './page-steps.ts';
import { runToEnd } from './run-to-end.ts';

const steps = stepsOf('docs/first-agent.md');

const mark = '=== done ===';
/** Asked while the agent of the page runs: whose certificate the pod's Envoy holds. */
const identity = `lab kubectl -n kitchen exec deploy/recipes -c agent -- node -e ${JSON.stringify(certificates)}; echo '${mark}'`;

export function firstAgentSuite(checkout: string): void {
  let printed: readonly string[] = [];

  before(async () => {
    const run = steps.map(({ commands }) => `${commands}echo '${mark}'`);
    const script = [...run.slice(0, -1), identity, ...run.slice(-1)].join('\n');
    const out = await runToEnd('bash', ['-euo', 'pipefail', '-c', script], { cwd: checkout });
    printed = out.split(`${mark}\n`);
  });

  for (const [index, { commands, shown }] of steps.entries()) {
    if (shown.length === 0) continue;
    test(`shows what it says: ${commands.trim().split('\n').at(-1)}`, () => {
      const lines = (printed[index] ?? '').split('\n').map((line) => line.trim());
      for (const wanted of shown) {
        assert.ok(
          lines.some((line) => line.startsWith(wanted)),
          `${wanted}\nis not in\n${printed[index]}`,
        );
      }
    });
  }

  test('the agent’s pod has the identity of its account', () => {
    assert.match(printed.at(-3) ?? '', /"uri": "spiffe:\/\/lab\.local\/ns\/kitchen\/sa\/recipes"/);
  });
}
