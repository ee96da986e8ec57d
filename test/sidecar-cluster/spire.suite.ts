/** Injected pods on a real kubelet beside a real SPIRE: their identity as files from `spiffe-helper`, and strict mutual TLS between them. */

import assert from 'node:assert/strict';
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { before, describe, test } from 'node:test';
import { labels } from '../../runtime/api/names.ts';
import type { HealthReport } from '../../runtime/process/health.ts';
import type { LabSpire } from '../lab/spire/lab-spire.ts';
import { restartsOf } from '../node-cluster/node-bed.ts';
import { applyAll } from '../support/operator-platform.ts';
import { untilSucceeds } from '../support/until.ts';
import { namespaceDefaults, putConfigMap, runtimeFor, type Written } from '../support/workload-objects.ts';
import { assertEcho, bedIn, type SidecarBed, type SidecarNode, startIssuerAndTool } from './bed.ts';
import { deployment, service } from './objects.ts';
import { agent } from './programs.ts';

const namespace = 'mutual';
/** By these groups SPIRE knows the pods. */
const groups = { caller: 20_011, callee: 20_012 };
const readerGroup = 20_001;

/** Only these namespaces have SPIRE's socket: the others ask for a CSI driver, and there is none. */
const withSpire = 'spiffe: { volume: hostPath }';

const defaults = `
${withSpire}
mtls: { mode: strict }
tokenExchange:
  routes:
    - { host: callee.${namespace}.svc, action: passthrough }
    - { host: tool.${namespace}.svc, action: passthrough, mtls: none }
`;

function peer(name: keyof typeof groups): Written {
  const pod = { securityContext: { supplementalGroups: [groups[name]] } };
  return deployment({ namespace, name, program: ['-e', agent], pod });
}

const folder = '/var/run/identity';

/** Reads the four files as one set, with their owners and modes. */
const reading = `
const { readFileSync, realpathSync, statSync } = require('node:fs');
const version = realpathSync('${folder}/..data');
const file = (name) => {
  const { uid, gid, mode } = statSync(version + '/' + name);
  return { uid, gid, mode: (mode & 0o777).toString(8), text: readFileSync(version + '/' + name, 'utf8') };
};
console.log(JSON.stringify({ chain: file('svid.pem'), key: file('svid_key.pem'), bundle: file('svid_bundle.pem') }));
`;

interface File {
  readonly uid: number;
  readonly gid: number;
  readonly mode: string;
  readonly text: string;
}

type Files = Readonly<Record<'chain' | 'key' | 'bundle', File>>;

/** Has no proxy, and declares the volume itself. `fsGroup` is a group that all of the pod is in. */
function reader(name: string, fsGroup?: number): Written {
  return deployment({
    namespace: 'files',
    name,
    program: ['-e', 'setInterval(() => {}, 1e9)'],
    labels: { [labels.envoyProxyInject]: 'false' },
    volumeMounts: [{ name: 'rossoctl-svid', mountPath: folder, readOnly: true }],
    pod: {
      volumes: [{ name: 'rossoctl-svid', emptyDir: { medium: 'Memory' } }],
      securityContext: { supplementalGroups: [readerGroup], fsGroup },
    },
  });
}

