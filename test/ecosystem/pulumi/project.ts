/** A project outside the checkout, set up like Pulumi's template kubernetes-typescript: CommonJS, run by the SDK's ts-node. */

import assert from 'node:assert/strict';
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { preparePulumi } from '../../lab/pulumi/pulumi.ts';
import { runCommand } from '../../lab/run-command.ts';
import { packed } from '../../support/packed.ts';

const checkout = JSON.parse(readFileSync(path.resolve(import.meta.dirname, '../../../package.json'), 'utf8'));

/** `dir` exists, and also gets the state. */
export async function startTemplateProject(dir: string, env: Readonly<Record<string, string>>) {
  const project = path.join(dir, 'project');
  mkdirSync(project);
  const write = (name: string, content: object) => writeFileSync(path.join(project, name), JSON.stringify(content));
  const peers = ['@pulumi/pulumi', 'cdk8s', 'constructs'].map((name) => [name, checkout.devDependencies[name]]);
  write('package.json', {
    name: 'shop',
    main: 'index.ts',
    dependencies: { ...Object.fromEntries(peers), rossoctl: `file:${packed().tarball}` },
    devDependencies: { '@types/node': '18.19.130', typescript: '5.9.3' },
  });
  const compilerOptions = { strict: true, target: 'es2020', module: 'nodenext', moduleResolution: 'nodenext' };
  write('tsconfig.json', { compilerOptions, files: ['index.ts'] });
  write('Pulumi.yaml', { name: 'shop', runtime: 'nodejs' });
  copyFileSync(path.join(import.meta.dirname, 'program.ts'), path.join(project, 'index.ts'));
  await runCommand('npm', ['install', '--ignore-scripts', '--no-audit', '--no-fund', '--prefer-offline'], {
    cwd: project,
  });

  const asUsers = { ...env, PULUMI_SKIP_CHECKPOINTS: 'false' };
  const checking = await preparePulumi({ project, dir, env: asUsers });
  const quick = await preparePulumi({ project, dir, env: { ...asUsers, PULUMI_NODEJS_TRANSPILE_ONLY: 'true' } });
  return {
    folder: project,
    /** A stack whose secrets are encrypted with a passphrase. Only its first preview checks the program's types, to save time. */
    stack: async (name: string) => {
      const attempt = async (...parameters: readonly string[]) => {
        const cli = parameters.includes('--json') && parameters[0] === 'preview' && !isChecked ? checking : quick;
        isChecked ||= cli === checking;
        const { code, out, err } = await cli.run(...parameters, '--stack', name);
        printed.push(out, err);
        return { code, out, all: `${out}\n${err}` };
      };
      const run = async (...parameters: readonly string[]) => {
        const { code, out, all } = await attempt(...parameters);
        assert.equal(code, 0, all);
        return out;
      };
      let isChecked = false;
      const printed: string[] = [];
      await run('stack', 'init');
      return {
        attempt,
        run,
        /** Everything that the CLI has printed for this stack. */
        printed,
        set: (key: string, value: unknown) => run('config', 'set', '--plaintext', key, JSON.stringify(value)),
      };
    },
  };
}

export type TemplateProject = Awaited<ReturnType<typeof startTemplateProject>>;
