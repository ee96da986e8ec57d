/** Builds the AgentRuntime that the flags of `rossoctl enrol` ask for, and compares it with one that exists. */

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
export type AskedSpec = Partial<Omit<AgentRuntimeSpec, 'targetRef'>>;

const flagOf: Readonly<Record<string, string>> = {
  type: 'type',
  authBridgeMode: 'mode',
  'identity.callers': 'caller',
  'identity.allowedAudiences': 'audience',
};

/** Throws `CliError` for a value that the schema does not allow. */
export function askedSpec(given: Arguments): AskedSpec {
  const identity = { callers: given.values.get('caller'), allowedAudiences: given.values.get('audience') };
  const asked = overlaid({}, { type: valueOf(given, 'type'), authBridgeMode: valueOf(given, 'mode'), identity });
  const [violation] = violationsOf(AgentRuntimeSpec, asked);
  if (violation === undefined) return asked;
  throw new CliError(`--${flagOf[violation.path.replace(/\[\d+\]$/, '')]}: ${violation.message}`);
}

/** It has the workload's name, or that name and the kind if the AgentRuntime of another workload has taken it. */
export function newRuntime(
  { namespace, name, ref }: Workload,
  asked: AskedSpec,
  others: readonly AgentRuntime[],
): AgentRuntime {
  const isTaken = others.some(({ metadata }) => metadata.name === name);
  const { type = 'agent', ...rest } = asked;
  return {
    apiVersion: kinds.agentRuntime.apiVersion,
    kind: kinds.agentRuntime.kind,
    metadata: { name: isTaken ? `${name}-${ref.kind.toLowerCase()}` : name, namespace },
    spec: { type, targetRef: ref, ...rest },
  };
}

/** A stored AgentRuntime as its owner would write it. */
export function manifestOf({ apiVersion, kind, metadata: { name, namespace }, spec }: AgentRuntime): AgentRuntime {
  return { apiVersion, kind, metadata: { name, namespace }, spec };
}

/** The flags that ask for something else than the AgentRuntime says. */
export function differingFlags(asked: AskedSpec, { spec }: AgentRuntime): readonly string[] {
  return leavesOf(asked as Section)
    .filter(([path, value]) => !isDeepStrictEqual(value, member(spec, ...path.split('.'))))
    .map(([path]) => `--${flagOf[path]}`);
}
