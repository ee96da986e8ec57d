/** How the builder gets through to a registry: logins, tokens, TLS, redirects and failures that pass. */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import test from 'node:test';
import { readLock } from '../../images/lock-file.ts';
import { lockFileName, publishImages } from '../../images/publish.ts';
import {
  authority,
  digestIn,
  front,
  helloOf,
  type Intercept,
  installProgram,
  open,
  project,
  refusedWith,
  stored,
  withLogin,
  withTls,
} from './publish-bed.ts';

test('a push outlasts broken connections and a busy registry, and one that failed can be repeated', async (t) => {
  const faults: Intercept[] = [(asked) => asked.socket.destroy(), (_, response) => response.writeHead(503).end()];
  let isFull = true;
  const { host } = await front(t, (asked, response) => {
    if (asked.method !== 'PUT') return undefined;
    if (asked.url?.includes('/blobs/')) return faults.shift()?.(asked, response);
    return isFull && response.writeHead(400).end('{"errors":[{"message":"quota exceeded"}]}');
  });
  const wanted = project(host);
  await assert.rejects(publishImages(wanted), refusedWith(/refused the image: 400 quota exceeded/));
  assert.equal(wanted.lines.filter((line) => line.startsWith('Trying again')).length, 2);
  assert.deepEqual(readLock(wanted.projectDir).images, {});
  isFull = false;
  await stored(await helloOf(wanted));
});

test('bases are pulled with a token, and blobs from the storage that they are redirected to, which never sees it', async (t) => {
  const storage = await front(t, ({ headers }, response) => headers.authorization && response.writeHead(400).end());
  let isCorrupt = true;
  const hub = await front(t, ({ url = '', headers }, response) => {
    if (url.startsWith('/token')) return response.end('{"access_token":"anonymous"}');
    const challenge = `Bearer realm="http://${headers.host}/token",service="hub"`;
    if (headers.authorization !== 'Bearer anonymous')
      return response.writeHead(401, { 'www-authenticate': challenge }).end();
    if (!url.includes('/blobs/')) return undefined;
    if (!isCorrupt) return response.writeHead(307, { location: `http://${storage.host}${url}` }).end();
    isCorrupt = false;
    return response.end('other bytes');
  });
  const wanted = project(open, { registry: `${open}/through-hub`, mirror: `${hub.host}/mirror` });
  assert.equal(digestIn(await helloOf(wanted)), digestIn(await helloOf(project())));
  assert.ok(hub.seen.includes('GET /token?service=hub&scope=repository%3Amirror%2Flibrary%2Fnode%3Apull'));
  assert.ok(storage.seen.length > 0 && wanted.lines.some((line) => line.includes('have another digest')));
});

test('a missing login fails before anything is built, and a credential helper supplies one', async () => {
  const wanted = project(withLogin);
  const configure = (config: object) =>
    writeFileSync(path.join(process.env['DOCKER_CONFIG'] ?? '', 'config.json'), JSON.stringify(config));
  configure({ credsStore: 'absent' });
  await assert.rejects(
    publishImages(wanted),
    refusedWith(/requires a login: docker login 127.*docker-credential-absent is not on the PATH/),
  );
  configure({ auths: { [`https://${withLogin}`]: { auth: btoa('alice:wrong') } } });
  await assert.rejects(publishImages(wanted), refusedWith(/401 .*this login may push to team\d+\/hello\./));
  assert.deepEqual([wanted.lines, existsSync(path.join(wanted.projectDir, lockFileName))], [[], false]);
  installProgram(
    'docker-credential-test',
    `[ "$(cat)" = ${withLogin} ] && echo '{"Username":"alice","Secret":"secret"}'`,
  );
  configure({ credsStore: 'absent', credHelpers: { [withLogin]: 'test' } });
  assert.match(await helloOf(wanted), /\/hello@sha256:/);
});

test('a private authority is explained, and is trusted through NODE_EXTRA_CA_CERTS or through Docker’s certs.d', async () => {
  const wanted = project(withTls);
  await assert.rejects(publishImages(wanted), refusedWith(/Set NODE_EXTRA_CA_CERTS to the PEM file/));
  assert.deepEqual(wanted.lines, []);
  const script = `const { publishImages } = await import(${JSON.stringify(import.meta.resolve('../../images/publish.ts'))});
    console.log((await publishImages({ ...${JSON.stringify(wanted)}, report() {} })).programs.hello);`;
  const inNewProcess = (env: object) =>
    execFileSync(process.execPath, ['--input-type=module', '-e', script], {
      env: { ...process.env, ...env },
      encoding: 'utf8',
    });
  const pushed = inNewProcess({ NODE_EXTRA_CA_CERTS: authority });
  assert.match(pushed, /\/hello@sha256:/);
  cpSync(authority, path.join(process.env['DOCKER_CONFIG'] ?? '', 'certs.d', withTls, 'ca.crt'));
  assert.equal(inNewProcess({}), pushed);
});

test('a registry that speaks plain HTTP is explained, and is used only when it is listed', async () => {
  // This is the open registry, by an address that the builder does not recognise as this machine's.
  const host = open.replace('127.0.0.1', '[::ffff:7f00:1]');
  await assert.rejects(publishImages(project(host)), refusedWith(/seems to speak plain HTTP.*ROSSOCTL_PLAIN_HTTP=/));
  process.env['ROSSOCTL_PLAIN_HTTP'] = host;
  assert.match(await helloOf(project(host)), /\/hello@sha256:/);
});

test('a registry that hides a new repository behind a 403, and refuses to mount, still gets the images', async (t) => {
  const { host } = await front(t, ({ method, url = '' }, response) => {
    const isRefused = (method === 'GET' && url.includes('/manifests/')) || url.includes('mount=');
    return isRefused && response.writeHead(403).end();
  });
  const one = project(host);
  const { programs } = await publishImages({ ...one, programs: { ...one.programs, other: one.programs.hello } });
  await stored(programs['other'] ?? '');
});

test('an identity token is exchanged for a token, and an expired login falls back to an anonymous pull', async (t) => {
  const grants: string[] = [];
  const hub = await front(t, (asked, response) => {
    const { url = '', method, headers } = asked;
    if (url === '/token' && method === 'POST') {
      return text(asked).then((form) => response.writeHead(grants.push(form) && 401).end());
    }
    if (url.startsWith('/token')) return response.end('{"token":"anonymous"}');
    const challenge = `Bearer realm="http://${headers.host}/token",service="hub"`;
    return (
      headers.authorization !== 'Bearer anonymous' && response.writeHead(401, { 'www-authenticate': challenge }).end()
    );
  });
  const auths = { [hub.host]: { identitytoken: 'old' } };
  writeFileSync(path.join(process.env['DOCKER_CONFIG'] ?? '', 'config.json'), JSON.stringify({ auths }));
  await stored(await helloOf(project(open, { registry: `${open}/expired`, mirror: `${hub.host}/mirror` })));
  assert.match(grants[0] ?? '', /^grant_type=refresh_token&refresh_token=old&.*service=hub/);
});

test('a web server that is no registry is named as such, as a destination and as a mirror', async (t) => {
  const { host } = await front(t, (_, response) => response.end('<html>Welcome</html>'));
  await assert.rejects(publishImages(project(host)), refusedWith(/200\. That is not an answer of an image registry/));
  const mirrored = project(open, { registry: `${open}/unused`, mirror: host });
  await assert.rejects(publishImages(mirrored), refusedWith(/could not be pulled.*may not be an image registry/));
});
