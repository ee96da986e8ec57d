/** `npm run image -- --push` against a real registry on this machine: open, with a password, and with tokens of its own service. */

import assert from 'node:assert/strict';
import { createHash, createPrivateKey, sign } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import test, { after, type TestContext } from 'node:test';
import { ImageError } from '../../images/image-error.ts';
import { originOf } from '../../images/registry/repository-name.ts';
import { writeDockerArchive } from '../../scripts/docker-archive.ts';
import { parseImageName, pushImage } from '../../scripts/push-image.ts';
import { endProcesses, startComponent, untilReady } from '../lab/component.ts';
import { ensureRegistry } from '../lab/node/debian-program.ts';
import { findFreePort } from '../lab/ports.ts';
import { reportToStderr } from '../lab/progress.ts';
import { createAuthority } from '../support/svid.ts';

const work = mkdtempSync(path.join(tmpdir(), 'push-image-'));
after(() => rmSync(work, { recursive: true }));

const archive = path.join(work, 'image.tar');
const tag = 'lab.local/weather:1';
const entries = [{ path: 'app/agent.mjs', content: 'x'.repeat(5000) }];
writeDockerArchive({ file: archive, tag, entries, config: { Entrypoint: ['/app/agent.mjs'] } });

/** Starts a registry with this `auth` section; resolves to `127.0.0.1:PORT`. */
async function registry(t: TestContext, auth: object = {}): Promise<string> {
  const program = await ensureRegistry(reportToStderr);
  const host = `127.0.0.1:${await findFreePort()}`;
  const dir = mkdtempSync(path.join(work, 'registry-'));
  const config = { version: 0.1, log: { level: 'warn' }, http: { addr: host }, auth };
  const storage = { filesystem: { rootdirectory: path.join(dir, 'storage') } };
  writeFileSync(path.join(dir, 'config.yml'), JSON.stringify({ ...config, storage }));
  const started = startComponent({
    component: 'docker-registry',
    program,
    parameters: ['serve', path.join(dir, 'config.yml')],
    logPath: path.join(dir, 'log'),
    cwd: dir,
    endsWith: 'parent',
  });
  t.after(() => endProcesses([started], 0));
  const answers = () =>
    fetch(`http://${host}/v2/`).then(
      () => true,
      () => false,
    );
  await untilReady(started, answers);
  return host;
}

/** The file in which `docker login` keeps credentials. */
function loggedIn(t: TestContext, host: string, login: string): void {
  const folder = mkdtempSync(path.join(work, 'docker-'));
  const auths = { [host]: { auth: Buffer.from(login).toString('base64') } };
  writeFileSync(path.join(folder, 'config.json'), JSON.stringify({ auths }));
  const { DOCKER_CONFIG: before } = process.env;
  process.env['DOCKER_CONFIG'] = folder;
  t.after(() => {
    if (before === undefined) delete process.env['DOCKER_CONFIG'];
    else process.env['DOCKER_CONFIG'] = before;
  });
}

const isPushError = (words: RegExp) => (error: unknown) => error instanceof ImageError && words.test(error.message);

test('what is pushed is there by its digest, whole, and pushed again it is the same', async (t) => {
  const host = await registry(t);
  const pushed = await pushImage(archive, `${host}/team/weather:1`);
  const [, digest = ''] = pushed.split('@');
  assert.equal(pushed, `${host}/team/weather@${digest}`);
  const at = `http://${host}/v2/team/weather`;
  const accept = 'application/vnd.oci.image.manifest.v1+json';
  const bytes = await (await fetch(`${at}/manifests/1`, { headers: { accept } })).text();
  assert.equal(`sha256:${createHash('sha256').update(bytes).digest('hex')}`, digest);
  const { config, layers } = JSON.parse(bytes) as Readonly<Record<'config', { digest: string }>> & {
    readonly layers: readonly { readonly digest: string; readonly size: number }[];
  };
  const stored = (await (await fetch(`${at}/blobs/${config.digest}`)).json()) as { readonly config: object };
  assert.deepEqual(stored.config, { Entrypoint: ['/app/agent.mjs'] });
  const layer = await (await fetch(`${at}/blobs/${layers[0]?.digest}`)).arrayBuffer();
  assert.equal(layer.byteLength, layers[0]?.size);
  assert.equal(await pushImage(archive, `${host}/team/weather:1`), pushed);
});

