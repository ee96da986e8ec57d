/** What `pulumi up` runs: the layer of the stack's environment, the platform or a team's agents. */

import { Provider } from '@pulumi/kubernetes';
import { getStack, log, RunError, runtime } from '@pulumi/pulumi';
import type { App } from 'cdk8s';
import { buildApp } from './app.ts';
import { identifierOptions, identifierProblem } from './cluster-identifier.ts';
import { clusterProblem } from './context.ts';
import { KubernetesApp } from './kubernetes-app.ts';
import { type PlatformFacts, platformFacts } from './platform-facts.ts';
import { isProviderKey } from './provider-keys.ts';
import { providerOptions } from './provider-options.ts';
import { referencedPlatform } from './referenced-platform.ts';
import { type AgentsLayer, refusedAgents, type Settings, SettingsError, settingsKeys, settingsOf } from './settings.ts';
import { namespaceNote, warningsOf } from './warnings.ts';

/** A platform stack exports its facts for the teams' stacks. An agents stack exports nothing. */
interface Outputs {
  readonly platform?: PlatformFacts;
}

async function run(): Promise<Outputs> {
  const settings = pulumiSettings();
  const install = await installer(settings);
  if ('platform' in settings) {
    const platform = platformFacts(settings.environment, settings.platform);
    install('platform', buildApp(settings), platform);
    return { platform };
  }
  const platform = await platformOf(settings);
  install('agents', buildApp(settings, platform), platform);
  const note = namespaceNote(settings.agents, platform);
  if (note !== undefined) await log.info(note);
  return {};
}

async function platformOf({ agents, environment, where = environment }: AgentsLayer): Promise<PlatformFacts> {
  try {
    return await referencedPlatform(agents.platform);
  } catch (error) {
    if (!(error instanceof SettingsError)) throw error;
    throw refusedAgents(where, [{ path: 'platform', message: error.message }]);
  }
}

async function installer(settings: Settings): Promise<(layer: string, app: App, platform: PlatformFacts) => void> {
  const { cluster = {} } = settings;
  const { context, kubeconfig, identifier: _, providerVersion, ...treatment } = cluster;
  const problem = clusterProblem(cluster) ?? (await identifierProblem(cluster));
  if (problem !== undefined) throw new RunError(problem);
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
  return (layer, app, platform) => {
    for (const line of warningsOf(settings, platform)) void log.warn(line);
    const { injects } = platform;
    new KubernetesApp(layer, { app, providerVersion, injects, ...treatment }, { providers: { kubernetes: provider } });
  };
}

/** Shows a settings error without a stack trace. Other errors keep theirs. */
function asRunError(error: unknown): unknown {
  return error instanceof Error && error.name === 'Error' ? new RunError(error.message) : error;
}

// oxlint-disable-next-line import/no-default-export -- Pulumi reads stack outputs from the default export
export default (): Promise<Outputs> =>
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
      `${where}: ${hidden} is a secret; manifests only name Secrets: create the Secret apart and write its name here`,
    );
  }
  const config = Object.fromEntries(ours.map(([key, value]) => [key, valueOf(key, value)]));
  return settingsOf({ config }, where, { environment });
}

/** Pulumi passes the list of encrypted keys to the program, but has no public function for it. */
function secretKeys(): readonly string[] {
  return JSON.parse(process.env['PULUMI_CONFIG_SECRET_KEYS'] ?? '[]') as readonly string[];
}

/** Sections arrive as JSON. */
function valueOf(key: string, text: string): unknown {
  if (!settingsKeys.includes(key)) return text;
  try {
    return JSON.parse(text) as unknown;
  } catch {
    return text;
  }
}
