/**
 * Builds the JSON body of a refusal. Some SDKs show an error's text only if the body has the format of their protocol,
 * so their requests are recognised by their headers and get that format.
 */

import type { JsonObject } from '@bufbuild/protobuf';

export interface ErrorFacts {
  readonly status: number;
  readonly error: string;
  readonly description: string;
  readonly requestId: string;
}

export interface ErrorForm {
  /**
   * A request gets this form if every listed header matches its pattern in full. Envoy uses the patterns too, so they
   * must be valid RE2.
   */
  readonly headers: Readonly<Record<string, string>>;
  /** Returns the JSON members that are added to the default body or replace members of it. */
  readonly members: (facts: ErrorFacts) => JsonObject;
}

const messageOf = ({ description, requestId }: ErrorFacts): string => `${description} (request id ${requestId})`;

/** The name of the gRPC status code for each HTTP status that the sidecar uses. */
const statusNames: Readonly<Record<number, string>> = {
  400: 'INVALID_ARGUMENT',
  401: 'UNAUTHENTICATED',
  403: 'PERMISSION_DENIED',
  431: 'INVALID_ARGUMENT',
  503: 'UNAVAILABLE',
};

/**
 * The error format of A2A 1.0 over REST (section 11.6). Only A2A clients send `A2A-Version`, so other programs get the
 * default form on the same paths. The prefix `SIDECAR_` keeps our reasons apart from A2A's own. For those, the Python
 * SDK raises other exceptions than `A2AClientError`, which is the one that programs catch.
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
 * A JSON-RPC error for MCP's Python client, which reports any other body only as "Server returned an error response",
 * with this same code. The client is recognised by its HTTP library, because other MCP clients can handle the default
 * form. The JSON-RPC `id` is null because the sidecar does not read request bodies.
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

/** Returns undefined if the request gets the default form. */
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
