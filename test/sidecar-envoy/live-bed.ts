/** A pod with the whole sidecar as a process, to which the test offers documents; and an identity provider outside of it. */

import { once } from 'node:events';
import { chmodSync, chownSync, readFileSync, writeFileSync } from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import type { Server } from 'node:net';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { status } from '@grpc/grpc-js';
import type { ApplyOutcome, HandedKeys, Topic, TopicBodies } from '../../runtime/api/sidecar-stream.ts';
import { ensureEnvoy } from '../../scripts/envoy.ts';
import { type Once, type Streams, scriptedAgent } from '../process/io/scripted-agent.ts';
import { listening, type Owner, tempDir, until } from '../runtime/process/fixtures.ts';
import { jwksOf, signed, testKey } from '../runtime/sidecar/inbound/fixtures.ts';
import { id, jwtResponse, keyPem, root, svidResponse } from '../runtime/sidecar/spiffe/answers.ts';
import { extension, sequence, tlv } from '../runtime/signature/der-writer.ts';
import { issue } from '../runtime/signature/pki.ts';
import { startAgent } from './agent.ts';
import { capture, ports, proxyUid } from './bed.ts';
import { createNamespace, type Namespace } from './namespace.ts';

type Variables = Readonly<Record<string, string>>;

export interface LiveOptions {
  readonly env?: Variables;
  /** The pod has a Workload API, which gives it an identity once this resolves. */
  readonly identity?: Promise<void>;
  /** Further flags of Envoy. */
  readonly envoyFlags?: string;
}

interface Answer {
  readonly id: number;
  readonly outcome: ApplyOutcome;
  /** In force when it was given. */
  readonly version: string;
  /** Since the offer, by the sidecar's clock. */
  readonly ms: number;
}

export type LivePod = Awaited<ReturnType<typeof startLivePod>>;

const keys = { a: await testKey('a'), b: await testKey('b') };
export type Realm = keyof typeof keys;
export const keySetOf = (realm: Realm): string => jwksOf(keys[realm]).toString();
export const issuerOf = (realm: Realm): string => `https://login.example/realms/${realm}`;

export function tokenOf(realm: Realm, claims: Readonly<Record<string, unknown>> = {}): Promise<string> {
  const good = { iss: issuerOf(realm), aud: 'agent', exp: Math.floor(Date.now() / 1000) + 3_600 };
  return signed(keys[realm], { claims: { ...good, ...claims } });
}

const accessToken = 'urn:ietf:params:oauth:token-type:access_token';

/** Serves `/REALM/certs`, and at any other path a token that tells how it was asked for: `PATH~AUDIENCE~SCOPE~PROOF`. */
export const provider: http.RequestListener = (request, response) => {
  const [, realm = '', page] = request.url?.split('/') ?? [];
  if (page === 'certs') {
    response.statusCode = realm in keys ? 200 : 404;
    response.end(realm in keys ? jwksOf(keys[realm as Realm]) : '');
    return;
  }
  void text(request).then((body) => {
    const form = new URLSearchParams(body);
    const proof = form.has('client_assertion') ? 'svid' : 'secret';
    const token = [realm, form.get('audience'), form.get('scope'), proof].join('~');
    return response.end(
      JSON.stringify({ access_token: token, token_type: 'Bearer', issued_token_type: accessToken, expires_in: 600 }),
    );
  });
};

