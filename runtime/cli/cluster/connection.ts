/** Connects commands to the cluster that the kubeconfig selects, and turns API errors into messages for the user. */

import { type Client, createClient } from '../../engine/client/client.ts';
import { type Connection, kubeconfigConnection } from '../../engine/client/kubeconfig.ts';
import { unlimited } from '../../engine/client/limiter.ts';
import { createTransport, type Transport } from '../../engine/client/transport.ts';
import { InvalidKubeconfig } from '../../engine/errors.ts';
import { systemClock } from '../../process/clock.ts';
import { createMetrics } from '../../process/metrics.ts';
import { type Arguments, valueOf } from '../arguments.ts';
import { CliError } from '../cli-error.ts';

export interface Api {
  readonly client: Client;
  readonly transport: Transport;
}

/** Connects to the cluster that the flags select, calls `use`, and closes the connection afterwards. */
export async function withApi<T>(given: Arguments, use: (api: Api, connection: Connection) => Promise<T>): Promise<T> {
  const connection = await connectionOf(given);
  const transport = createTransport({
    connection,
    clock: systemClock,
    metrics: createMetrics({ process: false }),
    limiter: unlimited,
    userAgent: 'rossoctl',
    deadlineMs: 15_000,
  });
  try {
    return await use({ client: createClient(transport), transport }, connection);
  } finally {
    await transport.close();
  }
}

/** Loads the kubeconfig and logs in. Throws `CliError` if the kubeconfig cannot be used. */
export async function connectionOf(given: Arguments): Promise<Connection> {
  const file = { path: valueOf(given, 'kubeconfig'), context: valueOf(given, 'context') };
  try {
    const connection = await kubeconfigConnection(file, systemClock);
    // Log in now, so that no progress line interrupts the prompts of a login plugin.
    await connection.tls();
    return connection;
  } catch (error) {
    if (error instanceof InvalidKubeconfig) throw new CliError(`the cluster cannot be read: ${error.message}`);
    throw error;
  }
}

/** Converts an API or network failure to a `CliError` with advice. Other errors pass unchanged. */
export function asCliError(error: unknown, namespace: string | undefined): unknown {
  if (!(error instanceof Error) || !('code' in error)) return error;
  const { status, reason } = error as Error & { readonly status?: number; readonly reason?: string };
  if (status === 404)
    return new CliError(
      'the cluster has no AgentRuntimes: is the platform installed? (CRD agentruntimes.agent.rossoctl.dev)',
    );
  if (status === 403 && namespace === undefined)
    return new CliError(`${error.message}; name a namespace you may read with -n`);
  return new CliError(`the cluster cannot be read: ${reason ?? ''} ${error.message}`.replace('  ', ' '));
}

/** A `catch` handler that replaces a 403 with `fallback`. */
export function ifForbidden<T>(fallback: T): (error: unknown) => T {
  return (error) => {
    if (error instanceof Error && 'status' in error && error.status === 403) return fallback;
    throw error;
  };
}
