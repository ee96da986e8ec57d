/** The builder with the real Node, Envoy and iptables: a node pulls the images from a registry, or imports them, and runs them. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import path from 'node:path';
import { pipeline } from 'node:stream';
import test, { after } from 'node:test';
import { envoyVersion, nodeVersion } from '../../../images/bases/official.ts';
import { type ImageSettings, publishImages } from '../../../images/publish.ts';
import { sbomPath } from '../../../images/sbom.ts';
import { release } from '../../../runtime/api/release.ts';
import { neededNode } from '../../../scripts/package-manifest.ts';
import { downloadNode, hostArchitecture } from '../../lab/base-images.ts';
import { loadImage } from '../../lab/load-image.ts';
import { reportToStderr, timed } from '../../lab/progress.ts';
import { ensureLabRegistry } from '../../lab/registry.ts';
import { runCommand } from '../../lab/run-command.ts';
import { setUp, startEmptyNode } from '../../node-cluster/node-bed.ts';
import { eventually } from '../../support/engine-bed.ts';
import { installPacked } from '../../support/packed.ts';

const node = await startEmptyNode();
after(() => node.stop());
const { address, env } = await setUp(node, ({ name }) => ensureLabRegistry(name, reportToStderr));

const hello = path.join(node.folder, 'hello.mjs');
writeFileSync(hello, "import os from 'node:os'; console.log('hello from', process.version, os.userInfo().uid);");

function publish(settings: ImageSettings, report = reportToStderr) {
  const project = { platform: true, programs: { hello }, projectDir: node.folder };
  const all = { ...project, settings: { ...settings, mirror: env.ROSSOCTL_IMAGE_MIRROR }, push: true, report };
  return timed(reportToStderr, 'publishing', () => publishImages(all));
}

let count = 0;

/** Runs a container to its end, and returns its log. */
async function run(container: object): Promise<string> {
  const name = `run-${++count}`;
  const securityContext = { runAsNonRoot: true, readOnlyRootFilesystem: true };
  const spec = { restartPolicy: 'Never', containers: [{ name, securityContext, ...container }] };
  const file = path.join(node.folder, `${name}.json`);
  writeFileSync(file, JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec }));
  await eventually(() => node.kubectl('apply', '-f', file).then(() => undefined));
  await eventually(async () =>
    assert.match(await node.kubectl('get', 'pod', name, '-o=jsonpath={.status}'), /"terminated"/),
  );
  return node.kubectl('logs', name);
}

const script = (text: string) => ['node', '-e', `const { execFileSync: run } = require('node:child_process'); ${text}`];

test('a node pulls the images by digest from a registry with a private authority, and every program in them runs', async () => {
  const { operator, sidecar, programs } = await publish({ registry: `${address}/team` });
  assert.match(await run({ image: operator, args: ['--help'] }), /usage/i);
  assert.equal(await run({ image: programs['hello'] }), `hello from v${nodeVersion} 1000\n`);
  assert.match(await run({ image: `${address}/team/rossoctl:${release}`, args: ['--help'] }), /usage/i);
  assert.ok((await run({ image: sidecar, command: ['/usr/bin/envoy', '--version'] })).includes(`/${envoyVersion}/`));

  const rules = [
    'OUTPUT -t nat -p tcp -m tcp --dport 1 -m owner --uid-owner 1 -m mark --mark 1 -j REDIRECT --to-ports 2',
    'INPUT -p udp -m udp --dport 1 -m conntrack --ctstate NEW -j REJECT',
  ];
  const saved = await run({
    image: sidecar,
    securityContext: { runAsUser: 0, capabilities: { add: ['NET_ADMIN', 'NET_RAW'] } },
    env: [{ name: 'XTABLES_LOCKFILE', value: '/tmp/lock' }],
    command: script(`for (const tool of ['iptables-nft', 'iptables-legacy']) {
      for (const rule of ${JSON.stringify(rules)}) run(tool, ['-A', ...rule.split(' ')]);
      console.log(String(run(tool + '-save')));
    }`),
  });
  assert.equal(saved.match(/-j (REDIRECT|REJECT)/g)?.length, 4, saved);

  const listing =
    "console.log(JSON.stringify(['bin', 'usr/bin', 'usr/share/doc'].map((at) => fs.existsSync('/' + at) && fs.readdirSync('/' + at))))";
  const [bin, usrBin, documented] = JSON.parse(await run({ image: sidecar, command: script(listing) })) as string[][];
  assert.deepEqual([bin, usrBin], [false, ['envoy', 'node']], 'there is no shell');
  assert.ok(documented?.includes('iptables') && documented.includes('libc6'), String(documented));
  const sbom = await run({ image: sidecar, command: script(`console.log(fs.readFileSync('/${sbomPath}', 'utf8'))`) });
  for (const purl of ['deb/debian/iptables@1.', 'deb/debian/libc6@2.', `generic/envoy@${envoyVersion}`, 'npm/pino@']) {
    assert.ok(sbom.includes(`"pkg:${purl}`), purl);
  }

  const lines: string[] = [];
  assert.deepEqual(await publish({ registry: `${address}/team` }, (line) => lines.push(line)), {
    operator,
    sidecar,
    programs,
  });
  assert.deepEqual(lines, [], 'the second run builds and sends nothing');
});

