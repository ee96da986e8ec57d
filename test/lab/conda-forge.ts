// Installs prebuilt programs from conda-forge.
import { runCommand } from './run-command.ts';

/** Returns the first conda client that is found on the PATH. */
export async function condaClient(): Promise<string | undefined> {
  for (const client of ['micromamba', 'mamba', 'conda']) {
    const isThere = await runCommand(client, ['--version']).then(
      () => true,
      () => false,
    );
    if (isThere) return client;
  }
  return undefined;
}

/** Installs the packages into a new environment. Their programs end up in `prefix/bin`. */
export async function createEnvironment(client: string, prefix: string, packages: readonly string[]): Promise<void> {
  await runCommand(client, [
    'create',
    '--yes',
    '--prefix',
    prefix,
    '--override-channels',
    '--channel',
    'conda-forge',
    ...packages,
  ]);
}
