/** Envoy's local replies, formatted as JSON like our refusals so that callers do not mistake them for the application's. */

import { type Direction, requestIdHeader, requestIdLength } from '../decision.ts';
import { type ErrorForm, errorBody, errorForms } from '../error-forms.ts';
import { type Intent, limitsOf } from './intent.ts';
import { extension, type JsonObject, metadata } from './names.ts';

/** For `localReplyConfig`: the first that fits counts. The processor's refusals fit none. */
export function answers(direction: Direction, intent: Intent): JsonObject[] {
  return [
    ...(direction === 'outbound' ? mtlsFailures(intent) : []),
    ...unreachable[direction](intent),
    notRepeated,
    ...unfit(direction, intent),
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

/** A request whose headers Envoy could not read has none: the member is then null, and the header is left out. */
const requestId = `%REQ(X-REQUEST-ID):${requestIdLength}%`;

const asJson = (jsonFormat: JsonObject): JsonObject => ({ contentType: 'application/json', jsonFormat });

const answer = (filter: JsonObject, error: string, description: string, headers: JsonObject = {}): JsonObject => ({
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
const closed =
  'a NetworkPolicy that keeps this pod from it looks like this: see condition NetworkPolicyReady of the AgentCards of both, and the policies of both namespaces';

/** Marks upstream failures for the Lua filter, which removes the header. */
const mark = 'x-rossoctl-unreachable';

const failed = (filter: JsonObject, error: string, description: string): JsonObject =>
  answer(filter, error, description, { [mark]: '1' });

const letThrough = (why: string): string => `The request was let through, and ${why}.`;

const upstreamFailure = (filter: JsonObject, why: string): JsonObject =>
  failed(filter, 'destination_unavailable', letThrough(why));

/** A destination that is down is what SDKs meet most, so that answer comes in each form of a refusal. The usual form is last. */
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

/** No NetworkPolicy is between a sidecar and its own application. */
const unreachable: Readonly<Record<Direction, (intent: Intent) => readonly JsonObject[]>> = {
  inbound: () => [...inEachForm(noDestination, "the agent's own application does not answer: %RESPONSE_CODE_DETAILS%")],
  outbound: (intent) => [
    ...inEachForm(timedOut(intent), `its destination takes no connection (%RESPONSE_CODE_DETAILS%): ${closed}`),
    ...inEachForm(noDestination, 'its destination does not answer: %RESPONSE_CODE_DETAILS%'),
  ],
};

/** Envoy answers 507 if a body outgrows its copy while the retry is pending. */
const notRepeated: JsonObject = {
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
    [timedOut(intent), `the destination takes no connection, or speaks no TLS and waits. For the first, ${closed}`],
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
const answerKb = 80;

/** Envoy's own rejections, matched by status. The processor returns only 431 of them, for the same cause. Application responses are unaffected. */
function unfit(direction: Direction, intent: Intent): readonly JsonObject[] {
  const { headersKb, headersCount, headersSeconds, idleSeconds, processorSeconds } = limitsOf(intent);
  const whose = direction === 'inbound' ? "the agent's application" : 'the destination';
  return [
    answer(
      withStatus(431),
      'headers_too_large',
      `The agent's sidecar takes ${headersKb} KiB of headers and ${headersCount} of them: send fewer, or smaller tokens and cookies.`,
    ),
    answer(
      withStatus(408),
      'request_timeout',
      `The agent's sidecar waits ${headersSeconds} s for headers and ${idleSeconds} s for more of a request (%RESPONSE_CODE_DETAILS%).`,
    ),
    answer(
      withStatus(502),
      'invalid_answer',
      `The request was let through, and what ${whose} answers is no HTTP, or has more than ${answerKb} KiB or ${headersCount} of headers: %RESPONSE_CODE_DETAILS%.`,
    ),
    answer(
      both(withStatus(504), flagged('SI')),
      'answer_timeout',
      `The request was let through, and for ${idleSeconds} s nothing came from ${whose}.`,
    ),
    // A silent processor gives 504 whatever `statusOnError` says.
    {
      ...answer(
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
