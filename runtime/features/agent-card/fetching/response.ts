/** Decides the next step of a fetch from a response's status and headers. */

import { annotations } from '../../../api/names.ts';
import { plainText } from '../../../encoding/plain-text.ts';
import { type FetchFailure, hostAndPort } from '../../../polling/failure.ts';
import type { PodEndpoint } from '../../../polling/types.ts';

/** The paths at which agents serve their cards. A2A 0.2 and earlier use only the second. */
export const wellKnownPaths = ['/.well-known/agent-card.json', '/.well-known/agent.json'] as const;

export type NextStep =
  | { readonly kind: 'read' }
  | { readonly kind: 'unchanged' }
  /** Retry without the `A2A-Version` header. */
  | { readonly kind: 'plain' }
  | { readonly kind: 'follow'; readonly path: string }
  /** There is no card at this path, but the next well-known path may have one. */
  | ({ readonly kind: 'absent' } & FetchFailure)
  | ({ readonly kind: 'failed' } & FetchFailure);

export interface CardRequest {
  readonly endpoint: PodEndpoint;
  /** The path, including any query string. */
  readonly path: string;
  readonly isVersioned: boolean;
  readonly isConditional: boolean;
}

const absentStatuses: ReadonlySet<number> = new Set([404, 405, 410, 501]);
const redirectStatuses: ReadonlySet<number> = new Set([301, 302, 303, 307, 308]);

export function nextStepOf(request: CardRequest, status: number, location: string | undefined): NextStep {
  if (status === 200) return { kind: 'read' };
  if (status === 304 && request.isConditional) return { kind: 'unchanged' };
  if (status === 400 && request.isVersioned) return { kind: 'plain' };
  if (redirectStatuses.has(status) && location !== undefined) return followed(request, location);
  const advice = request.endpoint.path !== undefined && (status === 401 || status === 403) ? closedPath : '';
  const cause = `answered ${status}${advice}`;
  return { kind: absentStatuses.has(status) ? 'absent' : 'failed', reason: 'HTTPStatus', cause };
}

const closedPath = `; the sidecar opens the path only if annotation ${annotations.cardPath} is on the pod template, or identity.bypassPaths has it`;

/** Follows same-origin redirects only, so that an agent cannot point the operator at another host. */
function followed({ endpoint, path }: CardRequest, location: string): NextStep {
  const to = URL.parse(location, `http://${endpoint.host}${path}`);
  const ownOrigins = [endpoint.host, hostAndPort(endpoint)].map((host) => URL.parse(`http://${host}`)?.origin);
  if (to !== null && ownOrigins.includes(to.origin)) return { kind: 'follow', path: `${to.pathname}${to.search}` };
  const destination = plainText(to?.origin ?? location, 100);
  return { kind: 'failed', reason: 'Redirected', cause: `redirects to ${destination}, which is not followed` };
}