export function spireSuite(started: () => { readonly node: SidecarNode; readonly spire: LabSpire }): void {
  let node: SidecarNode;
  let spire: LabSpire;
  before(() => {
    ({ node, spire } = started());
  });

  describe('spiffe-helper in a pod', () => {
    let bed: SidecarBed;

    before(async () => {
      bed = await bedIn(node, 'files');
      await putConfigMap(bed.client, namespaceDefaults('files', withSpire));
      const [plain, grouped] = [reader('plain'), reader('grouped', 2000)];
      await applyAll(bed.client, [plain, grouped, runtimeFor(plain), runtimeFor(grouped)]);
      await Promise.all([bed.untilInjected('plain'), bed.untilInjected('grouped')]);
    });

    const filesOf = async (app: string) => JSON.parse(await bed.runNode(app, '-e', reading)) as Files;
    const writtenFilesOf = (app: string) => untilSucceeds(() => filesOf(app));

    test('without an entry the pod runs, and its folder is empty; with one the files come', async () => {
      await assert.rejects(filesOf('plain'), /ENOENT/);
      const id = await spire.createPodEntry({
        namespace: 'files',
        account: 'default',
        group: readerGroup,
        seconds: 40,
      });
      const files = await writtenFilesOf('plain');
      const leaf = new X509Certificate(files.chain.text);
      assert.equal(leaf.subjectAltName, `URI:${id}`);
      assert.ok(leaf.checkPrivateKey(createPrivateKey(files.key.text)));
      assert.ok(leaf.checkIssued(new X509Certificate(files.bundle.text)));
    });

    const owned: readonly (readonly [app: string, gid: number, keyMode: string])[] = [
      ['plain', 1337, '644'],
      ['grouped', 2000, '640'],
    ];
    for (const [app, gid, keyMode] of owned) {
      test(`the files are the helper's, and another user reads them: ${app}`, async () => {
        const files = await writtenFilesOf(app);
        const shown = Object.entries(files).map(([name, { uid, gid, mode }]) => [name, uid, gid, mode]);
        assert.deepEqual(shown, [
          ['chain', 1337, gid, '644'],
          ['key', 1337, gid, keyMode],
          ['bundle', 1337, gid, '644'],
        ]);
      });
    }

    test('the identity is replaced while the application runs', async () => {
      const serialOf = async () => new X509Certificate((await writtenFilesOf('plain')).chain.text).serialNumber;
      const first = await serialOf();
      await untilSucceeds(async () => assert.notEqual(await serialOf(), first));
      assert.equal(restartsOf(await bed.untilInjected('plain')), 0);
    });
  });

  describe('two agents with strict mutual TLS', () => {
    let bed: SidecarBed;
    let token: string;

    before(async () => {
      bed = await bedIn(node, namespace);
      for (const [account, group] of Object.entries(groups)) await spire.createPodEntry({ namespace, account, group });
      const tokenFor = await startIssuerAndTool(bed, defaults);
      token = await tokenFor('callee');
      const [caller, callee] = [peer('caller'), peer('callee')];
      await applyAll(bed.client, [
        caller,
        callee,
        service(namespace, 'callee'),
        runtimeFor(caller, { type: 'agent' }),
        runtimeFor(callee, { type: 'agent', identity: { allowedAudiences: ['callee'] } }),
      ]);
      await Promise.all([bed.untilInjected('caller'), bed.untilInjected('callee')]);
      await bed.untilServed('caller', `http://callee.${namespace}.svc:8080/`, token);
    });

    const logOf = (app: string) => bed.logOf(app, 'envoy-proxy');

    test('a plain call of one to the other goes by mutual TLS, and each logs the identity of the other', async () => {
      const unnamed = await bed.ask('caller', 'http://callee:8080/x');
      assert.equal(unnamed.status, 401, `it got past "mutual TLS only": ${JSON.stringify(unnamed)}`);
      const answer = await bed.ask('caller', `http://callee.${namespace}.svc:8080/x`, token);
      assertEcho(answer, '/x', token);
      await untilSucceeds(async () => assert.match(await logOf('callee'), /"peer":"spiffe:\/\/[^"]+\/sa\/caller"/));
      await untilSucceeds(async () =>
        assert.match(await logOf('caller'), /"upstreamPeer":"spiffe:\/\/[^"]+\/sa\/callee"/),
      );
    });

    test('a pod without a sidecar is not let in, with a good token either, and reads open paths', async () => {
      const answer = await bed.ask('tool', 'http://callee:8080/x', token);
      assert.equal(answer.status, 403);
      assert.match(answer.body ?? '', /"error":"mtls_required"/);
      assert.equal((await bed.ask('tool', 'http://callee:8080/.well-known/agent-card.json')).status, 200);
    });

    test('a Service without a sidecar is a 503 that says so, and is called by the name whose route says none', async () => {
      const answer = await bed.ask('caller', 'http://tool:8080/x');
      assert.equal(answer.status, 503);
      assert.match(answer.body ?? '', /"error":"mtls_failed".*speaks no TLS/);
      assert.equal((await bed.ask('caller', `http://tool.${namespace}.svc:8080/x`)).status, 200);
    });

    /** Serial numbers of the certificates by which the caller's Envoy calls and is called. */
    async function serials(): Promise<readonly string[]> {
      const { body = '' } = await bed.ask('caller', 'http://127.0.0.1:9901/certs');
      const { certificates } = JSON.parse(body) as {
        readonly certificates: readonly { readonly cert_chain: readonly { readonly serial_number: string }[] }[];
      };
      return certificates.flatMap(({ cert_chain: chain }) => chain.map((it) => it.serial_number));
    }

    test('while the SPIRE agent is away calls go on and health says so; back again it gives the next SVID, and calls go on by it', async () => {
      const assertCalled = async () =>
        assertEcho(await bed.ask('caller', `http://callee.${namespace}.svc:8080/x`, token), '/x', token);
      const podIP = (await bed.untilInjected('caller')).status?.podIP;
      const unhealthy = async (): Promise<string | undefined> => {
        const { status, body = '' } = await bed.ask('tool', `http://${podIP}:15125/readyz?verbose`);
        assert.equal(status, 200);
        const { degraded } = JSON.parse(body) as HealthReport;
        return degraded.find(({ name }) => name === 'spiffe-identity')?.reason;
      };
      const before = await serials();
      assert.ok(before.length > 0);

      await spire.endAgent();
      const why = /\/sa\/caller is not being renewed and expires at .*: the SPIRE agent does not answer at /;
      await untilSucceeds(async () => assert.match((await unhealthy()) ?? '', why));
      await assertCalled();
      assert.deepEqual(await serials(), before);

      await spire.startAgent();
      await untilSucceeds(async () => {
        const now = await serials();
        assert.ok(
          now.some((each) => !before.includes(each)),
          'there is a new SVID',
        );
        assert.equal(await unhealthy(), undefined);
      });
      await assertCalled();
    });
  });
}
