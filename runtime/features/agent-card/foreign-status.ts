/**
 * Removes fields that another client added to an AgentCard's status, because readers would assume that the operator
 * wrote them.
 */

import { type AgentCard, AgentCardStatus } from '../../api/agent-card.ts';
import { agentCardReasons, type Condition } from '../../api/conditions.ts';
import { kinds } from '../../api/kinds.ts';
import { isObject, member } from '../../encoding/json.ts';
import type { MergePatch } from '../../engine/types.ts';

type Members = Readonly<Record<string, unknown>>;

const members = Object.keys(AgentCardStatus.properties).filter((name) => name !== 'conditions');
/** The condition types that this controller owns. */
export const ownConditionTypes: readonly string[] = Object.keys(agentCardReasons).filter(
  (type) => type !== 'NetworkPolicyReady',
);

/**
 * Returns a merge patch that removes the foreign fields and conditions. Server-side apply cannot do this, because it
 * only touches the operator's own fields. The patch is made only after our conditions have been applied, because only
 * then is everything that is left over known to be foreign.
 */
export function foreignRemovals({ metadata, status = {} }: AgentCard, desired: AgentCardStatus): readonly MergePatch[] {
  const { conditions = [] } = status;
  const desiredByType = new Map((desired.conditions ?? []).map((condition) => [condition.type, condition]));
  if ([...desiredByType.values()].some((condition) => !isApplied(condition, conditions))) return [];
  const removed = extraFields(status, desired);
  const keptConditions = conditions.filter(({ type }) => !ownConditionTypes.includes(type) || desiredByType.has(type));
  const keepsAllConditions = keptConditions.length === conditions.length;
  if (removed === undefined && keepsAllConditions) return [];
  const { namespace, name = '', uid, resourceVersion } = metadata;
  const target = { kind: kinds.agentCard, namespace, name, uid };
  // The patch replaces the whole list of conditions. The resourceVersion makes it fail if a condition was added
  // meanwhile.
  const body = {
    metadata: { resourceVersion },
    status: { ...removed, ...(keepsAllConditions ? {} : { conditions: keptConditions }) },
  };
  return [{ target, subresource: 'status', body }];
}

function isApplied(wanted: Condition, conditions: readonly Condition[]): boolean {
  const { status, reason, message } = conditions.find(({ type }) => type === wanted.type) ?? {};
  return status === wanted.status && reason === wanted.reason && message === wanted.message;
}

/**
 * Returns a patch body with `null` for each field that exists but is not desired. It also looks one level into each
 * object, except into `card`.
 */
function extraFields(status: AgentCardStatus, desired: AgentCardStatus): Members | undefined {
  const entries = members.flatMap((name): readonly (readonly [string, unknown])[] => {
    const [actual, wanted] = [member(status, name), member(desired, name)];
    if (actual === undefined) return [];
    if (wanted === undefined) return [[name, null]];
    if (name === 'card' || !isObject(actual) || !isObject(wanted)) return [];
    const inside = Object.keys(actual).filter((key) => wanted[key] === undefined);
    return inside.length === 0 ? [] : [[name, Object.fromEntries(inside.map((key) => [key, null]))]];
  });
  return entries.length === 0 ? undefined : Object.fromEntries(entries);
}
