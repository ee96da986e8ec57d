// Gives the agents of a lab their identities at its SPIRE, as SPIRE's controller manager does in a cluster; runs until it is ended.
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { apiServerClient } from '../api-server-client.ts';

/** The configuration that `lab-spire.ts` passes in a JSON file. */
export interface Registration {
  readonly server: string;
  readonly certificatesDir: string;
  /** The program `spire-server`, and the socket of the one that runs. */
  readonly spireServer: string;
  readonly socket: string;
  readonly parentId: string;
  readonly trustDomain: string;
}

interface PodList {
  readonly items?: readonly {
    readonly metadata: { readonly namespace: string; readonly name: string };
    readonly spec: { readonly serviceAccountName?: string; readonly securityContext?: { readonly fsGroup?: number } };
  }[];
}

const enrolled = `/api/v1/pods?labelSelector=${encodeURIComponent('rossoctl.io/type')}`;

async function main(file: string): Promise<never> {
  const settings = JSON.parse(readFileSync(file, 'utf8')) as Registration;
  const client = apiServerClient(settings.server, settings.certificatesDir);
  /** SPIFFE IDs by Unix group, which is the only way in which the lab's SPIRE agent can tell pods apart. */
  const known = new Map<number, string>();
  for (;;) {
    const { items = [] } = ((await client.read(enrolled)) ?? {}) as PodList;
    for (const { metadata, spec } of items) {
      const group = spec.securityContext?.fsGroup;
      const id = `spiffe://${settings.trustDomain}/ns/${metadata.namespace}/sa/${spec.serviceAccountName ?? 'default'}`;
      if (group === undefined || known.get(group) === id) continue;
      const others = known.get(group);
      if (others === undefined) await createEntry(settings, id, group);
      else
        console.log(`${metadata.namespace}/${metadata.name} gets no identity: its group ${group} is that of ${others}`);
      known.set(group, others ?? id);
    }
    await sleep(1000);
  }
}

async function createEntry(settings: Registration, id: string, group: number): Promise<void> {
  const entry = ['-parentID', settings.parentId, '-spiffeID', id, '-selector', `unix:supplementary_gid:${group}`];
  try {
    await promisify(execFile)(settings.spireServer, ['entry', 'create', '-socketPath', settings.socket, ...entry]);
    console.log(`${id} for the group ${group}`);
  } catch (error) {
    // The entry already exists from an earlier start.
    console.log(String(error));
  }
}

await main(join(process.argv[2] ?? '.', 'registration.json'));
