/** The whole of `envoy-proxy`, with the test in the place of the stream: documents come as messages, and outcomes go back. */

import { flushCompileCache } from 'node:module';
import type { Topic } from '../../runtime/api/sidecar-stream.ts';
import { createLog } from '../../runtime/process/log.ts';
import { openOutput } from '../../runtime/process/output.ts';
import { startProxy } from '../../runtime/sidecar/proxy.ts';

// The test kills this process, and Node would write its cache only at an orderly exit.
flushCompileCache();

const output = openOutput();
const log = createLog({ name: 'envoy-proxy', level: 'info', write: output.write });
const proxy = await startProxy(process.env, { log, output, ipv6: true, memoryBytes: 0 });

type Message = { readonly id: number; readonly topic: Topic | 'issuerKeys'; readonly body: never };

process.on('message', ({ id, topic, body }: Message) => {
  if (topic === 'issuerKeys') {
    proxy.handlers.issuerKeys?.(body);
    process.send?.({ id, outcome: { outcome: 'in-force' } });
    return;
  }
  const handler = proxy.handlers[topic];
  const begunMs = performance.now();
  handler.offer(body, (outcome) => {
    process.send?.({ id, outcome, version: handler.version(), ms: performance.now() - begunMs });
  });
});
process.on('SIGUSR2', () => proxy.podEnds?.());
process.on('disconnect', () => void proxy.stop().then(() => process.exit()));
process.send?.({ id: 0 });
log.error('envoy-proxy cannot go on', { error: await proxy.failed });
process.exit(1);
