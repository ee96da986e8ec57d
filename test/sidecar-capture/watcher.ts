/** The sidecar's health port with only the capture checks behind it. It runs in a test's pod, and becomes the proxy's user. */

import { createServer } from 'node:net';
import { systemClock } from '../../runtime/process/clock.ts';
import { createHealth } from '../../runtime/process/health.ts';
import { createLog } from '../../runtime/process/log.ts';
import { watchCapture } from '../../runtime/sidecar/capture/monitor.ts';

const [folder = '', ...addresses] = process.argv.slice(2);
const health = createHealth();
process.setuid?.(1337);

const failed = () => {
  const { checks, degraded } = health.readyz();
  return [...checks, ...degraded].map(({ name, reason = 'ok' }) => `${name}: ${reason}`).join('\n') || 'no checks';
};
createServer((socket) => socket.on('error', () => {}).end(failed())).listen(15_125);

/** Twenty times as fast. */
const clock = {
  ...systemClock,
  monotonicMs: () => systemClock.monotonicMs() * 20,
  after: (ms: number, fn: () => void) => systemClock.after(ms / 20, fn),
};
const log = createLog({ name: 'watcher', level: 'error', write: () => {} });
const settings = { pod: { addresses }, ports: { inbound: 15_124 }, healthPort: 15_125, folder, explicit: undefined };
await watchCapture(settings, { health, clock, log }, new AbortController().signal);
process.stdout.write('ready\n');
process.stdin.resume().on('end', () => process.exit());