export async function startLivePod({ env = {}, identity, envoyFlags = '' }: LiveOptions = {}) {
  await using onFailure = new AsyncDisposableStack();
  const resources = onFailure.use(new AsyncDisposableStack());
  const owner = { after: (cleanUp: () => void) => resources.defer(cleanUp) };
  const namespace = resources.adopt(await createNamespace(), (it) => it.end());
  if (env['AUTHBRIDGE_MODE'] !== 'proxy-sidecar') capture(namespace);
  const outside = (server: Server) => listening(owner, server, namespace.gateway);
  const asked: string[] = [];
  const idp = http.createServer(provider).on('request', ({ url = '' }) => asked.push(url));
  const idpUrl = `http://${namespace.gateway}:${await outside(idp)}`;
  const folder = tempDir(owner);
  const withdrawn = Promise.withResolvers<void>();
  const spiffe = identity === undefined ? {} : await serveIdentity(owner, identity, withdrawn.promise);
  const all: Variables = { ...(await environmentIn(folder, { namespace, idpUrl, envoyFlags })), ...spiffe, ...env };
  const agent = resources.adopt(await startAgent(namespace), (it) => it.end());
  let container = await startContainer(namespace, all);
  resources.defer(() => container.kill());

  // Loopback is not captured.
  const page = (port: number, path: string) => agent.call({ url: `http://127.0.0.1:${port}${path}` });
  const health = (path: string) => page(15_125, path);
  const untilReady = () => until(async () => (await health('/readyz')).status === 200, container.log);
  await untilReady();
  onFailure.move();
  return {
    namespace,
    agent,
    folder,
    env: all,
    idpUrl,
    /** The paths that the identity provider was asked for. */
    asked,
    /** Listens outside the pod, and returns the port. */
    outside,
    health,
    untilReady,
    withdrawIdentity: () => withdrawn.resolve(),
    log: () => container.log(),
    /** Pause it, and nobody reads what the container writes. */
    stdout: () => container.stdout,
    envoyPid: () => container.envoyPid(),
    /** As the sidecar's preStop hook does when the pod begins to terminate. */
    beginToEnd: () => container.signal('SIGUSR2'),
    settingsPage: async () => JSON.parse((await page(9_901, '/settings')).body ?? '') as Record<string, unknown>,
    offer: <T extends Topic>(topic: T, body: TopicBodies[T]) => container.offer(topic, body),
    /** As the operator does. Resolves once the sidecar has dealt with them. */
    handKeys: (handed: HandedKeys) => container.offer('issuerKeys', handed).first(() => true),
    /** Resolves with the answer that it is in force, and rejects if it is refused. */
    put: async <T extends Topic>(topic: T, body: TopicBodies[T]): Promise<Answer> => {
      const answer = await container.offer(topic, body).first(({ outcome }) => outcome !== 'waiting');
      if (answer.outcome.outcome === 'refused') throw new Error(answer.outcome.fault.sentence);
      return answer;
    },
    /** As the kubelet does after a crash: the same volumes, and the environment resolved anew. */
    restart: async (changed: Variables = {}) => {
      await container.kill();
      container = await startContainer(namespace, { ...all, ...changed });
      await untilReady();
    },
    stop: () => resources.disposeAsync(),
  };
}

/** The URL of `provider` with a certificate from the authority `root`. */
export async function serveTlsProvider({ namespace: { gateway }, outside }: LivePod): Promise<string> {
  const address = extension('2.5.29.17', sequence(tlv(0x87, Buffer.from(gateway.split('.').map(Number)))));
  const leaf = issue({ subject: 'CN=idp', issuer: root, extensions: [address] });
  return `https://${gateway}:${await outside(https.createServer({ key: keyPem(leaf), cert: leaf.pem }, provider))}`;
}

async function serveIdentity(owner: Owner, given: Promise<void>, withdrawn: Promise<void>): Promise<Variables> {
  const { socketPath } = await scriptedAgent(owner, {
    FetchX509SVID: ((call) => {
      void Promise.race([withdrawn, given.then(() => 'given')]).then(
        (it) => it && call.write(Buffer.from(svidResponse())),
      );
      void withdrawn.then(() => call.emit('error', { code: status.PERMISSION_DENIED, details: 'no identity issued' }));
    }) satisfies Streams,
    FetchJWTSVID: ((_call, answer) => {
      const claims = { sub: id, aud: [issuerOf('a')], exp: Math.floor(Date.now() / 1000) + 300 };
      answer(null, Buffer.from(jwtResponse(claims)));
    }) satisfies Once,
  });
  for (const each of [path.dirname(socketPath), socketPath]) chownSync(each, proxyUid, proxyUid);
  return { SPIFFE_ENDPOINT_SOCKET: `unix://${socketPath}` };
}

