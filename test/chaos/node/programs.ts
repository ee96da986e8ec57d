/** The two Node programs in the pods of a chaos run. They share a folder with the run, which needs no API server and outlasts a pod. */

import { hopTarget, namespace } from './records.ts';

/** Where the pods have that folder. */
export const sharedPath = '/shared';

export const sharedFiles = {
  /** The realm's public keys. */
  keys: 'keys.json',
  /** Whom to call, and with which tokens. */
  targets: 'targets.json',
  calls: 'calls.jsonl',
  arrivals: 'arrivals.jsonl',
} as const;

const pathOf = (file: keyof typeof sharedFiles): string => JSON.stringify(`${sharedPath}/${sharedFiles[file]}`);

/** Makes one request on a connection of its own, and resolves to an `Answer`. A slow answer counts; none in a minute does not. */
const asking = `
const fs = require('node:fs');
const http = require('node:http');
const ask = (host, path, headers) => new Promise((resolve) => {
  const fail = (error) => resolve({ error: error.code ?? String(error) });
  http.get({ host, port: 8080, path, headers, agent: false, signal: AbortSignal.timeout(60000) }, (answer) => {
    answer.toArray().then((chunks) => {
      const body = Buffer.concat(chunks).toString();
      if (answer.statusCode === 200) return resolve({ status: 200, onward: JSON.parse(body).onward });
      const error = /"error":"([^"]+)"/.exec(body)?.[1];
      resolve({ status: answer.statusCode, error, body: answer.statusCode < 500 ? undefined : body.slice(0, 400) });
    }).catch(fail);
  }).on('error', fail);
});`;

/** Records each call as an `Arrival`, and serves it whatever its token is. `/hop` calls on with the caller's token. */
export const application = `${asking}
const crypto = require('node:crypto');
const { AGENT: agent, HOSTNAME: pod } = process.env;
const keys = JSON.parse(fs.readFileSync(${pathOf('keys')})).keys.map((key) => crypto.createPublicKey({ key, format: 'jwk' }));
const arrivals = fs.openSync(${pathOf('arrivals')}, 'a');
function check(authorization) {
  if (authorization === undefined) return { token: 'none', audiences: [] };
  const [head, claims, signature] = authorization.replace('Bearer ', '').split('.');
  const { aud = [], exp } = JSON.parse(Buffer.from(claims, 'base64url'));
  const isSigned = keys.some((key) => crypto.verify('sha256', Buffer.from(head + '.' + claims), key, Buffer.from(signature, 'base64url')));
  return { token: !isSigned ? 'forged' : exp + 300 < Date.now() / 1000 ? 'expired' : 'signed', audiences: [aud].flat() };
}
process.on('SIGTERM', () => process.exit());
http.createServer({ keepAliveTimeout: 900000 }, async ({ url, headers: { authorization } }, response) => {
  const [path, sent] = url.split('?sent=');
  const arrival = { agent, pod, path, ...check(authorization), sentMs: sent && Number(sent), atMs: Date.now() };
  fs.writeSync(arrivals, JSON.stringify(arrival) + '\\n');
  const onward = path === '/hop' ? await ask('${hopTarget}.${namespace}.svc.cluster.local', '/onward?sent=' + Date.now(), { authorization }) : undefined;
  response.setHeader('content-type', 'application/json');
  response.end(JSON.stringify({ name: agent, url: 'http://' + agent + '.${namespace}.svc:8080/', onward }));
}).listen(8080);
`;

/** One address that `caller` calls. */
export interface Target {
  readonly agent: string;
  readonly pod?: string;
  readonly address: string;
  /** One call a second, of these kinds in turn. */
  readonly kinds: readonly string[];
  /** By the kind of call. */
  readonly tokens: Readonly<Record<string, string>>;
}

/** Calls each `Target` of the shared file, spread over the second, and records each result as a `Call`. */
export const caller = `${asking}
const calls = fs.openSync(${pathOf('calls')}, 'a');
async function call({ agent, pod, address, tokens }, kind) {
  const sentMs = Date.now();
  const path = (kind === 'open' ? '/.well-known/open' : '/' + kind) + '?sent=' + sentMs;
  const answer = await ask(address, path, tokens[kind] ? { authorization: 'Bearer ' + tokens[kind] } : {});
  fs.writeSync(calls, JSON.stringify({ agent, pod, kind, sentMs, endMs: Date.now(), ...answer }) + '\\n');
}
let turn = 0;
process.on('SIGTERM', () => process.exit());
setInterval(() => {
  turn += 1;
  JSON.parse(fs.readFileSync(${pathOf('targets')})).forEach((target, index, all) => {
    setTimeout(call, (1000 * index) / all.length, target, target.kinds[turn % target.kinds.length]);
  });
}, 1000);
`;
