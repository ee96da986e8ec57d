/**
 * Shared by the tests of the sidecar's identity against a real SPIRE. It runs the identity source and the helper, and
 * changes registration entries.
 */

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { systemClock } from '../../runtime/process/clock.ts';
import { createHealth } from '../../runtime/process/health.ts';
import { createMetrics } from '../../runtime/process/metrics.ts';
import { createWorkloadApi } from '../../runtime/sidecar/spiffe/client.ts';
import { runSpiffeHelper } from '../../runtime/sidecar/spiffe/helper.ts';
import type { Identity } from '../../runtime/sidecar/spiffe/identity.ts';
import { createIdentitySource } from '../../runtime/sidecar/spiffe/identity-source.ts';
import type { X509Svid } from '../../runtime/sidecar/spiffe/svid.ts';
import { spireBinaries } from '../lab/binaries.ts';
import { ensureBinaries, pathOf } from '../lab/build.ts';
import { reportToStderr } from '../lab/progress.ts';
import { runCommand } from '../lab/run-command.ts';
import type { Spire } from '../lab/spire/spire.ts';
import { captureLog } from '../runtime/engine/admission-fixtures.ts';
import { metric } from '../support/engine-bed.ts';
import { untilFound } from '../support/until.ts';

const pod = { namespace: 'team1', serviceAccount: 'weather' };

/** The identity of this process, kept as in a pod. */
export function keptIdentity(spire: Pick<Spire, 'socketPath' | 'trustDomain'>) {
  const metrics = createMetrics({ process: false });
  const source = createIdentitySource({
    api: createWorkloadApi(spire.socketPath),
    trustDomain: spire.trustDomain,
    pod,
    clock: systemClock,
    log: captureLog().log,
    metrics,
  });
  const ending = new AbortController();
  const end = source.run(ending.signal);
  const stop = (): Promise<void> => {
    ending.abort();
    return end;
  };
  return { identity: source.identity, metric: (series: string) => metric({ metrics }, series), stop };
}

/** spiffe-helper as it runs in its container, writing to `directory`. */
export function runningHelper(spire: Pick<Spire, 'socketPath' | 'trustDomain'>, directory: string) {
  const { socketPath, trustDomain } = spire;
  const health = createHealth();
  const ending = new AbortController();
  const settings = { socketPath, trustDomain, pod, directory, audiences: ['keycloak', 'other'] };
  const parts = { log: captureLog().log, metrics: createMetrics({ process: false }), health };
  const end = runSpiffeHelper(settings, parts, ending.signal);
  return {
    isReady: () => health.readyz().ok,
    reason: () => health.readyz().checks[0]?.reason,
    stop: async () => {
      ending.abort();
      await end;
      health.stop();
    },
  };
}

/** The SVID that is held, once it is one that is wanted. */
export function heldSvid(identity: Identity, isWanted: (svid: X509Svid) => boolean = () => true): Promise<X509Svid> {
  return untilFound(() => {
    const { state } = identity;
    assert.ok(state.kind === 'held' && isWanted(state.svid), JSON.stringify({ ...state, svid: undefined }));
    return state.svid;
  });
}

/** What the server of a SPIRE answers to a command, as JSON. */
async function askServer({ serverSocket }: Spire, ...command: readonly string[]): Promise<unknown> {
  const paths = await ensureBinaries(spireBinaries, reportToStderr);
  const parameters = [...command, '-socketPath', serverSocket, '-output', 'json'];
  return JSON.parse(await runCommand(pathOf(paths, 'spire-server'), parameters, { timeoutMs: 30_000 })) as unknown;
}

/** An entry for this process that is federated with another trust domain, whose roots are `pem`. */
export async function createFederatedEntry(
  spire: Spire,
  spiffeId: string,
  partner: { readonly domain: string; readonly pem: string },
): Promise<void> {
  const path = join(spire.dir, 'partner.pem');
  writeFileSync(path, partner.pem);
  const federated = `spiffe://${partner.domain}`;
  await askServer(spire, 'bundle', 'set', '-id', federated, '-path', path);
  const entry = [
    '-parentID',
    spire.parentId,
    '-spiffeID',
    spiffeId,
    '-selector',
    `unix:uid:${process.getuid?.() ?? 0}`,
  ];
  await askServer(spire, 'entry', 'create', ...entry, '-federatesWith', federated);
}

/** Takes the entry of an ID away. */
export async function deleteEntry(spire: Spire, spiffeId: string): Promise<void> {
  const { entries } = (await askServer(spire, 'entry', 'show', '-spiffeID', spiffeId)) as {
    readonly entries: readonly { readonly id: string }[];
  };
  for (const { id } of entries) await askServer(spire, 'entry', 'delete', '-entryID', id);
}
