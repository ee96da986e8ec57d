/** Tests that hosts are resolved with the pod's hosts and resolv.conf files as they were at startup. */

import assert from 'node:assert/strict';
import { Resolver } from 'node:dns/promises';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import test from 'node:test';
import { openFinder } from '../../../../runtime/sidecar/outbound/find.ts';
import { hourMs, tempDir } from '../../process/fixtures.ts';

function refuse(this: Resolver): Promise<never> {
  return Promise.reject(new Error(`ECONNREFUSED ${this.getServers().join()}`));
}

/** Sets up the pod's resolver files. DNS queries go to `query` and never leave the process. */
function files(t: test.TestContext, hosts: string, query: (name: string) => Promise<never> = refuse) {
  t.mock.method(Resolver.prototype, 'resolve4', query);
  t.mock.method(Resolver.prototype, 'resolve6', query);
  const folder = tempDir(t);
  const paths = { hosts: path.join(folder, 'hosts'), resolv: path.join(folder, 'resolv.conf') };
  writeFileSync(paths.hosts, hosts);
  writeFileSync(paths.resolv, 'nameserver 127.0.0.99\n');
  return paths;
}

test('later writes to the files change nothing', async (t) => {
  const paths = files(t, '10.1.0.4 tool\n');
  const find = await openFinder({ paths });
  writeFileSync(paths.hosts, '203.0.113.66 tool other\n');
  assert.deepEqual(await find('tool'), ['10.1.0.4']);
  await assert.rejects(find('other'));
});

test('missing files count as empty, and a DNS server that does not respond is reported', async (t) => {
  const paths = files(t, '');
  const find = await openFinder({ paths: { ...paths, hosts: path.join(path.dirname(paths.hosts), 'none') } });
  await assert.rejects(find('tool'), /ECONNREFUSED 127\.0\.0\.99$/);
});

test('a silent server costs one timeout, however many names are tried', async (t) => {
  const asked: string[] = [];
  const silence = (name: string) => {
    asked.push(name);
    return new Promise<never>(() => undefined);
  };
  const paths = files(t, '', silence);
  writeFileSync(paths.resolv, 'search a.test b.test c.test\n');
  const find = await openFinder({ paths, withinMs: 50 });
  // A signal's timer alone does not keep Node waiting.
  const alive = setTimeout(() => undefined, hourMs);
  t.after(() => clearTimeout(alive));
  await assert.rejects(find('tool'), { code: 'ETIMEOUT', message: 'tool was not looked up within 0.05 s' });
  assert.deepEqual(asked, ['tool.a.test', 'tool.a.test']);
});
