/** A pod whose Envoy asks AuthBridge, the public data plane in Go, about inbound calls in place of our processor. */

import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { member } from '../../runtime/encoding/json.ts';
import { http } from '../../runtime/sidecar/envoy/http.ts';
import type { Intent } from '../../runtime/sidecar/envoy/intent.ts';
import { inbound } from '../../runtime/sidecar/envoy/listeners.ts';
import { extension, type JsonObject, type Named, types, typeUrl } from '../../runtime/sidecar/envoy/names.ts';
import { clustersOf } from '../../runtime/sidecar/envoy/snapshot.ts';
import { packed } from '../../runtime/sidecar/grpc/messages.ts';
import { proxyUid, startBed, until } from '../sidecar-envoy/bed.ts';
import { ends } from './cleanup.ts';
import { answering, publish } from './sidecar-load.ts';
import { audience, createIssuer, issuer } from './sidecar-parts.ts';
import type { Pod } from './sidecar-pod.ts';

/** Its chart has Envoy send the headers of the response too. */
export type ResponseHeaders = 'SEND' | 'SKIP';

const ports = { processor: 9_090, keys: 9_002 };

/** Go records the commit in a program that is built in a checkout. */
export function commitOf(binary: string): string {
  return /vcs\.revision=([0-9a-f]{8})/.exec(readFileSync(binary, 'latin1'))?.[1] ?? 'unknown';
}

/** The program runs inside the pod's network namespace, since it opens ports on every address. */
export async function startAuthBridge(binary: string, responseHeaders: ResponseHeaders) {
  const bed = await startBed({ intent: { accessLog: false }, isRecorded: false });
  const endBed = ends(bed.stop);
  const { namespace, intent } = bed;
  const { token, keySet } = await createIssuer();
  const endKeys = await answering({ namespace, uid: proxyUid }, keySet, [ports.keys]);
  const file = path.join(path.dirname(bed.sockets.admin), 'authbridge.json');
  writeFileSync(file, JSON.stringify(configuration));
  // It logs a line for each call otherwise, and ours runs without an access log.
  const parameters = ['LOG_LEVEL=error', binary, `--config=${file}`];
  const child = namespace.start(proxyUid, 'env', parameters, ['ignore', 'ignore', 'inherit']);
  const exited = once(child, 'exit');
  const endProgram = ends(async () => {
    child.kill('SIGKILL');
    await exited;
  });
  const listening = `:${ports.processor.toString(16).toUpperCase()} 00000000:0000 0A`;
  await until(
    () => child.exitCode !== null || readFileSync(`/proc/${bed.envoy.pid}/net/tcp`, 'utf8').includes(listening),
  );
  if (child.exitCode !== null) throw new Error(`--authbridge ${binary} ended with code ${child.exitCode}`);
  const kind = (type: string, all: readonly Named[]) =>
    [typeUrl(type), all.map((json) => ({ name: json.name, any: packed(type, json) }))] as const;
  const clusters = kind(types.cluster, [...clustersOf(intent, undefined), cluster]);
  await publish(
    bed,
    new Map([clusters, kind(types.secret, []), kind(types.listener, [listener(intent, responseHeaders)])]),
  );
  const { ip, gateway } = namespace;
  const pod: Pod = { envoyPid: bed.envoy.pid, ip, gateway, token, enter: namespace.command(1000, 'env', []) };
  return { pod, pid: child.pid ?? 0, end: () => endProgram().then(endKeys).then(endBed) };
}

const configuration = {
  listener: { ext_proc_addr: `127.0.0.1:${ports.processor}`, session_api_addr: '127.0.0.1:9094' },
  stats: { address: '127.0.0.1:9093' },
  pipeline: {
    inbound: {
      plugins: [{ name: 'jwt-validation', config: { issuer, audience, jwks_url: `http://127.0.0.1:${ports.keys}/` } }],
    },
  },
};

const httpOptions = 'envoy.extensions.upstreams.http.v3.HttpProtocolOptions';
const endpoint = { address: { socketAddress: { address: '127.0.0.1', portValue: ports.processor } } };
const cluster: Named = {
  name: 'authbridge',
  type: 'STATIC',
  connectTimeout: '5s',
  loadAssignment: { clusterName: 'authbridge', endpoints: [{ lbEndpoints: [{ endpoint }] }] },
  typedExtensionProtocolOptions: {
    [httpOptions]: { '@type': typeUrl(httpOptions), explicitHttpConfig: { http2ProtocolOptions: {} } },
  },
};

/** Our inbound listener, with its Lua filter and its processor in place of ours. It learns the direction from a header. */
function listener(intent: Intent, responseHeaderMode: ResponseHeaders): Named {
  const ours = http('inbound', intent);
  const manager = ours['typedConfig'] as JsonObject;
  const script = 'function envoy_on_request(call) call:headers():replace("x-authbridge-direction", "inbound") end';
  const httpFilters = [
    extension('envoy.filters.http.lua', 'envoy.extensions.filters.http.lua.v3.Lua', {
      defaultSourceCode: { inlineString: script },
    }),
    extension('envoy.filters.http.ext_proc', 'envoy.extensions.filters.http.ext_proc.v3.ExternalProcessor', {
      grpcService: { envoyGrpc: { clusterName: cluster.name } },
      messageTimeout: '60s',
      allowModeOverride: true,
      processingMode: { requestHeaderMode: 'SEND', responseHeaderMode },
    }),
    ...(manager['httpFilters'] as JsonObject[]).filter((each) => member(each, 'name') === 'envoy.filters.http.router'),
  ];
  const filters = [{ ...ours, typedConfig: { ...manager, httpFilters } }];
  return { ...inbound(intent, false), defaultFilterChain: { name: 'plain', filters } };
}
