// Runs a built Keycloak.
import { mkdirSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { answersOk, type Component, endProcesses, untilReady } from '../component.ts';
import type { Owner } from '../owner.ts';

export interface Served {
  readonly host: string;
  /** Keycloak's public URL. If undefined, Keycloak uses the address in each request. */
  readonly hostname?: string | undefined;
  readonly port: number;
  /** Serves HTTPS as well, with these PEM files. */
  readonly secure?: { readonly port: number; readonly certificate: string; readonly key: string } | undefined;
  /** The port of the health endpoints. */
  readonly management: number;
  readonly trusted: readonly string[];
  /** `NAME=value`. */
  readonly environment?: readonly string[];
  /** Whether Java archives the loaded classes when it exits, which speeds up later starts. */
  readonly archivesClasses?: boolean;
}

/** Starts the distribution in `home` on the database in the owner's folder, and resolves when it is ready. */
export async function runKeycloak(home: string, owner: Owner, served: Served): Promise<Component> {
  const { dir } = owner;
  mkdirSync(join(dir, 'tmp'), { recursive: true });
  const server = owner.start({
    component: 'keycloak',
    program: 'env',
    parameters: [
      ...(served.environment ?? []),
      'java',
      ...javaOptions(home, dir, served),
      ...serverOptions(dir, served),
    ],
    logPath: join(dir, 'keycloak.log'),
    cwd: dir,
  });
  try {
    // The port is open long before it answers.
    await untilReady(server, () => answersOk(`http://${served.host}:${served.management}/health/ready`));
  } catch (error) {
    await endProcesses([server], 0);
    owner.release();
    throw error;
  }
  return server;
}

// The Java options that bin/kc.sh would use. Java is started directly, because the script would be its parent and Java
// would survive when the script is killed.
function javaOptions(home: string, dir: string, { archivesClasses = false }: Served): readonly string[] {
  const opened = [
    'java.base/java.util',
    'java.base/java.util.concurrent',
    'java.base/java.security',
    'java.base/java.lang',
  ];
  return [
    '-Xms384m',
    '-Xmx512m',
    '-XX:MetaspaceSize=192m',
    '-XX:MaxMetaspaceSize=256m',
    // This halves the start-up time, and no test runs long enough to benefit from the optimizing compiler.
    '-XX:TieredStopAtLevel=1',
    '-XX:+UseSerialGC',
    // Java starts without the archive too, if it is missing or from another release.
    `-XX:${archivesClasses ? 'ArchiveClassesAtExit' : 'SharedArchiveFile'}=${join(home, 'classes.jsa')}`,
    // Some Java versions do not recognize the next three options.
    '-XX:+IgnoreUnrecognizedVMOptions',
    '-XX:+UseTransparentHugePages',
    '-XX:+UnlockDiagnosticVMOptions',
    '-XX:-BytecodeVerificationRemote',
    '-Dfile.encoding=UTF-8',
    `-Djava.io.tmpdir=${join(dir, 'tmp')}`,
    '-Djava.util.concurrent.ForkJoinPool.common.threadFactory=io.quarkus.bootstrap.forkjoin.QuarkusForkJoinWorkerThreadFactory',
    '-Djava.util.logging.manager=org.jboss.logmanager.LogManager',
    '-Dpicocli.disable.closures=true',
    '-Dquarkus-log-max-startup-records=10000',
    `-Dkc.home.dir=${ownHome(home, dir)}`,
    `-Djboss.server.config.dir=${join(home, 'conf')}`,
    ...opened.map((what) => `--add-opens=${what}=ALL-UNNAMED`),
    '-cp',
    join(home, 'lib', 'quarkus-run.jar'),
    'io.quarkus.bootstrap.runner.QuarkusEntryPoint',
  ];
}

/**
 * Keycloak writes its trust store into its home folder and reads it later. With a shared home, it could read another
 * lab's trust store.
 */
function ownHome(home: string, dir: string): string {
  const own = join(dir, 'home');
  rmSync(own, { recursive: true, force: true });
  mkdirSync(own);
  for (const name of ['conf', 'lib', 'providers', 'themes']) symlinkSync(join(home, name), join(own, name));
  return own;
}

function serverOptions(dir: string, { host, hostname, port, secure, management, trusted }: Served): readonly string[] {
  return [
    'start',
    '--optimized',
    '--http-enabled=true',
    hostname === undefined ? '--hostname-strict=false' : `--hostname=${hostname}`,
    `--http-host=${host}`,
    `--http-port=${port}`,
    ...(secure === undefined ? [] : secureOptions(secure)),
    `--http-management-port=${management}`,
    '--cache=local',
    `--db-url=jdbc:h2:file:${join(dir, 'database')};NON_KEYWORDS=VALUE;WRITE_DELAY=0`,
    ...(trusted.length === 0 ? [] : [`--truststore-paths=${trusted.join(',')}`]),
  ];
}

function secureOptions({ port, certificate, key }: NonNullable<Served['secure']>): readonly string[] {
  return [
    `--https-port=${port}`,
    `--https-certificate-file=${certificate}`,
    `--https-certificate-key-file=${key}`,
    // Otherwise the management port would switch to HTTPS too.
    '--http-management-scheme=http',
  ];
}
