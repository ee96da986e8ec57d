/** Builds the cdk8s app from an environment's settings, for both Pulumi and YAML output. */

import { App, Chart } from 'cdk8s';
import { ExternalPlatform } from '../constructs/external-platform.ts';
import {
  Agent,
  AgentNamespace,
  AgentPlatform,
  type AgentPlatformProps,
  type AgentProps,
  Tool,
} from '../constructs/index.ts';
import { agentsLayerOf } from './agents-layer.ts';
import { agentsViolations, externalPlatformProps, type PlatformFacts, platformFacts } from './platform-facts.ts';
import { type AgentsLayer, type PlatformLayer, refusedAgents, type Settings, SettingsError } from './settings.ts';
import { readFrom } from './tree.ts';

/**
 * Builds the namespaces and the platform, a team's agents and tools, or both. App-wide checks run later, at synthesis.
 * Throws `SettingsError`, naming the settings' source, if a construct rejects its props or `platform` cannot serve the
 * agents.
 */
export function buildApp(settings: Settings, platform?: PlatformFacts): App {
  try {
    const app = new App();
    const isPlatform = 'platform' in settings;
    if (isPlatform) addPlatform(app, settings);
    else if (platform !== undefined) new ExternalPlatform(app, 'platform', externalPlatformProps(platform));
    const team = agentsLayerOf(settings);
    if (team !== undefined)
      addAgents(app, team, isPlatform ? platformFacts(settings.environment, settings.platform) : platform);
    app.node.addMetadata(readFrom, sourceOf(settings));
    return app;
  } catch (error) {
    throw withSource(error, settings);
  }
}

/** Adds the settings' source to a construct's error. Other errors are bugs and pass unchanged. */
function withSource(error: unknown, settings: Settings): unknown {
  const isRefusal = error instanceof Error && error.name === 'Error' && !(error instanceof SettingsError);
  return isRefusal ? new SettingsError(`${sourceOf(settings)}: ${error.message}`, { cause: error }) : error;
}

function sourceOf({ environment, where = `environment ${environment}` }: Settings): string {
  return where;
}

function addPlatform(app: App, settings: PlatformLayer): void {
  const { namespaces = [], mode = 'cluster', requireImageDigest: _, ...props } = settings.platform;
  const spaces = new Chart(app, 'namespaces', { disableResourceNameHashes: true });
  for (const { name, create, defaults, fleetViewer = props.fleet === false ? false : undefined } of namespaces) {
    new AgentNamespace(spaces, name, { name, create, defaults, fleetViewer });
  }
  const platform = new Chart(app, 'platform', { disableResourceNameHashes: true });
  const watch = mode === 'cluster' ? { kind: mode } : { kind: mode, namespaces: namespaces.map(({ name }) => name) };
  // The cast is needed because the type of the settings cannot express that either `image` or `images` is set.
  new AgentPlatform(platform, 'rossoctl', { ...props, watch } as AgentPlatformProps);
}

function addAgents(app: App, layer: AgentsLayer, platform: PlatformFacts | undefined): void {
  const { agents: settings } = layer;
  const violations = platform === undefined ? [] : agentsViolations(settings, platform);
  if (violations.length > 0) throw refusedAgents(sourceOf(layer), violations);
  const { namespace } = settings;
  // The references of built images have been filled in by now. The constructs reject an agent that still has no image.
  const { agents = {}, tools = {} } = settings as Partial<Record<'agents' | 'tools', Record<string, AgentProps>>>;
  const chartOf = (id: string) => new Chart(app, id, { namespace, disableResourceNameHashes: true });
  const [agentsChart, toolsChart] = [chartOf('agents'), chartOf('tools')];
  // An older operator does not remove the scheduling gate, so gated pods would never start.
  const gate = platform === undefined || platform.removesGate === true ? {} : { schedulingGate: false };
  for (const [name, props] of Object.entries(agents)) new Agent(agentsChart, name, { ...gate, ...props, name });
  for (const [name, props] of Object.entries(tools)) new Tool(toolsChart, name, { ...gate, ...props, name });
}
