/** Has both caches see a token that nobody else keeps, and prints which tokens are in a snapshot of its heap. Run with `--expose-gc`. */

import { randomBytes } from 'node:crypto';
import { getHeapSnapshot } from 'node:v8';
import { systemClock } from '../../runtime/process/clock.ts';
import { createMetrics } from '../../runtime/process/metrics.ts';
import { createVerifiedTokens } from '../../runtime/sidecar/inbound/verified-tokens.ts';
import { createTokenCache } from '../../runtime/sidecar/outbound/cache.ts';

const lifeMs = 300_000;
/** Bytes are no strings: those of a token can be kept to look for it. */
const [subject, exchanged] = [randomBytes(36), randomBytes(36)];
const text = (bytes: Buffer) => bytes.toString('base64url');

const tokenFor = createTokenCache({
  fetchToken: () => Promise.resolve({ kind: 'token', token: text(exchanged), lifeSeconds: lifeMs / 1000 }),
  clientId: () => 'agent-a',
  clock: systemClock,
  metrics: createMetrics({ process: false }),
});
const verified = createVerifiedTokens();
const isVerified = () => verified.get(text(subject), 'generation', Date.now()) !== undefined;

async function seeSubject(): Promise<boolean> {
  const token = text(subject);
  const untilMs = Date.now() + lifeMs;
  verified.get(token, 'generation', Date.now());
  verified.add(token, 'generation', { untilMs, bearer: { user: undefined, client: undefined } });
  const spec = { audience: 'tool', scopes: [], tokenUrl: '', subject: { token, expiresAtMs: untilMs } };
  const outcome = await tokenFor(spec, new AbortController().signal);
  return outcome?.kind === 'token' && isVerified();
}

const isSeen = await seeSubject();
globalThis.gc?.();
const chunks: Buffer[] = [];
for await (const chunk of getHeapSnapshot()) chunks.push(Buffer.from(chunk));
const heap = Buffer.concat(chunks);
const has = (bytes: Buffer) => heap.includes(text(bytes));
// Used after the snapshot, so that both caches were alive in it.
const isKept = isSeen && isVerified() && typeof tokenFor === 'function';
process.stdout.write(JSON.stringify({ isKept, subject: has(subject), exchanged: has(exchanged) }));
