/** A control plane with the platform installed, and the operator started and stopped beside it as often as a scenario wants. */

import { readFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type CardProps, verificationFlags } from '../../constructs/platform/verification.ts';
import { kinds } from '../../runtime/api/kinds.ts';
import { webhookConfigurations } from '../../runtime/api/names.ts';
import type { Client } from '../../runtime/engine/client/client.ts';
import { type OwnControlPlane, startControlPlane } from '../lab/control-plane.ts';
import { findFreePort } from '../lab/ports.ts';
import { type Bed, createBed, portOf, reach } from '../support/engine-bed.ts';
import { tokenOf } from '../support/operator-platform.ts';
import { type Audit, openAudit } from './audit.ts';
import { ends } from './cleanup.ts';
import { installGatekeepers, installPlatform, operatorAccount } from './installation.ts';
import { type OperatorPlace, type OperatorProcess, startOperatorProcess } from './operator-process.ts';
import { usageOf } from './process-usage.ts';

export interface BenchBed {
  readonly plane: OwnControlPlane;
  /** The administrator's. */
  readonly client: Client;
  readonly users: Bed;
  readonly audit: Audit;
  readonly webhookPort: number;
  /** PEM of the administrator, for load through the API server. */
  readonly admin: { readonly ca: string; readonly cert: string; readonly key: string };
  /** Stops the operator that runs, if any, and starts another. */
  restartOperator(flags?: OperatorPlace['flags'], limitMib?: number): Promise<OperatorProcess>;
  /** One more, on ports of its own. The API server does not call its webhooks. */
  startReplica(how: Pick<OperatorPlace, 'flags' | 'limitMib'>): Promise<OperatorProcess>;
  /** The one that runs; started and ready when there was none. */
  operator(): Promise<OperatorProcess>;
  /** The policy and the webhooks: what is created before is not asked about. */
  closeGates(): Promise<void>;
  /** The authority of the serving certificate, once the operator has published it. */
  webhookAuthority(): Promise<string>;
  stop(): Promise<void>;
}

export interface BenchBedOptions {
  readonly name: string;
  readonly bundle: string;
  readonly withControllerManager: boolean;
  /** How cards are dealt with. Default: as an install that says nothing of them. */
  readonly cards?: CardProps;
}

export async function startBenchBed(options: BenchBedOptions): Promise<BenchBed> {
  const { name, bundle, withControllerManager, cards = {} } = options;
  const plane = await startControlPlane({ name: `bench-${name}`, audit: true, withControllerManager });
  const stop = ends(() => plane.stop());
  const users = createBed(reach({ port: portOf(plane), certificatesDir: plane.certificatesDir }), {
    userAgent: 'bench',
  });
  const { client } = users;
  const ports = await freePorts();
  const file = (name: string): string => path.join(plane.certificatesDir, name);
  const read = (name: string): string => readFileSync(file(name), 'utf8');
  await installPlatform(client, ports.webhook, cards);
  const token = await tokenOf(users.transport);
  const { dir, server, certificatesDir } = plane;
  const place = { dir, bundle, server, certificatesDir, token, ports, flags: verificationFlags(cards) };
  let current: OperatorProcess | undefined;
  const restartOperator: BenchBed['restartOperator'] = async (flags, limitMib) => {
    await current?.stop();
    current = startOperatorProcess({ ...place, limitMib, flags: { ...place.flags, ...flags } });
    return current;
  };
  return {
    plane,
    client,
    users,
    audit: openAudit(plane.auditLogPath ?? '', operatorAccount),
    webhookPort: ports.webhook,
    admin: { ca: read('ca.crt'), cert: read('admin.crt'), key: read('admin.key') },
    restartOperator,
    startReplica: async ({ flags, limitMib }) =>
      startOperatorProcess({ ...place, limitMib, ports: await freePorts(), flags: { ...place.flags, ...flags } }),
    operator: async () => {
      if (current !== undefined) return current;
      const started = await restartOperator();
      await started.untilReady();
      return started;
    },
    closeGates: () => installGatekeepers(client, ports.webhook),
    webhookAuthority: () => webhookAuthority(client),
    stop: async () => {
      await current?.stop();
      await users.close();
      await stop();
    },
  };
}

async function freePorts(): Promise<OperatorPlace['ports']> {
  return { webhook: await findFreePort(), health: await findFreePort(), metrics: await findFreePort() };
}

async function webhookAuthority(client: Client): Promise<string> {
  for (;;) {
    const { webhooks = [] } = await client.get(kinds.mutatingWebhookConfiguration, {
      name: webhookConfigurations.injector,
    });
    const bundle = webhooks[0]?.clientConfig.caBundle ?? '';
    if (bundle !== '') return Buffer.from(bundle, 'base64').toString('utf8');
    await sleep(20);
  }
}

/** Seconds of CPU so far. */
export function planeCpuSeconds({ plane }: BenchBed): number {
  return plane.processes().reduce((total, { pid }) => total + usageOf(pid).cpuMs, 0) / 1000;
}

/** Seconds of CPU so far of the control plane, the operator and this process, which sends the load. */
export async function allCpuSeconds(bed: BenchBed): Promise<number> {
  const { user, system } = process.cpuUsage();
  return planeCpuSeconds(bed) + (await bed.operator()).usage().cpuMs / 1000 + (user + system) / 1e6;
}

const restingShare = 0.25;
const longestMs = 60_000;

/** Resolves when they used little for a second: what they still do after a scenario is no part of the next. Waits a minute at most. */
export async function untilPlaneRests(bed: BenchBed): Promise<void> {
  const end = performance.now() + longestMs;
  for (let before = planeCpuSeconds(bed); performance.now() < end; ) {
    await sleep(1_000);
    const now = planeCpuSeconds(bed);
    if (now - before < restingShare) return;
    before = now;
  }
}
