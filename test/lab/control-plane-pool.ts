// Lends API servers to the test files of one run, one file at a time each, and resets them in between.
import { once } from 'node:events';
import { rmSync, truncateSync } from 'node:fs';
import { createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { type Loan, type OwnControlPlane, poolVariable, startControlPlane } from './control-plane.ts';
import { makeOwnedDir } from './owned-dir.ts';
import { reportToStderr } from './progress.ts';
import { prepareReset } from './reset.ts';

interface Member {
  readonly plane: OwnControlPlane;
  readonly reset: () => Promise<void>;
}

/** Serves `borrowControlPlane` in this process and its children. A loan lasts as long as its connection. */
export async function startPool(): Promise<{ stop(): Promise<void> }> {
  const planes: OwnControlPlane[] = [];
  /** The control planes that have been returned. A promise resolves to undefined if the reset failed. */
  const returned: Promise<Member | undefined>[] = [];

  async function newMember(): Promise<Member> {
    const plane = await startControlPlane({ name: 'pooled', audit: true });
    planes.push(plane);
    return { plane, reset: await prepareReset(plane) };
  }

  async function lend(socket: Socket): Promise<void> {
    const closed = new Promise((resolve) => socket.on('close', resolve).resume());
    const member = (await returned.shift()) ?? (await newMember());
    const { layout } = member.plane;
    truncateSync(layout.audit?.logPath ?? '');
    socket.write(`${JSON.stringify({ layout } satisfies Loan)}\n`);
    await closed;
    returned.push(resetOrStop(member));
  }

  const server = createServer((socket) => {
    // A borrower that is killed resets its connection.
    socket.on('error', () => {});
    lend(socket).catch((error: unknown) => socket.end(`${JSON.stringify({ error: String(error) } satisfies Loan)}\n`));
  });
  const dir = makeOwnedDir('pool');
  const socketPath = join(dir, 'socket');
  await once(server.listen(socketPath), 'listening');
  process.env[poolVariable] = socketPath;
  return {
    stop: async () => {
      await new Promise((resolve) => server.close(resolve));
      await Promise.all(returned);
      await Promise.all(planes.map((plane) => plane.stop()));
      rmSync(dir, { recursive: true, force: true });
    },
  };
}

async function resetOrStop(member: Member): Promise<Member | undefined> {
  try {
    await member.reset();
    return member;
  } catch (error) {
    reportToStderr(`an API server could not be reset, and is replaced: ${String(error)}`);
    await member.plane.stop();
    return undefined;
  }
}
