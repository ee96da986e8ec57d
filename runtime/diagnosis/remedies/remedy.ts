/** Says what to do about one refused call, using the real names and values from the cluster where they are known. */

import { maxTaskMinutes } from '../../api/agent-runtime.ts';
import { withPaste } from '../../api/manual.ts';
import { passOnHeader, refusalRemedy } from '../meanings/refusals.ts';
import { audiencesOf, clientOf, code, nameOf, type OwnCall, ownCall, runtimeOf } from './parties.ts';
import { patchCommand, routesSource } from './paste.ts';
import { missingRoute, refusedAudience, wrongAudience } from './routes.ts';
import type { RefusedCall, RemedyView } from './view.ts';

/**
 * Returns the remedy in Markdown, or undefined if this release knows none. It may end with a code block to paste, which
 * `remedyParts` splits off.
 */
export function remedyFor(refused: RefusedCall, view: RemedyView): string | undefined {
  const { direction, agent, target } = refused;
  const reason = refused.reason.replaceAll('_', '-');
  if (direction === 'inbound') return inboundRemedy(reason, refused, view) ?? refusalRemedy(direction, reason);
  const call = ownCall(agent, target, view);
  if (refused.isRefusedByTarget === true) return call && targetRemedy(reason, call, view);
  return (call && outboundRemedy(reason, call, view)) ?? refusalRemedy(direction, reason);
}

/** Whether `remedyFor` can say more about this reason than the reference does. */
export function dependsOnCluster(reason: string): boolean {
  return ['no-route', 'misconfigured', 'no-token', 'denied', 'expired', 'task-limit', 'audience'].includes(
    reason.replaceAll('_', '-'),
  );
}

function outboundRemedy(reason: string, call: OwnCall, view: RemedyView): string | undefined {
  const { caller, host, route } = call;
  switch (reason) {
    case 'no-route':
      if (route === undefined) return missingRoute(call, view);
      return `${code(host)} has a route now. If new calls get this refusal too, see whether the pods have it: \`rossoctl proxy-status -n ${caller.metadata.namespace}\`.`;
    case 'misconfigured':
      // Older sidecars give this reason for a missing route too.
      if (route === undefined) return hasDefaultAudience(call) ? undefined : missingRoute(call, view);
      return refusedAudience(call, view);
    case 'no-token':
      return `${nameOf(caller)} sent no user's token to ${code(host)}. ${passOnHeader} For calls on its own behalf, set \`noToken: client-credentials\` on the route.`;
    case 'expired':
    case 'task-limit':
      return longerTasks(reason, call);
    case 'denied':
      if (route?.action !== 'deny') return undefined;
      return `The route for ${code(route.host)} in ${routesSource(call)} has \`action: deny\`. Ask whoever wrote it before you change it.`;
    default:
      return undefined;
  }
}

/** Advises a higher `taskMinutes`. Returns undefined if the setting is already at its maximum. */
function longerTasks(reason: string, { caller, effective }: OwnCall): string | undefined {
  const { taskMinutes } = effective.config.identity;
  const page = '[long tasks](../long-tasks.md)';
  if (reason === 'expired' && taskMinutes > 0) {
    return `The pod did not renew this token, although ${nameOf(caller)} allows ${page}. The task began before that was set or before the sidecar restarted, or another pod received the token. Start the task again.`;
  }
  const minutes = Math.min(Math.max(60, 2 * taskMinutes), maxTaskMinutes);
  if (minutes <= taskMinutes) return undefined;
  return withPaste(
    `A task of ${nameOf(caller)} outlasted its caller's token. Set \`spec.identity.taskMinutes\` above the length of its longest task, so that ${page} go on acting for their user. For ${minutes} minutes:`,
    patchCommand(caller, 'merge', { spec: { identity: { taskMinutes: minutes } } }),
  );
}

/** Whether the configuration sets a default audience or default scopes for hosts without a route. */
function hasDefaultAudience({ effective: { origins } }: OwnCall): boolean {
  return ['audience', 'scopes'].some((key) => origins.get(`tokenExchange.${key}`)?.layer !== 'default');
}

/**
 * Handles a call that the sidecar let through and that the target answered with 401 or 403. `reason` is why the sidecar
 * let it through, and may be empty.
 */
function targetRemedy(reason: string, call: OwnCall, view: RemedyView): string | undefined {
  const { caller, host, callee, route } = call;
  const isWithoutRoute = reason === '' && route === undefined && !hasDefaultAudience(call);
  if (reason === 'no-route' || reason === 'no-token-allowed' || isWithoutRoute) {
    if (callee !== undefined) return `${nameOf(caller)} sent no user's token to ${nameOf(callee)}. ${passOnHeader}`;
    return `Check the API key or password that ${nameOf(caller)} sends to ${code(host)}. The sidecar passed it on unchanged.`;
  }
  if (callee === undefined) return undefined;
  if (route === undefined) return missingRoute(call, view);
  if (route.action !== 'passthrough') {
    return (
      wrongAudience(call, view) ?? `See why ${nameOf(callee)} refuses the calls: \`rossoctl why ${nameOf(callee)}\`.`
    );
  }
  const [audience] = audiencesOf(callee, view);
  const instead = audience === undefined ? 'an `audience`' : code(`audience: ${JSON.stringify(audience)}`);
  return `The route for ${code(route.host)} passes on a token that is not for ${nameOf(callee)}. Replace its \`action: passthrough\` with ${instead} in ${routesSource(call)}.`;
}

function inboundRemedy(reason: string, refused: RefusedCall, view: RemedyView): string | undefined {
  if (reason === 'audience') return audienceRemedy(refused, view);
  if (reason !== 'no-token' || !['GET', 'HEAD'].includes(refused.method ?? '')) return undefined;
  return `${refusalRemedy('inbound', reason)} A health check or scraper needs its path among the [open paths](../sidecar.md#open-paths) instead.`;
}

function audienceRemedy({ agent, caller: client }: RefusedCall, view: RemedyView): string | undefined {
  const callee = runtimeOf(agent, view);
  if (callee === undefined) return undefined;
  const caller = view.runtimes.find(
    (runtime) => client !== undefined && [clientOf(runtime), runtime.status?.identity?.spiffeId].includes(client),
  );
  if (caller === undefined) {
    const [audience] = audiencesOf(callee, view);
    return (
      audience &&
      `Get a token with the audience ${code(audience)}. \`rossoctl why ${nameOf(callee)}\` says all that a caller needs.`
    );
  }
  // The audit line of an inbound call may lack the host, so the caller's routes and the usual names are tried.
  const { namespace = '', name = '' } = caller.metadata;
  const routed = view.configOf(caller)?.config.tokenExchange.routes.map(({ host }) => host) ?? [];
  const usual = ['.svc', '.svc.cluster.local'].map((end) => `${callee.spec.targetRef.name}.${agent.namespace}${end}`);
  return [...routed, ...usual]
    .flatMap((host) => ownCall({ namespace, name }, host, view) ?? [])
    .filter((call) => call.callee === callee)
    .flatMap((call) => wrongAudience(call, view) ?? [])[0];
}
