/**
 * The types of a request and of the sidecar's decision about it. Envoy's external processor (`ext-proc/`) passes a
 * `RequestHead` to the inbound or outbound rules, and they return a `Decision`.
 */

/**
 * The listener on which a request arrived. It comes from Envoy's configuration and never from the request, so a caller
 * cannot forge it.
 */
export type Direction = 'inbound' | 'outbound';

export interface Endpoint {
  /** Numeric IPv4 or IPv6 address, without brackets. */
  readonly address: string;
  readonly port: number;
}

/** The headers of one request, and what Envoy knows about its connection. */
export interface RequestHead {
  readonly direction: Direction;
  readonly method: string;
  /** The `:path` header with its query, after Envoy has normalised it. */
  readonly path: string;
  /** `:authority` as sent. */
  readonly authority: string;
  /** Returns all values of a header in their original order, or an empty list. Give the name in lower case. */
  readonly values: (name: string) => readonly string[];
  /** The original destination of the connection, before it was redirected to the proxy. */
  readonly destination: Endpoint | undefined;
  /** Whether an inbound request came over mutual TLS. */
  readonly isTls: boolean;
  /** The SPIFFE ID in the caller's certificate, for an inbound request over mutual TLS. */
  readonly peer?: string | undefined;
  /** Whether anything follows the headers. In HTTP/2 a request can have a body without any header that says so. */
  readonly hasBody: boolean;
}

/** The user and client that a token stands for. The strings are sanitized for logging. */
export interface Bearer {
  /** Undefined for a token that a client got for itself. */
  readonly user: User | undefined;
  /** The client that the token was issued to: `azp`, or else `client_id`. */
  readonly client: string | undefined;
}

export interface User {
  /** The claim `preferred_username`, or else `sub`. */
  readonly name: string;
  /** The claim `sub`. */
  readonly id: string;
  /** The first 16 hex digits of the SHA-256 of the issuer and `sub`. */
  readonly hash: string;
}

/** What the rules found out while they decided, for the audit line and the span of the call. */
export interface Facts {
  /**
   * Set only if the token's signature was verified, either by this pod or by the identity provider during an exchange.
   */
  readonly bearer?: Bearer | undefined;
  /**
   * The SHA-256 of the caller's token, by which outbound calls are matched with inbound ones. An inbound call has it
   * only if the token was accepted. It never leaves the process.
   */
  readonly tokenDigest?: string | undefined;
  /** The host pattern of the route that matched an outbound call. */
  readonly route?: string | undefined;
  /** Set if an outbound call had to wait for a token from the identity provider. */
  readonly exchange?: Exchange | undefined;
}

export interface Exchange {
  /** The monotonic time at which the wait began. */
  readonly begunMs: number;
  readonly tookMs: number;
  readonly outcome: 'token' | 'refused' | 'misconfigured' | 'unavailable';
}

/** Forwards the request with these changes. */
export interface Pass {
  readonly kind: 'pass';
  /** Why the request passes. It is a metric label, so it must come from a fixed set. */
  readonly reason: string;
  /** The headers to set or replace, with names in lower case. */
  readonly set?: Readonly<Record<string, string>>;
  readonly remove?: readonly string[];
  /** The address to which Envoy sends the request instead of its original destination. */
  readonly destination?: Endpoint;
  /** Envoy must send this outbound request over mutual TLS, and responds with 503 if it cannot. Default: false. */
  readonly isMtls?: boolean;
  /** If it is set, the request is not forwarded. The sidecar itself responds with status 200 and this JSON. */
  readonly answer?: { readonly body: object; readonly headers: Readonly<Record<string, string>> };
  readonly facts?: Facts;
}

/** Refuses the request with an error response, without forwarding it. */
export interface CallRefusal {
  readonly kind: 'refuse';
  readonly reason: string;
  /** 4xx or 5xx. */
  readonly status: number;
  /** The `error` in the response body: an OAuth error code (RFC 6750, section 3.1) or one of our own. */
  readonly error: string;
  /**
   * The `error_description` in the response body, which tells the caller what is wrong and what to do. It must never
   * contain a token or a secret.
   */
  readonly description: string;
  /** Further response headers, such as `www-authenticate` and `retry-after`, with names in lower case. */
  readonly headers?: Readonly<Record<string, string>>;
  readonly facts?: Facts;
}

export type Decision = Pass | CallRefusal;

/** A decision that has been sent to Envoy, with its request and the ids of that request. */
export interface Decided {
  readonly head: RequestHead;
  readonly decision: Decision;
  readonly requestId: string;
  readonly traceId: string | undefined;
}

export const requestIdHeader = 'x-request-id';

/** Longer request ids are truncated, by the sidecar as well as in Envoy's access log and in Envoy's own responses. */
export const requestIdLength = 64;

/**
 * Returns true for calls that are counted in metrics but get no audit line and no span: open paths, probes, the OAuth
 * resource metadata, and calls to the platform's trace collector.
 */
export function isQuiet({ reason }: Decision): boolean {
  return reason === 'bypass' || reason === 'collector' || reason === 'resource-metadata';
}

/** Identifies the caller of an inbound call by its certificate, or else by the client in its token. */
export function callerOf({ peer }: RequestHead, { facts }: Decision): string | undefined {
  return peer ?? facts?.bearer?.client;
}

/**
 * The rules of one direction. `signal` aborts when the request is cancelled or its deadline passes.
 *
 * If the signal is already aborted, the rules must not start any work. Only a synchronous decision is then used, and a
 * returned promise may reject. Rules that decide synchronously must not keep the signal, because it is reused for the
 * next request.
 */
export type Decide = (head: RequestHead, signal: AbortSignal) => Decision | Promise<Decision>;
