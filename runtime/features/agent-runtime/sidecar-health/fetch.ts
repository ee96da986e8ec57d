/** Fetches a sidecar's health report over HTTP. `poller.ts` decides when. */

import { type FetchFailure, failed, forbiddenAddress, networkFailure } from '../../../polling/failure.ts';
import { ask, isForbidden, withinMs } from '../../../polling/fetch.ts';
import { readBody } from '../../../polling/response-body.ts';
import type { FetchOnce, PodEndpoint } from '../../../polling/types.ts';
import { readReport } from './report.ts';

export interface SidecarFetcherOptions {
  /** The timeout for the whole response. */
  readonly timeoutMs: number;
  /** For tests: overrides where to connect, and disables the check for forbidden addresses. */
  readonly reach?: (endpoint: PodEndpoint) => { readonly address: string; readonly port: number };
}

const path = '/readyz?verbose';
const maxBytes = 65_536;

/** The fetched document is the reduced `SidecarReport` as JSON, so it changes only when the sidecar's health does. */
export function createSidecarFetcher({ timeoutMs, reach }: SidecarFetcherOptions): FetchOnce {
  return async (endpoint, _, signal) => {
    const fail = (failure: FetchFailure) => failed(endpoint, path, failure);
    if (reach === undefined && isForbidden(endpoint.address)) return fail(forbiddenAddress);
    const request = { target: reach?.(endpoint) ?? endpoint, path, headers: { host: endpoint.host } };
    return withinMs(timeoutMs, signal, async (ending) => {
      try {
        const body = await ask({ ...request, signal: ending }, (answer) => readBody(answer, maxBytes));
        const report = body.kind === 'whole' ? readReport(body.bytes) : undefined;
        if (report === undefined) return fail({ reason: 'NotJSON', cause: 'does not answer as a sidecar does' });
        return { kind: 'document', body: Buffer.from(JSON.stringify(report)), path };
      } catch (error) {
        const late = { reason: 'Timeout', cause: `does not answer within ${timeoutMs / 1000} s` } as const;
        return fail(ending.aborted ? late : networkFailure(error));
      }
    });
  };
}
