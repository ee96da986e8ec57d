/** `npm run demo`: a narrated tour of the platform on a real cluster. */

import path from 'node:path';
import { parseCommandLine } from '../../scripts/command-line.ts';
import { labAuthority } from '../../test/lab/authority.ts';
import { spireBinaries } from '../../test/lab/binaries.ts';
import { areBuilt } from '../../test/lab/build.ts';
import { projectDir } from '../../test/lab/locations.ts';
import { ensureNeeds, secondsFor } from '../../test/lab/preparation.ts';
import { endSpireOfLab } from '../../test/lab/spire/lab-spire.ts';
import { canRunNode } from '../../test/lab/up.ts';
import { type Cluster, connect, DemoFailure, outputOf, stateOf } from './cluster.ts';
import { agentImage, loadAgentImage, loadPlatformImages, localImages } from './images.ts';
import type { Narration } from './narration.ts';
import { showNextSteps } from './next-steps.ts';
import { applyPlatform } from './platform.ts';
import { type Installed, setUpLab, setUpOwnCluster } from './set-up.ts';
import { perform } from './stage.ts';
import { showStory, storySteps } from './story.ts';

const usage = `usage: npm run demo -- [--verbose] [--keep] [--image REF] [--lab NAME [--only-platform | --only-images] | --context NAME]

Brings up a lab (or uses a cluster of yours), installs the platform, deploys agents, calls them and says what each step proves.
When it ends, the cluster is still up and ready for your own agents. It prints the next steps and how to remove the cluster.
Exit code 1: something was not as expected.

A real Keycloak runs beside the lab, and a real SPIRE if it is built. With --context neither runs, and the calls are skipped.

  --verbose        print every step with its commands and their output; they are always written to dist/logs/NAME.log too
  --keep           leave SPIRE running, like Keycloak; the first time this builds it, which takes minutes
  --lab NAME       name of the lab (default demo)
  --only-platform  bring up the lab with the platform, Keycloak and SPIRE, leave them running, and stop there
  --only-images    bring up the lab, load the images of operator, sidecar and agent, and stop there
  --context NAME   a context of your kubeconfig instead of a lab; its nodes must have the images that --only-images writes
                   (dist/*.tar)
  --image REF      name of the operator's image on the nodes. In a lab, the images are then loaded into the node instead of
                   being pushed to the lab's registry. With --only-images and --context the default is ${localImages.operator}
`;

const values = parseCommandLine(usage, {
  verbose: { type: 'boolean', short: 'v', default: false },
  keep: { type: 'boolean', default: false },
  lab: { type: 'string', default: 'demo' },
  'only-platform': { type: 'boolean', default: false },
  'only-images': { type: 'boolean', default: false },
  context: { type: 'string' },
  image: { type: 'string' },
});
const { lab, context, keep, image, 'only-images': onlyImages, 'only-platform': onlyPlatform } = values;

/** SPIRE is used if it is already built, or if a flag asks for it. If Go is missing, the first step says so. */
const withSpire = context === undefined && (keep || (await areBuilt(spireBinaries).catch(() => false)));

function stepsInAll(): number {
  if (onlyImages) return 3;
  // The steps before the story are the cluster, the images, the platform, Keycloak with SPIRE, and the realm. Two more
  // follow it: the final settings and the next steps.
  if (onlyPlatform) return 6;
  return context === undefined ? 7 + storySteps({ withCalls: true, withIdentity: withSpire }) : 4 + storySteps({});
}

function checkFlags(): void {
  if (context === undefined) return;
  if (onlyImages || onlyPlatform) {
    throw new DemoFailure('--only-images and --only-platform are for a lab; in a cluster of yours: docs/install.md');
  }
  if (keep)
    throw new DemoFailure('--keep is for a lab: with --context nothing runs beside the cluster that could be kept');
}

async function bringUp(tell: Narration): Promise<void> {
  if (context === undefined) {
    if (!canRunNode()) throw new DemoFailure('a node needs root on Linux; with a cluster of yours: --context NAME');
    const needs = ['node', 'keycloak', ...(withSpire ? ['spire' as const] : [])] as const;
    const seconds = await secondsFor(needs);
    tell.step('A real one-node cluster', seconds);
    if (seconds > 0) tell.note('This machine lacks parts of the lab. They are built once, and kept for later runs:');
    await ensureNeeds(needs, tell.note);
  } else tell.step(`The cluster of context ${context}`);
  const up = ['up', '--name', lab, ...(context === undefined ? [] : ['--context', context])];
  await outputOf('test/lab/main.ts', up, { report: tell.say });
}

async function loadImagesOnly(tell: Narration): Promise<void> {
  tell.step('Images from this checkout: the operator and the sidecar', 25);
  await loadPlatformImages(lab, image ?? localImages.operator, tell.say);
  await loadAgentImage(lab, tell.say);
  tell.step(`The images are in the lab ${lab}, and nothing is installed`);
  tell.result(`The images of the operator, the sidecar and an agent are in the lab ${lab}. Nothing is installed.`);
}

/** Turns off enforcement, so that a user's own agent works without a signed card. */
async function leaveUsable({ installer, stack, external }: Installed): Promise<void> {
  installer.tell.step(
    'The platform is ready for your agents: card signatures are verified and reported, but not enforced',
  );
  const endsSpire = external !== undefined && !keep;
  if (endsSpire) await endSpireOfLab(lab);
  await applyPlatform(installer, { ...stack, ...(endsSpire && { spiffe: 'none' }), areEnforced: false });
}

async function runDemo(cluster: Cluster, tell: Narration): Promise<void> {
  tell.show(await cluster.kubectl(['version']));
  tell.result(
    context === undefined ? 'A real Kubernetes cluster runs on this machine.' : `The cluster of ${context} answers.`,
  );
  if (onlyImages) return loadImagesOnly(tell);
  const wanted = { cluster, tell, lab, image, withSpire, areEnforced: !onlyPlatform };
  if (context === undefined) await loadAgentImage(lab, tell.say);
  const installed = await (context === undefined ? setUpLab(wanted) : setUpOwnCluster(wanted));
  const { external, sidecar } = installed;
  if (!onlyPlatform) {
    const calls = external && { cluster, tell, external, nodeImage: sidecar };
    await showStory({ cluster, tell, authority: await labAuthority(lab), agentImage, calls });
    await leaveUsable(installed);
  }
  if (external !== undefined && !withSpire) {
    tell.note(
      'SPIRE is not built here, so pods have no certificates. To build it once and see them: npm run demo -- --keep',
    );
  }
  const servers = withSpire && (keep || onlyPlatform) ? 'Keycloak and SPIRE' : 'Keycloak';
  showNextSteps(tell, lab, external && servers);
}

const log = path.join(projectDir, 'dist/logs', `${path.basename(lab)}.log`);

await perform({ name: 'demo', steps: stepsInAll(), isVerbose: values.verbose, log }, async (tell) => {
  checkFlags();
  if (!values.verbose) {
    tell.note(
      `Each line is checked on a real cluster. For the details, add --verbose or read ${path.relative(process.cwd(), log)}.\n`,
    );
  }
  await bringUp(tell);
  const cluster = await connect(lab);
  try {
    await runDemo(cluster, tell);
  } catch (error) {
    tell.say('The pods of the cluster, and its latest warnings:');
    tell.show(await stateOf(cluster));
    throw error;
  } finally {
    await cluster.client.close();
  }
});
