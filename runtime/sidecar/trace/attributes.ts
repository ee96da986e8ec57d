/**
 * Builds the name and the attributes of a span, following OpenTelemetry's semantic conventions. All attribute names
 * that the sidecar uses are in this file.
 */

import { authorityOf } from '../../encoding/authority.ts';
import { callerOf, type Decision, type RequestHead } from '../decision.ts';
import type { CallEnd } from '../envoy/call-ends.ts';
import { type Mcp, mcpOf } from '../facts/mcp.ts';
import { cleanText, hostOf, pathOf } from '../facts/text.ts';
import type { ProxySettings } from '../settings.ts';
import type { Join } from './causes.ts';

/** An attribute whose value is undefined is not exported. */
export type Attributes = Record<string, string | number | undefined>;

export type Described = Pick<ProxySettings, 'agent' | 'audit' | 'pod'>;

/** The version of the semantic conventions that the names come from. */
export const schemaUrl = 'https://opentelemetry.io/schemas/1.45.0';

export function resourceOf({ agent, pod }: Described): Attributes {
  return {
    'service.name': agent.name,
    'service.namespace': pod.namespace,
    'service.instance.id': pod.uid,
    'k8s.namespace.name': pod.namespace,
    'k8s.pod.name': pod.name,
    ...(agent.kind === undefined ? {} : { [`k8s.${agent.kind.toLowerCase()}.name`]: agent.name }),
  };
}

export interface DecidedCall {
  readonly head: RequestHead;
  readonly decision: Decision;
  readonly requestId: string;
  readonly join: Join['by'];
}

/**
 * Returns the span's name and the attributes that are known when the call is decided. The result holds no reference to
 * the request or a token.
 */
export function describeCall(call: DecidedCall, { agent, audit }: Described) {
  const { head, decision, requestId } = call;
  const path = pathOf(head.path);
  const method = methods.has(head.method) ? head.method : undefined;
  const route = routeOf(path);
  const rpc = isGrpc(head) ? path.slice(1) : undefined;
  const mcp = mcpOf(head);
  const attributes: Attributes = {
    'http.request.method': method ?? '_OTHER',
    'event.action': decision.kind === 'pass' ? 'allow' : 'deny',
    'rossoctl.reason': decision.reason,
    'rossoctl.request_id': cleanText(requestId),
  };
  if (audit.user !== 'none') attributes['user.hash'] = decision.facts?.bearer?.user?.hash;
  if (head.direction === 'inbound') {
    attributes['url.scheme'] = head.isTls ? 'https' : 'http';
    attributes['url.path'] = path;
    attributes['http.route'] = route;
    attributes['rossoctl.caller'] = callerOf(head, decision);
    if (agent.type === 'agent') attributes['gen_ai.agent.name'] = agent.name;
  } else addOutbound(attributes, call, path);
  addServer(attributes, head);
  addProtocols(attributes, mcp, rpc);
  return { name: protocolName(mcp, rpc, decision.kind === 'pass') ?? httpName(method, route), attributes };
}

const isGrpc = ({ values }: RequestHead): boolean => values('content-type')[0]?.startsWith('application/grpc') === true;

const httpName = (method = 'HTTP', route?: string): string => (route === undefined ? method : `${method} ${route}`);

function addOutbound(attributes: Attributes, { head, decision, join }: DecidedCall, path: string): void {
  const scheme = decision.kind === 'pass' && decision.isMtls === true ? 'https' : 'http';
  attributes['url.full'] = cleanText(`${scheme}://${hostOf(head.authority)}${path}`);
  attributes['security_rule.name'] = decision.facts?.route;
  attributes['rossoctl.join'] = join;
}

const methods = new Set(['GET', 'HEAD', 'POST', 'PUT', 'DELETE', 'CONNECT', 'OPTIONS', 'TRACE', 'PATCH', 'QUERY']);

/**
 * The paths that are reported as `http.route`: those of A2A's HTTP binding (below `/v1` up to A2A 0.3), and the usual
 * paths of JSON-RPC and MCP.
 */
const routes =
  /^(?:\/|\/mcp\/?|\/\.well-known\/agent(?:-card)?\.json|(?:\/v1)?\/(?:message:(?:send|stream)|extendedAgentCard|tasks(?:\/\{id\}(?::cancel|:subscribe|\/pushNotificationConfigs(?:\/\{id\})?)?)?))$/;

/** Returns undefined for any other path, because the sidecar cannot know which of its segments are variable. */
function routeOf(path: string): string | undefined {
  const route = path.includes('/tasks/')
    ? path.replaceAll(/(?<=\/(?:tasks|pushNotificationConfigs)\/)[^/:]+/g, '{id}')
    : path;
  return routes.test(route) ? route : undefined;
}

