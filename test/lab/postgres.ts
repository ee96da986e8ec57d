// Runs conda-forge's PostgreSQL beside a lab, where its pods can reach it.
import { copyFileSync, existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { cacheDir } from '../../scripts/cache-dir.ts';
import { endProcesses, untilReady } from './component.ts';
import { condaClient, createEnvironment } from './conda-forge.ts';
import { exclusively } from './exclusive.ts';
import { LabError } from './lab-error.ts';
import { thisProcess } from './owner.ts';
import { findFreePort } from './ports.ts';
import { type Report, timed } from './progress.ts';
import { runCommand } from './run-command.ts';

const version = '17.6';

export interface Postgres {
  readonly port: number;
  /** Runs one statement as the superuser, and returns its rows as text. */
  sql(statement: string, database?: string): Promise<string>;
  stop(): Promise<void>;
}

export interface PostgresOptions {
  /** The address to listen on. Connections to it need TLS and a password. */
  readonly host: string;
  /** Files in PEM. */
  readonly certificate: string;
  readonly key: string;
}

/** The server ends with `stop()` or with this process. */
export async function startPostgres({ host, certificate, key }: PostgresOptions, report: Report): Promise<Postgres> {
  const bin = await ensurePostgres(report);
  const owner = thisProcess('postgres');
  const { dir } = owner;
  const data = join(dir, 'data');
  const port = await findFreePort();
  // PostgreSQL refuses to run as root. In a user namespace it has another id, and can still read the cache.
  const asUser = ['--user', '--map-user=1000', '--map-group=1000', 'setpriv', '--pdeathsig', 'KILL'];
  await runCommand('unshare', [
    ...asUser,
    join(bin, 'initdb'),
    '--no-sync',
    '--encoding=UTF8',
    '--locale=C',
    '-U',
    'postgres',
    data,
  ]);
  writeFileSync(join(data, 'pg_hba.conf'), 'local all all trust\nhostssl all all all scram-sha-256\n');
  copyFileSync(certificate, join(data, 'server.crt'));
  copyFileSync(key, join(data, 'server.key'));
  const server = owner.start({
    component: 'postgres',
    program: 'unshare',
    parameters: [...asUser, join(bin, 'postgres'), '-D', data, '-h', host, '-p', String(port), '-k', dir, '-l', '-F'],
    logPath: join(dir, 'postgres.log'),
    cwd: dir,
  });
  const sql: Postgres['sql'] = (statement, database = 'postgres') =>
    runCommand(join(bin, 'psql'), ['-XAt', '-h', dir, '-p', String(port), '-U', 'postgres', '-c', statement, database]);
  await untilReady(server, () =>
    sql('select 1').then(
      () => true,
      () => false,
    ),
  );
  return { port, sql, stop: () => endProcesses([server], 10_000).then(owner.release) };
}

async function ensurePostgres(report: Report): Promise<string> {
  const prefix = join(cacheDir(), `postgresql-${version}`);
  const done = join(prefix, 'installed');
  const onWait = (): void => report('  waiting for another process that installs PostgreSQL');
  await exclusively(`install ${prefix}`, onWait, async () => {
    if (existsSync(done)) return;
    const client = await condaClient();
    if (client === undefined)
      throw new LabError('PostgreSQL comes from conda-forge and needs micromamba, mamba or conda on the PATH.');
    await timed(report, 'installing PostgreSQL', () => createEnvironment(client, prefix, [`postgresql=${version}`]));
    writeFileSync(done, '');
  });
  return join(prefix, 'bin');
}
