// Makes an empty lab ready for the README's three commands, and says which variables a shell needs for them.
import { mkdirSync, rmSync, symlinkSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { pulumiBinaries } from './binaries.ts';
import { ensureBinaries, pathOf } from './build.ts';
import { provideKeycloakImage } from './keycloak/image.ts';
import { labDir, labKubeconfigPath } from './locations.ts';
import { ensureNeeds } from './preparation.ts';
import type { Report } from './progress.ts';
import { pulumiIn } from './pulumi/pulumi.ts';
import { ensureLabRegistry } from './registry.ts';
import { provideStorage } from './storage.ts';

type Variables = Readonly<Record<string, string>>;

/** The lab must be up with a node. Resolves to lines for a shell's `eval`. It can be repeated. */
export async function makeReady(
  lab: string,
  { withPulumi }: { readonly withPulumi: boolean },
  report: Report,
): Promise<string> {
  const pulumi = withPulumi ? await providePulumi(lab, report) : undefined;
  const { address, env } = await ensureLabRegistry(lab, report);
  await provideKeycloakImage(lab, report);
  await provideStorage(lab);
  const kubectl = pathOf(await ensureBinaries(['kubectl'], report), 'kubectl');
  const folders = [linkPrograms(lab, { kubectl, node: process.execPath }), ...(pulumi?.folders ?? [])];
  const all = { KUBECONFIG: labKubeconfigPath(lab), LAB_REGISTRY: `${address}/team`, ...env, ...pulumi?.variables };
  report(
    `The lab "${lab}" is ready. With these variables set, begin with: npx rossoctl init --registry "$LAB_REGISTRY"`,
  );
  return shellLines(all, folders);
}

/** Exports the variables, and puts the folders before the PATH. */
export function shellLines(variables: Variables, folders: readonly string[]): string {
  const quoted = (text: string): string => `'${text.replaceAll("'", "'\\''")}'`;
  const lines = Object.entries(variables).map(([name, value]) => `export ${name}=${quoted(value)}\n`);
  return `${lines.join('')}export PATH=${quoted(folders.join(delimiter))}:"$PATH"\n`;
}

/**
 * Creates a folder with links to only these programs. Their own folders contain other programs that should stay off the
 * user's PATH.
 */
function linkPrograms(lab: string, programs: Variables): string {
  const folder = join(labDir(lab), 'bin');
  mkdirSync(folder, { recursive: true });
  for (const [name, program] of Object.entries(programs)) {
    rmSync(join(folder, name), { force: true });
    symlinkSync(program, join(folder, name));
  }
  return folder;
}

/** The folders for the PATH and the variables with which the lab's Pulumi deploys a project that `rossoctl init` made. */
export async function providePulumi(
  lab: string,
  report: Report,
): Promise<{ folders: readonly string[]; variables: Variables }> {
  await ensureNeeds(['pulumi'], report);
  const { program, environment } = await pulumiIn(labDir(lab));
  // The first folder of its PATH holds the language host.
  const [languageHost = ''] = environment.PATH.split(delimiter);
  const variables = Object.fromEntries(Object.entries(environment).filter(([name]) => name.startsWith('PULUMI_')));
  // A provider on the PATH stands in for the release that the project's SDK would download.
  const provider = pathOf(await ensureBinaries(pulumiBinaries, report), 'pulumi-resource-kubernetes');
  return { folders: [dirname(program), dirname(provider), languageHost], variables };
}
