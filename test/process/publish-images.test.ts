/** `publishImages` against real registries on this machine, with small base images. `ecosystem/images/` runs the real ones. */

import assert from 'node:assert/strict';
import { chmodSync, readdirSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import test from 'node:test';
import { bases, officialName } from '../../images/bases/official.ts';
import { Builder } from '../../images/builder.ts';
import { destinationOf } from '../../images/destination.ts';
import { readArchive } from '../../images/format/archive.ts';
import { hexOf } from '../../images/format/oci.ts';
import { readLock } from '../../images/lock-file.ts';
import { planImages } from '../../images/plan.ts';
import { lockFileName, publishImages, recordedImages } from '../../images/publish.ts';
import { RegistryDelivery } from '../../images/push.ts';
import { Store } from '../../images/store.ts';
import {
  digestIn,
  fill,
  front,
  helloOf,
  installProgram,
  mirror,
  onAnotherMachine,
  open,
  project,
  refusedWith,
  stored,
} from './publish-bed.ts';
import './publish-access.suite.ts';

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
  // The last layer, the SBOM, names the base's digest, which depends on this machine's zlib.
  const layers = (await stored(await helloOf(project()))).layers.slice(0, -1);
  assert.deepEqual(
    layers.map(({ digest }) => hexOf(digest).slice(0, 16)),
    ['edf9404e09d4958d', 'c1bb5b4a8af64ac4'],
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

test('the tag of a release follows each build, unless the registry has immutable tags', async (t) => {
  let isImmutable = false;
  const { host } = await front(t, ({ method, url = '' }, response) => {
    return isImmutable && method === 'PUT' && url.endsWith('/1.2.3') && response.writeHead(400).end();
  });
  const wanted = project(host);
  const destination = destinationOf(wanted.settings);
  const store = new Store();
  const push = async (text: string) => {
    writeFileSync(path.join(wanted.programs.hello, 'notes.txt'), text);
    const [planned = assert.fail()] = await planImages(wanted, destination);
    const image = { ...planned, contents: { ...planned.contents, version: '1.2.3' } };
    const built = await new Builder({}, { mirror, store, report: () => {} }).build(image, ['amd64']);
    const delivery = new RegistryDelivery(store, wanted.report);
    await delivery.deliver(image, built);
    return delivery.has(image, built.index.digest);
  };
  assert.deepEqual([await push('first'), await push('second'), wanted.lines], [true, true, []]);
  isImmutable = true;
  assert.equal(await push('third'), false);
  assert.match(wanted.lines.join(), /^Warning: .*hello:1\.2\.3 still names an earlier build/);
});

test('a program cannot take the name of a platform image, or hold the project’s stack files', async () => {
  const wanted = project();
  const named = { ...wanted, programs: { rossoctl: wanted.programs.hello } };
  await assert.rejects(publishImages(named), refusedWith(/Give the program another name/));
  writeFileSync(path.join(wanted.programs.hello, 'Pulumi.yaml'), '');
  await assert.rejects(publishImages(wanted), refusedWith(/with its stack files/));
});

test('a damaged cache is never pushed, and is rebuilt', async () => {
  const wanted = project();
  const reference = await helloOf({ ...wanted, push: false });
  const blobs = path.join(new Store().folder, 'blobs');
  for (const name of readdirSync(blobs))
    writeFileSync(path.join(blobs, name), readFileSync(path.join(blobs, name)).toReversed());
  assert.equal(await helloOf(wanted), reference);
  await stored(reference);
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
