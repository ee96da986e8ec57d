/**
 * Builds the YAML and the commands that a user can paste to apply a remedy. Each is one line, and it adds to the
 * existing configuration without replacing any of it.
 */

import type { AgentRuntime } from '../../api/agent-runtime.ts';
import { withPaste } from '../../api/manual.ts';
import { configMaps, labels } from '../../api/names.ts';
import type { RouteText } from '../../config/schema/routes.ts';
import { unicodeEscape } from '../../encoding/plain-text.ts';
import type { OwnCall } from './parties.ts';

/**
 * Writes a value as JSON, which is also valid YAML. Single quotes are escaped, so the result is safe between single
 * quotes in a shell.
 */
export function quoted(value: unknown): string {
  return JSON.stringify(value).replaceAll(/[^ -~]|['`]/g, unicodeEscape);
}

function routeYaml({ host, ...rest }: RouteText): string {
  const members = Object.entries({ host, ...rest }).map(([key, value]) => `${key}: ${quoted(value)}`);
  return `{ ${members.join(', ')} }`;
}

/** The ConfigMap or file that holds the caller's routes. */
export function routesSource({ effective }: OwnCall): string {
  return effective.origins.get('tokenExchange.routes')?.where ?? 'the configuration';
}

/**
 * Appends to `cause` the instructions for adding a route. A namespace's list of routes replaces the platform's, so the
 * new route must go into whichever list is in effect.
 */
export function withNewRoute(cause: string, call: OwnCall, route: RouteText): string {
  const { origins } = call.effective;
  const entry = routeYaml(route);
  const layer = origins.get('tokenExchange.routes')?.layer ?? 'default';
  if (layer !== 'default') {
    const caution = layer === 'namespace' ? '' : "A list in the namespace's defaults would replace the platform's. ";
    const place = call.route === undefined ? 'to' : 'above that route in';
    return withPaste(
      `${cause} ${caution}Add this entry ${place} \`tokenExchange.routes\` of ${routesSource(call)}:`,
      `- ${entry}`,
    );
  }
  const own = [...origins].filter(([, source]) => source.layer === 'namespace');
  const where = own[0]?.[1].where;
  const section = `tokenExchange: { routes: [${entry}] }`;
  if (own.some(([path]) => path.startsWith('tokenExchange.'))) {
    return withPaste(`${cause} Add this to \`tokenExchange\` in ${where}:`, `routes: [${entry}]`);
  }
  if (where !== undefined) return withPaste(`${cause} Add this to ${where}:`, section);
  const configMap = `configmap rossoctl-defaults -n ${call.caller.metadata.namespace}`;
  return withPaste(
    `${cause} If a stack or an app lists the namespace, add the route to its \`defaults\` there. Otherwise create the defaults with that route:`,
    `kubectl create ${configMap} --from-literal=${configMaps.namespaceDefaults.key}='${section}' && kubectl label ${configMap} ${labels.defaults}=true`,
  );
}

export function patchCommand({ metadata }: AgentRuntime, type: 'json' | 'merge', patch: object): string {
  return `kubectl patch agentruntime ${metadata.name} -n ${metadata.namespace} --type=${type} -p '${quoted(patch)}'`;
}

/** The command that adds a caller to an AgentRuntime. `inherited` is the list that applies while the AgentRuntime has none. */
export function addCallerCommand(runtime: AgentRuntime, caller: string, inherited: readonly string[]): string {
  const { metadata, spec } = runtime;
  const command = (patch: readonly object[]): string => patchCommand(runtime, 'json', patch);
  if (spec.identity?.callers !== undefined)
    return command([{ op: 'add', path: '/spec/identity/callers/-', value: caller }]);
  const callers = [...inherited, caller];
  const [path, value] =
    spec.identity === undefined ? ['/spec/identity', { callers }] : ['/spec/identity/callers', callers];
  // The `test` operation makes the command fail if the AgentRuntime has changed since, so it cannot overwrite a new
  // list.
  return command([
    { op: 'test', path: '/metadata/generation', value: metadata.generation },
    { op: 'add', path, value },
  ]);
}
