/** Turns the spec of an AgentRuntime into a configuration layer. This layer has the highest precedence. */

import type { AgentRuntime } from '../api/agent-runtime.ts';
import { deepFreeze, isObject, member } from '../encoding/json.ts';
import { violationsOf } from './check.ts';
import type { Layer, LayerProblem, LayerSource } from './layers.ts';
import { overlaid, type Section } from './overlay.ts';
import { problemOf } from './problem.ts';
import { podViolations } from './rules/pod-texts.ts';
import { type PartialConfig, PlatformConfig } from './schema/platform.ts';
import type { Violation } from './violation.ts';

/** Maps each field below `spec` to the path of the setting that it overrides. */
const fields: readonly (readonly [field: string, path: string])[] = [
  ['authBridgeMode', 'authBridge.mode'],
  ['mtlsMode', 'mtls.mode'],
  ['identity.spiffe.trustDomain', 'spiffe.trustDomain'],
  ['identity.allowedAudiences', 'identity.allowedAudiences'],
  ['identity.taskMinutes', 'identity.taskMinutes'],
  ['identity.loginScopes', 'identity.loginScopes'],
  ['identity.openPostPaths', 'identity.openPostPaths'],
  ['identity.callers', 'oauthClients.callers'],
  ['identity.toolLogin', 'oauthClients.toolLogin'],
  ['identity.clientRegistration.provider', 'identity.provider'],
  ['identity.clientRegistration.keycloak.url', 'identity.url'],
  ['identity.clientRegistration.keycloak.realm', 'identity.realm'],
  ['identity.clientRegistration.keycloak.adminCredentialsSecret', 'identity.adminCredentialsSecret'],
  ['sidecarResources.requests', 'resources.envoyProxy.requests'],
  ['sidecarResources.limits', 'resources.envoyProxy.limits'],
  ['trace.endpoint', 'trace.endpoint'],
  ['trace.protocol', 'trace.protocol'],
  ['trace.sampling.type', 'trace.sampling.type'],
  ['trace.sampling.rate', 'trace.sampling.rate'],
];

/**
 * Returns the settings that the AgentRuntime overrides. An invalid spec, which an outdated CRD may have let through, is
 * returned as a problem and never throws.
 */
export function agentRuntimeLayer(runtime: AgentRuntime): Layer<PartialConfig> | LayerProblem {
  const { namespace = '', name = '' } = runtime.metadata;
  const source: LayerSource = { layer: 'agent-runtime', where: `AgentRuntime ${namespace}/${name}` };
  const spec: unknown = runtime.spec;
  if (!isObject(spec)) return problemOf(source, [{ path: 'spec', message: 'must be a section' }]);
  const violations: Violation[] = [];
  let values: Section = {};
  for (const [field, path] of fields) {
    const found = at(spec, field.split('.'));
    if ('broken' in found) violations.push({ path: `spec.${found.broken}`, message: 'must be a section' });
    else if (found.value !== undefined) values = overlaid(values, nested(path, found.value));
  }
  const found = violationsOf(PlatformConfig, values);
  for (const { path, message } of found.length > 0 ? found : podViolations(values)) {
    violations.push({ path: fieldOf(path), message });
  }
  if (violations.length > 0) return problemOf(source, unique(violations));
  return deepFreeze({ source, values: structuredClone(values) as PartialConfig });
}

/** Whether the AgentRuntime sets any setting. */
export function overridesSettings({ spec }: AgentRuntime): boolean {
  return fields.some(([field]) => member(spec, ...field.split('.')) !== undefined);
}

function at(
  value: unknown,
  steps: readonly string[],
  walked = '',
): { readonly value: unknown } | { readonly broken: string } {
  const [step, ...rest] = steps;
  if (step === undefined || value === undefined) return { value };
  if (!isObject(value)) return { broken: walked };
  return at(value[step], rest, walked === '' ? step : `${walked}.${step}`);
}

function nested(path: string, value: unknown): Section {
  return path.split('.').reduceRight<unknown>((inner, step) => ({ [step]: inner }), value) as Section;
}

/** Translates the path of a setting to the AgentRuntime's field, for example `mtls.mode` to `spec.mtlsMode`. */
export function fieldOf(path: string): string {
  const row = fields.find(
    ([, target]) => path === target || path.startsWith(`${target}[`) || path.startsWith(`${target}.`),
  );
  return row === undefined ? path : `spec.${row[0]}${path.slice(row[1].length)}`;
}

function unique(violations: readonly Violation[]): readonly Violation[] {
  return [...new Map(violations.map((violation) => [violation.path, violation])).values()];
}
