/**
 * The entry point of all injected containers. The first argument selects the role. This file starts that role, handles
 * signals and sets the exit code.
 */

import { existsSync } from 'node:fs';
import { quarantineFlag } from '../api/sidecar-stream.ts';
import { createLog } from '../process/log.ts';
import { type Output, openOutput } from '../process/output.ts';
import { handleSignals } from '../process/signals.ts';
import type { Log } from '../process/types.ts';
import { logLevels } from './environment.ts';
import type { Running } from './running.ts';

const usage = `usage: rossoctl-sidecar ROLE

Each role has the name of the injected container that runs it:
  proxy-init     redirects the pod's traffic to the proxy, verifies the rules, and exits
  envoy-proxy    supervises Envoy and decides the pod's calls
  spiffe-helper  keeps the pod's SPIFFE identity in files
  client-registration  registers the agent in Keycloak and writes its credentials to files

${quarantineFlag} is accepted after envoy-proxy and has no effect. It makes an older image that cannot quarantine exit.
All other settings are environment variables, which the operator's webhook sets.
Exit codes: 0 on success, 1 on failure, 2 on a usage error.
`;

/**
 * Each role is imported only when it runs, because proxy-init has a limit of 64 MiB and delays the start of every pod.
 * A role returns an exit code if it has already finished.
 */
const roles: Readonly<Record<string, (log: Log, output: Output) => Promise<Running | number>>> = {
  'proxy-init': async (log) => {
    const { proxyInit } = await import('./capture/apply.ts');
    return proxyInit(process.env, log);
  },
  'envoy-proxy': async (log, output) => {
    const { startProxy } = await import('./proxy.ts');
    return startProxy(process.env, {
      log,
      output,
      ipv6: existsSync('/proc/net/if_inet6'),
      memoryBytes: process.constrainedMemory(),
    });
  },
  'spiffe-helper': async (log) => {
    const [{ startHelper }, { helperSettings }] = await Promise.all([import('./helper.ts'), import('./settings.ts')]);
    return startHelper(helperSettings(process.env), log);
  },
  'client-registration': async (log) => {
    const [{ startRegistrar }, { registrationSettings }] = await Promise.all([
      import('./registrar.ts'),
      import('./settings.ts'),
    ]);
    return startRegistrar(registrationSettings(process.env), { log });
  },
};

async function main([role = '', ...args]: readonly string[]): Promise<void> {
  const extraArgs = role === 'envoy-proxy' ? args.filter((arg) => arg !== quarantineFlag) : args;
  if (role === '--help' || role === '-h') {
    process.stdout.write(usage);
    return;
  }
  const run = Object.hasOwn(roles, role) ? roles[role] : undefined;
  if (run === undefined || extraArgs.length > 0) {
    const wrong =
      run === undefined
        ? `unknown role ${JSON.stringify(role)}`
        : `unexpected argument ${JSON.stringify(extraArgs[0])}`;
    process.stderr.write(`rossoctl-sidecar: ${wrong}\n\n${usage}`);
    process.exit(2);
  }
  const level = logLevels.find((known) => known === process.env['LOG_LEVEL']) ?? 'info';
  const output = openOutput();
  // The proxy logs without blocking. A synchronous log would hold up every call while nothing reads standard output.
  const write = role === 'envoy-proxy' ? output.write : undefined;
  const log = createLog({ name: role, level, write });
  const program = handleSignals(log);
  const fail = (message: string, error: unknown): never => {
    log.error(message, { error });
    process.exit(1);
  };
  const started = await run(log, output).catch((error: unknown) => fail(`${role} cannot start`, error));
  if (typeof started === 'number') process.exit(started);
  program.onShutdown(() => started.stop());
  process.on('SIGUSR2', () => started.podEnds?.());
  const reason = await started.failed;
  if (!program.isStopping) fail(`${role} cannot go on`, reason);
}

await main(process.argv.slice(2));
