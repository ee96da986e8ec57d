/** The rules for settings that a schema cannot express, such as duplicate names and conflicting options. */

import { operatorPodViolations } from '../constructs/agent-platform-schema.ts';
import { agentNameViolations } from '../constructs/agent-schema.ts';
import { keycloakViolations } from '../constructs/keycloak/rules.ts';
import { monitoringViolations } from '../constructs/monitoring/monitoring.ts';
import { installViolations } from '../constructs/platform/installs.ts';
import { leaderElectionViolations } from '../constructs/platform/leader-election.ts';
import { sccViolations } from '../constructs/platform/proxy-init-scc.ts';
import { verificationViolations } from '../constructs/platform/verification.ts';
import { agentNamespaceViolations } from '../constructs/platform/watched-namespaces.ts';
import { below } from '../constructs/props/refusal.ts';
import { strictViolations } from '../constructs/props/strict-mtls.ts';
import { type ImageSettings, imageSettingsViolations } from '../images/settings.ts';
import { install } from '../runtime/api/names.ts';
import type { Violation } from '../runtime/config/violation.ts';
import type { AgentsSettings, PlatformSettings } from './settings-schema.ts';

type NamespaceSettings = NonNullable<PlatformSettings['namespaces']>[number];

/** Expects schema-valid settings. Paths are relative to the platform section. */
export function settingsViolations(settings: PlatformSettings): readonly Violation[] {
  return [
    ...namespacesViolations(settings),
    ...installViolations(settings, settings.mode ?? 'cluster', 'set mode: namespaced'),
    ...verificationViolations(settings),
    ...operatorPodViolations(settings),
    ...leaderElectionViolations(settings),
    ...monitoringViolations(settings),
    ...sccViolations(settings.proxyInitScc, settings.namespace ?? install.namespace),
    ...identityViolations(settings),
    ...keycloakViolations(settings),
    ...destinationViolations(settings),
  ];
}

function destinationViolations({ images }: Pick<AgentsSettings, 'images'>): readonly Violation[] {
  return images === undefined ? [] : below('images', imageSettingsViolations(images));
}

function identityViolations({ config, featureGates, namespaces = [] }: PlatformSettings): readonly Violation[] {
  return [
    ...below('config', strictViolations(config, featureGates)),
    ...namespaces.flatMap(({ defaults }, index) =>
      below(`namespaces[${index}].defaults`, strictViolations(defaults, featureGates)),
    ),
  ];
}

function namespacesViolations(settings: PlatformSettings): readonly Violation[] {
  const { namespaces = [], mode = 'cluster' } = settings;
  if (mode === 'namespaced' && namespaces.length === 0) {
    const message = 'is empty, but mode is namespaced: list the namespaces to watch, or use mode: cluster';
    return [{ path: 'namespaces', message }];
  }
  const names = namespaces.map(({ name }) => name);
  return namespaces.flatMap((entry, index) => {
    const path = `namespaces[${index}].name`;
    const first = names.indexOf(entry.name);
    if (first < index) {
      const message = `${entry.name} is already listed as namespaces[${first}]: merge the two entries`;
      return [{ path, message }];
    }
    return entryViolations(entry, path, settings);
  });
}

/**
 * Checks that agents may run in the namespace. The operator's own namespace may be listed only if the entry has no
 * effect.
 */
function entryViolations(entry: NamespaceSettings, path: string, settings: PlatformSettings): readonly Violation[] {
  const { namespace: own = install.namespace, mode = 'cluster' } = settings;
  if (entry.name !== own || mode === 'namespaced' || entry.defaults !== undefined) {
    return agentNamespaceViolations(entry.name, own, path);
  }
  if (entry.create === false) return [];
  const message = `${own} is the operator's own namespace, which the install already creates: leave it out, or write create: false`;
  return [{ path, message }];
}

/**
 * Expects schema-valid settings. Paths are relative to the agents section. `destination` is where built images go, and
 * `destinationKey` is what messages call that setting.
 */
export function teamViolations(
  team: Partial<AgentsSettings>,
  destination: ImageSettings | undefined,
  destinationKey: string,
): readonly Violation[] {
  const builds = workloadsIn(team).flatMap(({ path, props: { build, image } }) => {
    const refused = (message: string) => [{ path: `${path}.build`, message }];
    if (build === undefined) return [];
    if (image !== undefined) return refused('cannot be set together with image: keep one of the two');
    return destination === undefined
      ? refused(`needs a place to send the image: set registry or load in ${destinationKey}`)
      : [];
  });
  return [...agentNamesViolations(team), ...destinationViolations(team), ...builds];
}

function agentNamesViolations({ agents = {}, tools = {} }: Partial<AgentsSettings>): readonly Violation[] {
  const malformed = workloadsIn({ agents, tools }).flatMap(({ path, name, props: { kind } }) =>
    agentNameViolations({ name, kind }).map(({ message }) => ({ path, message })),
  );
  const twice = Object.keys(tools)
    .filter((name) => Object.hasOwn(agents, name))
    .map((name) => {
      const message = `has the name of agents.${name}, and each would overwrite the objects of the other: rename one of them`;
      return { path: `tools.${name}`, message };
    });
  return [...malformed, ...twice];
}

/** Every agent and tool of a team, with its path in the agents section. */
export function workloadsIn({ agents = {}, tools = {} }: Partial<AgentsSettings>) {
  const of = (type: 'agent' | 'tool', members: typeof agents) =>
    Object.entries(members).map(([name, props]) => ({ path: `${type}s.${name}`, type, name, props }));
  return [...of('agent', agents), ...of('tool', tools)];
}
