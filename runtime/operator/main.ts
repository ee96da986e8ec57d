/** The operator's entry point: parses the settings, handles signals and sets the exit code. */

import 'reflect-metadata';
import { setupRole } from '../api/bundled-keycloak.ts';
import { systemClock } from '../process/clock.ts';
import { sentenceOf } from '../process/errors.ts';
import { createLog } from '../process/log.ts';
import { handleSignals } from '../process/signals.ts';
import { connect } from './connect.ts';
import { startOperator } from './operator.ts';
import { parseSettings, settingsHelp, UsageError } from './settings.ts';

/** The exit code is 0 after a stop by a signal, 1 after a failure and 2 after wrong usage. */
async function main(argv: readonly string[]): Promise<void> {
  if (argv[0] === setupRole.name) {
    // This code is loaded on demand, so that it takes no memory in the operator itself.
    const { runInKeycloakPod } = await import('./keycloak-pod/main.ts');
    return runInKeycloakPod(argv.slice(1));
  }
  if (argv.includes('--help') || argv.includes('-h')) {
    process.stdout.write(settingsHelp());
    return;
  }
  const settings = parseSettings(argv, process.env);
  const log = createLog({ name: 'rossoctl-operator', level: settings.logLevel });
  const program = handleSignals(log);
  const operator = await startOperator({ settings, connection: await connect(settings, systemClock), log });
  program.onShutdown(() => operator.stop());
}

try {
  await main(process.argv.slice(2));
} catch (error) {
  process.stderr.write(`rossoctl-operator: ${sentenceOf(error)}\n`);
  process.exit(error instanceof UsageError ? 2 : 1);
}
