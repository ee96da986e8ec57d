/**
 * The state machine of one stream of Envoy's Aggregated Discovery Service (ADS), in its "state of the world" variant.
 * It decides which responses to send, and records which ones Envoy accepted (ACK) or rejected (NACK). `server.ts` does
 * the I/O.
 */

import { types, typeUrl } from './names.ts';
import { type Resource, versionOf, type XdsSnapshot } from './snapshot.ts';

/** The request fields that we use. */
export interface DiscoveryRequest {
  readonly typeUrl: string;
  readonly versionInfo: string;
  readonly responseNonce: string;
  /** Empty for listeners and clusters, where Envoy wants all resources. */
  readonly resourceNames: readonly string[];
  /** Set if Envoy rejects the response that `responseNonce` names. */
  readonly errorDetail?: { readonly message: string } | undefined;
}

export interface DiscoveryResponse {
  readonly typeUrl: string;
  readonly versionInfo: string;
  readonly nonce: string;
  readonly resources: readonly Resource[];
}

/** The state of one resource type on this stream. */
export interface TypeState {
  /** The resources that Envoy subscribes to. Undefined means all of them. */
  readonly names: readonly string[] | undefined;
  /** The nonce of the last response. Both it and the version in `sent` are empty before the first response. */
  readonly nonce: string;
  readonly sent: string;
  /** The last version that Envoy acknowledged. A listener may still be waiting for a secret. */
  readonly accepted: string;
  /** Envoy's error message, if it rejected the last response. */
  readonly refusal: string | undefined;
}

export interface StreamState {
  readonly types: ReadonlyMap<string, TypeState>;
  /** The number of responses so far, which is also the latest nonce. */
  readonly count: number;
}

export interface DiscoveryStep {
  readonly state: StreamState;
  readonly responses: readonly DiscoveryResponse[];
  /** Envoy's ACK or NACK of the last response; undefined for a plain request. */
  readonly verdict?: 'accepted' | 'refused';
}

export const newStream: StreamState = Object.freeze({ types: new Map(), count: 0 });

/**
 * Handles a request from Envoy. It responds to the first request of a type, to changed resource names, and to an ACK or
 * NACK while a newer version is pending. A request with a stale nonce is ignored, because Envoy repeats its resource
 * names in the next request.
 */
export function receive(before: StreamState, request: DiscoveryRequest, snapshot: XdsSnapshot): DiscoveryStep {
  const known = before.types.get(request.typeUrl);
  const names = wanted(request);
  if (known === undefined || request.responseNonce === '') {
    return respond(before, request.typeUrl, { ...blank, accepted: request.versionInfo, names }, snapshot);
  }
  if (request.responseNonce !== known.nonce) return { state: before, responses: [] };
  const verdict = request.errorDetail === undefined ? 'accepted' : 'refused';
  // Envoy may have dropped a resource while it was not subscribed, so a new name gets a response even if nothing changed.
  const hasNewName = names?.some((name) => known.names?.includes(name) !== true) === true;
  const type = { ...acknowledged(known, request), names, ...(hasNewName ? { sent: '', accepted: '' } : {}) };
  return { ...respond(before, request.typeUrl, type, snapshot), verdict };
}

/** Handles a new snapshot. It responds for each type whose subscribed resources differ from those last sent. */
export function update(before: StreamState, snapshot: XdsSnapshot): DiscoveryStep {
  const responses: DiscoveryResponse[] = [];
  let state = before;
  for (const url of snapshot.keys()) {
    const known = state.types.get(url);
    if (known === undefined) continue;
    const step = respond(state, url, known, snapshot);
    responses.push(...step.responses);
    state = step.state;
  }
  return { state, responses };
}

/** Returns a message for each resource type whose last response Envoy rejected. */
export function refusalsOf({ types: known }: StreamState): readonly string[] {
  return [...known].flatMap(([url, { refusal }]) =>
    refusal === undefined ? [] : [`${shortName(url)} refused by Envoy: ${refusal}`],
  );
}

/**
 * Returns true if Envoy has requested listeners and clusters, and has accepted the latest version of everything that it
 * requested.
 */
export function isSettled({ types: known }: StreamState): boolean {
  const hasAll = [...wildcards].every((url) => known.has(url));
  return (
    hasAll && [...known.values()].every(({ sent, accepted, refusal }) => sent === accepted && refusal === undefined)
  );
}

/** Returns the last part of a type URL, such as `Listener`. */
export function shortName(url: string): string {
  return url.slice(url.lastIndexOf('.') + 1);
}

const blank: TypeState = { names: undefined, nonce: '', sent: '', accepted: '', refusal: undefined };

function acknowledged(known: TypeState, { versionInfo, errorDetail }: DiscoveryRequest): TypeState {
  if (errorDetail !== undefined) return { ...known, refusal: errorDetail.message };
  return { ...known, accepted: versionInfo, refusal: undefined };
}

const wildcards = new Set([typeUrl(types.listener), typeUrl(types.cluster)]);

function wanted({ typeUrl: url, resourceNames }: DiscoveryRequest): readonly string[] | undefined {
  return wildcards.has(url) ? undefined : resourceNames;
}

/**
 * Responds unless this version was the last one sent, whether Envoy accepted or rejected it. It also sends nothing
 * while none of the named resources exists, because an empty response would stop a listener from waiting for its
 * secret.
 */
function respond(before: StreamState, url: string, type: TypeState, snapshot: XdsSnapshot): DiscoveryStep {
  const all = snapshot.get(url) ?? [];
  const resources = type.names === undefined ? all : all.filter(({ name }) => type.names?.includes(name));
  const version = versionOf(resources);
  const isChanged = version !== type.sent && (resources.length > 0 || type.names === undefined);
  if (!isChanged) return { state: { ...before, types: changed(before.types, url, type) }, responses: [] };
  const count = before.count + 1;
  const nonce = String(count);
  return {
    state: { count, types: changed(before.types, url, { ...type, nonce, sent: version, refusal: undefined }) },
    responses: [{ typeUrl: url, versionInfo: version, nonce, resources }],
  };
}

function changed(known: ReadonlyMap<string, TypeState>, url: string, type: TypeState): ReadonlyMap<string, TypeState> {
  return new Map([...known, [url, type]]);
}
