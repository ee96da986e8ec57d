/** `publishImages` against real registries on this machine, with small base images. `ecosystem/images/` runs the real ones. */

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import {
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { createServer, type IncomingMessage, request, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import test, { after, beforeEach, type TestContext } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { FileSystem } from '../../images/bases/file-system.ts';
import { bases, officialName } from '../../images/bases/official.ts';
import { readArchive } from '../../images/format/archive.ts';
import type { ImageEntry } from '../../images/format/layer.ts';
import { hexOf, type Index, type Manifest, mediaTypes } from '../../images/format/oci.ts';
import { readLock } from '../../images/lock-file.ts';
import { ImageError, lockFileName, type PublishOptions, publishImages, recordedImages } from '../../images/publish.ts';
import { architectures } from '../../images/settings.ts';
import { Store } from '../../images/store.ts';
import { nodeBase, nodeEnv } from '../images/small-bases.ts';
import { layerOf, pushBase, storeImage } from '../lab/base-images.ts';
import { endProcesses } from '../lab/component.ts';
import { thisProcess } from '../lab/owner.ts';
import { findFreePort } from '../lab/ports.ts';
import { reportToStderr } from '../lab/progress.ts';
import { type RegistryConfig, startRegistry } from '../lab/registry.ts';
import { certificateFiles, writeRegistryCertificate } from '../lab/registry-certificate.ts';

const work = mkdtempSync(path.join(tmpdir(), 'publish-images-'));
const newFolder = () => mkdtempSync(path.join(work, 'folder-'));
const stops: (() => Promise<void>)[] = [];
after(async () => {
  for (const stop of stops) await stop();
  rmSync(work, { recursive: true });
});

/** Another machine has an empty cache and no logins. */
function onAnotherMachine(): void {
  const empty = newFolder();
  Object.assign(process.env, {
    ROSSOCTL_IMAGE_MIRROR: '',
    DOCKER_CONFIG: empty,
    XDG_CONFIG_HOME: empty,
    XDG_CACHE_HOME: empty,
  });
}

async function registry(more: { auth?: object; tls?: RegistryConfig['http']['tls'] } = {}): Promise<string> {
  const addr = `127.0.0.1:${await findFreePort()}`;
  const owner = thisProcess('registry');
  const started = await startRegistry(owner, { http: { addr, tls: more.tls }, auth: more.auth }, reportToStderr);
  stops.push(() => endProcesses([started], 0).then(owner.release));
  return addr;
}

async function fill(mirror: string, change: readonly ImageEntry[] = []): Promise<string> {
  const store = new Store(newFolder());
  const layers = (each: 'amd64' | 'arm64') => [layerOf(nodeBase(each)), layerOf(change)];
  const images = await Promise.all(architectures.map((each) => storeImage(store, each, layers(each), nodeEnv)));
  await pushBase(mirror, 'node', images, store);
  return mirror;
}

const certificates = newFolder();
await writeRegistryCertificate(certificates, '127.0.0.1');
const { authority, ...tls } = certificateFiles(certificates);
const passwords = path.join(work, 'htpasswd');
// The password is "secret".
writeFileSync(passwords, 'alice:$2b$05$BoLXLlOYBYM5fGX9cO2eEOD52cw/DHDNcIVS4SjFGkpIKXhB9YpC.\n');
const open = await registry();
const withLogin = await registry({ auth: { htpasswd: { realm: 'registry', path: passwords } } });
const withTls = await registry({ tls });
const mirror = await fill(`${open}/mirror`);

const programs = newFolder();
process.env['PATH'] = `${programs}${path.delimiter}${process.env['PATH']}`;
const installProgram = (name: string, script: string) =>
  writeFileSync(path.join(programs, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
beforeEach(onAnotherMachine);

let count = 0;

function project(host = open, settings: PublishOptions['settings'] = { registry: `${host}/team${++count}`, mirror }) {
  const projectDir = newFolder();
  const hello = path.join(projectDir, 'hello');
  mkdirSync(path.join(hello, 'node_modules/leaf'), { recursive: true });
  writeFileSync(path.join(hello, 'package.json'), '{"main":"main.mjs"}');
  writeFileSync(path.join(hello, 'main.mjs'), 'import "leaf";');
  writeFileSync(
    path.join(hello, 'node_modules/leaf/package.json'),
    '{"name":"leaf","version":"1.2.3","license":"MIT"}',
  );
  const lines: string[] = [];
  return {
    settings,
    platform: false,
    programs: { hello },
    projectDir,
    push: true,
    report: (line: string) => void lines.push(line),
    lines,
  };
}

const helloOf = async (options: PublishOptions) => (await publishImages(options)).programs['hello'] ?? '';
const digestIn = (reference: string) => reference.replace(/.*@/, '');
const refusedWith = (words: RegExp) => (error: unknown) => {
  assert.ok(error instanceof ImageError, String(error));
  assert.match(error.message, words);
  return true;
};

/** Reads an image from the open registry without the builder's client. */
async function stored(reference: string) {
  const at = `http://${open}/v2/${reference.replaceAll(/^[^/]*\/|@.*/g, '')}`;
  const get = async (what: string) => {
    const answer = await fetch(`${at}/${what}`, { headers: { accept: `${mediaTypes.index}, ${mediaTypes.manifest}` } });
    assert.equal(answer.status, 200, what);
    return Buffer.from(await answer.arrayBuffer());
  };
  const index = JSON.parse(String(await get(`manifests/${digestIn(reference)}`))) as Index & { annotations: object };
  const { config, layers } = JSON.parse(String(await get(`manifests/${index.manifests[1]?.digest}`))) as Manifest;
  const files = new FileSystem(
    await Promise.all(layers.map(async ({ digest }) => gunzipSync(await get(`blobs/${digest}`)))),
  );
  return {
    index,
    files,
    config: JSON.parse(String(await get(`blobs/${config.digest}`))) as { architecture: string; config: object },
  };
}

type Intercept = (asked: IncomingMessage, response: ServerResponse) => unknown;

/** A proxy before the open registry that records requests. It passes on those for which `intercept` returns nothing. */
async function front(t: TestContext, intercept: Intercept = () => undefined) {
  const seen: string[] = [];
  const server = createServer((asked, response) => {
    seen.push(`${asked.method} ${asked.url}`);
    if (intercept(asked, response)) return;
    const { method, headers } = asked;
    asked.pipe(
      request(`http://${open}${asked.url}`, { method, headers }, (answer) =>
        answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers)),
      ),
    );
  }).listen(0, '127.0.0.1');
  t.after(() => void server.close());
  await once(server, 'listening');
  return { host: `127.0.0.1:${(server.address() as AddressInfo).port}`, seen };
}

test('a program is pushed for both architectures, on Node, with labels and an SBOM', async () => {
  const wanted = project();
  const { index, config, files } = await stored(await helloOf(wanted));
  assert.deepEqual(
    index.manifests.map(({ platform }) => platform?.architecture),
    ['amd64', 'arm64'],
  );
  const node = officialName(bases.node);
  const Labels = {
    'org.opencontainers.image.title': 'hello',
    'io.rossoctl.built-from': `${node}@${readLock(wanted.projectDir).bases[node]}`,
    'io.rossoctl.sbom': '/usr/share/sbom/image.cdx.json',
  };
  assert.deepEqual(index.annotations, Labels);
  assert.equal(config.architecture, 'arm64');
  const Env = ['NODE_ENV=production', 'PATH=/usr/bin'];
  assert.deepEqual(config.config, {
    Entrypoint: ['/usr/bin/node', '/app/main.mjs'],
    Env,
    User: '1000:1000',
    WorkingDir: '/app',
    Labels,
  });
  assert.deepEqual([files.list('usr/bin'), files.list('lib')], [['node'], ['ld-linux-aarch64.so.1']]);
  const { components } = JSON.parse(String(files.read(Labels['io.rossoctl.sbom']))) as {
    components: { name: string }[];
  };
  assert.deepEqual(
    components.map(({ name }) => name),
    ['libc6', 'libstdc++6', 'node', 'leaf'],
  );
});

test('the layers are fixed bytes; if this changes, raise builderRevision and record the new digests', async () => {
  const { index } = await stored(await helloOf(project()));
  const answer = await fetch(`http://${open}/v2/team${count}/hello/manifests/${index.manifests[0]?.digest}`, {
    headers: { accept: mediaTypes.manifest },
  });
  // The last layer, the SBOM, names the base's digest, which depends on this machine's zlib.
  const layers = ((await answer.json()) as Manifest).layers.slice(0, -1);
  assert.deepEqual(
    layers.map(({ digest }) => hexOf(digest).slice(0, 16)),
    ['a4a1d2cde27c5625', 'c1bb5b4a8af64ac4'],
  );
});

test('another machine builds the same image from the lock file, even after the tag of the base has moved', async () => {
  const own = await fill(`${open}/moving`);
  const first = project(open, { registry: `${open}/first`, mirror: own });
  const digest = digestIn(await helloOf(first));
  await fill(own, [{ path: 'etc/debian_version', content: '13.9' }]);
  onAnotherMachine();
  const second = project(open, { registry: `${open}/second`, mirror: own });
  utimesSync(path.join(second.programs.hello, 'main.mjs'), 1, 1);
  chmodSync(path.join(second.programs.hello, 'main.mjs'), 0o600);
  const lock = readFileSync(path.join(first.projectDir, lockFileName), 'utf8');
  writeFileSync(path.join(second.projectDir, lockFileName), `\uFEFF${lock.replaceAll('\n', '\r\n')}`);
  assert.equal(digestIn(await helloOf(second)), digest);
  assert.equal(Object.keys(readLock(second.projectDir).images).length, 2);
  rmSync(path.join(second.projectDir, lockFileName));
  assert.notEqual(digestIn(await helloOf(second)), digest);
});

test('a preview sends nothing, shared layers are mounted, and a second run only reads', async (t) => {
  const { host, seen } = await front(t);
  const one = project(host);
  const wanted = { ...one, programs: { ...one.programs, other: one.programs.hello } };
  const previewed = await publishImages({ ...wanted, push: false });
  assert.deepEqual(seen.splice(0), []);
  await assert.rejects(recordedImages(wanted), refusedWith(/hello is not in .*Run rossoctl image --push/));
  assert.deepEqual(await publishImages(wanted), previewed);
  const uploads = (name: string) =>
    seen.filter((line) => line.startsWith('PUT') && line.includes(`/${name}/blobs/`)).length;
  assert.deepEqual([uploads('hello'), uploads('other')], [7, 4]);
  await stored(previewed.programs['other'] ?? '');
  seen.length = 0;
  onAnotherMachine();
  assert.deepEqual(await publishImages(wanted), previewed);
  assert.deepEqual(await recordedImages(wanted), previewed);
  assert.deepEqual(
    seen.map((line) => line.replace(/\/v2.*\/(manifests\/build)-\w+/, '$1')),
    ['GET manifests/build', 'GET manifests/build'],
  );
  writeFileSync(path.join(one.programs.hello, 'notes.txt'), 'new');
  await assert.rejects(recordedImages(wanted), refusedWith(/built from other sources.*Run rossoctl image --push/));
});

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

test('a damaged cache is never pushed, and is rebuilt', async () => {
  const wanted = project();
  const reference = await helloOf({ ...wanted, push: false });
  const blobs = path.join(new Store().folder, 'blobs');
  for (const name of readdirSync(blobs))
    writeFileSync(path.join(blobs, name), readFileSync(path.join(blobs, name)).reverse());
  assert.equal(await helloOf(wanted), reference);
  await stored(reference);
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
    refusedWith(/wants a login: docker login 127.*docker-credential-absent is not on the PATH/),
  );
  configure({ auths: { [`https://${withLogin}`]: { auth: btoa('alice:wrong') } } });
  await assert.rejects(publishImages(wanted), refusedWith(/401 .*may this login push to team\d+\/hello\?/));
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

test('a base that is absent or unsuitable is named, and nothing is pushed', async (t) => {
  const { host, seen } = await front(t);
  const from = (other: string) => project(host, { registry: `${host}/none`, mirror: other });
  await assert.rejects(
    publishImages(from(`${open}/empty`)),
    refusedWith(/does not have it.\nThe mirror needs a copy of docker.io\/library\/node/),
  );
  const broken = from(await fill(`${open}/broken`, [{ path: 'usr/local/bin/node', content: 'text' }]));
  await assert.rejects(publishImages(broken), refusedWith(/cannot be used: .*node is not a Linux binary/));
  assert.deepEqual([seen.filter((line) => line.startsWith('PUT')), readLock(broken.projectDir).bases], [[], {}]);
  const lockWith = (text: string) => writeFileSync(path.join(broken.projectDir, lockFileName), text);
  lockWith(JSON.stringify({ version: 1, bases: { [officialName(bases.node)]: `sha256:${'0'.repeat(64)}` } }));
  await assert.rejects(publishImages(broken), refusedWith(/remove its line from "bases"/));
  for (const text of ['<<<<<<< HEAD', 'null', '{"version":1,"images":{"a":null}}']) {
    lockWith(text);
    await assert.rejects(publishImages(broken), refusedWith(/Restore it from version control/));
  }
});

test('a local cluster gets an archive through its own command, under a tag of the content', async () => {
  const commands = {
    kind: 'load image-archive FILE --name=dev',
    k3d: 'image import FILE --cluster=dev',
    minikube: 'image load FILE --profile=dev',
  } as const;
  for (const load of ['kind', 'k3d', 'minikube'] as const) {
    const wanted = project(open, { load, cluster: 'dev', architectures: ['arm64'], mirror });
    const [said, archive] = [path.join(wanted.projectDir, 'said'), path.join(wanted.projectDir, 'archive')];
    installProgram(load, `[ "$1" = version ] || { cp "$3" ${archive} && echo "$1 $2 FILE $4" > ${said}; }`);
    const reference = await helloOf(wanted);
    assert.match(reference, /^rossoctl\.local\/hello:build-[0-9a-f]{20}$/);
    assert.equal(readFileSync(said, 'utf8'), `${commands[load]}\n`);
    assert.ok(readFileSync(archive).includes(`"RepoTags":["${reference}"]`));
    assert.match(String(readArchive(archive).config), /"architecture":"arm64"/);
    assert.deepEqual((await recordedImages(wanted)).programs, { hello: reference });
    installProgram(load, '[ "$1" = version ] || { echo "no nodes found" >&2; exit 1; }');
    await assert.rejects(publishImages(wanted), refusedWith(/no nodes found\nCheck with .*images\.cluster/));
  }
});
