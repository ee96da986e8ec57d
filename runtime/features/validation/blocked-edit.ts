/**
 * Warns at admission when an edit of an AgentRuntime cannot reach its running pods or its OAuth client. The edit may be
 * meant to revoke access, so the warnings also suggest a quarantine.
 */

import { isDeepStrictEqual } from 'node:util';
import type { AgentRuntime } from '../../api/agent-runtime.ts';
import { conditionOf } from '../../api/conditions.ts';
import { accessFieldsOf } from '../../config/injection/access-settings.ts';
import type { Layers } from '../../config/layers.ts';
import { runtimeConfig } from '../../config/merge-cache.ts';

/**
 * `lastGood` is undefined if the layers cannot be read. The warnings never quote a layer, because the user may not have
 * permission to read it.
 */
export function blockedEditWarnings(
  runtime: AgentRuntime,
  before: AgentRuntime | undefined,
  lastGood: Layers | undefined,
): readonly string[] {
  if (before === undefined) return [];
  const isChanged = (read: (of: AgentRuntime) => unknown) => !isDeepStrictEqual(read(runtime), read(before));
  const affectsSidecar = isChanged(accessFieldsOf);
  const affectsClient = isChanged(({ spec: { identity } }) => [
    identity?.callers,
    identity?.toolLogin,
    identity?.taskMinutes,
  ]);
  const obstacles = [
    (affectsSidecar || affectsClient) && configurationObstacle(runtime, lastGood),
    affectsSidecar && podObstacle(before),
    affectsClient && clientObstacle(before),
  ].filter((each) => typeof each === 'string');
  const { name, namespace } = before.metadata;
  const otherWay = `if access must end now: rossoctl quarantine ${name} -n ${namespace} --reason TEXT`;
  return obstacles.length === 0 ? [] : [...obstacles, otherWay];
}

function configurationObstacle(runtime: AgentRuntime, lastGood: Layers | undefined): string | undefined {
  const effect =
    'running pods get only allowedAudiences, openPostPaths and taskMinutes, and the OAuth client stays as it is';
  if (lastGood === undefined)
    return 'the configuration cannot be read, so this change may not take effect; see rossoctl doctor';
  if (lastGood.problems.length > 0)
    return `a ConfigMap is invalid and has no last good values, so ${effect}; rossoctl status names it`;
  const effective = runtimeConfig(lastGood, runtime);
  return 'message' in effective
    ? `${effective.path ?? 'spec'} is invalid, so ${effect}; rossoctl status says why`
    : undefined;
}

const unreachablePodReasons: Readonly<Record<string, string>> = {
  OlderSidecars: 'some pods were injected by an earlier release',
  Disconnected: 'some pods have no connection to the operator',
};

function podObstacle({ status }: AgentRuntime): string | undefined {
  const why = unreachablePodReasons[conditionOf(status, 'ConfigPropagated')?.reason ?? ''];
  return why && `${why}, so they do not get this change while they run; rossoctl status says how to replace them`;
}

function clientObstacle({ status }: AgentRuntime): string | undefined {
  const registered = conditionOf(status, 'ClientRegistered');
  if (registered === undefined || registered.status === 'True') return undefined;
  return `the OAuth client cannot be changed now (ClientRegistered is ${registered.reason}), so callers keep what they were granted until that is fixed`;
}
