/** Builds the cdk8s app from an environment's settings, for both Pulumi and YAML output. */

import { App, Chart } from 'cdk8s';
import { optsOutOfProxy } from '../constructs/agent-workload.ts';
import { Agent, AgentNamespace, AgentPlatform, type AgentProps, Tool } from '../constructs/index.ts';
import { agentsViolations, type PlatformFacts } from './platform-facts.ts';
import { type AgentsLayer, type PlatformLayer, refusedAgents, type Settings, SettingsError } from './settings.ts';
import { readFrom } from './tree.ts';

/**
 * Builds either the namespaces and the platform, or a team's agents and tools. App-wide checks run later, at synthesis.
 * Throws `SettingsError`, naming the settings' source, if a construct rejects its props or `platform` cannot serve the
 * agents.
 */
export function buildApp(settings: Settings, platform?: PlatformFacts): App {
  try {
    const app = 'platform' in settings ? platformApp(settings) : agentsApp(settings, platform);
    app.node.addMetadata(readFrom, placeOf(settings));
    return app;
  } catch (error) {
    throw refusal(error, settings);
  }
}

/** Adds the settings' source to a construct's error. Other errors are bugs and pass unchanged. */
function refusal(error: unknown, settings: Settings): unknown {
  const isRefusal = error instanceof Error && error.name === 'Error' && !(error instanceof SettingsError);
  return isRefusal ? new SettingsError(`${placeOf(settings)}: ${error.message}`, { cause: error }) : error;
}

function placeOf({ environment, where = `environment ${environment}` }: Settings): string {
  return where;
}

function platformApp(settings: PlatformLayer): App {
  const app = new App();
  const { namespaces = [], mode = 'cluster', requireImageDigest: _, ...props } = settings.platform;
  const spaces = new Chart(app, 'namespaces', { disableResourceNameHashes: true });
  for (const { name, create, defaults, fleetViewer = props.fleet === false ? false : undefined } of namespaces) {
    new AgentNamespace(spaces, name, { name, create, defaults, fleetViewer });
  }
  const platform = new Chart(app, 'platform', { disableResourceNameHashes: true });
  const watch = mode === 'cluster' ? { kind: mode } : { kind: mode, namespaces: namespaces.map(({ name }) => name) };
  new AgentPlatform(platform, 'rossoctl', { ...props, watch });
  return app;
}

function agentsApp(layer: AgentsLayer, platform: PlatformFacts | undefined): App {
  const { agents: settings } = layer;
  const violations = platform === undefined ? [] : agentsViolations(settings, platform);
  if (violations.length > 0) throw refusedAgents(placeOf(layer), violations);
  const app = new App();
  const { namespace, agents = {}, tools = {} } = settings;
  const chartOf = (id: string) => new Chart(app, id, { namespace, disableResourceNameHashes: true });
  const [agentsChart, toolsChart] = [chartOf('agents'), chartOf('tools')];
  for (const [name, props] of Object.entries(agents))
    new Agent(agentsChart, name, { ...proxyPort(props, 'agent', namespace, platform), ...props, name });
  for (const [name, props] of Object.entries(tools))
    new Tool(toolsChart, name, { ...proxyPort(props, 'tool', namespace, platform), ...props, name });
  return app;
}

/** In mode `proxy-sidecar` a Service must lead to the proxy, and only the platform knows the default mode and the port. */
function proxyPort(props: AgentProps, type: 'agent' | 'tool', namespace: string, platform: PlatformFacts | undefined) {
  if (platform?.proxy === undefined || !platform.injects[type] || optsOutOfProxy(props)) return {};
  const { inboundPort, mode, otherModeIn } = platform.proxy;
  const isDefault = otherModeIn.includes(namespace) ? mode !== 'proxy-sidecar' : mode === 'proxy-sidecar';
  const own = props.runtime?.authBridgeMode;
  return (own === undefined ? isDefault : own === 'proxy-sidecar') ? { targetPort: inboundPort } : {};
}
