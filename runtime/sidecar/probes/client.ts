/**
 * Runs the application's TCP and HTTPS probes on behalf of the kubelet. The kubelet cannot run them itself, because its
 * connections are redirected to the proxy.
 */

import { once } from 'node:events';
import type { IncomingMessage, OutgoingHttpHeaders } from 'node:http';
import https from 'node:https';
import net from 'node:net';
import { type ApplicationProbe, queryOf } from '../../config/injection/application-probes.ts';
import { sentenceOf } from '../../process/errors.ts';
import type { HealthReport } from '../../process/health.ts';

export interface ApplicationProbes {
  /** Only these probes are run. */
  readonly probes: readonly ApplicationProbe[];
  /** The pod's first address, which is the one that the kubelet would probe. */
  readonly address: string;
}

/**
 * Returns a handler for `/healthz` requests whose query names a probe. The handler returns undefined for all other
 * requests. It has no timeout of its own, because the kubelet closes its connection when the probe times out.
 */
export function askApplication({
  probes,
  address,
}: ApplicationProbes): (request: IncomingMessage) => Promise<HealthReport> | undefined {
  const known = new Map(probes.map((probe) => [queryOf(probe), probe]));
  return (request) => {
    const query = request.url?.replace(/^[^?]*\??/, '') ?? '';
    if (!/^(?:tcp|https)=/.test(query)) return undefined;
    const probe = known.get(query);
    return probe === undefined
      ? Promise.resolve(report('no container of this pod has such a probe'))
      : runProbe(probe, address, request).then((reason) => report(reason));
  };
}

function report(reason: string | undefined): HealthReport {
  const name = 'application';
  const line = reason === undefined ? { name, ok: true } : { name, ok: false, reason };
  return { ok: line.ok, checks: [line], degraded: [] };
}

async function runProbe(
  probe: ApplicationProbe,
  address: string,
  request: IncomingMessage,
): Promise<string | undefined> {
  const disconnected = new AbortController();
  const onClose = () => disconnected.abort();
  const { socket } = request;
  socket.setTimeout(0);
  socket.once('close', onClose);
  try {
    await (probe.kind === 'tcp' ? connect : get)({ probe, address, request, signal: disconnected.signal });
    return undefined;
  } catch (error) {
    return `port ${probe.port}: ${sentenceOf(error).trim()}`;
  } finally {
    socket.off('close', onClose);
  }
}

interface Attempt {
  readonly probe: ApplicationProbe;
  readonly address: string;
  readonly request: IncomingMessage;
  readonly signal: AbortSignal;
}

async function connect({ probe: { port }, address: host, signal }: Attempt): Promise<void> {
  const socket = net.connect({ host, port, signal });
  await once(socket, 'connect');
  socket.destroy();
}

/**
 * Behaves like the kubelet: it accepts any certificate, sends no SNI, forwards the probe's headers, and treats a status
 * below 400 as success.
 */
async function get({ probe: { port, path }, address: host, request, signal }: Attempt): Promise<void> {
  const headers = headersFor(request, port);
  const options = { host, port, path, headers, signal, agent: false, rejectUnauthorized: false, servername: '' };
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    https.get(options, resolve).on('error', reject);
  });
  response.destroy();
  if ((response.statusCode ?? 0) >= 400) throw new Error(`answers with status ${response.statusCode}`);
}

/** Hop-by-hop headers, which are not forwarded to the application. */
const hopByHopHeaders = new Set([
  'connection',
  'keep-alive',
  'upgrade',
  'te',
  'transfer-encoding',
  'content-length',
  'expect',
]);

/**
 * Replaces the health port in `Host` with the application's port. A `Host` header that the probe sets itself is kept.
 */
function headersFor({ headers, socket }: IncomingMessage, port: number): OutgoingHttpHeaders {
  const own = `:${socket.localPort}`;
  const { host = '' } = headers;
  const kept = Object.entries(headers).filter(([name]) => !hopByHopHeaders.has(name));
  return { ...Object.fromEntries(kept), host: host.endsWith(own) ? `${host.slice(0, -own.length)}:${port}` : host };
}
