/**
 * The check `collector`: sends an empty trace export to the platform's OpenTelemetry collector, with the protocol that
 * sidecars use.
 */

import { once } from 'node:events';
import { connect, type IncomingHttpHeaders } from 'node:http2';
import { isDeepStrictEqual } from 'node:util';
import { Client } from 'undici';
import { type CheckOutcome, failed, ok, unknown, warning } from '../../api/checks.ts';
import { compiledDefaults } from '../../config/schema/platform.ts';
import { errorCode } from '../../process/errors.ts';
import { isRelative, type ServerCheckInput, urlOf } from './names.ts';

export async function collector({ config: { trace }, unresolved, timeoutMs }: ServerCheckInput): Promise<CheckOutcome> {
  if (trace.sampling.type === 'never') return ok('Sidecars record no traces, so none is needed.');
  const { endpoint, protocol } = trace;
  const url = urlOf(endpoint);
  const name = unresolved.find(({ setting }) => setting === 'trace.endpoint');
  if (name !== undefined && isDeepStrictEqual(trace, compiledDefaults.trace)) {
    return ok('The cluster has no collector and no setting asks for one. To record traces, set trace.endpoint.');
  }
  const signal = AbortSignal.timeout(timeoutMs);
  const whyNot = (error: unknown) => (signal.aborted ? `no answer within ${timeoutMs / 1_000} s` : failureOf(error));
  const why = name ? `its name ${name.why}` : await exporters[protocol](url, signal).catch(whyNot);
  if (why === undefined) return ok(`${endpoint} accepts traces by ${protocol}.`);
  if (
    endpoint === compiledDefaults.trace.endpoint &&
    (name !== undefined || protocol === compiledDefaults.trace.protocol)
  ) {
    return warning(
      `No collector is at the default address ${endpoint} (${why}), so sidecars record no traces. Agents' own tracing is not affected. Set trace.endpoint to record them, or trace.sampling.type: never to end this warning.`,
    );
  }
  if (name !== undefined) return unknown('Not checked: see dns-names.');
  const said = `${endpoint} accepts no traces by ${protocol} from the operator (${why}).`;
  if (isRelative(url.hostname))
    return unknown(`${said} Agents resolve that name to a different host, so it may work for them.`);
  return failed(
    `${said} Check the collector, trace.endpoint and trace.protocol: grpc is usually on port 4317, http on 4318.`,
  );
}

function failureOf(error: unknown): string {
  const code = errorCode(error) ?? '';
  if (code === 'ECONNREFUSED') return 'it refuses connections';
  return /^(|undefined|HPE_.*|ERR_HTTP2_.*)$/.test(code) ? 'it speaks another protocol' : code;
}

/** Each function resolves to undefined if the export was accepted, and otherwise to a description of the response. */
const exporters = { grpc: exportByGrpc, http: exportByHttp } as const;

/** An empty gRPC message, which consists of a compression flag of 0 and a length of 0. */
const emptyFrame = Buffer.alloc(5);

async function exportByGrpc({ origin }: URL, signal: AbortSignal): Promise<string | undefined> {
  const session = connect(origin).on('error', () => {});
  try {
    await once(session, 'connect', { signal });
    const call = session.request({
      ':method': 'POST',
      ':path': '/opentelemetry.proto.collector.trace.v1.TraceService/Export',
      'content-type': 'application/grpc',
      te: 'trailers',
    });
    // gRPC puts the status in the headers if it refuses a call at once, and otherwise in the trailers.
    const said: IncomingHttpHeaders = {};
    const note = (headers: IncomingHttpHeaders) => void Object.assign(said, headers);
    call
      .on('response', note)
      .on('trailers', note)
      .on('error', () => {})
      .resume()
      .end(emptyFrame);
    await once(call, 'close', { signal });
    const status = said['grpc-status'];
    if (status === undefined) return 'it does not speak gRPC';
    return status === '0' ? undefined : `gRPC status ${Number(status)}`;
  } finally {
    session.destroy();
  }
}

async function exportByHttp({ origin, pathname }: URL, signal: AbortSignal): Promise<string | undefined> {
  const client = new Client(origin);
  const end = () => void client.destroy();
  // undici ignores a request's signal while it is still connecting, so the whole client is destroyed instead.
  signal.addEventListener('abort', end);
  try {
    const path = pathname === '/' ? '/v1/traces' : pathname;
    const headers = { 'content-type': 'application/x-protobuf' };
    const { statusCode, body } = await client.request({ method: 'POST', path, headers, body: '' });
    body.on('error', () => {});
    return statusCode < 300 ? undefined : `HTTP status ${statusCode}`;
  } finally {
    end();
  }
}
