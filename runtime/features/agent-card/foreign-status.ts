/** Removes status fields that another client set and the operator does not, because readers would take them for ours. */

import { type AgentCard, AgentCardStatus } from '../../api/agent-card.ts';
import { agentCardReasons, type Condition } from '../../api/conditions.ts';
import { kinds } from '../../api/kinds.ts';
import { isObject, member } from '../../encoding/json.ts';
import type { MergePatch } from '../../engine/types.ts';

type Members = Readonly<Record<string, unknown>>;

const members = Object.keys(AgentCardStatus.properties).filter((name) => name !== 'conditions');
/** The condition types that this controller owns. */
export const ours: readonly string[] = Object.keys(agentCardReasons).filter((type) => type !== 'NetworkPolicyReady');

/**
 * Server-side apply restores or removes only the operator's own fields. Once our conditions are applied, anything left over is foreign
 * and is removed by a merge patch. An earlier patch would repeat the work of the apply.
 */
export function foreignRemovals({ metadata, status = {} }: AgentCard, desired: AgentCardStatus): readonly MergePatch[] {
  const { conditions = [] } = status;
  const stated = new Map((desired.conditions ?? []).map((condition) => [condition.type, condition]));
  if ([...stated.values()].some((condition) => !isApplied(condition, conditions))) return [];
  const removed = extraFields(status, desired);
  const left = conditions.filter(({ type }) => !ours.includes(type) || stated.has(type));
  const isLeft = left.length === conditions.length;
  if (removed === undefined && isLeft) return [];
  const { namespace, name = '', uid, resourceVersion } = metadata;
  const target = { kind: kinds.agentCard, namespace, name, uid };
  // The patch replaces the whole list, so the resourceVersion protects a condition that is added meanwhile.
  const body = { metadata: { resourceVersion }, status: { ...removed, ...(isLeft ? {} : { conditions: left }) } };
  return [{ target, subresource: 'status', body }];
}

function isApplied(wanted: Condition, conditions: readonly Condition[]): boolean {
  const { status, reason, message } = conditions.find(({ type }) => type === wanted.type) ?? {};
  return status === wanted.status && reason === wanted.reason && message === wanted.message;
}

/** `null` for each field that exists but is not desired, also one level down. The card itself is one value. */
function extraFields(status: AgentCardStatus, desired: AgentCardStatus): Members | undefined {
  const entries = members.flatMap((name): readonly (readonly [string, unknown])[] => {
    const [there, wanted] = [member(status, name), member(desired, name)];
    if (there === undefined) return [];
    if (wanted === undefined) return [[name, null]];
    if (name === 'card' || !isObject(there) || !isObject(wanted)) return [];
    const inside = Object.keys(there).filter((key) => wanted[key] === undefined);
    return inside.length === 0 ? [] : [[name, Object.fromEntries(inside.map((key) => [key, null]))]];
  });
  return entries.length === 0 ? undefined : Object.fromEntries(entries);
}
