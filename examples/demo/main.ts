/** `npm run demo`: a narrated tour of the platform on a real cluster. */

import { mkdirSync } from 'node:fs';
import path from 'node:path';
import { parseCommandLine } from '../../scripts/command-line.ts';
import { buildImage } from '../../scripts/image.ts';
import { labAuthority } from '../../test/lab/authority.ts';
import { spireBinaries } from '../../test/lab/binaries.ts';
import { areBuilt } from '../../test/lab/build.ts';
import { labKubeconfigPath } from '../../test/lab/locations.ts';
import { ensureBusybox } from '../../test/lab/node/debian-program.ts';
import { ensureNeeds, secondsFor } from '../../test/lab/preparation.ts';
import { endSpireOfLab } from '../../test/lab/spire/lab-spire.ts';
import { canRunNode } from '../../test/lab/up.ts';
import { providerUrl } from '../../test/support/identity-provider.ts';
import type { Authority } from '../../test/support/svid.ts';
import { type Beside, startBeside } from './beside.ts';
import { publishBundle } from './cards.ts';
import { type Cluster, connect, DemoFailure, labCommand, runScript, withProgress } from './cluster.ts';
import { writeAgentImage } from './images.ts';
import { narration } from './narration.ts';
import { applyPlatform, type PlatformOptions, restartOperator } from './platform.ts';
import { showStory, storySteps } from './story.ts';
import { namespace as team3 } from './team3.ts';

const root = path.resolve(import.meta.dirname, '../..');

const usage = `usage: npm run demo -- [--keep] [--lab NAME [--only-platform | --only-images] | --context NAME [--image REF]]

Brings up a lab (or uses a cluster of yours), installs the platform, deploys agents, calls them and narrates what happens.
When it ends, the cluster is still up and ready for your own agents. It prints the next steps and how to remove the cluster.
Exit code 1: something was not as expected.

A real Keycloak runs beside the lab, and a real SPIRE if it is built. With --context neither runs, and the calls are skipped.

  --keep           leave SPIRE running, like Keycloak; the first time this builds it, which takes minutes
  --lab NAME       name of the lab (default demo)
  --only-platform  bring up the lab with the platform, Keycloak and SPIRE, leave them running, and stop there
  --only-images    bring up the lab, load the images of operator, sidecar and agent, and stop there
  --context NAME   a context of your kubeconfig instead of a lab; its nodes must have the images (dist/*.tar)
  --image REF      image of the operator (default lab.local/rossoctl:dev, built and loaded into the lab)
`;

const values = parseCommandLine(usage, {
  keep: { type: 'boolean', default: false },
  lab: { type: 'string', default: 'demo' },
  'only-platform': { type: 'boolean', default: false },
  'only-images': { type: 'boolean', default: false },
  context: { type: 'string' },
  image: { type: 'string', default: 'lab.local/rossoctl:dev' },
});

/** What `stacks/Pulumi.demo.yaml` injects. */
const sidecarImage = 'lab.local/rossoctl-sidecar:dev';

/** SPIRE is used if it is already built, or if a flag asks for it. */
const withSpire = values.context === undefined && (values.keep || (await areBuilt(spireBinaries)));
const tell = narration(process.stdout, stepsInAll());

function stepsInAll(): number {
  const { context, 'only-images': onlyImages, 'only-platform': onlyPlatform } = values;
  if (onlyImages) return 3;
  // Steps before the story: cluster, images, Keycloak and SPIRE, realm, platform. After it: final settings and next steps.
  if (onlyPlatform) return 6;
  return context === undefined ? 7 + storySteps({ withCalls: true, withIdentity: withSpire }) : 4 + storySteps({});
}

async function script(file: string, ...args: readonly string[]): Promise<string> {
  const { code, out } = await runScript(file, args, { show: true });
  if (code !== 0) throw new DemoFailure(`node ${file} ${args.join(' ')} failed with exit code ${code}`);
  return out;
}

async function bringUp(lab: string, context: string | undefined): Promise<void> {
  if (context === undefined) {
    if (!canRunNode()) throw new DemoFailure('a node needs root on Linux; with a cluster of yours: --context NAME');
    const needs = ['node', 'keycloak', ...(withSpire ? ['spire' as const] : [])] as const;
    tell.step('A real one-node cluster', await secondsFor(needs));
    await ensureNeeds(needs, (line) => tell.say(line.trim()));
  } else tell.step(`The cluster of context ${context}`);
  await script('test/lab/main.ts', 'up', '--name', lab, ...(context === undefined ? [] : ['--context', context]));
}

async function loadImages(lab: string): Promise<void> {
  tell.step('Images from this checkout: the operator and the sidecar', 25);
  const folder = path.join(root, 'dist');
  mkdirSync(folder, { recursive: true });
  const made = await buildImage({ tag: values.image, out: path.join(folder, 'rossoctl-image.tar') });
  const out = path.join(folder, 'rossoctl-sidecar-image.tar');
  const sidecar = await buildImage({ image: 'sidecar', tag: sidecarImage, out });
  const busybox = await ensureBusybox((line) => tell.say(line));
  for (const file of [made.file, sidecar.file, writeAgentImage(busybox, folder)])
    tell.show(await script('test/lab/main.ts', 'load', file, '--name', lab));
}

