/**
 * Builds an AgentRuntime from the flags of `rossoctl enrol`, and compares those flags with an existing AgentRuntime.
 */

import { isDeepStrictEqual } from 'node:util';
import { type AgentRuntime, AgentRuntimeSpec } from '../../api/agent-runtime.ts';
import { kinds } from '../../api/kinds.ts';
import { violationsOf } from '../../config/check.ts';
import { leavesOf, overlaid, type Section } from '../../config/overlay.ts';
import { member } from '../../encoding/json.ts';
import type { Workload } from '../../workload/workload.ts';
import { type Arguments, valueOf } from '../arguments.ts';
import { CliError } from '../cli-error.ts';

/** The fields that were given as flags. */
export type RequestedSpec = Partial<Omit<AgentRuntimeSpec, 'targetRef'>>;

const flagOf: Readonly<Record<string, string>> = {
  type: 'type',
  authBridgeMode: 'mode',
  'identity.callers': 'caller',
  'identity.allowedAudiences': 'audience',
};

/** Throws `CliError` for a value that the schema does not allow. */
export function requestedSpec(given: Arguments): RequestedSpec {
  const identity = { callers: given.values.get('caller'), allowedAudiences: given.values.get('audience') };
  const requested = overlaid({}, { type: valueOf(given, 'type'), authBridgeMode: valueOf(given, 'mode'), identity });
  const [violation] = violationsOf(AgentRuntimeSpec, requested);
  if (violation === undefined) return requested;
  throw new CliError(`--${flagOf[violation.path.replace(/\[\d+\]$/, '')]}: ${violation.message}`);
}

/**
 * The AgentRuntime is named after the workload. If another AgentRuntime already has that name, the workload's kind is
 * appended.
 */
export function newRuntime(
  { namespace, name, ref }: Workload,
  requested: RequestedSpec,
  others: readonly AgentRuntime[],
): AgentRuntime {
  const isTaken = others.some(({ metadata }) => metadata.name === name);
  const { type = 'agent', ...rest } = requested;
  return {
    apiVersion: kinds.agentRuntime.apiVersion,
    kind: kinds.agentRuntime.kind,
    metadata: { name: isTaken ? `${name}-${ref.kind.toLowerCase()}` : name, namespace },
    spec: { type, targetRef: ref, ...rest },
  };
}

/** Removes the status and the server's metadata from a stored AgentRuntime. */
export function manifestOf({ apiVersion, kind, metadata: { name, namespace }, spec }: AgentRuntime): AgentRuntime {
  return { apiVersion, kind, metadata: { name, namespace }, spec };
}

/** Returns the flags whose values differ from the existing AgentRuntime. */
export function differingFlags(requested: RequestedSpec, { spec }: AgentRuntime): readonly string[] {
  return leavesOf(requested as Section)
    .filter(([path, value]) => !isDeepStrictEqual(value, member(spec, ...path.split('.'))))
    .map(([path]) => `--${flagOf[path]}`);
}
