/** People with few rights, their bindings, and tokens of every kind, in an operator bed. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { after } from 'node:test';
import { decodeJwt, decodeProtectedHeader, importPKCS8, SignJWT } from 'jose';
import { fleet, fleetProxyName } from '../../runtime/api/fleet-access.ts';
import { apiGroup, install } from '../../runtime/api/names.ts';
import type { Api } from '../../runtime/cli/cluster/connection.ts';
import type { ObjectMeta } from '../../runtime/engine/types.ts';
import { createBed, eventually, portOf, reach } from '../support/engine-bed.ts';
import type { OperatorBed } from '../support/operator-bed.ts';
import { applyAll, tokenOf } from '../support/operator-platform.ts';
import type { Written } from '../support/workload-objects.ts';

export const rbac = 'rbac.authorization.k8s.io';

export function object(apiVersion: string, kind: string, metadata: ObjectMeta, rest: object = {}): Written {
  return { apiVersion, kind, metadata, ...rest };
}

export function usePeople(bed: OperatorBed) {
  const { client, transport } = bed;
  const opened: Api[] = [];
  after(() => Promise.all(opened.map((api) => api.client.close())));

  /** Somebody without any right. An account of `team1` stands in for a user. */
  async function person(name: string): Promise<Api> {
    await applyAll(client, [object('v1', 'ServiceAccount', { namespace: 'team1', name })]);
    const token = await tokenOf(transport, { namespace: 'team1', name });
    return apiWith(token);
  }

  function apiWith(token: string): Api {
    const api = createBed(reach({ port: portOf(bed.plane), certificatesDir: bed.plane.certificatesDir, token }));
    opened.push(api);
    return api;
  }

  function bind(name: string, namespace: string, role: string, kind = 'Role'): Promise<void> {
    const subjects = [{ kind: 'ServiceAccount', namespace: 'team1', name }];
    const roleRef = { apiGroup: rbac, kind, name: role };
    return applyAll(client, [object(`${rbac}/v1`, 'RoleBinding', { namespace, name }, { roleRef, subjects })]);
  }

  /** The operator remembers a verdict for a minute, so it must not ask before the API server knows the binding. */
  function untilMay(name: string, right: object): Promise<void> {
    const resourceAttributes = { group: apiGroup, resource: 'agentruntimes', namespace: 'team1', ...right };
    const body = { spec: { user: `system:serviceaccount:team1:${name}`, resourceAttributes } };
    const path = '/apis/authorization.k8s.io/v1/subjectaccessreviews';
    return eventually(async () =>
      assert.match(JSON.stringify(await transport.request({ method: 'POST', path, body })), /"allowed":true/),
    );
  }

  function askWith(token: string, route: string) {
    const path = `/api/v1/namespaces/${install.namespace}/services/${fleetProxyName}/proxy${fleet.path}${fleet.api}${route}`;
    return transport.proxied({ method: 'GET', path, headers: { [fleet.tokenHeader]: token } }, fleet.releaseHeader);
  }

  /** The API server makes no token for less than ten minutes, so its claims are moved in time and signed with the bed's own key. */
  async function signedAgain(token: string, bySeconds: number): Promise<string> {
    const { alg = '', kid } = decodeProtectedHeader(token);
    const { iat = 0, nbf = 0, exp = 0, ...claims } = decodeJwt(token);
    const key = await importPKCS8(
      readFileSync(path.join(bed.plane.certificatesDir, 'service-account.key'), 'utf8'),
      alg,
    );
    return new SignJWT({ ...claims, iat: iat + bySeconds, nbf: nbf + bySeconds, exp: exp + bySeconds })
      .setProtectedHeader({ alg, kid })
      .sign(key);
  }

  return { person, apiWith, bind, untilMay, askWith, signedAgain };
}