/** Starts Keycloak and SPIRE while the images are loaded. */
async function prepare(cluster: Cluster, lab: string): Promise<Beside> {
  // The story creates this namespace anew, and the pods of an earlier demo take half a minute to terminate.
  await cluster.kubectl(['delete', 'namespace', team3, '--ignore-not-found', '--wait=false']);
  const starting = startBeside({ lab, withSpire, report: (line) => tell.say(line.trim()) });
  const [beside] = await withProgress('images and what runs beside the lab', Promise.all([starting, loadImages(lab)]));
  tell.step(`Beside the cluster: Keycloak${withSpire ? ' and SPIRE' : ''}`);
  tell.show(`${providerUrl}  for pods${beside.spiffe ? `\n${beside.spiffe.socketPath}` : ''}`);
  if (!withSpire) {
    tell.say('SPIRE is not built here yet, so pods get no identity and the two steps that show it are skipped.');
    tell.say('With them:  npm run demo -- --keep  (builds it once, in minutes)');
  }
  tell.step('One command prepares Keycloak, once for all agents  [rossoctl prepare-realm]');
  beside.realm.show(tell);
  return beside;
}

async function install(cluster: Cluster, authority: Authority, options: Omit<PlatformOptions, 'image'>): Promise<void> {
  tell.step('The platform, from the synthesized manifests and nothing else');
  await publishBundle(cluster, authority);
  await restartOperator(cluster);
  tell.show(await applyPlatform(cluster, { image: values.image, ...options }));
  tell.show(await cluster.kubectl(['get', 'pods', '-n', 'rossoctl-system']));
}

/** Turns off enforcement, so that a user's own agent works without a signed card. */
async function leaveUsable(cluster: Cluster, beside: Beside | undefined): Promise<void> {
  tell.step('The platform is ready for your agents: card signatures are verified and reported, but not enforced');
  const isOver = beside !== undefined && !values.keep;
  if (isOver) await endSpireOfLab(beside.lab);
  const spiffe = isOver ? 'none' : beside?.spiffe;
  await applyPlatform(cluster, { image: values.image, spiffe, hasKeycloak: beside !== undefined, areEnforced: false });
}

function checkFlags(): void {
  const { context, keep, 'only-images': onlyImages, 'only-platform': onlyPlatform } = values;
  if (context === undefined) return;
  if (onlyImages || onlyPlatform) {
    throw new DemoFailure('--only-images and --only-platform are for a lab; in a cluster of yours: docs/install.md');
  }
  if (keep)
    throw new DemoFailure('--keep is for a lab: with --context nothing runs beside the cluster that could be kept');
}

async function runDemo(cluster: Cluster): Promise<void> {
  const { lab, context, 'only-images': onlyImages, 'only-platform': onlyPlatform } = values;
  tell.show(await cluster.kubectl(['version']));
  if (onlyImages) {
    await loadImages(lab);
    tell.step(`The images are in the lab ${lab}, and nothing is installed`);
    return;
  }
  const authority = await labAuthority(lab);
  const beside = context === undefined ? await prepare(cluster, lab) : undefined;
  const spiffe = beside === undefined ? undefined : (beside.spiffe ?? 'none');
  await install(cluster, authority, { spiffe, hasKeycloak: beside !== undefined, areEnforced: !onlyPlatform });
  if (!onlyPlatform) {
    const calls = beside && { cluster, tell, beside, nodeImage: sidecarImage };
    await showStory({ cluster, tell, authority, agentImage: 'lab.local/demo-agent:1', calls });
    await leaveUsable(cluster, beside);
  }
  showNextSteps(lab, beside);
}

function showNextSteps(lab: string, beside: Beside | undefined): void {
  const hasSpire = beside?.spiffe !== undefined && (values.keep || values['only-platform']);
  const servers = hasSpire ? 'Keycloak and SPIRE' : 'Keycloak';
  tell.step(`Done. The cluster is still up${beside === undefined ? '' : `, with ${servers} beside it`}`);
  if (beside !== undefined) {
    tell.say('an agent of your own, from its program to its first answer:  docs/first-agent.md');
    tell.say(`the traces of its calls (run it once before them, to start Jaeger):  ${labCommand(lab, 'trace')}`);
    tell.say(`a token for an agent:  ${labCommand(lab, 'token')} CLIENT-ID`);
  }
  tell.say(`look around:  ${labCommand(lab, 'kubectl')} get agentruntimes,agentcards,networkpolicies,pods -A`);
  const rossoctl = `KUBECONFIG=${path.relative(process.cwd(), labKubeconfigPath(lab))} npx rossoctl`;
  tell.say(`on one screen:  ${rossoctl} status`);
  tell.say(`in a browser:  ${rossoctl} dashboard`);
  tell.say(`why a call was refused, by the request_id of its answer:  ${rossoctl} why ID`);
  tell.say(`what would be injected, and why:  npx rossoctl inject -f FILE --explain`);
  tell.say(`remove all of it:  ${labCommand(lab, 'down')}`);
}

try {
  checkFlags();
  await bringUp(values.lab, values.context);
  const cluster = await connect(values.lab);
  try {
    await runDemo(cluster);
  } finally {
    await cluster.client.close();
  }
} catch (error) {
  process.stderr.write(`\ndemo: ${error instanceof Error ? error.message : String(error)}\n`);
  process.exitCode = 1;
}
