/**
 * Formats the error responses that Envoy generates itself ("local replies"), for example when the destination is down.
 * They get the same JSON body as the sidecar's refusals, so that callers do not mistake them for responses of the
 * application.
 */

import { type Direction, requestIdHeader, requestIdLength } from '../decision.ts';
import { type ErrorForm, errorBody, errorForms } from '../error-forms.ts';
import { type Intent, limitsOf } from './intent.ts';
import { extension, type JsonObject, metadata } from './names.ts';

/**
 * Returns the mappers of Envoy's `localReplyConfig`. Envoy uses the first one that matches. The processor's refusals
 * are left as they are.
 */
export function localReplyMappers(direction: Direction, intent: Intent): JsonObject[] {
  return [
    ...(direction === 'outbound' ? mtlsFailures(intent) : []),
    ...unreachable[direction](intent),
    retryBufferOverflow,
    ...limitFailures(direction, intent),
  ];
}

const flagged = (...flags: readonly string[]): JsonObject => ({ responseFlagFilter: { flags: [...flags] } });
const both = (...filters: readonly JsonObject[]): JsonObject => ({ andFilter: { filters: [...filters] } });
const compared = (op: 'EQ' | 'GE', defaultValue: number): JsonObject => ({
  comparison: { op, value: { defaultValue, runtimeKey: 'rossoctl.unset' } },
});
const withStatus = (status: number): JsonObject => ({ statusCodeFilter: compared('EQ', status) });
const withHeader = (name: string, regex: string): JsonObject => ({
  headerFilter: { header: { name, stringMatch: { safeRegex: { regex } } } },
});

/**
 * If Envoy could not read a request's headers, there is no request id. `request_id` is then null, and the header is
 * left out.
 */
const requestId = `%REQ(X-REQUEST-ID):${requestIdLength}%`;

const asJson = (jsonFormat: JsonObject): JsonObject => ({ contentType: 'application/json', jsonFormat });

const mapper = (filter: JsonObject, error: string, description: string, headers: JsonObject = {}): JsonObject => ({
  filter,
  bodyFormatOverride: asJson({ error, error_description: description, request_id: requestId }),
  headersToAdd: Object.entries({ ...headers, [requestIdHeader]: requestId }).map(([key, value]) => ({
    header: { key, value },
  })),
});

/**
 * Detects a connect timeout by duration: a refused connection fails at once, and no decision takes this long. Uses 90% because
 * Envoy may measure slightly less.
 */
const timedOut = (intent: Intent): JsonObject =>
  both(flagged('UF'), { durationFilter: compared('GE', 900 * limitsOf(intent).connectSeconds) });

/** The sidecar cannot see NetworkPolicies, so it can only hint at them. */
const networkPolicyHint =
  'a NetworkPolicy that keeps this pod from it looks like this: see condition NetworkPolicyReady of the AgentCards of both, and the policies of both namespaces';

/** Marks upstream failures for the Lua filter, which removes the header. */
const mark = 'x-rossoctl-unreachable';

const failed = (filter: JsonObject, error: string, description: string): JsonObject =>
  mapper(filter, error, description, { [mark]: '1' });

const letThrough = (why: string): string => `The request was let through, and ${why}.`;

const upstreamFailure = (filter: JsonObject, why: string): JsonObject =>
  failed(filter, 'destination_unavailable', letThrough(why));

/**
 * Returns one mapper for each error format in `error-forms.ts`, with the default format last. Only this failure gets
 * every format, because an unavailable destination is the one that SDKs see most often.
 */
function inEachForm(filter: JsonObject, why: string): readonly JsonObject[] {
  const usual = upstreamFailure(filter, why);
  const facts = { status: 503, error: 'destination_unavailable', description: letThrough(why), requestId };
  const inForm = (form: ErrorForm): JsonObject => ({
    ...usual,
    filter: both(filter, ...Object.entries(form.headers).map(([name, regex]) => withHeader(name, regex))),
    bodyFormatOverride: asJson(errorBody(facts, form)),
  });
  return [...errorForms.map(inForm), usual];
}

const noDestination = flagged('UF', 'UC', 'UH', 'NC');

/**
 * Only the outbound mappers mention NetworkPolicies, because no policy applies between a sidecar and its own
 * application.
 */
const unreachable: Readonly<Record<Direction, (intent: Intent) => readonly JsonObject[]>> = {
  inbound: () => [...inEachForm(noDestination, "the agent's own application does not answer: %RESPONSE_CODE_DETAILS%")],
  outbound: (intent) => [
    ...inEachForm(
      timedOut(intent),
      `its destination takes no connection (%RESPONSE_CODE_DETAILS%): ${networkPolicyHint}`,
    ),
    ...inEachForm(noDestination, 'its destination does not answer: %RESPONSE_CODE_DETAILS%'),
  ],
};

