// The lab's command line.
import { relative, resolve } from 'node:path';
import { type LabCommand, type LabTask, parseArguments } from './arguments.ts';
import { writeSvid } from './authority.ts';
import { becomeBorrowed } from './borrowed.ts';
import { chosenLab, noSuchLab } from './chosen-lab.ts';
import { down, endLab } from './down.ts';
import { describeKeycloak } from './keycloak/lab-access.ts';
import { labToken } from './keycloak/lab-users.ts';
import { LabError } from './lab-error.ts';
import { labTraces } from './lab-jaeger.ts';
import { loadImage } from './load-image.ts';
import { defaultLabName, labKubeconfigPath } from './locations.ts';
import { ensureNeeds } from './preparation.ts';
import { reportToStderr, secondsSince } from './progress.ts';
import { loadPythonImage } from './python-image.ts';
import { existingLabs } from './state.ts';
import { labStatus } from './status.ts';
import { canRunNode, type UpOptions, up } from './up.ts';
import { usage } from './usage.ts';

async function run(command: LabCommand): Promise<number> {
  switch (command.verb) {
    case 'up':
      return runUp(command);
    case 'ready':
      return runReady(command);
    case 'down':
      return runDown(meant(command));
    case 'status': {
      const { text, isUp } = labStatus(meant(command));
      process.stdout.write(text);
      return isUp ? 0 : 1;
    }
    case 'kubectl':
    case 'pulumi':
    case 'curl':
    case 'prepare-realm':
      return becomeBorrowed(command.verb, meant(command), command.parameters);
    case 'build':
      return runBuild(command.target);
    case 'help':
      process.stdout.write(usage);
      return 0;
    case 'mistake':
      process.stderr.write(`${command.message}\n\n${usage}`);
      return 2;
    default:
      process.stdout.write(`${await done(command)}\n`);
      return 0;
  }
}

/** Runs a task in a lab and returns the text to print. */
async function done(command: LabTask): Promise<string> {
  const lab = meant(command);
  // npm runs scripts in the project's folder, but file names are relative to the caller's folder.
  const file = (name: string): string => resolve(process.env['INIT_CWD'] ?? '.', name);
  if (command.verb === 'token') return labToken(lab, command.audience, reportToStderr, command);
  if (command.verb === 'keycloak') return describeKeycloak(lab, reportToStderr);
  if (command.verb === 'trace') return labTraces(lab, reportToStderr, command.id);
  if (command.verb === 'python-image') {
    const { folder, tag } = command;
    const isLoaded = await loadPythonImage(lab, { folder: file(folder), tag }, reportToStderr);
    return `${tag} ${isLoaded ? 'is loaded' : 'was loaded before, and has not changed'}`;
  }
  if (command.verb === 'load') {
    const isLoaded = await loadImage(lab, file(command.archive));
    return `${command.archive} ${isLoaded ? 'is loaded' : 'was loaded before'}`;
  }
  const id = await writeSvid(lab, command.agent, file(command.folder));
  return `${command.folder}: svid.pem, svid_key.pem and bundle.crt, for ${id}`;
}

async function runBuild(target: (LabCommand & { readonly verb: 'build' })['target']): Promise<number> {
  const cluster = canRunNode() ? 'node' : 'control-plane';
  await ensureNeeds([target === 'cluster' ? cluster : target], reportToStderr);
  return 0;
}

function meant({ verb, name }: { readonly verb: string; readonly name: string | undefined }): string {
  return chosenLab(name, existingLabs(), verb);
}

async function runUp(command: UpOptions): Promise<number> {
  const isStarted = await upUnlessInterrupted(command);
  const choice = command.name === defaultLabName ? '' : ` --name ${command.name}`;
  const started = `${labStatus(command.name).text}Look around: npm run lab -- kubectl${choice} get pods -A\n`;
  process.stdout.write(isStarted ? started : `The lab "${command.name}" is already up.\n`);
  return 0;
}

async function runReady({ name, withPulumi }: LabCommand & { readonly verb: 'ready' }): Promise<number> {
  if (!canRunNode()) throw new LabError('"ready" starts a node, which needs root on Linux.');
  // The import is lazy because it loads the image builder, which the other commands do not need.
  const { makeReady } = await import('./ready.ts');
  await upUnlessInterrupted({ name, isControlPlaneOnly: false, context: undefined });
  process.stdout.write(await makeReady(name, { withPulumi }, reportToStderr));
  return 0;
}

/** Resolves to whether the lab was started. An interrupted start leaves nothing behind. */
async function upUnlessInterrupted(options: UpOptions): Promise<boolean> {
  // Ctrl-C arrives twice, from the terminal and from npm, and the second must not cut the clean-up short.
  let cancelled: Promise<void> | undefined;
  const cancel = (): void => void (cancelled ??= cancelUp(options.name));
  const signals = ['SIGINT', 'SIGTERM'] as const;
  for (const signal of signals) process.on(signal, cancel);
  const { isStarted } = await up(options, reportToStderr);
  await cancelled;
  for (const signal of signals) process.off(signal, cancel);
  return isStarted;
}

async function cancelUp(name: string): Promise<void> {
  process.stderr.write('Interrupted: ending what was started …\n');
  await endLab(name, { keepsLogs: false });
  process.exit(130);
}

async function runDown(name: string): Promise<number> {
  const startMs = performance.now();
  const existed = await down(name, reportToStderr);
  const kubeconfig = relative(process.cwd(), labKubeconfigPath(name));
  const done = `The lab "${name}" is down after ${secondsSince(startMs)}; ${kubeconfig} is removed.`;
  process.stdout.write(`${existed ? done : noSuchLab(name, existingLabs(), 'down')}\n`);
  return 0;
}

try {
  process.exitCode = await run(parseArguments(process.argv.slice(2)));
} catch (error) {
  if (!(error instanceof LabError)) throw error;
  process.stderr.write(`${error.message}\n`);
  process.exitCode = 1;
}
