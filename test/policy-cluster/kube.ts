/** A tiny Kubernetes client for these tests: raw requests to a test's own API server, as anyone. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { Pool } from 'undici';
import type { KubeObject } from '../../runtime/engine/types.ts';
import { eventually, waitTimeoutMs } from '../support/engine-bed.ts';

/** Who asks: a user name, with `system:masters` rights unless `groups` says otherwise. */
export interface Who {
  readonly user: string;
  readonly groups?: readonly string[];
}

export interface Answer {
  readonly code: number;
  /** Parsed JSON. */
  readonly body: Json;
  readonly message: string;
  readonly warnings: readonly string[];
}

export type Json = Readonly<Record<string, unknown>>;

export type Kube = ReturnType<typeof kubeOf>;

export interface RequestOptions {
  readonly who?: Who | undefined;
  readonly contentType?: string;
}

/** A client with the certificate of the lab's administrator, who may impersonate. */
export function kubeOf({ kubeconfigPath }: { readonly kubeconfigPath: string }) {
  const { clusters, users } = JSON.parse(readFileSync(kubeconfigPath, 'utf8'));
  const fields: Record<string, string> = { ...clusters[0].cluster, ...users[0].user };
  const pem = (name: string) => Buffer.from(fields[`${name}-data`] ?? '', 'base64');
  const tls = { ca: pem('certificate-authority'), cert: pem('client-certificate'), key: pem('client-key') };
  const pool = new Pool(fields['server'] ?? '', { connections: 4, connect: { ...tls, timeout: waitTimeoutMs } });
  const impersonating = (who?: Who) =>
    who && { 'Impersonate-User': who.user, 'Impersonate-Group': [...(who.groups ?? ['system:masters'])] };

  async function request(method: string, path: string, sent?: unknown, options: RequestOptions = {}): Promise<Answer> {
    const headers = { 'content-type': options.contentType ?? 'application/json', ...impersonating(options.who) };
    const response = await pool.request({ path, method, headers, body: JSON.stringify(sent) });
    const body = (await response.body.json()) as Json & { readonly message?: string };
    const warnings = [response.headers['warning'] ?? []].flat();
    return { code: response.statusCode, body, message: body.message ?? '', warnings };
  }

  return {
    request,
    patch: (path: string, body: unknown, who?: Who) =>
      request('PATCH', path, body, { who, contentType: 'application/merge-patch+json' }),
    /** Creates an object in the collection that its kind and namespace name. Fails on a refusal or a warning. */
    create: async (object: object): Promise<void> => {
      const { apiVersion, kind, metadata } = object as KubeObject;
      const api = apiVersion === 'v1' ? '/api/v1' : `/apis/${apiVersion}`;
      const scope = metadata.namespace === undefined ? api : `${api}/namespaces/${metadata.namespace}`;
      const plural = `${kind.toLowerCase().replace(/y$/, 'ie')}s`;
      const { code, message, warnings } = await request('POST', `${scope}/${plural}?fieldValidation=Strict`, object);
      assert.deepEqual({ code, message, warnings }, { code: 201, message: '', warnings: [] });
    },
    count: async (path: string) => ((await request('GET', path)).body['items'] as readonly unknown[]).length,
    /** Waits until a GET has this status. The body is not parsed, so it may be a watch. */
    untilStatus: (path: string, code: number, who?: Who) =>
      eventually(async () => {
        const { statusCode, body } = await pool.request({ path, method: 'GET', headers: impersonating(who) });
        await body.dump();
        assert.equal(statusCode, code, path);
      }),
    close: () => pool.destroy(),
  };
}

export function allowed({ code, message }: Answer): void {
  assert.ok(code === 200 || code === 201, `${code} ${message}`);
}

export function forbidden({ code, message }: Answer, says = /forbidden/): void {
  assert.equal(code, 403, message);
  assert.match(message, says);
}