/**
 * Envoy responds with 507 if a request body outgrows the retry buffer while a retry is pending. This turns it into a
 * 503.
 */
const retryBufferOverflow: JsonObject = {
  ...upstreamFailure(
    withStatus(507),
    'the server refused it unread; it is too large to be repeated here, so try again',
  ),
  statusCode: 503,
};

/** Matches requests that the processor marked for mutual TLS. */
export const isForMtls: JsonObject = {
  filter: metadata.namespace,
  path: [{ key: metadata.mtls }],
  value: { boolMatch: true },
};

/** Explains a failed mutual TLS call from Envoy's response flags. There is no fallback to plain HTTP. */
function mtlsFailures(intent: Intent): readonly JsonObject[] {
  const isDecided = { metadataFilter: { matcher: isForMtls, matchIfKeyNotFound: false } };
  const reasons: readonly (readonly [JsonObject, why: string])[] = [
    [flagged('NC'), 'this pod has no identity in use; try again'],
    [
      flagged('UC'),
      "the destination ended the connection without an answer, as one does that does not take this pod's certificate: %RESPONSE_CODE_DETAILS%",
    ],
    [
      timedOut(intent),
      `the destination takes no connection, or speaks no TLS and waits. For the first, ${networkPolicyHint}`,
    ],
    [
      flagged('UF', 'UH'),
      'the destination does not answer (Connection_refused), speaks no TLS (WRONG_VERSION_NUMBER), or has no certificate that is trusted here (CERTIFICATE_VERIFY_FAILED): %UPSTREAM_TRANSPORT_FAILURE_REASON%',
    ],
  ];
  return reasons.map(([filter, why]) =>
    failed(
      both(isDecided, filter),
      'mtls_failed',
      `The request may leave by mutual TLS alone, and that failed: ${why}.`,
    ),
  );
}

/** Envoy's limit on response headers. */
const responseHeadersKb = 80;

/**
 * Returns the mappers for Envoy's size limits and timeouts, which are matched by status. They do not affect the
 * application's responses. The only one of these statuses that the processor also returns is 431, and it has the same
 * cause.
 */
function limitFailures(direction: Direction, intent: Intent): readonly JsonObject[] {
  const { headersKb, headersCount, headersSeconds, idleSeconds, processorSeconds } = limitsOf(intent);
  const whose = direction === 'inbound' ? "the agent's application" : 'the destination';
  return [
    mapper(
      withStatus(431),
      'headers_too_large',
      `The agent's sidecar takes ${headersKb} KiB of headers and ${headersCount} of them: send fewer, or smaller tokens and cookies.`,
    ),
    mapper(
      withStatus(408),
      'request_timeout',
      `The agent's sidecar waits ${headersSeconds} s for headers and ${idleSeconds} s for more of a request (%RESPONSE_CODE_DETAILS%).`,
    ),
    mapper(
      withStatus(502),
      'invalid_answer',
      `The request was let through, and what ${whose} answers is no HTTP, or has more than ${responseHeadersKb} KiB or ${headersCount} of headers: %RESPONSE_CODE_DETAILS%.`,
    ),
    mapper(
      both(withStatus(504), flagged('SI')),
      'answer_timeout',
      `The request was let through, and for ${idleSeconds} s nothing came from ${whose}.`,
    ),
    // If the processor times out, Envoy responds with 504 regardless of `statusOnError`.
    {
      ...mapper(
        withStatus(504),
        'temporarily_unavailable',
        `The request was not let through: the agent's sidecar made no decision within ${processorSeconds} s. Try again, and see the log of the pod's container envoy-proxy.`,
        { 'retry-after': '1' },
      ),
      statusCode: 503,
    },
  ];
}

/**
 * Closes the downstream connection after an upstream failure. The upstream address is fixed when the caller connects, so a
 * kept-alive connection would call a terminated pod forever. Without Envoy the caller would have had to reconnect too.
 */
export const closeAfterUpstreamFailure: JsonObject = extension(
  'envoy.filters.http.lua',
  'envoy.extensions.filters.http.lua.v3.Lua',
  {
    defaultSourceCode: {
      inlineString: `function envoy_on_response(handle)
  local headers = handle:headers()
  if headers:get("${mark}") ~= nil then
    headers:remove("${mark}")
    handle:streamInfo():drainConnectionUponCompletion()
  end
end
`,
    },
  },
);
