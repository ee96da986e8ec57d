/** Joins the stream server and the feature that speaks to sidecars through it. */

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
    mostStreams: mostStreams(process.constrainedMemory()),
  });
  manager.addTask(createSidecarStreams({ ...parts, serve }));
}

/** What the operator needs without streams. */
const reservedBytes = 200 * 1024 * 1024;
/** A stream, and what the pod takes in the caches. */
const streamBytes = 128 * 1024;

/** Above this many, streams would put admissions at risk. A limit of 0 is none. */
export function mostStreams(limitBytes: number): number {
  return limitBytes === 0 ? Infinity : Math.max(100, Math.floor((limitBytes - reservedBytes) / streamBytes));
}
