/** The JSON of a refusal. Some SDKs show an error only in their own protocol's form, so their requests get that form. */

import type { JsonObject } from '@bufbuild/protobuf';

export interface ErrorFacts {
  readonly status: number;
  readonly error: string;
  readonly description: string;
  readonly requestId: string;
}

export interface ErrorForm {
  /** A request gets this form if each of these headers matches as a whole. Envoy reads the patterns too, so they keep to RE2. */
  readonly headers: Readonly<Record<string, string>>;
  /** The members that replace or join the usual ones. */
  readonly members: (facts: ErrorFacts) => JsonObject;
}

const messageOf = ({ description, requestId }: ErrorFacts): string => `${description} (request id ${requestId})`;

/** The names of gRPC's codes for the statuses that the sidecar answers with. */
const statusNames: Readonly<Record<number, string>> = {
  400: 'INVALID_ARGUMENT',
  401: 'UNAUTHENTICATED',
  403: 'PERMISSION_DENIED',
  431: 'INVALID_ARGUMENT',
  503: 'UNAVAILABLE',
};

/**
 * A2A 1.0, section 11.6. Only its clients send `A2A-Version`, so other programs keep the usual form on the same paths. The reason's
 * prefix keeps it apart from A2A's own, for which the Python SDK raises another class than `A2AClientError`, which programs catch.
 */
const a2aRest: ErrorForm = {
  headers: {
    'a2a-version': '[1-9].*',
    ':path': String.raw`[^?]*/(?:message:(?:send|stream)|extendedAgentCard|tasks(?:/[^/?]+(?:/pushNotificationConfigs(?:/[^/?]+)?)?)?)(?:\?.*)?`,
  },
  members: (facts) => ({
    error: {
      code: facts.status,
      status: statusNames[facts.status] ?? 'INTERNAL',
      message: messageOf(facts),
      details: [
        {
          '@type': 'type.googleapis.com/google.rpc.ErrorInfo',
          reason: `SIDECAR_${facts.error.toUpperCase()}`,
          domain: 'rossoctl.io',
          metadata: { error: facts.error, requestId: facts.requestId },
        },
      ],
    },
  }),
};

/**
 * MCP's Python client reports every other body as "Server returned an error response", with this same code. It is known by its HTTP
 * library, because other MCP clients show or read the usual form. The sidecar reads no body, so the id of the call is null.
 */
const mcpPython: ErrorForm = {
  headers: { ':method': 'POST', accept: 'application/json, text/event-stream', 'user-agent': 'python-httpx2/.*' },
  members: (facts) => ({
    jsonrpc: '2.0',
    id: null,
    error: { code: -32_603, message: messageOf(facts), data: { error: facts.error, request_id: facts.requestId } },
  }),
};

export const errorForms: readonly ErrorForm[] = [a2aRest, mcpPython];

const matchers = errorForms.map((form) => ({
  form,
  patterns: Object.entries(form.headers).map(([name, pattern]) => [name, new RegExp(`^(?:${pattern})$`)] as const),
}));

/** Undefined: the request gets the usual form. */
export function errorFormFor(headers: ReadonlyMap<string, readonly string[]>): ErrorForm | undefined {
  return matchers.find(({ patterns }) =>
    patterns.every(([name, pattern]) => pattern.test(headers.get(name)?.[0] ?? '')),
  )?.form;
}

/** Every form has `error_description` and `request_id`. */
export function errorBody(facts: ErrorFacts, form?: ErrorForm): JsonObject {
  const { error, description, requestId } = facts;
  return { error, error_description: description, request_id: requestId, ...form?.members(facts) };
}
