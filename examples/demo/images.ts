/** Builds the images that the demo loads directly into the lab's node, as archives and without a registry. */

import { mkdirSync } from 'node:fs';
import path from 'node:path';
import { buildImage } from '../../scripts/image.ts';
import { loadImage } from '../../test/lab/load-image.ts';
import { projectDir } from '../../test/lab/locations.ts';
import { ensureBusybox } from '../../test/lab/node/debian-program.ts';
import type { Report } from '../../test/lab/progress.ts';
import { writeBusyboxImage } from './busybox-image.ts';

/** The names that `stacks/Pulumi.demo.yaml` and `stacks/Pulumi.local.yaml` use. */
export const localImages = { operator: 'lab.local/rossoctl:dev', sidecar: 'lab.local/rossoctl-sidecar:dev' } as const;

/** The image of the demo's agents that do nothing but serve their card. */
export const agentImage = 'lab.local/demo-agent:1';

const folder = path.join(projectDir, 'dist');

/** Builds and loads the operator under the name `operator`, and the sidecar. */
export async function loadPlatformImages(lab: string, operator: string, report: Report): Promise<void> {
  const wanted = [
    { image: 'operator', tag: operator, out: path.join(folder, 'rossoctl-image.tar') },
    { image: 'sidecar', tag: localImages.sidecar, out: path.join(folder, 'rossoctl-sidecar-image.tar') },
  ] as const;
  for (const each of wanted) await load(lab, (await buildImage(each)).file, report);
}

export async function loadAgentImage(lab: string, report: Report): Promise<void> {
  mkdirSync(folder, { recursive: true });
  await load(lab, writeAgentImage(await ensureBusybox(report), folder), report);
}

async function load(lab: string, archive: string, report: Report): Promise<void> {
  report(
    `${path.relative(projectDir, archive)} ${(await loadImage(lab, archive)) ? 'is loaded' : 'was loaded before'}`,
  );
}

/** The card that an agent of the demo serves. */
export function agentCard(name: string, namespace: string): Readonly<Record<string, unknown>> {
  return {
    name,
    description: `The ${name} agent of the demo`,
    version: '1.0.0',
    protocolVersion: '0.3.0',
    url: `http://${name}.${namespace}.svc:8080/`,
    capabilities: { streaming: false },
    defaultInputModes: ['text/plain'],
    defaultOutputModes: ['text/plain'],
    skills: [{ id: name, name, description: `What ${name} does`, tags: [name] }],
  };
}

/** Writes the archive of `agentImage` into a folder from a static busybox; returns its path. */
export function writeAgentImage(busybox: string, into: string): string {
  return writeBusyboxImage(busybox, into, {
    tag: agentImage,
    // Serves from a writable folder if the pod has one, so that the card can be signed while it runs. The shell
    // stays as PID 1, because httpd would ignore SIGTERM there.
    command:
      'root=/www; cp -r /www /tmp/ 2> /dev/null && root=/tmp/www; trap "exit 0" TERM; httpd -f -p "$PORT" -h "$root" & wait',
    files: { 'www/.well-known/agent-card.json': JSON.stringify(agentCard('unsigned', 'demo')) },
  });
}