/**
 * Any caller can invent method names, so the span of a refused call is named after its MCP method only if that is one
 * of these.
 */
const mcpMethods = /^(?:tools\/(?:call|list)|prompts\/(?:get|list)|resources\/(?:read|list)|initialize)$/;

function protocolName({ method, name }: Mcp, rpc: string | undefined, isAllowed: boolean): string | undefined {
  if (method === undefined) return isAllowed ? rpc : rpc && 'grpc';
  if (!isAllowed) return mcpMethods.test(method) ? method : undefined;
  return name === undefined || method === 'resources/read' ? method : `${method} ${name}`;
}

function addServer(attributes: Attributes, { authority, direction }: RequestHead): void {
  const { host, port = 80 } = authorityOf(hostOf(authority)) ?? {};
  if (host === undefined) return;
  attributes['server.address'] = host;
  attributes['server.port'] = port;
  const service = direction === 'outbound' ? /^([^.]+)\.([^.]+)\.svc(?:\.|$)/.exec(host) : null;
  if (service === null) return;
  attributes['service.peer.name'] = service[1];
  attributes['service.peer.namespace'] = service[2];
}

function addProtocols(attributes: Attributes, { method, name, version }: Mcp, rpc: string | undefined): void {
  if (rpc !== undefined) Object.assign(attributes, { 'rpc.system.name': 'grpc', 'rpc.method': rpc });
  if (version !== undefined) attributes['mcp.protocol.version'] = version;
  if (method !== undefined) attributes['mcp.method.name'] = method;
  if (method === 'prompts/get') attributes['gen_ai.prompt.name'] = name;
  if (method !== 'tools/call') return;
  attributes['gen_ai.tool.name'] = name;
  attributes['gen_ai.operation.name'] = 'execute_tool';
}

/** The names of gRPC's status codes, indexed by number. */
const grpcNames =
  'OK CANCELLED UNKNOWN INVALID_ARGUMENT DEADLINE_EXCEEDED NOT_FOUND ALREADY_EXISTS PERMISSION_DENIED RESOURCE_EXHAUSTED FAILED_PRECONDITION ABORTED OUT_OF_RANGE UNIMPLEMENTED INTERNAL UNAVAILABLE DATA_LOSS UNAUTHENTICATED'.split(
    ' ',
  );

/** The gRPC statuses that are the server's fault. */
const grpcServerErrors = /^(?:UNKNOWN|DEADLINE_EXCEEDED|UNIMPLEMENTED|INTERNAL|UNAVAILABLE|DATA_LOSS)$/;

/** Envoy's response flags for a response that was cut off on the upstream side. */
const brokenOff = /\b(?:UC|UR|UPE|SI)\b/;

/**
 * Adds the status of a forwarded call. Returns whether the span counts as failed. A 4xx status fails a client span but
 * not a server span.
 */
export function addEnd(attributes: Attributes, end: CallEnd, isServer: boolean): boolean {
  const { status, flags } = end;
  const isRpc = attributes['rpc.system.name'] !== undefined;
  const grpc = isRpc && end.grpcStatus !== undefined ? grpcNames[end.grpcStatus] : undefined;
  if (status !== 0) attributes['http.response.status_code'] = status;
  if (grpc !== undefined) attributes['rpc.status_code'] = grpc;
  if (flags !== undefined) attributes['rossoctl.response_flags'] = flags;
  attributes['network.protocol.version'] = end.httpVersion;
  attributes['network.peer.address'] = end.peerAddress;
  const error = errorOf(end, grpc, isServer);
  return error !== undefined && addError(attributes, error);
}

function errorOf({ status, flags = '' }: CallEnd, grpc: string | undefined, isServer: boolean): string | undefined {
  if (status >= (isServer ? 500 : 400)) return String(status);
  if (grpc !== undefined && (isServer ? grpcServerErrors.test(grpc) : grpc !== 'OK')) return grpc;
  if (brokenOff.test(flags)) return 'broken-off';
  return status === 0 && !isServer ? 'no-answer' : undefined;
}

/** Adds the status of a call that the sidecar refused. Returns whether the span counts as failed. */
export function addRefusal(attributes: Attributes, refusal: { status: number; reason: string }, isServer: boolean) {
  attributes['http.response.status_code'] = refusal.status;
  return addError(attributes, refusal.reason) && (!isServer || refusal.status >= 500);
}

export function addError(attributes: Attributes, type: string): true {
  attributes['error.type'] = type;
  return true;
}