test('the installed package builds the same digests as the checkout, on its oldest Node, through a proxy and with an empty cache', async (t) => {
  const expected = await publish({ registry: `${address}/team` });
  const project = path.join(node.folder, 'project');
  installPacked(project);
  const oldNode = path.join(project, 'node');
  writeFileSync(oldNode, (await downloadNode(neededNode, hostArchitecture, project))('bin/node') ?? '', {
    mode: 0o755,
  });
  const tunnels = new Set<string | undefined>();
  const proxy = createServer().on('connect', ({ url }, client) => {
    tunnels.add(url);
    const registry = connect(Number(address.split(':')[1]), address.split(':')[0]);
    client.write('HTTP/1.1 200 OK\r\n\r\n');
    pipeline(client, registry, client, () => {});
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  t.after(() => void proxy.close());
  const HTTPS_PROXY = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  const own = {
    ...env,
    HTTPS_PROXY,
    https_proxy: HTTPS_PROXY,
    no_proxy: '',
    NO_PROXY: '',
    XDG_CACHE_HOME: project,
    PATH: '',
  };
  const command = ['node_modules/rossoctl/bin/rossoctl.js', 'image', '--push', '--registry', `${address}/other`];
  const image = (...more: readonly string[]) =>
    timed(reportToStderr, 'rossoctl image', () =>
      runCommand(oldNode, [...command, ...more], { cwd: project, env: own }),
    );
  const printed = (...references: readonly unknown[]) => `${references.join('\n').replaceAll('/team/', '/other/')}\n`;
  assert.equal(await image(), printed(expected.operator, expected.sidecar));
  assert.equal(await image(), printed(expected.operator, expected.sidecar));
  assert.equal(await image('--program', hello), printed(expected.programs['hello']));
  assert.deepEqual([...tunnels], [address]);
});

test('containerd imports the archives that kind is given, and runs them without a registry', async () => {
  const bin = path.join(node.folder, 'bin');
  mkdirSync(bin);
  const kind = `#!/bin/sh\n[ "$1" = version ] || { cp "$3" ${bin}/ && basename "$3" >> ${bin}/loaded; }\n`;
  writeFileSync(path.join(bin, 'kind'), kind, { mode: 0o755 });
  process.env['PATH'] = `${bin}:${process.env['PATH']}`;
  // New content, so that the node cannot have the layer from the first test.
  writeFileSync(hello, "console.log('loaded');");
  const { sidecar, programs } = await publish({ load: 'kind' });
  for (const file of readFileSync(path.join(bin, 'loaded'), 'utf8').trim().split('\n')) {
    await loadImage(node.name, path.join(bin, file));
  }
  assert.equal(await run({ image: programs['hello'], imagePullPolicy: 'Never' }), 'loaded\n');
  assert.match(await run({ image: sidecar, imagePullPolicy: 'Never', command: ['envoy', '--version'] }), /version/);
});
