/**
 * Envoy settings and filters that keep the proxy transparent, so that requests and responses arrive as they were sent.
 * `docs/reference/enrolment.md` lists the changes that remain.
 */

import type { Direction } from '../decision.ts';
import { extension, type JsonObject, metadata } from './names.ts';

/**
 * The HTTP/1 options for both clients and servers. By default Envoy converts header names to lower case, drops trailers
 * and replaces the reason phrase.
 */
export const http1: JsonObject = {
  enableTrailers: true,
  headerKeyFormat: {
    statefulFormatter: extension(
      'envoy.http.stateful_header_formatters.preserve_case',
      'envoy.extensions.http.header_formatters.preserve_case.v3.PreserveCaseFormatterConfig',
      { forwardReasonPhrase: true },
    ),
  },
};

/**
 * Returns patterns that together match every text except `word`. Envoy's regular expressions have no negation, so there
 * is one pattern for each position at which a text can first differ.
 */
function anyTextBut(word: string): JsonObject[] {
  const differing = Array.from(word, (letter, at) => `${word.slice(0, at)}([^${letter}].*)?`);
  return [...differing, `${word}.+`].map((pattern) => ({ safeRegex: { regex: `(?i)${pattern}` } }));
}

/**
 * Envoy removes every `Upgrade` offer except WebSocket, and forwards the request as plain HTTP. By default it would
 * respond with 403, which would break Apache HttpClient, since that offers TLS by default. The offers cannot be
 * forwarded, because requests inside the new protocol would not be checked.
 */
export const ignoredUpgrades: JsonObject[] = anyTextBut('websocket');

const forwardedProto = 'x-forwarded-proto';
const notSent = 'not-sent';
const sentEmpty = 'sent-empty';
/** A temporary header. It avoids the `x-rossoctl-` prefix, because the processor removes headers with that prefix. */
const sentScheme = 'rossoctl-sent-scheme';

/**
 * Records two things before Envoy rewrites them, so that `restoreRequest` can undo the rewriting.
 *
 * The first is `X-Forwarded-Proto`, which Envoy needs to choose a route. If the header is missing, Envoy fills in the
 * scheme of its own connection, which is `https` under mutual TLS although the caller used `http`. If the header is
 * empty, Envoy finds no route. Both cases get a placeholder.
 *
 * The second is whether an outbound request had an absolute URL. Envoy shortens `GET http://host/path` to `GET /path`,
 * which a forward proxy rejects. At this stage an HTTP/1 request has a scheme only if its URL was absolute.
 */
export function noteRequest(direction: Direction): JsonObject {
  const add = (key: string, value: string) => ({ append: { header: { key, value }, appendAction: 'ADD_IF_ABSENT' } });
  const ifEmpty = `%CEL(request.headers['${forwardedProto}'] == '' ? '${sentEmpty}' : '')%`;
  const fill = { append: { header: { key: forwardedProto, value: ifEmpty } } };
  const form = direction === 'outbound' ? [{ remove: sentScheme }, add(sentScheme, '%REQ(:SCHEME)%')] : [];
  return extension(
    'envoy.http.early_header_mutation.header_mutation',
    'envoy.extensions.http.early_header_mutation.header_mutation.v3.HeaderMutation',
    { mutations: [add(forwardedProto, notSent), fill, ...form] },
  );
}

const restoreForwardedProto = `
  local proto = headers:get("${forwardedProto}")
  if proto == "${notSent}" then
    headers:remove("${forwardedProto}")
  elseif proto == "${sentEmpty}" then
    headers:replace("${forwardedProto}", "")
  end`;

/**
 * Restores the absolute URL, unless the processor has set a destination or required mutual TLS. Such a request goes
 * directly to its host and not to a forward proxy.
 */
const restoreAbsoluteUrl = `
  local scheme = headers:get("${sentScheme}")
  if scheme == nil then return end
  headers:remove("${sentScheme}")
  local info = handle:streamInfo()
  if info:protocol() == "HTTP/2" or headers:get(":method") == "CONNECT" then return end
  local way = info:dynamicMetadata():get("${metadata.namespace}") or {}
  if way["${metadata.destination}"] == nil and not way["${metadata.mtls}"] then
    headers:replace(":path", scheme .. "://" .. headers:get(":authority") .. headers:get(":path"))
  end`;

/**
 * Returns the Lua filter that undoes the rewriting described at `noteRequest`. Envoy cannot choose a route again after
 * this filter.
 */
export function restoreRequest(direction: Direction): JsonObject {
  const steps = restoreForwardedProto + (direction === 'outbound' ? restoreAbsoluteUrl : '');
  const inlineString = `function envoy_on_request(handle)\n  local headers = handle:headers()${steps}\nend\n`;
  return extension('rossoctl.restore_request', 'envoy.extensions.filters.http.lua.v3.Lua', {
    clearRouteCache: false,
    defaultSourceCode: { inlineString },
  });
}

/**
 * Removes request trailers that have the name of a header which the sidecar checks or strips. Some servers merge
 * trailers into the headers, so a caller could otherwise use them to bypass the sidecar.
 */
export const removeForgedTrailers: JsonObject = extension(
  'envoy.filters.http.header_mutation',
  'envoy.extensions.filters.http.header_mutation.v3.HeaderMutation',
  {
    mutations: {
      requestTrailersMutations: [
        { removeOnMatch: { keyMatcher: { exact: 'authorization' } } },
        ...['x-forwarded-', 'x-envoy-', 'x-rossoctl-'].map((prefix) => ({ removeOnMatch: { keyMatcher: { prefix } } })),
      ],
    },
  },
);
