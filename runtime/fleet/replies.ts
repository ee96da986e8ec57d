/** Turns the fleet page's files, views and errors into HTTP responses, with headers, ETags and gzip. */

import { gunzipSync, gzipSync } from 'node:zlib';
import type { FleetError, Stamp } from '../api/fleet.ts';
import { fleet } from '../api/fleet-access.ts';
import { type PageFile, pageHeaders } from '../api/fleet-page.ts';
import { release } from '../api/release.ts';
import { sha256Hex } from '../encoding/digest.ts';
import type { SiteAnswer, SiteRequest } from '../engine/admission/site.ts';

/** A response body in plain and compressed form, which can be sent to any number of clients. */
export interface Content extends PageFile {
  readonly plain: Uint8Array;
}

const json = 'application/json; charset=utf-8';
const always = { ...pageHeaders, [fleet.releaseHeader]: release };
const statuses: Readonly<Record<FleetError['error'], number>> = {
  'bad-request': 400,
  token: 401,
  forbidden: 403,
  'not-found': 404,
  busy: 429,
  unavailable: 503,
};

export function fileContent(file: PageFile): Content {
  return { ...file, plain: gunzipSync(file.gzip) };
}

/**
 * Encodes a view with its stamp. The ETag leaves out `asOf`, so it changes only when the data does. `view` must have at
 * least one member.
 */
export function viewContent(view: object, { asOf, countingSince }: Stamp): Content {
  const timeless = JSON.stringify({ countingSince, ...view });
  const plain = Buffer.from(`{"asOf":${JSON.stringify(asOf)},${timeless.slice(1)}`);
  return { type: json, plain, gzip: gzipSync(plain, { level: 3 }), etag: `W/"${sha256Hex(timeless).slice(0, 24)}"` };
}

export function contentReply({ type, etag, gzip, plain }: Content, { headers: asked }: SiteRequest): SiteAnswer {
  const headers = { ...always, etag, vary: `accept-encoding, ${fleet.tokenHeader}` };
  if (String(asked['if-none-match']).includes(etag)) return { status: 304, headers };
  const takesGzip = /\bgzip\b(?!\s*;\s*q=0(?![.\d]*[1-9]))/.test(String(asked['accept-encoding']));
  if (!takesGzip) return { status: 200, headers: { ...headers, 'content-type': type }, body: plain };
  return { status: 200, headers: { ...headers, 'content-type': type, 'content-encoding': 'gzip' }, body: gzip };
}

export function errorReply({ error, message }: FleetError): SiteAnswer {
  const status = statuses[error];
  const headers = { ...always, 'content-type': json, ...(status >= 429 && { 'retry-after': '2' }) };
  return { status, headers, body: Buffer.from(JSON.stringify({ error, message })) };
}
