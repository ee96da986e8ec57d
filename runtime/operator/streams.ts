/**
 * Adds the stream to the operator. It connects the engine's stream server to the feature that sends sidecars their
 * settings.
 */

import { operatorHost } from '../api/sidecar-stream.ts';
import type { Manager } from '../engine/controller/manager.ts';
import { createStreamServer, type StreamServerOptions } from '../engine/streams/server.ts';
import { createSidecarStreams, type SidecarStreamsOptions } from '../features/sidecar-stream/controller.ts';
import type { Settings } from './settings.ts';

type Parts = Omit<SidecarStreamsOptions, 'serve'> &
  Pick<StreamServerOptions, 'certificate' | 'client' | 'health' | 'log'> & { readonly settings: Settings };

export function addStreams(manager: Manager, { settings, ...parts }: Parts): void {
  if (settings.streamPort === 'off') return parts.ledger.close();
  const serve = createStreamServer({
    ...parts,
    port: settings.streamPort,
    audience: operatorHost(settings),
    maxStreams: maxStreams(process.constrainedMemory()),
  });
  manager.addTask(createSidecarStreams({ ...parts, serve }));
}

/** The memory that the operator needs without any stream. */
const reservedBytes = 200 * 1024 * 1024;
/** The memory for one stream and for its pod in the caches. */
const streamBytes = 128 * 1024;

/**
 * Returns how many streams fit in the container's memory limit without endangering the webhooks. A limit of 0 means
 * that there is no limit.
 */
export function maxStreams(limitBytes: number): number {
  return limitBytes === 0 ? Infinity : Math.max(100, Math.floor((limitBytes - reservedBytes) / streamBytes));
}
