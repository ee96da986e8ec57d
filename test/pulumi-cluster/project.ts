/** The project's own Pulumi program, run by the real CLI, with configuration and state in a folder of the test. */

import assert from 'node:assert/strict';
import { copyFileSync, existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { Yaml } from 'cdk8s';
import { type Pulumi, preparePulumi, providerVersion } from '../lab/pulumi/pulumi.ts';
import { secretsProviderFlag } from '../lab/pulumi/vault.ts';

const root = path.resolve(import.meta.dirname, '../..');

/** What a run did, by the CLI's own words: `{ created: 40 }`. */
export type Summary = Readonly<Record<string, number>>;

/** One step of a preview. */
export interface Step {
  readonly op: string;
  readonly urn: string;
  readonly newState?: { readonly inputs?: Readonly<Record<string, unknown>> };
  readonly detailedDiff?: Readonly<Record<string, { readonly kind: string }>> | null;
}

/** The sections of a stack's configuration, without their prefix; `cluster` on top of what the test's cluster needs. */
export type Configuration = Readonly<Record<string, Readonly<Record<string, unknown>>>>;

export interface RunOptions {
  /** With a checkpoint after every step, as users run it. Otherwise the state is written once, at the end. */
  readonly asByDefault?: boolean;
}

export interface Stack {
  /** Replaces its configuration. */
  configure(sections: Configuration): void;
  /** `up`, `refresh` or `destroy`. Throws with everything the CLI said when it fails. */
  run(verb: 'up' | 'refresh' | 'destroy', options?: RunOptions): Promise<Summary>;
  /** `up` with every checkpoint, killed when `signal` says so. */
  upUntil(signal: AbortSignal): Promise<void>;
  /** Gives up what a killed run has not ended. */
  cancel(): Promise<void>;
  /** What `up` would change. */
  preview(options?: RunOptions): Promise<readonly Step[]>;
}

export interface ProjectOptions {
  /** A folder of the test's own, which exists. */
  readonly dir: string;
  readonly kubeconfig: string;
  /** Whether there are nodes, so that something can be waited for. */
  readonly hasNodes: boolean;
}

/** Makes stacks of the project for one cluster. */
export async function startProject({ dir, kubeconfig, hasNodes }: ProjectOptions) {
  const project = projectIn(dir);
  const pulumi = await preparePulumi({ project, dir });
  const byDefault = await preparePulumi({ project, dir, env: { PULUMI_SKIP_CHECKPOINTS: 'false' } });
  const cli = ({ asByDefault = false }: RunOptions = {}) => (asByDefault ? byDefault : pulumi);
  const run = (...parameters: readonly string[]) => outputOf(pulumi, ...parameters);
  return {
    /** Drops a stack and leaves what it made, and its settings. */
    forget: async (name: string): Promise<void> => {
      await run('stack', 'rm', '--stack', name, '--force', '--preserve-config', '--yes');
      assert.ok(existsSync(path.join(project, `Pulumi.${name}.yaml`)));
    },
    stack: async (name: string, configuration: Configuration): Promise<Stack> => {
      const configure = (sections: Configuration): void => {
        const cluster = { kubeconfig, providerVersion, await: hasNodes, ...sections['cluster'] };
        const config = Object.entries({ ...sections, cluster }).map(([key, value]) => [`rossoctl:${key}`, value]);
        writeFileSync(
          path.join(project, `Pulumi.${name}.yaml`),
          Yaml.stringify({ config: Object.fromEntries(config) }),
        );
      };
      await run('stack', 'init', name, secretsProviderFlag);
      configure(configuration);
      return {
        configure,
        run: async (verb, options) => {
          const flags = verb === 'refresh' ? [] : ['--skip-preview'];
          return summaryOf(await outputOf(cli(options), verb, '--stack', name, '--yes', ...flags));
        },
        upUntil: async (signal) => {
          await byDefault.runUntil(signal, 'up', '--stack', name, '--yes', '--skip-preview');
        },
        cancel: async () => {
          await run('cancel', '--stack', name, '--yes');
        },
        preview: async (options) => changesOf(await outputOf(cli(options), 'preview', '--stack', name, '--json')),
      };
    },
  };
}

/** Runs the CLI. Throws with all its output when it fails. */
async function outputOf(cli: Pulumi, ...parameters: readonly string[]): Promise<string> {
  const { code, out, err } = await cli.run(...parameters);
  if (code !== 0) throw new Error(`pulumi ${parameters.join(' ')} ended with ${code}:\n${out}\n${err}`);
  return out;
}

/** The steps in the output of `preview --json` that change something. */
export function changesOf(out: string): readonly Step[] {
  const { steps } = JSON.parse(out.slice(out.indexOf('{'))) as { readonly steps: readonly Step[] };
  return steps.filter(({ op }) => op !== 'same' && op !== 'read');
}

/** Makes `dir` a project of the program in `source`, with a stack `dev`. Returns a runner of the CLI for that stack. */
export async function startProgram(source: string, dir: string, env: Readonly<Record<string, string>>) {
  mkdirSync(dir);
  symlinkSync(path.join(source, 'main.ts'), path.join(dir, 'main.ts'));
  copyFileSync(path.join(source, 'Pulumi.yaml'), path.join(dir, 'Pulumi.yaml'));
  // Pulumi asks the project whether its program is an ES module.
  writeFileSync(path.join(dir, 'package.json'), '{"type":"module"}\n');
  const pulumi = await preparePulumi({ project: dir, dir, env });
  await outputOf(pulumi, 'stack', 'init', 'dev', secretsProviderFlag);
  return (...parameters: readonly string[]) => outputOf(pulumi, ...parameters, '--stack', 'dev');
}

/** The project itself, but for its configuration: what a run writes beside it stays in the test's folder. */
function projectIn(dir: string): string {
  const project = path.join(dir, 'project');
  mkdirSync(project);
  symlinkSync(path.join(root, 'stacks'), path.join(project, 'stacks'));
  const ours = readFileSync(path.join(root, 'Pulumi.yaml'), 'utf8');
  writeFileSync(path.join(project, 'Pulumi.yaml'), ours.replace('stackConfigDir: stacks', 'stackConfigDir: .'));
  return project;
}

function summaryOf(out: string): Summary {
  const lines = out.slice(out.lastIndexOf('Resources:')).split('\n');
  return Object.fromEntries(
    lines.flatMap((line) => {
      const [, count, word] = /^\s+[-+~]?\s*(\d+) (\w+)/.exec(line) ?? [];
      return count === undefined || word === undefined ? [] : [[word, Number(count)]];
    }),
  );
}
