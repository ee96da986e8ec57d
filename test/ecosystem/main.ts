/** `npm run test:ecosystem`: the tests that need large third-party programs, which CI has no time to install. */

import { globSync } from 'node:fs';
import path from 'node:path';
import { run } from 'node:test';
import { parseArgs } from 'node:util';
import { projectDir } from '../lab/locations.ts';
import { nodeFlags } from '../lab/node-flags.ts';
import { createTally } from '../support/tally.ts';

const usage = `usage: npm run test:ecosystem -- [FILE…]

Runs the README's first commands, and rossoctl with the bundled Keycloak, agent frameworks and trace back ends, one test file at a time.
Needs root on Linux and Python 3.11 or newer. The first run installs the programs, which takes several minutes.
`;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { help: { type: 'boolean', short: 'h' } },
});

if (values.help) {
  process.stdout.write(usage);
} else {
  const all = globSync(path.join(import.meta.dirname, '**/*.test.ts')).sort();
  const tally = createTally(process.stdout);
  for (const file of positionals.length > 0 ? positionals.map((each) => path.resolve(each)) : all) {
    await tally.follow(run({ files: [file], cwd: projectDir, execArgv: nodeFlags, timeout: 30 * 60_000 }));
  }
  tally.close();
  process.exitCode = tally.failed === 0 && tally.passed > 0 ? 0 : 1;
}