test('a registry with a password takes the login of docker, and says what to do without one', async (t) => {
  const file = path.join(work, 'htpasswd');
  // The password is "secret".
  writeFileSync(file, 'alice:$2b$05$BoLXLlOYBYM5fGX9cO2eEOD52cw/DHDNcIVS4SjFGkpIKXhB9YpC.\n');
  const host = await registry(t, { htpasswd: { realm: 'registry', path: file } });
  await assert.rejects(
    pushImage(archive, `${host}/weather:1`),
    isPushError(/requires a login: docker login 127\.0\.0\.1/),
  );
  loggedIn(t, host, 'alice:secret');
  assert.match(await pushImage(archive, `${host}/weather:1`), /\/weather@sha256:/);
});

test('a registry with a service for tokens is sent one for this image', async (t) => {
  const authority = await createAuthority('registry');
  const { key, chain } = await authority.issue('spiffe://example.org/tokens');
  const bundle = path.join(work, 'bundle.pem');
  writeFileSync(bundle, authority.pem);
  const x5c = [chain.replaceAll(/-----[^-]+-----|\s/g, '')];
  const asked: string[] = [];
  const service = createServer((request, response) => {
    asked.push(`${request.headers.authorization} ${request.url}`);
    const now = Math.floor(Date.now() / 1000);
    const access = [{ type: 'repository', name: 'weather', actions: ['pull', 'push'] }];
    const claims = {
      iss: 'tokens',
      aud: 'registry',
      sub: 'alice',
      iat: now,
      nbf: now - 60,
      exp: now + 300,
      jti: '1',
      access,
    };
    const part = (value: object): string => Buffer.from(JSON.stringify(value)).toString('base64url');
    const text = `${part({ typ: 'JWT', alg: 'ES256', x5c })}.${part(claims)}`;
    const made = sign('sha256', Buffer.from(text), { key: createPrivateKey(key), dsaEncoding: 'ieee-p1363' });
    response.end(JSON.stringify({ token: `${text}.${made.toString('base64url')}` }));
  }).listen(0, '127.0.0.1');
  t.after(() => service.close());
  await once(service, 'listening');
  const realm = `http://127.0.0.1:${(service.address() as AddressInfo).port}/token`;
  const host = await registry(t, { token: { realm, service: 'registry', issuer: 'tokens', rootcertbundle: bundle } });
  loggedIn(t, host, 'alice:secret');
  assert.match(await pushImage(archive, `${host}/weather:1`), /\/weather@sha256:/);
  assert.deepEqual(asked, ['Basic YWxpY2U6c2VjcmV0 /token?service=registry&scope=repository%3Aweather%3Apull%2Cpush']);
  await assert.rejects(
    pushImage(archive, `${host}/other:1`),
    isPushError(/refused the image: 401 .*this login may push to other\./),
  );
});

test('a name says which registry is meant', () => {
  const rows = [
    ['registry.example/team/weather:1', 'https://registry.example', 'team/weather'],
    ['registry.example:5000/weather:1', 'https://registry.example:5000', 'weather'],
    ['localhost:5000/weather:1', 'http://localhost:5000', 'weather'],
    ['me/weather:1', 'https://registry-1.docker.io', 'me/weather'],
    ['weather:1', 'https://registry-1.docker.io', 'library/weather'],
  ] as const;
  for (const [image, url, name] of rows) {
    const place = parseImageName(image);
    assert.deepEqual([originOf(place.host), place.name, place.tag], [url, name, '1']);
  }
  for (const image of ['lab.local/weather:1', 'registry.example/weather', 'registry.example/Weather:1', '']) {
    assert.throws(() => parseImageName(image), isPushError(/names no registry: write REGISTRY\/NAME:TAG/));
  }
});

test('a registry that is not there is named', async () => {
  const host = `127.0.0.1:${await findFreePort()}`;
  await assert.rejects(pushImage(archive, `${host}/weather:1`), isPushError(/cannot be reached: .*ECONNREFUSED/));
});
