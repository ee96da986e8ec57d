/** Remedies for a route that is missing, has the wrong audience, or lacks the consent of the called side. */

import type { AgentRuntime } from '../../api/agent-runtime.ts';
import { withPaste } from '../../api/manual.ts';
import type { RouteText } from '../../config/schema/routes.ts';
import { suggestion } from '../../config/suggest.ts';
import { consents } from '../../features/client-registration/realm/consent.ts';
import { audiencesOf, clientOf, code, firstRoute, nameOf, type OwnCall } from './parties.ts';
import { addCallerCommand, quoted, routesSource, withNewRoute } from './paste.ts';
import type { RemedyView } from './view.ts';

/** Returns the remedy for a call that no route matches. */
export function missingRoute(call: OwnCall, view: RemedyView): string {
  const { caller, host, callee } = call;
  const cause = `${nameOf(caller)} has no route for ${code(host)}.`;
  if (callee === undefined) {
    return `${cause} If that host does not need the user's identity, do not send it the \`Authorization\` header. If it does, add a [route](../sidecar.md#routes) with the audience that it expects.`;
  }
  const other = routeToSameAgent(call, view);
  if (other?.action === 'deny') {
    return `${cause} Calls to ${nameOf(callee)} are denied on purpose, by the route for ${code(other.host)} in ${routesSource(call)}.`;
  }
  if (other !== undefined) {
    const spelling = `${nameOf(caller)} calls ${nameOf(callee)} as ${code(host)}, but its route is for ${code(other.host)}.`;
    return withNewRoute(spelling, call, { ...other, host });
  }
  const [audience] = audiencesOf(callee, view);
  if (audience === undefined)
    return `${cause} Add a [route](../sidecar.md#routes) with the client ID of ${nameOf(callee)} as its audience.`;
  const next =
    withoutConsent(caller, audience, view) === undefined
      ? ''
      : ` It will also need to be in \`spec.identity.callers\` of ${nameOf(callee)}.`;
  return withNewRoute(`${cause}${next}`, call, { host, audience });
}

/** The route that would apply if the caller spelt the Service's name another way. */
function routeToSameAgent({ caller, host, effective }: OwnCall, view: RemedyView): RouteText | undefined {
  const { namespace: own = '' } = caller.metadata;
  const [service = '', namespace = own] = host.split('.');
  const spellings = ['.svc', '.svc.cluster.local', ''].map((end) => `${service}.${namespace}${end}`);
  const route = firstRoute(effective, [...spellings, ...(namespace === own ? [service] : [])]);
  // A copy of a route with a wrong audience would fail too.
  const callee = view.agentAt(host, own);
  const owner = view.runtimes.find((runtime) => route?.audience !== undefined && clientOf(runtime) === route.audience);
  const isForAnother = owner !== undefined && nameOf(owner) !== `${callee?.namespace}/${callee?.name}`;
  return isForAnother ? undefined : route;
}

/** Returns a remedy only if the route's audience is known to be wrong for the agent behind the host. */
export function wrongAudience(call: OwnCall, view: RemedyView): string | undefined {
  const { callee, route } = call;
  const right = callee && clientOf(callee);
  if (callee === undefined || right === undefined || route?.audience === undefined) return undefined;
  if (audiencesOf(callee, view).includes(route.audience)) return undefined;
  const owner = view.runtimes.find((runtime) => clientOf(runtime) === route.audience);
  if (owner === undefined) return didYouMean(call, route, right);
  const cause = `The route of ${nameOf(call.caller)} for ${code(route.host)} has the audience of ${nameOf(owner)}, but the call goes to ${nameOf(callee)}.`;
  return withAudience(cause, call, route, right);
}

/**
 * Returns the remedy when the identity provider refused a token for the route's audience, or undefined if the route
 * looks right.
 */
export function refusedAudience(call: OwnCall, view: RemedyView): string | undefined {
  const { caller, callee, route } = call;
  // If the route has scopes, the user's own client scope may add the audience, so the operator's grants do not apply.
  if (route?.audience === undefined || (route.scopes ?? []).length > 0) return wrongAudience(call, view);
  const { audience } = route;
  const clients = view.runtimes.flatMap((runtime) => clientOf(runtime) ?? []);
  if (clients.includes(audience)) return wrongAudience(call, view) ?? missingConsent(caller, audience, view);
  const meant = (callee && clientOf(callee)) ?? suggestion(audience, clients);
  const isRefused = caller.status?.conditions?.some(({ reason }) => reason === 'NotGranted') === true;
  return wrongAudience(call, view) ?? (meant !== undefined && isRefused ? didYouMean(call, route, meant) : undefined);
}

function didYouMean(call: OwnCall, route: RouteText, right: string): string {
  const cause = `The route of ${nameOf(call.caller)} for ${code(route.host)} has the audience ${code(route.audience ?? '')}: did you mean ${code(right)}?`;
  return withAudience(cause, call, route, right);
}

/**
 * Advises the correct audience. A wildcard route serves other hosts too, so the advice is then to add a route instead
 * of changing it.
 */
function withAudience(cause: string, call: OwnCall, route: RouteText, audience: string): string {
  if (route.host.includes('*')) return withNewRoute(cause, call, { ...route, host: call.host, audience });
  return withPaste(`${cause} Correct that route in ${routesSource(call)}:`, `audience: ${quoted(audience)}`);
}

function missingConsent(caller: AgentRuntime, audience: string, view: RemedyView): string | undefined {
  const found = withoutConsent(caller, audience, view);
  if (found === undefined) return undefined;
  const workload = `${caller.metadata.namespace}/${caller.spec.targetRef.name}`;
  return withPaste(
    `Add ${code(workload)} to \`spec.identity.callers\` of ${nameOf(found.callee)}, if it should be allowed to call there. Put the same in that AgentRuntime's manifest.`,
    addCallerCommand(found.callee, workload, found.callers),
  );
}

/**
 * Finds the first agent with this client ID that does not allow the caller. If several agents share a client, all of
 * them must allow it.
 */
function withoutConsent({ metadata, spec }: AgentRuntime, audience: string, view: RemedyView) {
  const caller = { namespace: metadata.namespace ?? '', name: spec.targetRef.name };
  return view.runtimes
    .filter((runtime) => clientOf(runtime) === audience)
    .flatMap((callee) => {
      const callers = callee.spec.identity?.callers ?? view.configOf(callee)?.config.oauthClients.callers;
      if (callers === undefined) return [];
      const key = { namespace: callee.metadata.namespace ?? '', name: callee.metadata.name ?? '' };
      return consents([{ key, callers }], caller) ? [] : [{ callee, callers }];
    })[0];
}
