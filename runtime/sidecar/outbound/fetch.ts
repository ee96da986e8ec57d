/**
 * Fetches tokens from the identity provider's token endpoint. A fetch has one overall deadline, retries each request at
 * most once, and goes through a circuit breaker.
 */

import { unverifiedClaims } from '../../oauth/bearer.ts';
import { redactedError } from '../../oauth/error-description.ts';
import type { IdpAnswer, IdpClient, IdpRequest, NoAnswer } from '../../oauth/fetch.ts';
import { type ClientAuth, type TokenSpec, tokenRequest } from '../../oauth/token-request.ts';
import { isClientRefused, type TokenOutcome, tokenOutcome } from '../../oauth/token-response.ts';
import { type Clock, pause } from '../../process/clock.ts';
import type { Metrics } from '../../process/metrics.ts';
import type { Log } from '../../process/types.ts';
import { untilAborted } from '../../process/until-aborted.ts';
import { createCircuit } from './circuit.ts';
import { createNarrowing, type TokenReply } from './narrowing.ts';

/**
 * During a rotation, `fallback` has the other secret. `prefer` is called if the identity provider accepts that secret.
 */
type HeldAuth = ClientAuth & { readonly fallback?: { readonly auth: ClientAuth; prefer(): void } };

/** `missing` says which credentials are not available yet. */
export type OwnAuth = HeldAuth | { readonly missing: string };

export interface TokenFetcherOptions {
  readonly client: IdpClient;
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
  /** Called before each fetch, so that a rotated secret or SVID applies at once. */
  readonly auth: () => OwnAuth | Promise<OwnAuth>;
  /** The default for targets without a token URL. */
  readonly tokenUrl: string;
  /**
   * The deadline of a whole fetch, including retries. Default 7,000, which is below the 8,000 that a decision may take.
   */
  readonly deadlineMs?: number;
  /** The timeout of one attempt. Default 5,000. */
  readonly timeoutMs?: number;
}

/** Never throws. */
export type FetchToken = (spec: TokenSpec) => Promise<TokenOutcome>;

const retryStatus: readonly number[] = [502, 503, 504];
const awaitedSeconds = 5;

/** While an endpoint's circuit is open, fetches fail without calling it. */
export function createTokenFetcher(options: TokenFetcherOptions): FetchToken {
  const { clock, deadlineMs = 7_000 } = options;
  const circuit = createCircuit(deadlineMs);
  const meter = tokenMeter(options.metrics);
  const checkAudience = audienceWarner(options.log);
  const narrowed = createNarrowing(options.log);
  return async (spec) => {
    const begunMs = clock.monotonicMs();
    const auth = await authWithin(options);
    // The endpoint has not failed, so the circuit is unaffected.
    if ('missing' in auth) return unavailable(auth.missing, awaitedSeconds);
    const url = spec.tokenUrl === '' ? options.tokenUrl : spec.tokenUrl;
    const refusal = circuit.refusal(url, clock.monotonicMs());
    if (refusal !== undefined) return unavailable(refusal.why, Math.ceil(refusal.waitMs / 1000));
    const ask = (asked: TokenSpec) =>
      withEitherSecret(auth, async (used) => {
        const answer = await sendWithRetry(
          options,
          { method: 'POST', url, ...tokenRequest(asked, used) },
          begunMs + deadlineMs,
        );
        const outcome = tokenOutcome(asked, answer, clock.now().getTime() / 1000);
        return { outcome, answered: outcome.kind === 'token' ? undefined : answeredOf(answer, asked, used) };
      });
    const { outcome, answered } = await narrowed(spec, ask);
    if (outcome.kind !== 'unavailable' || outcome.isIsolated === true) circuit.succeeded(url);
    else circuit.failed(url, clock.monotonicMs(), outcome.description, outcome.retryAfterSeconds);
    meter(outcome.kind, (clock.monotonicMs() - begunMs) / 1000);
    if (outcome.kind === 'token') checkAudience(spec, outcome.token);
    else logFailure(options.log, spec, { url, ...failureFields(spec, outcome), answered });
    return outcome;
  };
}

async function withEitherSecret(auth: HeldAuth, send: (auth: ClientAuth) => Promise<TokenReply>): Promise<TokenReply> {
  const first = await send(auth);
  if (auth.fallback === undefined || !isClientRefused(first.outcome)) return first;
  const second = await send(auth.fallback.auth);
  if (second.outcome.kind !== 'unavailable' && !isClientRefused(second.outcome)) auth.fallback.prefer();
  return second;
}

