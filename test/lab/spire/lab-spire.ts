// Runs SPIRE beside a lab with a node, so that its pods get SVIDs. The SPIRE belongs either to one test or to the lab.
import { rmSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { labAuthority, trustDomain } from '../authority.ts';
import { ensureBinaries, pathOf } from '../build.ts';
import { LabError } from '../lab-error.ts';
import { labDir } from '../locations.ts';
import { runInside } from '../node/namespaces.ts';
import { endBeside, theLab } from '../owner.ts';
import { type Report, timed } from '../progress.ts';
import { readState } from '../state.ts';
import type { Registration } from './registrar.ts';
import { type Spire, startSpire } from './spire.ts';
import type { SpireOptions } from './spire-files.ts';

/** The trust domain and socket path, in the form that the platform's configuration takes. */
export interface SpiffePlace {
  readonly trustDomain: string;
  readonly socketPath: string;
  readonly volume: 'hostPath';
}

/** An agent, and the Unix group by which SPIRE recognizes its pods. */
export interface KnownPod {
  readonly namespace: string;
  readonly account: string;
  /** One of the `supplementalGroups`, or the `fsGroup`, of its pods, and of no others. */
  readonly group: number;
  /** The lifetime of the agent's SVID. Defaults to the server's setting. */
  readonly seconds?: number;
}

export interface LabSpire extends Spire {
  readonly place: SpiffePlace;
  /**
   * Registers the SVID of the pods' ServiceAccount and returns its SPIFFE ID. The SPIRE agent learns of the entry
   * within a second or two.
   */
  createPodEntry(pod: KnownPod): Promise<string>;
}

/**
 * Starts a SPIRE that runs until `stop()` or until this process exits. This build leaves out the Kubernetes workload
 * attestor, which would pull in most of SPIRE's code. Pods are identified by a Unix group instead, which the kernel
 * reports for every process in their containers.
 */
export async function startLabSpire(options: Omit<SpireOptions, 'isOpen'>): Promise<LabSpire> {
  const spire = await startSpire({ ...options, isOpen: true });
  const { trustDomain, socketPath } = spire;
  return {
    ...spire,
    place: { trustDomain, socketPath: `unix://${socketPath}`, volume: 'hostPath' },
    createPodEntry: async ({ namespace, account, group, seconds }) => {
      const id = `spiffe://${trustDomain}/ns/${namespace}/sa/${account}`;
      await spire.createEntry(id, [`unix:supplementary_gid:${group}`], seconds);
      return id;
    },
  };
}

const parts = ['spire-server', 'spire-agent', 'spire-registrar'] as const;

/** Where SPIRE's own installation has the agent's socket on a node. */
const socketsOfNode = '/run/spire/agent-sockets';

/**
 * Starts the lab's own SPIRE under the lab's CA, replacing one that is already running. It runs until the lab is taken
 * down. Every enrolled pod that has its own group (which the `user` prop of an Agent provides) gets an SVID. The
 * entries in `known` are created first, so that the registrar cannot take their place.
 */
export async function startSpireOfLab(lab: string, report: Report, known: readonly KnownPod[] = []): Promise<LabSpire> {
  const state = readState(lab);
  if (state?.kind !== 'node' || state.init === undefined)
    throw new LabError(`The lab "${lab}" has no node whose pods could have an identity.`);
  await endSpireOfLab(lab);
  const owner = theLab(lab, 'spire');
  // Everything except the CA is recreated, including the entries.
  for (const data of ['server-data', 'agent-data']) rmSync(join(owner.dir, data), { recursive: true, force: true });
  const { pem, keyPem } = await labAuthority(lab);
  const upstream = { certificate: pem, key: keyPem };
  const spire = await timed(report, `starting SPIRE beside the lab "${lab}"`, () =>
    startLabSpire({ trustDomain, upstream, owner }),
  );
  for (const pod of known) await spire.createPodEntry(pod);
  const registration: Registration = {
    server: state.server,
    certificatesDir: join(labDir(lab), 'certificates'),
    spireServer: pathOf(await ensureBinaries(['spire-server'], report), 'spire-server'),
    socket: spire.serverSocket,
    parentId: spire.parentId,
    trustDomain,
  };
  writeFileSync(join(owner.dir, 'registration.json'), JSON.stringify(registration));
  owner.start({
    component: 'spire-registrar',
    program: process.execPath,
    parameters: [join(import.meta.dirname, 'registrar.ts'), owner.dir],
    logPath: join(owner.dir, 'log', 'spire-registrar.log'),
    cwd: owner.dir,
  });
  const bind = `mkdir -p ${socketsOfNode}; mountpoint -q ${socketsOfNode} || mount --bind "$0" ${socketsOfNode}`;
  await runInside({ init: state.init }, 'sh', '-c', bind, dirname(spire.socketPath));
  const socketPath = `unix://${socketsOfNode}/${basename(spire.socketPath)}`;
  return { ...spire, place: { ...spire.place, socketPath } };
}

/** Stops the lab's SPIRE if it is running. */
export async function endSpireOfLab(lab: string): Promise<void> {
  await endBeside(lab, parts);
}