async function environmentIn(folder: string, pod: { namespace: Namespace; idpUrl: string; envoyFlags: string }) {
  const binary = path.join(folder, 'envoy');
  writeFileSync(binary, `#!/bin/sh\nexec ${await ensureEnvoy()} "$@" ${pod.envoyFlags}\n`, { mode: 0o755 });
  writeFileSync(path.join(folder, 'client-id.txt'), 'team1/agent');
  writeFileSync(path.join(folder, 'client-secret.txt'), 'secret');
  chownSync(folder, proxyUid, proxyUid);
  chmodSync(folder, 0o755);
  return {
    POD_NAMESPACE: 'team1',
    POD_NAME: 'agent',
    POD_IP: pod.namespace.ip,
    INBOUND_PORT: String(ports.inbound),
    OUTBOUND_PORT: String(ports.outbound),
    ADMIN_PORT: '9901',
    HEALTH_PORT: '15125',
    WORK_DIR: folder,
    CREDENTIALS_DIR: folder,
    ENVOY_BINARY: binary,
    ACCESS_LOG: 'off',
    DRAIN_SECONDS: '1',
    // The operator is away. Without a token the sidecar does not even dial it.
    OPERATOR_ADDRESS: '127.0.0.1:9444',
    OPERATOR_DIR: folder,
    PROBES: JSON.stringify([{ port: 8080, path: '/probe' }]),
    MTLS_MODE: 'disabled',
    ISSUER: issuerOf('a'),
    JWKS_URL: `${pod.idpUrl}/a/certs`,
    TOKEN_URL: `${pod.idpUrl}/a/token`,
    ALLOWED_AUDIENCES: '["agent"]',
    BYPASS_PATHS: '["/open"]',
    ROUTES: '[]',
    PLAIN_TCP: 'allow',
  };
}

async function startContainer(namespace: Namespace, env: Variables) {
  const variables = Object.entries(env).map(([name, value]) => `${name}=${value}`);
  const program = [process.execPath, path.join(import.meta.dirname, 'live-sidecar.ts')];
  const child = namespace.start(proxyUid, 'env', [...variables, ...program], ['ignore', 'pipe', 'pipe', 'ipc']);
  let log = '';
  for (const stream of [child.stdout, child.stderr]) stream?.on('data', (chunk: Buffer) => (log += chunk.toString()));
  const answers: Answer[] = [];
  child.on('message', (answer: Answer) => answers.push(answer));
  const exited = once(child, 'exit');
  const hasEnded = () => child.exitCode !== null || child.signalCode !== null;
  await Promise.race([once(child, 'message'), exited]);
  if (hasEnded()) throw new Error(log);
  const envoyPid = () => Number.parseInt(readFileSync(`/proc/${child.pid}/task/${child.pid}/children`, 'utf8'), 10);
  let count = 0;
  return {
    log: () => log,
    stdout: child.stdout,
    envoyPid,
    signal: (name: NodeJS.Signals) => void child.kill(name),
    offer: (topic: Topic | 'issuerKeys', body: TopicBodies[Topic] | HandedKeys) => {
      const id = (count += 1);
      child.send({ id, topic, body });
      const all = () => answers.filter((answer) => answer.id === id);
      const first = async (isWanted: (outcome: ApplyOutcome) => boolean): Promise<Answer> => {
        const find = () => all().find(({ outcome }) => isWanted(outcome));
        await until(
          () => hasEnded() || find() !== undefined,
          () => log,
        );
        return find() ?? Promise.reject(new Error(log));
      };
      return { all, first };
    },
    kill: async () => {
      if (hasEnded()) return;
      const envoy = envoyPid();
      child.kill('SIGKILL');
      if (envoy > 0) process.kill(envoy, 'SIGKILL');
      await exited;
    },
  };
}
