/** Installs what `stacks/` synthesizes on an API server without nodes, and makes kubeconfigs with the operator account's own token. */

import { randomUUID } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { fleet } from '../../runtime/api/fleet-access.ts';
import { install } from '../../runtime/api/names.ts';
import type { Client } from '../../runtime/engine/client/client.ts';
import type { Transport } from '../../runtime/engine/client/transport.ts';
import type { Kind, KubeObject } from '../../runtime/engine/types.ts';
import { buildApp } from '../../stacks/app.ts';
import type { PlatformLayer } from '../../stacks/settings.ts';
import { type Manifest, manifestsOf } from '../../stacks/tree.ts';
import { eventually } from './engine-bed.ts';

export type PlatformProps = Omit<PlatformLayer['platform'], 'image'>;

type Manifested = KubeObject & Readonly<Record<string, unknown>>;

/** A ServiceAccount. */
export interface Account {
  readonly namespace: string;
  readonly name: string;
}

/** Returns the user name of a ServiceAccount. */
export const userOf = ({ namespace, name }: Account): string => `system:serviceaccount:${namespace}:${name}`;

/**
 * Returns the synthesized objects, except for Deployments and PodDisruptionBudgets, because no pods run here. The
 * Service points to `port` on this machine.
 */
export function platformObjects(props: PlatformProps, port: number, timeoutSeconds = 30): readonly Manifested[] {
  const app = buildApp({ environment: 'test', platform: { image: 'example.test/rossoctl:1', ...props } });
  return manifestsOf(app)
    .filter(({ kind }) => kind !== 'Deployment' && kind !== 'PodDisruptionBudget')
    .map((manifest) => here(manifest, port, timeoutSeconds));
}

interface Hooks {
  readonly webhooks: readonly { readonly clientConfig: { readonly service: Readonly<Record<string, unknown>> } }[];
}

/**
 * Adapts a manifest to an operator that runs on this machine. The API server resolves an ExternalName Service itself,
 * so the webhook configurations can keep referring to our Service. Only their port changes, and their timeout, which a
 * stalled machine would exceed.
 */
export function here(manifest: Manifest, port: number, timeoutSeconds: number): Manifested {
  const object = manifest as unknown as Manifested;
  if (object.kind === 'Service' && object.metadata.name === install.webhookService)
    return { ...object, spec: { type: 'ExternalName', externalName: '127.0.0.1' } };
  if (!object.kind.endsWith('WebhookConfiguration')) return object;
  const webhooks = (object as unknown as Hooks).webhooks.map((hook) => ({
    ...hook,
    timeoutSeconds,
    clientConfig: { ...hook.clientConfig, service: { ...hook.clientConfig.service, port } },
  }));
  return { ...object, webhooks };
}

/**
 * Derives an object's `Kind`, including the plural. The rule is simple, but it covers every kind that we synthesize.
 */
export function kindOf({ apiVersion, kind, metadata }: KubeObject): Kind {
  const lower = kind.toLowerCase();
  const plural = lower.endsWith('y') ? `${lower.slice(0, -1)}ies` : lower.replace(/s?$/, 's');
  return { apiVersion, kind, plural, namespaced: metadata.namespace !== undefined };
}

/** Server-side apply, as `kubectl apply --server-side` does it, in the given order. */
export async function applyAll(client: Client, objects: readonly Manifested[]): Promise<void> {
  for (const body of objects) {
    const apply = () => client.apply({ kind: kindOf(body), body }, { fieldManager: 'installer' });
    // A CustomResourceDefinition, and a role's binding, take a moment to become effective.
    await eventually(apply);
  }
}

/** The account that an install's operator runs as. */
export function accountIn(objects: readonly KubeObject[]): Account {
  const { namespace, name } =
    objects.find(({ kind, metadata }) => kind === 'ServiceAccount' && metadata.name !== fleet.viewer)?.metadata ?? {};
  if (namespace === undefined || name === undefined) throw new Error('the install has no account');
  return { namespace, name };
}

/** Requests a token like the one that the kubelet would mount. The account defaults to the operator's. */
export async function tokenOf(
  transport: Transport,
  { namespace, name }: Account = {
    namespace: install.namespace,
    name: install.serviceAccount,
  },
): Promise<string> {
  const answer = (await transport.request({
    method: 'POST',
    path: `/api/v1/namespaces/${namespace}/serviceaccounts/${name}/token`,
    body: { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', spec: { expirationSeconds: 7200 } },
  })) as { readonly status: { readonly token: string } };
  return answer.status.token;
}

export interface TokenKubeconfig {
  readonly dir: string;
  readonly certificatesDir: string;
  /** The port of the API server, or of a proxy in front of it. */
  readonly port: number;
  readonly token: string;
}

/** Writes a kubeconfig with a token; returns its path. */
export function writeTokenKubeconfig({ dir, certificatesDir, port, token }: TokenKubeconfig): string {
  const ca = readFileSync(path.join(certificatesDir, 'ca.crt')).toString('base64');
  const kubeconfig = {
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': 'test',
    contexts: [{ name: 'test', context: { cluster: 'test', user: 'operator' } }],
    clusters: [{ name: 'test', cluster: { server: `https://127.0.0.1:${port}`, 'certificate-authority-data': ca } }],
    users: [{ name: 'operator', user: { token } }],
  };
  const file = path.join(dir, `${randomUUID()}.kubeconfig`);
  writeFileSync(file, JSON.stringify(kubeconfig), { mode: 0o600 });
  return file;
}
