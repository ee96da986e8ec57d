/** Three stacks of the release on one API server: a platform, a team's settings, and a team's own program. */

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { parse, stringify } from 'yaml';
import { preparePulumi } from '../../lab/pulumi/pulumi.ts';
import { kubectl } from '../../policy-cluster/kubectl.ts';
import { startPulumiBed } from '../../pulumi-cluster/bed.ts';
import { unpackInputs } from '../facts.ts';

export const stacks = ['rossoctl/dev', 'rossoctl/dev-team1', 'team2/dev'] as const;

export async function startStacks(release: string) {
  const bed = await startPulumiBed('state');
  const { dir, kubeconfigPath } = bed.plane;
  const team2 = path.join(dir, 'released');
  const inputs = unpackInputs(release, team2);
  /** `pulumi ARGS` for one of `stacks`; its output. */
  const pulumi = async (stack: string, ...args: string[]): Promise<string> => {
    const project = stack === 'team2/dev' ? team2 : path.join(dir, 'project');
    const { code, out, err } = await (await preparePulumi({ project, dir })).run(...args, '-s', path.basename(stack));
    assert.ok(code === 0, `pulumi ${args.join(' ')} fails for ${stack}. This breaks stacks like it.\n${out}${err}`);
    return out;
  };
  const init = async (): Promise<void> => {
    for (const name of ['dev', 'dev-team1']) {
      await bed.stack(name, parse(inputs[`Pulumi.${name}.yaml`]?.replace(' rossoctl:', ' ') ?? '').config);
    }
    const runtime = { name: 'nodejs', options: { typescript: false } };
    const main = 'examples/component/team2/main.ts';
    writeFileSync(path.join(team2, 'Pulumi.yaml'), stringify({ name: 'team2', main, runtime }));
    const config = {
      'kubernetes:kubeconfig': kubeconfigPath,
      'team2:platform': 'rossoctl/dev',
      'kubernetes:clusterIdentifier': 'dev',
      'team2:await': 'false',
    };
    writeFileSync(path.join(team2, 'Pulumi.dev.yaml'), stringify({ config }));
    await pulumi('team2/dev', 'stack', 'init');
    await kubectl(bed.plane, ['create', 'namespace', 'spire']);
  };
  return { ...bed, pulumi, init };
}

/** Stack → its exported state, as JSON. The test's folder is written `@DIR@`; positions in source files are left out. */
export async function recordStates(release: string): Promise<string> {
  const bed = await startStacks(release);
  try {
    await bed.init();
    const states: Record<string, unknown> = {};
    for (const stack of stacks) {
      await bed.pulumi(stack, 'up', '--yes', '--skip-preview');
      states[stack] = JSON.parse(await bed.pulumi(stack, 'stack', 'export', '--show-secrets'));
      // No operator runs that would answer.
      await kubectl(bed.plane, ['delete', 'mutatingwebhookconfigurations,validatingwebhookconfigurations', '--all']);
    }
    const kept = (key: string, value: unknown) => (['sourcePosition', 'stackTrace'].includes(key) ? undefined : value);
    return JSON.stringify(states, kept).replaceAll(bed.plane.dir, '@DIR@');
  } finally {
    await bed.stop();
  }
}
