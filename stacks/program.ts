/**
 * The program that `pulumi up` runs. It builds the images of the stack's environment, and deploys its platform, its
 * agents or both.
 */

import { Provider } from '@pulumi/kubernetes';
import { getStack, log, RunError, runtime } from '@pulumi/pulumi';
import type { App } from 'cdk8s';
import { keycloakOf } from '../constructs/keycloak/settings.ts';
import { ImageError } from '../images/image-error.ts';
import type { PublishedImages, WantedImages } from '../images/publish.ts';
import { canReadCluster } from '../runtime/cli/node-version.ts';
import { buildApp } from './app.ts';
import { withBuiltImages } from './built-images.ts';
import { identifierOptions, identifierProblem } from './cluster-identifier.ts';
import { clusterProblem } from './context.ts';
import { KubernetesApp } from './kubernetes-app.ts';
import { notesOf } from './notes.ts';
import { outputsOf, type StackOutputs } from './outputs.ts';
import { type PlatformFacts, platformFacts } from './platform-facts.ts';
import { findProject } from './project.ts';
import { isProviderKey } from './provider-keys.ts';
import { providerOptions } from './provider-options.ts';
import { referencedPlatform } from './referenced-platform.ts';
import { type AgentsLayer, refusedAgents, type Settings, SettingsError, settingsKeys, settingsOf } from './settings.ts';
import type { ClusterSettings } from './settings-schema.ts';

async function run(): Promise<StackOutputs> {
  // The image builder and the preflight checks need a recent Node, so they are imported only after this check.
  if (!canReadCluster()) {
    throw new RunError(`rossoctl needs Node 22.19 or newer, and Pulumi has found ${process.version} first on the PATH`);
  }
  const written = pulumiSettings();
  const { cluster = {} } = written;
  const problem = clusterProblem(cluster) ?? (await identifierProblem(cluster));
  if (problem !== undefined) throw new RunError(problem);
  const isOwn = 'platform' in written;
  const platform = isOwn ? platformFacts(written.environment, written.platform) : await platformOf(written);
  await checkCluster(written);
  const settings = await withBuiltImages(written, { platform, project: () => findProject(process.cwd()), build });
  const app = buildApp(settings, platform);
  const { warnings, notes } = notesOf(app, settings, platform);
  for (const line of warnings) await log.warn(line);
  for (const line of notes) await log.info(line);
  install(isOwn ? 'platform' : 'agents', app, platform, cluster);
  return outputsOf(app, platform, isOwn);
}

/** A preview also builds the images, so that it can show their digests, but it does not push them. */
async function build(wanted: WantedImages): Promise<PublishedImages> {
  const { publishImages } = await import('../images/publish.ts');
  const report = (line: string): void => void log.info(line);
  return publishImages({ ...wanted, push: !runtime.isDryRun(), report });
}

/**
 * Runs the preflight checks for a platform that builds images or installs Keycloak. In other stacks the provider
 * reports errors.
 */
async function checkCluster(settings: Settings): Promise<void> {
  if (!('platform' in settings) || (settings.platform.images ?? keycloakOf(settings.platform)) === undefined) return;
  const { preflight } = await import('./preflight.ts');
  const { problems, unreachable } = await preflight(settings);
  if (problems.length > 0) throw new RunError(`Nothing was changed. ${problems.join(' ')}`);
  if (unreachable === undefined) return;
  // A preview needs no cluster.
  if (!runtime.isDryRun()) throw new RunError(`Nothing was changed. ${unreachable}`);
  await log.warn(unreachable);
}

async function platformOf({ agents, environment, where = environment }: AgentsLayer): Promise<PlatformFacts> {
  try {
    return await referencedPlatform(agents.platform);
  } catch (error) {
    if (!(error instanceof SettingsError)) throw error;
    throw refusedAgents(where, [{ path: 'platform', message: error.message }]);
  }
}

function install(layer: string, app: App, platform: PlatformFacts, cluster: ClusterSettings): void {
  const { context, kubeconfig, identifier: _, providerVersion, ...treatment } = cluster;
  const { clusterIdentifier, ignoreChanges } = identifierOptions(cluster);
  const provider = new Provider(
    'cluster',
    {
      ...(context === undefined ? {} : { context }),
      ...(kubeconfig === undefined ? {} : { kubeconfig }),
      clusterIdentifier,
      ...providerOptions,
    },
    { ignoreChanges, ...(providerVersion === undefined ? {} : { version: providerVersion }) },
  );
  const keycloak = platform.keycloak !== undefined;
  new KubernetesApp(layer, { app, providerVersion, keycloak, ...treatment }, { providers: { kubernetes: provider } });
}

/** Shows a problem with the settings or the images without a stack trace. Other errors keep theirs. */
function asRunError(error: unknown): unknown {
  const isRefusal = error instanceof ImageError || (error instanceof Error && error.name === 'Error');
  return isRefusal ? new RunError(error.message) : error;
}

// oxlint-disable-next-line import/no-default-export -- Pulumi reads stack outputs from the default export
export default (): Promise<StackOutputs> =>
  run().catch((error: unknown) => {
    throw asRunError(error);
  });

/** Reads the running stack's settings. Throws `SettingsError`, also for an encrypted value. */
function pulumiSettings(): Settings {
  const environment = getStack();
  const where = `the configuration of stack ${environment}`;
  const all = Object.entries(runtime.allConfig());
  const ours = all.filter(([key]) => key.startsWith('rossoctl:') || isProviderKey(key));
  const [hidden] = ours.map(([key]) => key).filter((key) => !isProviderKey(key) && secretKeys().includes(key));
  if (hidden !== undefined) {
    throw new SettingsError(
      `${where}: ${hidden} is a secret, which would be written into a manifest as plain text: create a Kubernetes Secret and write its name here`,
    );
  }
  const config = Object.fromEntries(ours.map(([key, value]) => [key, valueOf(key, value)]));
  return settingsOf({ config }, where, { environment });
}

/** Pulumi passes the list of encrypted keys to the program, but has no public function for it. */
function secretKeys(): readonly string[] {
  return JSON.parse(process.env['PULUMI_CONFIG_SECRET_KEYS'] ?? '[]') as readonly string[];
}

/** Pulumi passes each of our sections as a JSON string. */
function valueOf(key: string, text: string): unknown {
  if (!settingsKeys.includes(key)) return text;
  try {
    return JSON.parse(text) as unknown;
  } catch {
    return text;
  }
}
