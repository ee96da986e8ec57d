/** Real registries on this machine with small base images, and a project to publish from. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, request, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { after, beforeEach, type TestContext } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { FileSystem } from '../../images/bases/file-system.ts';
import type { ImageEntry } from '../../images/format/layer.ts';
import { type Index, type Manifest, mediaTypes } from '../../images/format/oci.ts';
import { ImageError, type PublishOptions, publishImages } from '../../images/publish.ts';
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
export function onAnotherMachine(): void {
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

export async function fill(mirror: string, change: readonly ImageEntry[] = []): Promise<string> {
  const store = new Store(newFolder());
  const layers = (each: 'amd64' | 'arm64') => [layerOf(nodeBase(each)), layerOf(change)];
  const images = await Promise.all(architectures.map((each) => storeImage(store, each, layers(each), nodeEnv)));
  await pushBase(mirror, 'node', images, store);
  return mirror;
}

const certificates = newFolder();
await writeRegistryCertificate(certificates, '127.0.0.1');
const { certificate, key } = certificateFiles(certificates);
export const { authority } = certificateFiles(certificates);
const passwords = path.join(work, 'htpasswd');
// The password is "secret".
writeFileSync(passwords, 'alice:$2b$05$BoLXLlOYBYM5fGX9cO2eEOD52cw/DHDNcIVS4SjFGkpIKXhB9YpC.\n');
export const open = await registry();
export const withLogin = await registry({ auth: { htpasswd: { realm: 'registry', path: passwords } } });
export const withTls = await registry({ tls: { certificate, key } });
export const mirror = await fill(`${open}/mirror`);

const programs = newFolder();
process.env['PATH'] = `${programs}${path.delimiter}${process.env['PATH']}`;
export const installProgram = (name: string, script: string) =>
  writeFileSync(path.join(programs, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
beforeEach(onAnotherMachine);

let count = 0;

export function project(
  host = open,
  settings: PublishOptions['settings'] = { registry: `${host}/team${++count}`, mirror },
) {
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

export const helloOf = async (options: PublishOptions) => (await publishImages(options)).programs['hello'] ?? '';
export const digestIn = (reference: string) => reference.replace(/.*@/, '');
export const refusedWith = (words: RegExp) => (error: unknown) => {
  assert.ok(error instanceof ImageError, String(error));
  assert.match(error.message, words);
  return true;
};

/** Reads an image from the open registry without the builder's client. */
export async function stored(reference: string) {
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
    layers,
    files,
    config: JSON.parse(String(await get(`blobs/${config.digest}`))) as { architecture: string; config: object },
  };
}

export type Intercept = (asked: IncomingMessage, response: ServerResponse) => unknown;

/** A proxy before the open registry that records requests. It passes on those for which `intercept` returns nothing. */
export async function front(t: TestContext, intercept: Intercept = () => undefined) {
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
