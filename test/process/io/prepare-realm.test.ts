/** How `rossoctl prepare-realm` reaches a Keycloak with a private CA through a port-forward. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { makeAuthority, makeLeaf } from '../../../runtime/engine/certificates/authority.ts';
import { assertUsageError, cli } from '../../runtime/cli/run-cli.ts';
import { scratch } from '../../runtime/cli/scratch.ts';

test("the certificate must be from the CA and for the pods' name, or no password is sent", async (t) => {
  const validity = { notBefore: new Date(Date.now() - 60_000), notAfter: new Date(Date.now() + 3_600_000) };
  const authority = await makeAuthority('private', validity);
  const { certificate, key } = await makeLeaf({ authority, dnsNames: ['keycloak.identity.svc'], ...validity });
  const seen: string[] = [];
  const server = createServer({ cert: certificate, key }, ({ method, headers }, response) => {
    seen.push(`${method} ${headers.host}`);
    response.writeHead(method === 'GET' ? 200 : 401).end('{"issuer":"any"}');
  }).listen(0, '127.0.0.1');
  t.after(() => server.close());
  await once(server, 'listening');
  const { directory, file } = scratch();
  const forward = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const usual = ['prepare-realm', `--admin-url=${forward}`, '--realm=a', '--admin-password-file=-'];
  const run = (...flags: readonly string[]) => cli([...usual, `--secret-file=${directory}/s`, ...flags], 'password');
  const [url, ca] = [
    '--url=https://keycloak.identity.svc:8443',
    `--ca=${file('ca.crt', `${key}${authority.certificate}`)}`,
  ];

  assertUsageError(await run(url), /name it with --ca/);
  assertUsageError(await run('--url=https://other.identity.svc:8443', ca), /certificate for another name/);
  assert.deepEqual(seen, []);
  assertUsageError(await run(url, ca), /the user admin of the realm master cannot log in/);
  assert.deepEqual(seen, ['GET keycloak.identity.svc:8443', 'POST keycloak.identity.svc:8443']);
});