/**
 * Warns once for each audience if an issued token lacks that audience. The token is still sent, because only the
 * destination knows whether it needs the audience.
 */
function audienceWarner(log: Log): (spec: TokenSpec, token: string) => void {
  const warned = new Set<string>();
  return ({ audience }, token) => {
    const claims = audience === '' || warned.has(audience) ? undefined : unverifiedClaims(token);
    if (claims === undefined || [claims['aud']].flat().includes(audience)) return;
    warned.add(audience);
    const remedy =
      'if the host answers 401, see condition AudiencesGranted of the AgentRuntime, or put the client scope that adds the audience in scopes of the route';
    log.warn('a token does not name the audience that was asked for', { audience, aud: claims['aud'], remedy });
  };
}

function unavailable(description: string, retryAfterSeconds: number): TokenOutcome {
  return { kind: 'unavailable', description, retryAfterSeconds };
}

async function authWithin({ auth, timeoutMs = defaultTimeoutMs }: TokenFetcherOptions): Promise<OwnAuth> {
  const missing = "this agent's own credentials are not available now";
  try {
    return (await untilAborted(Promise.resolve(auth()), AbortSignal.timeout(timeoutMs))) ?? { missing };
  } catch {
    return { missing };
  }
}

const defaultTimeoutMs = 5_000;

/** `endMs` is the deadline on the monotonic clock. */
async function sendWithRetry(options: TokenFetcherOptions, request: Omit<IdpRequest, 'timeoutMs'>, endMs: number) {
  const { client, clock, timeoutMs = defaultTimeoutMs } = options;
  const leftMs = (): number => Math.min(timeoutMs, endMs - clock.monotonicMs());
  const answer = await client.ask({ ...request, timeoutMs: leftMs() });
  if (!isRetryable(answer)) return answer;
  await pause(clock, 50 + 200 * Math.random(), new AbortController().signal);
  return leftMs() > 0 ? client.ask({ ...request, timeoutMs: leftMs() }) : answer;
}

/**
 * Retries only the failures that a restarting server causes. A timeout would probably happen again, and a server that
 * sends `Retry-After` is overloaded.
 */
function isRetryable(answer: IdpAnswer | NoAnswer): boolean {
  if (answer.kind === 'no-answer') return answer.reason === 'unreachable';
  return retryStatus.includes(answer.status) && (answer.retryAfterSeconds ?? 0) === 0;
}

type Failure = Exclude<TokenOutcome, { readonly kind: 'token' }>;

function logFailure(
  log: Log,
  { refresh }: TokenSpec,
  fields: ReturnType<typeof failureFields> & { url: string; answered: string | undefined },
): void {
  if (refresh === undefined) log.warn('no token for a call of the agent', fields);
  else if (refresh === 'redeem') log.info('the token of a long task was not renewed', fields);
  // An exchange without a refresh token follows, and is logged if it fails too.
  else log.debug('no refresh token for a long task', fields);
}

function failureFields({ subject, audience, scopes, refresh }: TokenSpec, outcome: Failure) {
  const grant = subject === undefined ? 'client-credentials' : refresh === 'redeem' ? 'refresh' : 'exchange';
  const why = outcome.kind === 'refused' ? refusals[outcome.status] : outcome.description;
  return { grant, audience, scopes, outcome: outcome.kind, why };
}

const refusals = {
  401: "the identity provider does not accept the caller's token",
  403: "the identity provider does not exchange the caller's token for this target",
} as const;

function answeredOf(answer: IdpAnswer | NoAnswer, { subject }: TokenSpec, auth: ClientAuth): string | undefined {
  if (answer.kind === 'no-answer') return undefined;
  return redactedError(answer, ['secret' in auth ? auth.secret : auth.assertion, subject?.token ?? '']);
}

function tokenMeter(metrics: Metrics): (result: TokenOutcome['kind'], seconds: number) => void {
  const total = metrics.counter<'result'>({
    name: 'rossoctl_sidecar_token_fetches_total',
    help: 'Token fetches from the token endpoint, by result.',
    labels: ['result'],
  });
  const duration = metrics.histogram({
    name: 'rossoctl_sidecar_token_fetch_seconds',
    help: 'Time taken to fetch a token from the token endpoint, including retries, in seconds.',
  });
  for (const result of ['unavailable', 'misconfigured']) total.inc({ result }, 0);
  return (result, seconds) => {
    total.inc({ result });
    duration.observe({}, seconds);
  };
}
