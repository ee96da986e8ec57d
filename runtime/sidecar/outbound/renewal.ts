/** Performs one renewal of the tokens that the sidecar holds for a long task. `tasks.ts` schedules the renewals. */

import { unverifiedClaims } from '../../oauth/bearer.ts';
import type { TokenSpec } from '../../oauth/token-request.ts';
import type { TokenOutcome } from '../../oauth/token-response.ts';
import type { Clock } from '../../process/clock.ts';
import type { Log } from '../../process/types.ts';
import type { FetchToken } from './fetch.ts';

export interface HeldTokens {
  readonly access: NonNullable<TokenSpec['subject']>;
  readonly refreshToken: string | undefined;
  /** False while `access` is still the caller's own token. */
  readonly isRenewed: boolean;
}

export type Renewal =
  | { readonly kind: 'renewed'; readonly held: HeldTokens; readonly renewInMs: number }
  /** The identity provider no longer accepts the token, for example because the user has logged out. */
  | { readonly kind: 'ended' }
  /** A later attempt may succeed. */
  | { readonly kind: 'failed' };

/** Never throws. */
export type Renew = (held: HeldTokens) => Promise<Renewal>;

/** A token for no particular audience is issued to the agent's own client, which may exchange it later. */
const ownClient = { audience: '', scopes: [], tokenUrl: '' } as const;

/** Renewing at least this often keeps a session from idling out, however long its access tokens last. */
const maxIntervalMs = 300_000;

const idleRemedy =
  "to keep the user's session from idling out, set identity.taskMinutes on the agent that the user calls too";

/**
 * A refresh token is preferred, because in Keycloak only a refresh keeps the user's session from idling out. Keycloak issues none
 * for a service account's token, an offline session or a token that another agent has exchanged, nor to a client that does not
 * allow it. The access token is then exchanged for a newer one.
 */
export function createRenew(fetchToken: FetchToken, clock: Clock, log: Log): Renew {
  let hasLogged = false;

  async function exchange({ access: subject, isRenewed }: HeldTokens): Promise<TokenOutcome> {
    const mayGetRefresh = !isRenewed && unverifiedClaims(subject.token)?.['sid'] !== undefined;
    if (!mayGetRefresh) return fetchToken({ ...ownClient, subject });
    const withRefresh = await fetchToken({ ...ownClient, subject, refresh: 'request' });
    if (withRefresh.kind === 'token' || withRefresh.kind === 'unavailable') return withRefresh;
    const plain = await fetchToken({ ...ownClient, subject });
    if (plain.kind === 'token' && !hasLogged) {
      hasLogged = true;
      log.info('the identity provider gives no refresh token for a long task', { remedy: idleRemedy });
    }
    return plain;
  }

  return async (before) => {
    const { access, refreshToken } = before;
    const askedAtMs = clock.now().getTime();
    if (refreshToken === undefined && access.expiresAtMs <= askedAtMs) return { kind: 'ended' };
    const outcome = await (refreshToken === undefined
      ? exchange(before)
      : fetchToken({ ...ownClient, subject: { token: refreshToken, expiresAtMs: Infinity }, refresh: 'redeem' }));
    if (outcome.kind === 'refused') return { kind: 'ended' };
    if (outcome.kind !== 'token' || outcome.lifeSeconds === undefined) return { kind: 'failed' };
    const lifeMs = outcome.lifeSeconds * 1000;
    const held = {
      access: { token: outcome.token, expiresAtMs: askedAtMs + lifeMs },
      refreshToken: outcome.refreshToken ?? refreshToken,
      isRenewed: true,
    };
    return { kind: 'renewed', held, renewInMs: Math.min(lifeMs / 2, maxIntervalMs) };
  };
}
