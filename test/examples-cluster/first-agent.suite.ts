/** Runs every command of the tutorials "Your first agent" and "Calling tools" in order, and compares the output with what the pages show. */

import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { certificates } from '../../examples/demo/programs.ts';
import { type Step, stepsOf } from './page-steps.ts';
import { runToEnd } from './run-to-end.ts';

/** Prints the certificates that the Envoy in the agent's pod holds. */
const identity: Step = {
  commands: `lab kubectl -n kitchen exec deploy/recipes -c agent -- node -e ${JSON.stringify(certificates)}\n`,
  shown: [],
};
const firstAgent = stepsOf('docs/first-agent.md');
/** The last step of the first tutorial removes the lab, so the second tutorial runs before it. */
const steps = [...firstAgent.slice(0, -1), identity, ...stepsOf('docs/calling-tools.md'), ...firstAgent.slice(-1)];

const mark = '=== done ===';

export function firstAgentSuite(checkout: string): void {
  let printed: readonly string[] = [];

  before(async () => {
    const script = steps.map(({ commands }) => `${commands}echo '${mark}'`).join('\n');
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
    assert.match(printed[steps.indexOf(identity)] ?? '', /"uri": "spiffe:\/\/lab\.local\/ns\/kitchen\/sa\/recipes"/);
  });
}
