/**
 * Runs `rossoctl prepare-realm`. The command creates what the operator needs in Keycloak and cannot create itself,
 * tests the result with a login, and prints the settings for the stack.
 */

import { plainText } from '../../encoding/plain-text.ts';
import { ApiError, ApiUnreachable } from '../../engine/errors.ts';
import { isRoleMissing, maxAnswerBytes, ProviderError } from '../../oauth/admin-session.ts';
import { discoveryPath } from '../../oauth/discovery.ts';
import { createIdpClient } from '../../oauth/fetch.ts';
import type { Arguments } from '../arguments.ts';
import { CliError, exitCodes } from '../cli-error.ts';
import { withApi } from '../cluster/connection.ts';
import type { Terminal } from '../command.ts';
import { withProgress } from '../progress.ts';
import { type Keycloak, reachKeycloak, textAt } from './keycloak.ts';
import { type Cluster, loginSteps } from './login.ts';
import { mcpClientAdvice } from './mcp-client.ts';
import { type RealmOptions, readOptions } from './options.ts';
import { plainHttpWarning, stackConfig } from './stack-config.ts';
import { isObstacle, type Step } from './step.ts';
import { survey } from './survey.ts';

export async function run(given: Arguments, terminal: Terminal): Promise<number> {
  const options = await readOptions(given, terminal);
  const http = createIdpClient({ maxBytes: maxAnswerBytes, authorities: options.ca, userAgent: 'rossoctl' });
  try {
    const keycloak = await withProgress(terminal, 'connecting to Keycloak', reachKeycloak(http, options));
    if (options.secret !== undefined) return await prepare({ keycloak, options, cluster: undefined }, terminal);
    return await withApi(given, async ({ transport }) => {
      const discovery = transport.request({ method: 'GET', path: discoveryPath });
      const issuer = textAt(await withProgress(terminal, 'reading the cluster', discovery), 'issuer');
      return prepare({ keycloak, options, cluster: { transport, issuer } }, terminal);
    });
  } catch (error) {
    throw explained(error, options);
  } finally {
    await http.close();
  }
}

interface Parties {
  readonly keycloak: Keycloak;
  readonly options: RealmOptions;
  readonly cluster: Cluster | undefined;
}

async function prepare({ keycloak, options, cluster }: Parties, terminal: Terminal): Promise<number> {
  const reading = survey(keycloak, options, cluster?.issuer);
  const { steps, registrar, realm } = await withProgress(terminal, 'reading the realm', reading);
  const warning = plainHttpWarning(options, realm);
  if (warning !== undefined) terminal.err(`warning  ${plainText(warning)}`);
  const isBlocked = steps.some(isObstacle);
  if (isBlocked || (!options.applies && steps.some(({ result }) => result === 'missing'))) {
    report(steps, terminal);
    terminal.err(
      `nothing was changed; ${isBlocked ? 'fix the problems above and run the command again' : '--apply creates what is missing'}`,
    );
    return isBlocked ? exitCodes.denied : exitCodes.ok;
  }
  for (const step of steps) {
    if (step.result === 'missing') await withProgress(terminal, `creating ${step.message}`, step.create());
    report([step.result === 'missing' ? { result: 'created', message: step.message } : step], terminal);
  }
  const prepared = {
    keycloak,
    options,
    registrar,
    issuer: await withProgress(terminal, 'reading the issuer', keycloak.issuer()),
  };
  const logins = await withProgress(terminal, 'trying a login', loginSteps(prepared, cluster));
  report(logins, terminal);
  if (logins.some(isObstacle)) return exitCodes.denied;
  const { yaml, doubts } = stackConfig(prepared, realm);
  report(doubts, terminal);
  if (options.secret !== undefined)
    terminal.err(`once namespace ${options.operator.namespace} exists: kubectl apply -f ${options.secret.file}`);
  terminal.err("put these settings under config in the stack's file:");
  terminal.out(yaml);
  if (options.mcpClient !== undefined) for (const line of mcpClientAdvice()) terminal.err(line);
  return exitCodes.ok;
}

function report(steps: readonly Step[], terminal: Terminal): void {
  for (const step of steps) {
    terminal.err(`${step.result.padEnd(7)}  ${plainText(step.message)}`);
    for (const line of ('details' in step && step.details) || []) terminal.err(`         ${plainText(line)}`);
  }
}

function explained(error: unknown, { adminUrl, admin }: RealmOptions): unknown {
  if (error instanceof ApiError || error instanceof ApiUnreachable)
    return new CliError(`the cluster cannot be read: ${error.message}`);
  if (!(error instanceof ProviderError)) return error;
  const said = `Keycloak at ${adminUrl} ${error.message}`;
  const who = `the ${admin.kind} ${admin.name} of the realm master`;
  if (error.operation === 'login' && [400, 401].includes(error.status ?? 0)) {
    const blanks = admin.password === admin.password.trim() ? '' : ', whose line begins or ends with a blank';
    return new CliError(
      `${who} cannot log in: ${said}; check --admin-${admin.kind} and --admin-password-file${blanks}`,
    );
  }
  const isForbidden = error.status === 403 && error.operation !== 'login';
  const remedy = isRoleMissing(error)
    ? `${who} needs the role admin`
    : 'if a proxy blocks /admin at this address, name one that serves it with --admin-url';
  return new CliError(`${error.operation}: ${said}${isForbidden ? `; ${remedy}` : ''}`);
}
