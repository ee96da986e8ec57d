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
import { type Answer, answerOf } from './answers.ts';
import { createMemo } from './memo.ts';
import { type Content, contentReply, errorReply, fileContent, viewContent } from './replies.ts';
import { type Route, routeOf } from './route.ts';
import { createTurns } from './turns.ts';
import { covers, type Viewer } from './viewer.ts';
import type { Sources } from './views/sources.ts';

export interface RoutesOptions {
  readonly access: Access;
  readonly files: () => Promise<PageFiles>;
  /**
   * Returns the data for the views and the time since which it was collected, or undefined if this replica is not the
   * leader.
   */
  readonly holding: () => Promise<{ readonly sources: Sources; readonly since: Date } | undefined>;
  /** Forwards the request to the leader. */
  readonly passOn: (request: SiteRequest) => Promise<SiteAnswer | FleetError>;
  /**
   * Runs the checks of `rossoctl doctor`. A result that names a namespace is shown only to viewers of that namespace.
   */
  readonly checks: () => Promise<readonly { readonly namespace?: string | undefined }[]>;
  readonly clock: Clock;
  readonly log: Log;
}

const viewKeptMs = 2_000;
/** The limits on concurrent requests, for the accounts of one namespace and in total. */
const mostAtOnce = { aNamespace: 16, all: 128 } as const;

const busy: FleetError = { error: 'busy', message: 'Too many requests are under way. Try again in a moment.' };

export function createRoutes(options: RoutesOptions): Site {
  const file = createFiles(options);
  const api = createApi(options);
  const underWay: string[] = [];

  async function answer(request: SiteRequest): Promise<SiteAnswer | FleetError> {
    const [path = '', ...query] = request.url.slice(fleet.path.length).split('?');
    if (!path.startsWith(fleet.api)) return file(path || 'index.html', request);
    const token = request.headers[fleet.tokenHeader];
    const viewer = await options.access(typeof token === 'string' ? token : undefined, request.address);
    if ('error' in viewer) return viewer;
    const route = routeOf(path.slice(fleet.api.length), new URLSearchParams(query.join('?')));
    if ('error' in route) return route;
    const own = underWay.filter((home) => home === viewer.home).length;
    if (own >= mostAtOnce.aNamespace || underWay.length >= mostAtOnce.all) return busy;
    underWay.push(viewer.home);
    return await api(route, viewer, request).finally(() => underWay.splice(underWay.indexOf(viewer.home), 1));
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

function createApi({ holding, passOn, checks, clock }: RoutesOptions) {
  const turns = createTurns(clock);
  const views = createMemo<Content | FleetError>(clock, viewKeptMs);
  const results = createMemo<Awaited<ReturnType<typeof checks>>>(clock, viewKeptMs);
  return async (route: Route, viewer: Viewer, request: SiteRequest): Promise<SiteAnswer | FleetError> => {
    const held = await holding();
    if (held === undefined) return passOn(request);
    const contentOf = (answer: Answer) => {
      const stamp = { asOf: clock.now().toISOString(), countingSince: held.since.toISOString() };
      return 'view' in answer ? viewContent(answer.view, stamp) : answer;
    };
    const made = await views.get(JSON.stringify([viewer, route]), async () => {
      if (route.kind !== 'checks') {
        return turns.take(async () => contentOf(await answerOf(route, viewer, { ...held, breathe: turns.breathe })));
      }
      const all = await results.get('', checks);
      const seen = all.filter(({ namespace }) => namespace === undefined || covers(viewer.sees, namespace));
      return contentOf({ view: { checks: seen } });
    });
    return 'error' in made ? made : contentReply(made, request);
  };
}
