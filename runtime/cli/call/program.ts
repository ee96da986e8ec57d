/**
 * The script that runs in the pod of `rossoctl call`. It gets a token, calls the agent, and writes the response to its
 * log as encrypted reports, which `parseReport` decodes.
 */

import { createDecipheriv } from 'node:crypto';
import type { CallRequest } from './options.ts';

/** The script's input, which is mounted from a Secret. */
export interface CallInstructions extends CallRequest {
  readonly host: string;
  readonly port: number;
  readonly tokenUrl: string;
  /** An additional CA for Keycloak's certificate, as PEM. Empty if there is none. */
  readonly ca: string;
  /** The form-encoded token request, which contains the caller's assertion. */
  readonly login: string;
  /** The AES-256 key of the reports, in base64. */
  readonly key: string;
  /** How long to retry failures where the request has certainly not reached the agent. */
  readonly patienceMs: number;
  readonly timeoutMs: number;
}

export type PodReport =
  | { readonly kind: 'waiting' | 'failed'; readonly why: string }
  | { readonly kind: 'head'; readonly status: number; readonly statusText: string; readonly headers: readonly string[] }
  /** `data` is in base64. */
  | { readonly kind: 'body'; readonly data: string }
  | { readonly kind: 'end' };

/**
 * The script runs with `node -e`, so it works in any release of the sidecar's image. Its argument is the file with the
 * instructions. Reports are encrypted because pod logs are collected and an agent may echo the token in its response.
 */
export const program = `
const crypto = require('node:crypto'), tls = require('node:tls');
const { text } = require('node:stream/consumers');
const instructions = JSON.parse(require('node:fs').readFileSync(process.argv[1], 'utf8'));
process.on('SIGTERM', () => process.exit());
let count = 0;
function report(message) {
  const iv = crypto.randomBytes(12);
  const cipher = crypto.createCipheriv('aes-256-gcm', Buffer.from(instructions.key, 'base64'), iv);
  const sealed = Buffer.concat([iv, cipher.update(JSON.stringify(message)), cipher.final(), cipher.getAuthTag()]);
  console.log('report', count++, sealed.toString('base64'));
}
const failure = (why, mayRetry) => Object.assign(new Error(why), { mayRetry });
function send(who, protocol, options, body) {
  return new Promise((resolve, reject) => {
    let isConnected = false;
    const headers = { ...options.headers, ...(body !== undefined && { 'content-length': Buffer.byteLength(body) }) };
    const request = require('node:' + protocol).request({ ...options, headers, agent: false }, resolve);
    const timer = setTimeout(() => request.destroy(new Error('no connection within 5 s; a NetworkPolicy may block it')), 5000);
    request.on('socket', (socket) => socket.on('connect', () => { isConnected = true; clearTimeout(timer); }));
    request.on('error', (error) => {
      clearTimeout(timer);
      reject(failure(who + (isConnected ? ' does not answer: ' : ' cannot be reached: ') + (error.message || error.code), !isConnected));
    });
    request.end(body);
  });
}
const jsonOf = (body) => { try { return JSON.parse(body) ?? {}; } catch { return {}; } };
async function logIn() {
  const url = new URL(instructions.tokenUrl);
  const trust = instructions.ca ? { ca: [...tls.rootCertificates, instructions.ca], allowPartialTrustChain: true } : {};
  const headers = { 'content-type': 'application/x-www-form-urlencoded' };
  const options = { ...require('node:url').urlToHttpOptions(url), ...trust, method: 'POST', headers, signal: AbortSignal.timeout(60000) };
  const who = 'Keycloak at ' + url.origin;
  const answer = await send(who, url.protocol.slice(0, -1), options, instructions.login).catch((error) => { throw failure(error.message, true); });
  const granted = jsonOf(await text(answer));
  if (granted.access_token) return granted.access_token;
  throw failure([who + ' gives no token', answer.statusCode, granted.error, granted.error_description].filter(Boolean).join(': '), true);
}
async function call(token) {
  const { host, port, method, path } = instructions;
  const headers = { ...instructions.headers, authorization: 'Bearer ' + token };
  const signal = AbortSignal.timeout(instructions.timeoutMs);
  try {
    const answer = await send(host + ':' + port, 'http', { host, port, method, path, headers, signal }, instructions.body);
    // The sidecar refuses in this way until it has the issuer's keys and its client ID. The agent has not seen the request then.
    const mayBeEarly = answer.statusCode === 503 && answer.headers['retry-after'] && Number(answer.headers['content-length']) < 4096;
    const held = mayBeEarly ? await text(answer) : undefined;
    const { error, error_description: why } = jsonOf(held);
    if (error === 'keys_unavailable' || error === 'not_configured') throw failure('Its sidecar is not ready: ' + why, true);
    report({ kind: 'head', status: answer.statusCode, statusText: answer.statusMessage, headers: answer.rawHeaders });
    for await (const piece of mayBeEarly ? [Buffer.from(held)] : answer) report({ kind: 'body', data: piece.toString('base64') });
  } catch (error) {
    if (signal.aborted) throw failure('The answer took longer than ' + instructions.timeoutMs / 1000 + ' s; raise --timeout', false);
    throw 'mayRetry' in error ? error : failure('The answer was cut off: ' + error.message, false);
  }
}
async function main() {
  const endMs = performance.now() + instructions.patienceMs;
  for (let token; ; ) {
    try {
      token ??= await logIn();
      await call(token);
      return report({ kind: 'end' });
    } catch (error) {
      if (!error.mayRetry || performance.now() > endMs) return report({ kind: 'failed', why: error.message });
      report({ kind: 'waiting', why: error.message });
      await new Promise((resolve) => setTimeout(resolve, 1000));
    }
  }
}
main();`;

/**
 * Decrypts one line of the log. Returns undefined for a line that is not a complete report, such as an error message of
 * Node.
 */
export function parseReport(
  line: string,
  key: string,
): { readonly index: number; readonly report: PodReport } | undefined {
  const [, index, sealed = ''] = /^report (\d+) (\S+)$/.exec(line) ?? [];
  const bytes = Buffer.from(sealed, 'base64');
  try {
    const decipher = createDecipheriv('aes-256-gcm', Buffer.from(key, 'base64'), bytes.subarray(0, 12), {
      authTagLength: 16,
    });
    decipher.setAuthTag(bytes.subarray(-16));
    const plain = Buffer.concat([decipher.update(bytes.subarray(12, -16)), decipher.final()]);
    return { index: Number(index), report: JSON.parse(plain.toString()) as PodReport };
  } catch {
    return undefined;
  }
}
