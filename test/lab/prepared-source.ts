// Prepares the folder in which a Go module is built. This is the committed folder, or a copy if the module needs a
// patched library or generated files.
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type GoModuleName, pulumiKubernetesVersion } from './binaries.ts';
import { LabError } from './lab-error.ts';
import { goModulesDir } from './locations.ts';
import { runCommand, runGo } from './run-command.ts';

interface Change {
  /** The Go library to patch or to generate files from. */
  readonly library: string;
  /** Changes the copy; `workDir` holds the module's committed files. */
  readonly change?: (copyDir: string, workDir: string) => void;
  /** Makes files in `workDir` from the library as it is. */
  readonly make?: (libraryDir: string, workDir: string) => void;
}

const changes: Partial<Record<GoModuleName, Change>> = {
  addons: { library: 'github.com/google/nftables', change: replaceQueue },
  spire: { library: 'github.com/spiffe/spire', change: leaveOutPlugins },
  'pulumi-kubernetes': { library: 'github.com/pulumi/pulumi-kubernetes/provider/v4', make: embedded },
};

/** The folder to build `module` in. A changed library is copied into `workDir`, which is made anew. */
export async function prepareSource(module: GoModuleName, workDir: string): Promise<string> {
  const committedDir = join(goModulesDir, module);
  const changed = changes[module];
  if (changed === undefined) return committedDir;
  rmSync(workDir, { recursive: true, force: true });
  mkdirSync(workDir, { recursive: true });
  cpSync(committedDir, workDir, { recursive: true });
  const library = await libraryDir(changed.library, workDir);
  changed.make?.(library, workDir);
  if (changed.change === undefined) return workDir;
  const copyDir = join(workDir, 'library');
  await runCommand('cp', ['-r', '--no-preserve=mode', library, copyDir]);
  changed.change(copyDir, workDir);
  await runCommand('go', ['mod', 'edit', '-replace', `${changed.library}=./library`], { cwd: workDir });
  return workDir;
}

async function libraryDir(library: string, workDir: string): Promise<string> {
  await runGo(['mod', 'download', library], { cwd: workDir });
  const told = await runCommand('go', ['list', '-m', '-f', '{{.Dir}}', library], { cwd: workDir });
  return told.trim();
}

// The library's way of queueing packets to user space needs a kernel option that many kernels lack. In the copy, that
// method is renamed and the lab's own implementation is added.
function replaceQueue(copyDir: string, workDir: string): void {
  const queueFile = join(copyDir, 'expr', 'queue.go');
  const original = readFileSync(queueFile, 'utf8');
  const renamed = original.replace('func (e *Queue) marshal(', 'func (e *Queue) marshalAsQueue(');
  if (renamed === original) throw new LabError('nftables changed: expr/queue.go has no (*Queue).marshal to replace');
  writeFileSync(queueFile, renamed);
  cpSync(join(workDir, '_patch', 'queue_target.go'), join(copyDir, 'expr', 'queue_target.go'));
}

// The provider embeds two files that its release process normally generates: the schema, which includes the version,
// and a mapping.
function embedded(libraryDir: string, workDir: string): void {
  const from = join(libraryDir, 'cmd', 'pulumi-resource-kubernetes');
  const read = (file: string) => JSON.parse(readFileSync(join(from, file), 'utf8')) as Record<string, unknown>;
  const write = (file: string, value: object) => writeFileSync(join(workDir, 'gen', file), JSON.stringify(value));
  mkdirSync(join(workDir, 'gen'), { recursive: true });
  write('schema-embed.json', { ...read('schema.json'), version: pulumiKubernetesVersion });
  write('terraform-mapping-embed.json', read('terraform-mapping.json'));
}

// The plugins for clouds and image signatures account for most of SPIRE's code. Its catalogs name each plugin in one
// import and one call, so removing those two lines drops the plugin and changes nothing else.
function leaveOutPlugins(copyDir: string, workDir: string): void {
  const leftOut = JSON.parse(readFileSync(join(workDir, 'left-out.json'), 'utf8')) as Record<string, string[]>;
  for (const [side, plugins] of Object.entries(leftOut)) {
    const catalogDir = join(copyDir, 'pkg', side, 'catalog');
    const files = readdirSync(catalogDir).map((file) => join(catalogDir, file));
    const removed = files.reduce((count, file) => count + removePlugins(file, plugins), 0);
    if (removed !== 2 * plugins.length) {
      throw new LabError(
        `SPIRE changed: the ${side}'s catalogs name ${removed / 2} of ${plugins.length} plugins to leave out`,
      );
    }
  }
}

function removePlugins(file: string, plugins: readonly string[]): number {
  const lines = readFileSync(file, 'utf8').split('\n');
  const names = plugins.join('|');
  const mention = new RegExp(`^\\s*("[\\w./-]+/plugin/\\w+/(${names})"|(${names})\\.BuiltIn\\(\\),)$`);
  const kept = lines.filter((line) => !mention.test(line));
  if (kept.length < lines.length) writeFileSync(file, kept.join('\n'));
  return lines.length - kept.length;
}
