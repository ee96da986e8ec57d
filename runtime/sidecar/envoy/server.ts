/**
 * The discovery (xDS) server, from which Envoy gets its listeners, clusters and certificates over a Unix socket. The
 * protocol logic is in `discovery.ts`.
 */

import { create, type Message } from '@bufbuild/protobuf';
import type { ServerDuplexStream } from '@grpc/grpc-js';
import type { Metrics } from '../../process/metrics.ts';
import type { Log } from '../../process/types.ts';
import { messageOf } from '../grpc/messages.ts';
import { serveGrpc } from '../grpc/server.ts';
import {
  type DiscoveryRequest,
  type DiscoveryStep,
  isSettled,
  newStream,
  receive,
  refusalsOf,
  shortName,
  update,
} from './discovery.ts';
import { types } from './names.ts';
import type { XdsSnapshot } from './snapshot.ts';

export interface DiscoveryOptions {
  /** An existing file at this path is replaced. */
  readonly socket: string;
  /** The configuration to serve until `publish` is called. */
  readonly snapshot: XdsSnapshot;
  readonly log: Log;
  readonly metrics: Metrics;
}

export interface DiscoveryServer {
  /** Replaces the snapshot and sends Envoy the changes. */
  publish(snapshot: XdsSnapshot): void;
  /** A message for each resource type whose latest version Envoy has rejected. */
  readonly refusals: readonly string[];
  /** Envoy is connected and has acknowledged the latest version of everything it requested. */
  readonly isSettled: boolean;
  close(): void;
}

const service = 'envoy.service.discovery.v3.AggregatedDiscoveryService';

/** If Envoy reconnects before its old stream closes, the reported state is that of the newest stream. */
export async function serveDiscovery(options: DiscoveryOptions): Promise<DiscoveryServer> {
  const { socket, log } = options;
  const count = discoveryMeter(options.metrics);
  const streams = new Set<Stream>();
  let current = options.snapshot;

  function open(call: ServerDuplexStream<DiscoveryRequest, Message>): void {
    let state = newStream;
    const take = (step: DiscoveryStep): void => {
      state = step.state;
      for (const response of step.responses) {
        call.write(create(responseType, { ...response, resources: response.resources.map(({ any }) => any) }));
        count(response.typeUrl, 'sent');
      }
    };
    const stream: Stream = { state: () => state, update: () => take(update(state, current)) };
    streams.add(stream);
    log.debug('Envoy asks for its configuration');
    call.on('data', (request: DiscoveryRequest) => {
      const step = receive(state, request, current);
      const { typeUrl, errorDetail } = request;
      if (step.verdict !== undefined) count(typeUrl, step.verdict);
      if (step.verdict === 'refused') {
        log.error('Envoy refused its configuration', { type: shortName(typeUrl), reason: errorDetail?.message });
      }
      take(step);
    });
    call.on('end', () => call.end());
    call.on('error', () => undefined);
    call.on('close', () => streams.delete(stream));
  }

  const close = await serveGrpc(socket, service, 'StreamAggregatedResources', open);
  const newest = () => [...streams].at(-1)?.state() ?? newStream;
  return {
    publish: (next) => {
      current = next;
      for (const stream of streams) stream.update();
    },
    get refusals() {
      return refusalsOf(newest());
    },
    get isSettled() {
      return isSettled(newest());
    },
    close,
  };
}

interface Stream {
  readonly state: () => typeof newStream;
  readonly update: () => void;
}

const responseType = messageOf('envoy.service.discovery.v3.DiscoveryResponse');

const known = new Set(Object.values(types).map(shortName));

function discoveryMeter(metrics: Metrics) {
  const responses = metrics.counter<'type' | 'result'>({
    name: 'rossoctl_sidecar_discovery_responses_total',
    help: 'Configuration updates that were sent to Envoy, and that Envoy accepted or refused, by type (Cluster, Listener, Secret).',
    labels: ['type', 'result'],
  });
  for (const type of known) responses.inc({ type, result: 'refused' }, 0);
  return (typeUrl: string, result: 'sent' | 'accepted' | 'refused') => {
    const type = shortName(typeUrl);
    if (known.has(type)) responses.inc({ type, result });
  };
}
