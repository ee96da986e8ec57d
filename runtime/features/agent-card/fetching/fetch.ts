/** Fetches a card over HTTP. The agent may be hostile, so time, size and redirects are all limited. */

import type { IncomingMessage } from 'node:http';
import { annotations } from '../../../api/names.ts';
import { type FetchFailure, failed, forbiddenAddress, networkFailure, timedOut } from '../../../polling/failure.ts';
import { ask, isForbidden, withinMs } from '../../../polling/fetch.ts';
import { maxPieces, readBody } from '../../../polling/response-body.ts';
import type { FetchOnce, FetchResult, KnownEtag, PodEndpoint } from '../../../polling/types.ts';
import { cardLimits, readCard } from '../../../signature/document.ts';
import { type CardRequest, type NextStep, nextStepOf, wellKnownPaths } from './response.ts';

export interface FetcherOptions {
  /** The timeout for the whole fetch, including all paths and redirects. Defaults to 10,000. */
  readonly timeoutMs?: number;
  /** For tests: overrides where to connect, and disables the check for forbidden addresses. */
  readonly reach?: (endpoint: PodEndpoint) => { readonly address: string; readonly port: number };
}

const maxRedirects = 3;
/** The maximum size of a response body after decompression. */
const maxBytes = cardLimits.bytes;

/**
 * The state of one fetch. `isVersioned` says whether to send the `A2A-Version` header, and becomes false after a 400.
 */
interface FetchContext {
  readonly endpoint: PodEndpoint;
  readonly known: KnownEtag | undefined;
  readonly target: { readonly address: string; readonly port: number };
  readonly signal: AbortSignal;
  isVersioned: boolean;
}

type Found = FetchResult | ({ readonly kind: 'absent' } & FetchFailure);
type Absence = FetchFailure & { readonly path: string };
type Retry = Extract<NextStep, { kind: 'plain' } | { kind: 'follow' }>;

/**
 * Returns a function that tries the endpoint's annotated path or, if there is none, each well-known path in turn. It
 * refuses to connect to loopback, link-local (cloud metadata) and multicast addresses.
 */
export function createFetcher(options: FetcherOptions = {}): FetchOnce {
  const { timeoutMs = 10_000, reach } = options;
  return async (endpoint, known, signal) => {
    if (reach === undefined && isForbidden(endpoint.address)) return failed(endpoint, '', forbiddenAddress);
    const target = reach?.(endpoint) ?? endpoint;
    return withinMs(timeoutMs, signal, (deadline) =>
      tryPaths({ endpoint, known, target, signal: deadline, isVersioned: true }, timedOut(timeoutMs)),
    );
  };
}

async function tryPaths(context: FetchContext, timeout: FetchFailure): Promise<FetchResult> {
  const absences: Absence[] = [];
  for (const path of context.endpoint.path === undefined ? wellKnownPaths : [context.endpoint.path]) {
    const found = await fetchPath(context, path).catch((error: unknown) =>
      failed(context.endpoint, path, context.signal.aborted ? timeout : networkFailure(error)),
    );
    if (found.kind !== 'absent') return found;
    absences.push({ path, ...found });
  }
  // If any path returned a body, that body was probably meant to be the card, so its error takes precedence.
  const hasBody = absences.some(({ reason }) => reason === 'NotJSON');
  const advice = hasBody ? '' : `; if it is elsewhere, set annotation ${annotations.cardPath} on the pod template`;
  return failed(context.endpoint, '', {
    reason: hasBody ? 'NotJSON' : 'HTTPStatus',
    cause: `serves no card: ${absences.map(({ path, cause }) => `${path.split('?', 1)[0]} ${cause}`).join(', ')}${advice}`,
  });
}

/** Requests one path and follows its redirects. Each request uses a new connection. */
async function fetchPath(context: FetchContext, path: string): Promise<Found> {
  let at: string = path;
  for (let hops = 0; hops <= maxRedirects; ) {
    const isConditional = at === path && context.known?.path === path;
    const request = { endpoint: context.endpoint, path: at, isVersioned: context.isVersioned, isConditional };
    const outcome = await exchange(context, request, path);
    if (outcome.kind === 'plain') context.isVersioned = false;
    else if (outcome.kind !== 'follow') return outcome;
    else {
      at = outcome.path;
      hops += 1;
    }
  }
  return failed(context.endpoint, path, { reason: 'Redirected', cause: `redirects more than ${maxRedirects} times` });
}

function exchange(context: FetchContext, request: CardRequest, path: string): Promise<Found | Retry> {
  const { endpoint, known, target, signal } = context;
  const headers = {
    host: endpoint.host,
    accept: 'application/json, application/a2a+json',
    ...(request.isVersioned ? { 'a2a-version': '1.0' } : {}),
    ...(request.isConditional ? { 'if-none-match': known?.etag } : {}),
  };
  return ask({ target, path: request.path, headers, signal }, async (response) => {
    const step = nextStepOf(request, response.statusCode ?? 0, response.headers.location);
    if (step.kind === 'read') return await readDocument(request, response, path);
    return step.kind === 'failed' ? failed(endpoint, request.path, step) : step;
  });
}

/** Reads and parses the response body. `path` is the path that was first requested, before any redirect. */
async function readDocument(request: CardRequest, response: IncomingMessage, path: string): Promise<Found> {
  const { endpoint } = request;
  const failure = (reason: FetchFailure['reason'], cause: string) => failed(endpoint, request.path, { reason, cause });
  const body = await readBody(response, maxBytes);
  if (body.kind === 'too-large') return failure('TooLarge', `sends more than ${maxBytes} bytes`);
  if (body.kind === 'shredded') return failure('TooLarge', `sends its body in more than ${maxPieces} pieces`);
  if (body.kind === 'unknown-encoding')
    return failure('NotJSON', `sends a body compressed as ${body.encoding}, which is not supported`);
  const reading = readCard(body.bytes);
  if ('card' in reading) {
    const etag = request.path === path ? usableEtag(response.headers.etag) : undefined;
    return { kind: 'document', body: body.bytes, path, ...(etag === undefined ? {} : { etag }) };
  }
  if (reading.refused === 'not-json')
    return { kind: 'absent', reason: 'NotJSON', cause: `sends no JSON: ${reading.detail}` };
  return failure('NotACard', `sends no card: ${reading.detail}`);
}

/** Returns the ETag if it is valid (RFC 9110 section 8.8.3) and only ASCII. Other bytes could not be sent back. */
function usableEtag(etag: string | undefined): string | undefined {
  return etag !== undefined && /^(W\/)?"[\x21\x23-\x7e]{0,512}"$/.test(etag) ? etag : undefined;
}
