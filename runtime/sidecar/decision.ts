/** What the sidecar decides about one HTTP request: the values that pass between Envoy's processor and the inbound and outbound rules. */

/** Which listener a request came in by. It is a fact of Envoy's configuration and never read from the request. */
export type Direction = 'inbound' | 'outbound';

export interface Endpoint {
  /** Numeric IPv4 or IPv6 address, without brackets. */
  readonly address: string;
  readonly port: number;
}

/** The head of one request: headers as they came, and what Envoy knows of the connection. */
export interface RequestHead {
  readonly direction: Direction;
  readonly method: string;
  /** `:path` as sent, query included, after Envoy has normalised it. */
  readonly path: string;
  /** `:authority` as sent. */
  readonly authority: string;
  /** Every value of a header in the order they came; the name in lower case. Empty when there is none. */
  readonly values: (name: string) => readonly string[];
  /** Where the connection was going before it was captured. */
  readonly destination: Endpoint | undefined;
  /** Inbound: the request came over mutual TLS. */
  readonly isTls: boolean;
  /** Inbound, over mutual TLS: the SPIFFE ID of the caller's certificate. */
  readonly peer?: string | undefined;
  /** The request did not end with its headers. HTTP/2 need not announce a body in any header. */
  readonly hasBody: boolean;
}

/** Whom a token stands for. The texts are fit for a log. */
export interface Bearer {
  /** Undefined for a client's own token. */
  readonly user: User | undefined;
  /** Whom the token was issued to: `azp`, else `client_id`. */
  readonly client: string | undefined;
}

export interface User {
  /** `preferred_username`, else `sub`. */
  readonly name: string;
  /** `sub`. */
  readonly id: string;
  /** 16 hex digits of SHA-256 over issuer and `sub`. */
  readonly hash: string;
}

/** What the rules learnt on their way to a decision, for its audit line and its span. */
export interface Facts {
  /** Only of a token whose signature was checked: by this pod, or by the identity provider in an exchange. */
  readonly bearer?: Bearer | undefined;
  /** SHA-256 of the caller's token, the same in and out; inbound only if it let the call in. It never leaves the process. */
  readonly tokenDigest?: string | undefined;
  /** Outbound: the host pattern of the route that decided. */
  readonly route?: string | undefined;
  /** Outbound: the call waited for the identity provider. */
  readonly exchange?: Exchange | undefined;
}

export interface Exchange {
  /** Monotonic. */
  readonly begunMs: number;
  readonly tookMs: number;
  readonly outcome: 'token' | 'refused' | 'misconfigured' | 'unavailable';
}

/** Forwards the request with these changes. */
export interface Pass {
  readonly kind: 'pass';
  /** Why, as a metric label: one of a fixed set. */
  readonly reason: string;
  /** Headers that replace whatever was there; names in lower case. */
  readonly set?: Readonly<Record<string, string>>;
  readonly remove?: readonly string[];
  /** Where Envoy sends it instead of the original destination. */
  readonly destination?: Endpoint;
  /** Outbound: Envoy sends it by mutual TLS, or answers 503. Default false. */
  readonly isMtls?: boolean;
  /** The sidecar answers in the application's place, with status 200 and this JSON. */
  readonly answer?: { readonly body: object; readonly headers: Readonly<Record<string, string>> };
  readonly facts?: Facts;
}

/** Answers the request locally, without forwarding it. */
export interface CallRefusal {
  readonly kind: 'refuse';
  readonly reason: string;
  /** 4xx or 5xx. */
  readonly status: number;
  /** OAuth error code (RFC 6750, section 3.1) or one of ours, in the body's `error`. */
  readonly error: string;
  /** One sentence for the caller, in the body's `error_description`: what is wrong and what to do. Never a token, never a secret. */
  readonly description: string;
  /** More response headers, such as `www-authenticate` and `retry-after`; names in lower case. */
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

/** Open paths, probes, the resource's metadata and calls to the platform's collector are counted, but have no audit line and no span. */
export function isQuiet({ reason }: Decision): boolean {
  return reason === 'bypass' || reason === 'collector' || reason === 'resource-metadata';
}

/** Who made an inbound call, by the best proof: its certificate, else its token. */
export function callerOf({ peer }: RequestHead, { facts }: Decision): string | undefined {
  return peer ?? facts?.bearer?.client;
}

/**
 * The rules of one direction. `signal` aborts with the request or its deadline. If it is already aborted, no work may start and
 * only a synchronous decision counts; a returned promise may reject. Rules that decide synchronously must not keep the signal:
 * the next request gets the same one.
 */
export type Decide = (head: RequestHead, signal: AbortSignal) => Decision | Promise<Decision>;
