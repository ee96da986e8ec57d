/**
 * Serves the fleet page and its API. The page's files are public. The API requires a token and is answered by the
 * leader, to which other replicas forward requests.
 */

import type { FleetError } from '../api/fleet.ts';
import { fleet } from '../api/fleet-access.ts';
import type { PageFiles } from '../api/fleet-page.ts';
import type { Site, SiteAnswer, SiteRequest } from '../engine/admission/site.ts';
import type { Clock, Log } from '../engine/types.ts';
import type { Access } from './access/access.ts';
import { answerOf, type FleetResult } from './answers.ts';
import { createCpuThrottle } from './cpu-throttle.ts';
import { createMemo } from './memo.ts';
import { type Content, contentReply, errorReply, fileContent, viewContent } from './replies.ts';
import { type Route, routeOf } from './route.ts';
import { covers, type Viewer } from './viewer.ts';
import type { Sources } from './views/sources.ts';

export interface RoutesOptions {
  readonly access: Access;
  readonly files: () => Promise<PageFiles>;
  /**
   * Returns the data for the views and the time since which it was collected, or undefined if this replica is not the
   * leader.
   */
  readonly leaderState: () => Promise<{ readonly sources: Sources; readonly since: Date } | undefined>;
  /** Forwards the request to the leader. */
  readonly forward: (request: SiteRequest) => Promise<SiteAnswer | FleetError>;
  /**
   * Runs the checks of `rossoctl doctor`. A result that names a namespace is shown only to viewers of that namespace.
   */
  readonly checks: () => Promise<readonly { readonly namespace?: string | undefined }[]>;
  readonly clock: Clock;
  readonly log: Log;
}

const viewTtlMs = 2_000;
/** The limits on concurrent requests, for the accounts of one namespace and in total. */
const maxInFlight = { perNamespace: 16, all: 128 } as const;

const busy: FleetError = { error: 'busy', message: 'Too many requests are under way. Try again in a moment.' };

export function createRoutes(options: RoutesOptions): Site {
  const file = createFiles(options);
  const api = createApi(options);
  const inFlight: string[] = [];

  async function answer(request: SiteRequest): Promise<SiteAnswer | FleetError> {
    const [path = '', ...query] = request.url.slice(fleet.path.length).split('?');
    if (!path.startsWith(fleet.api)) return file(path || 'index.html', request);
    const token = request.headers[fleet.tokenHeader];
    const viewer = await options.access(typeof token === 'string' ? token : undefined, request.address);
    if ('error' in viewer) return viewer;
    const route = routeOf(path.slice(fleet.api.length), new URLSearchParams(query.join('?')));
    if ('error' in route) return route;
    const own = inFlight.filter((home) => home === viewer.home).length;
    if (own >= maxInFlight.perNamespace || inFlight.length >= maxInFlight.all) return busy;
    inFlight.push(viewer.home);
    return await api(route, viewer, request).finally(() => inFlight.splice(inFlight.indexOf(viewer.home), 1));
  }

  return {
    path: fleet.path,
    answer: async (request) => {
      const reply = await answer(request).catch((error: unknown) => failure(error, options.log));
      return 'error' in reply ? errorReply(reply) : reply;
    },
  };
}

/** Logs the error and returns a generic message, because the client may not be authenticated. */
function failure(error: unknown, log: Log): FleetError {
  log.warn('a request to the fleet page fails', { err: error });
  const isForbidden = error instanceof Error && 'status' in error && error.status === 403;
  const message = isForbidden
    ? 'The operator may not create tokenreviews or subjectaccessreviews. Apply the roles of this release.'
    : 'The operator cannot answer now; its log says why. Try again, or run: rossoctl doctor';
  return { error: 'unavailable', message };
}

function createFiles({ files, clock }: RoutesOptions) {
  const built = createMemo<ReadonlyMap<string, Content>>(clock, Infinity);
  const build = async () => new Map(Object.entries(await files()).map(([name, file]) => [name, fileContent(file)]));
  return async (name: string, request: SiteRequest): Promise<SiteAnswer | FleetError> => {
    const content = (await built.get('', build)).get(name);
    return content
      ? contentReply(content, request)
      : { error: 'not-found', message: 'The fleet page has no such file.' };
  };
}

function createApi({ leaderState, forward, checks, clock }: RoutesOptions) {
  const throttle = createCpuThrottle(clock);
  const views = createMemo<Content | FleetError>(clock, viewTtlMs);
  const results = createMemo<Awaited<ReturnType<typeof checks>>>(clock, viewTtlMs);
  return async (route: Route, viewer: Viewer, request: SiteRequest): Promise<SiteAnswer | FleetError> => {
    const leader = await leaderState();
    if (leader === undefined) return forward(request);
    const contentOf = (answer: FleetResult) => {
      const stamp = { asOf: clock.now().toISOString(), countingSince: leader.since.toISOString() };
      return 'view' in answer ? viewContent(answer.view, stamp) : answer;
    };
    const made = await views.get(JSON.stringify([viewer, route]), async () => {
      if (route.kind !== 'checks') {
        return throttle.run(async () =>
          contentOf(await answerOf(route, viewer, { ...leader, yieldCpu: throttle.yieldCpu })),
        );
      }
      const all = await results.get('', checks);
      const seen = all.filter(({ namespace }) => namespace === undefined || covers(viewer.sees, namespace));
      return contentOf({ view: { checks: seen } });
    });
    return 'error' in made ? made : contentReply(made, request);
  };
}
