// Starts a SPIRE of a test's own: a server and an agent that gives SVIDs to this user's processes.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type BinaryName, spireBinaries } from '../binaries.ts';
import { ensureBinaries, pathOf } from '../build.ts';
import { answersOk, type Component, componentError, endProcesses, untilReady } from '../component.ts';
import { thisProcess } from '../owner.ts';
import { findFreePort } from '../ports.ts';
import { isRunning } from '../process-identity.ts';
import { reportToStderr } from '../progress.ts';
import { runCommand } from '../run-command.ts';
import { type AuthorityChange, authorityChange } from './authorities.ts';
import { readyPath, type SpireOptions, writeSpireFiles } from './spire-files.ts';
import { followX509Svids, WorkloadApiError } from './workload-api.ts';
import type { X509Svid } from './x509-svid.ts';

/** A running SPIRE. It ends with `stop()` or with the process that started it, whichever comes first. */
export interface Spire {
  readonly trustDomain: string;
  readonly dir: string;
  /** The Unix socket of the Workload API. */
  readonly socketPath: string;
  /** The Unix socket of the server's own API. */
  readonly serverSocket: string;
  /** The SPIFFE ID of the agent, which is the parent of all entries. */
  readonly parentId: string;
  readonly authorities: AuthorityChange;
  /**
   * Registers `spiffeId` for processes that match all `selectors`, by default every process of this user. The entry
   * lasts as long as the server.
   */
  createEntry(spiffeId: string, selectors?: readonly string[], seconds?: number): Promise<void>;
  /**
   * Waits until the Workload API returns an SVID that `isWanted` accepts (any, by default). Throws after two minutes.
   */
  fetchSvid(spiffeId: string, isWanted?: (svid: X509Svid) => boolean): Promise<X509Svid>;
  /** A JWT-SVID straight from the server, with a lifetime such as `1h`. */
  mintJwtSvid(spiffeId: string, audience: string, ttl: string): Promise<string>;
  /** The roots as PEM. */
  bundlePem(): Promise<string>;
  /** The roots and the keys of JWT-SVIDs as a SPIFFE bundle document. */
  bundleSpiffeJson(): Promise<string>;
  /** Kills the agent; what it knew is gone with it. */
  endAgent(): Promise<void>;
  /** Starts an agent at the same socket after `endAgent()`; resolves when it serves. It attests anew and makes every SVID anew. */
  startAgent(): Promise<void>;
  /** Every process it runs. */
  processes(): readonly Component[];
  /** Ends both and removes the folder. */
  stop(): Promise<void>;
}

const timeoutMs = 120_000;
const ownProcesses: readonly string[] = [`unix:uid:${process.getuid?.() ?? 0}`];

/** Starts server and agent; resolves when both serve, about two seconds later. The first time it builds them. */
export async function startSpire(options: SpireOptions = {}): Promise<Spire> {
  const paths = await ensureBinaries(spireBinaries, reportToStderr);
  const owner = options.owner ?? thisProcess(options.name ?? 'spire', options.tmpDir);
  const ports = { server: await findFreePort(), serverHealth: await findFreePort(), agentHealth: await findFreePort() };
  const place = writeSpireFiles(owner.dir, ports, options);
  const { dir, trustDomain, serverSocket, agentSocket } = place;
  const parentId = `spiffe://${trustDomain}/lab-node`;
  /** The server, then the agent. */
  const running: Component[] = [];
  const askServer = (...parameters: readonly string[]): Promise<string> =>
    runCommand(pathOf(paths, 'spire-server'), [...parameters, '-socketPath', serverSocket], { timeoutMs });

  async function start(component: BinaryName, healthPort: number, ...parameters: readonly string[]): Promise<void> {
    const logPath = join(dir, 'log', `${component}.log`);
    const started = owner.start({ component, program: pathOf(paths, component), parameters, logPath, cwd: dir });
    running.push(started);
    await untilReady(started, () => answersOk(`http://127.0.0.1:${healthPort}${readyPath}`));
  }

  const spire: Spire = {
    trustDomain,
    dir,
    socketPath: agentSocket,
    serverSocket,
    parentId,
    authorities: authorityChange(pathOf(paths, 'spire-server'), serverSocket),
    createEntry: async (spiffeId, selectors = ownProcesses, seconds = 0) => {
      // A TTL of 0 stands for the server's default.
      const entry = ['-parentID', parentId, '-spiffeID', spiffeId, '-x509SVIDTTL', String(seconds)];
      await askServer('entry', 'create', ...entry, ...selectors.flatMap((each) => ['-selector', each]));
    },
    fetchSvid: (spiffeId, isWanted = () => true) =>
      untilSvid(agentSocket, running, (svid) => svid.spiffeId === spiffeId && isWanted(svid)),
    mintJwtSvid: async (spiffeId, audience, ttl) =>
      (await askServer('jwt', 'mint', '-spiffeID', spiffeId, '-audience', audience, '-ttl', ttl)).trim(),
    bundlePem: () => askServer('bundle', 'show', '-format', 'pem'),
    bundleSpiffeJson: () => askServer('bundle', 'show', '-format', 'spiffe'),
    endAgent: () => endProcesses(running.splice(1), 0),
    startAgent: async () => {
      writeFileSync(place.bootstrapBundle, await spire.bundlePem());
      const token = await askServer('token', 'generate', '-spiffeID', parentId, '-output', 'json');
      const { value } = JSON.parse(token) as { readonly value: string };
      await start('spire-agent', ports.agentHealth, 'run', '-config', place.agentConfig, '-joinToken', value);
    },
    processes: () => [...running],
    stop: () => endProcesses(running.splice(0), 0).then(owner.release),
  };
  try {
    await start('spire-server', ports.serverHealth, 'run', '-config', place.serverConfig);
    await spire.startAgent();
  } catch (error) {
    await spire.stop();
    throw error;
  }
  return spire;
}

// The agent rejects requests until it has learnt of an entry, so that error means "no SVID yet" rather than a failure.
async function untilSvid(
  socket: string,
  running: readonly Component[],
  isWanted: (svid: X509Svid) => boolean,
): Promise<X509Svid> {
  const deadline = AbortSignal.timeout(timeoutMs);
  for (;;) {
    try {
      for await (const svids of followX509Svids(socket, deadline)) {
        const wanted = svids.find(isWanted);
        if (wanted !== undefined) return wanted;
      }
    } catch (error) {
      const ended = running.find((component) => !isRunning(component));
      if (ended !== undefined) throw componentError(ended, 'ended');
      const agent = running.at(-1);
      if (deadline.aborted && agent !== undefined) throw componentError(agent, 'gave no such SVID in two minutes');
      if (!(error instanceof WorkloadApiError && error.isWithoutIdentity)) throw error;
    }
    await sleep(100);
  }
}
