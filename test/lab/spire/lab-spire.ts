// A SPIRE beside a lab with a node, for what runs in its pods: a test's, or the lab's own.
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

/** Where pods find it, as the platform's configuration has it. */
export interface SpiffePlace {
  readonly trustDomain: string;
  readonly socketPath: string;
  readonly volume: 'hostPath';
}

/** An agent, and the group by which SPIRE knows it. */
export interface KnownPod {
  readonly namespace: string;
  readonly account: string;
  /** One of the `supplementalGroups`, or the `fsGroup`, of its pods, and of no others. */
  readonly group: number;
  /** How long its SVID lives; default as of all. */
  readonly seconds?: number;
}

export interface LabSpire extends Spire {
  readonly place: SpiffePlace;
  /** Gives pods the SVID of their account; resolves to its SPIFFE ID. The agent hears of it within a second or two. */
  createPodEntry(pod: KnownPod): Promise<string>;
}

/**
 * Starts it; it ends with `stop()` or with the process that started it. What attests pods by namespace and account is left out of this build, for it
 * brings most of what SPIRE is compiled from: so a pod is known by a group, which the kernel tells of every process of its containers.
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
 * Starts the lab's own, below its authority, in the place of one that runs; it goes on until the lab ends. Every enrolled pod that has a group of its
 * own (`user` of an Agent gives it one) gets an SVID. The entries of `known` are created first, so that the registrar cannot take their place.
 */
export async function startSpireOfLab(lab: string, report: Report, known: readonly KnownPod[] = []): Promise<LabSpire> {
  const state = readState(lab);
  if (state?.kind !== 'node' || state.init === undefined)
    throw new LabError(`The lab "${lab}" has no node whose pods could have an identity.`);
  await endSpireOfLab(lab);
  const owner = theLab(lab, 'spire');
  // All but the authority is made anew, entries too.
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

/** Ends it, if it runs. */
export async function endSpireOfLab(lab: string): Promise<void> {
  await endBeside(lab, parts);
}
