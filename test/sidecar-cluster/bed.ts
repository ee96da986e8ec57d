/** A lab with a node where the platform runs with the real sidecar, and what tests see of it: pods, their logs, and answers. */

import assert from 'node:assert/strict';
import { text } from 'node:stream/consumers';
import { kinds } from '../../runtime/api/kinds.ts';
import type { Pod } from '../../runtime/api/kubernetes.ts';
import { readState } from '../lab/state.ts';
import { loadOwnImage, localPlatform, setUp, startNodeBed, untilInjected } from '../node-cluster/node-bed.ts';
import { providerUrl, realm } from '../support/identity-provider.ts';
import { createIssuer } from '../support/issuer.ts';
import { applyAll } from '../support/operator-platform.ts';
import { untilSucceeds } from '../support/until.ts';
import { namespaceDefaults, putConfigMap } from '../support/workload-objects.ts';
import { type Conversation, converse } from './conversation.ts';
import { deployment, service, sidecarImage } from './objects.ts';
import { asking, provider, tool } from './programs.ts';

/** The answer that a program in a pod got, or why there was none. */
export interface Answer {
  readonly status?: number;
  readonly challenge?: string | null;
  readonly retryAfter?: string | null;
  readonly body?: string;
  readonly error?: string;
}

/** The lab with a platform that injects the real sidecar. `socketPath`: of a SPIRE, for namespaces whose `spiffe.volume` is `hostPath`. */
export async function startSidecarNode(socketPath?: string) {
  const local = localPlatform();
  const images = { envoyProxy: sidecarImage, proxyInit: sidecarImage, sidecar: sidecarImage };
  const spiffe = { ...local.config?.spiffe, ...(socketPath && { socketPath }) };
  // The install grants the operator a registrar's rights. A suite names the namespaces that it serves.
  const oauthClients = { registrars: [{ url: providerUrl, realm, namespaces: ['none'] }] };
  const config = { ...local.config, images, spiffe, oauthClients };
  return setUp(await startNodeBed({ ...local, config, featureGates: { injectTools: true } }), async (node) => {
    await loadOwnImage(node, 'sidecar', sidecarImage);
    const state = readState(node.name);
    assert.ok(state?.kind === 'node');
    return {
      ...node,
      /** Where pods reach this machine. */
      hostAddress: state.hostAddress,
      /** Where the node has its Services' node ports. */
      nodeAddress: new URL(state.server).hostname,
    };
  });
}

export type SidecarNode = Awaited<ReturnType<typeof startSidecarNode>>;
export type SidecarBed = Awaited<ReturnType<typeof bedIn>>;

/** One namespace of the node, which is created if need be. Suites share a node by taking a namespace each. */
export async function bedIn(node: SidecarNode, namespace: string, labels: Readonly<Record<string, string>> = {}) {
  const body = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace, labels } };
  await node.client.apply({ kind: kinds.namespace, body }, { fieldManager: 'test' });
  const kubectl = (...parameters: readonly string[]) => node.kubectl('-n', namespace, ...parameters);

  /** Runs Node in the application's container of a workload. */
  const runNode = (app: string, ...parameters: readonly string[]) =>
    kubectl('exec', `deploy/${app}`, '-c', 'app', '--', '/usr/bin/node', ...parameters);

  const askers = new Map<string, Conversation>();
  /** Calls a URL from the application's container of `from`. */
  const ask = (from: string, url: string, token = ''): Promise<Answer> => {
    const asker = askers.get(from) ?? converse(node, namespace, from, ['-e', asking]);
    askers.set(from, asker);
    return asker([url, token]) as Promise<Answer>;
  };

  return {
    ...node,
    namespace,
    kubectl,
    runNode,
    ask,
    /** The log of a container of the workload's pod: all of it, or its last lines. */
    logOf: async (app: string, container: string, tailLines?: number): Promise<string> => {
      const [pod] = await node.podsOf(namespace, app);
      const path = `/api/v1/namespaces/${namespace}/pods/${pod?.metadata.name}/log`;
      const query = { container, ...(tailLines && { tailLines: String(tailLines) }) };
      return text(await node.transport.stream({ method: 'GET', path, query }));
    },
    /** Waits for a 200: a pod is ready before its Service leads to it. */
    untilServed: (from: string, url: string, token = ''): Promise<Answer> =>
      untilSucceeds(async () => {
        const answer = await ask(from, url, token);
        assert.equal(answer.status, 200, `${url}: ${JSON.stringify(answer)}`);
        return answer;
      }),
    untilInjected: (app: string): Promise<Pod> => untilInjected(node, namespace, app),
  };
}

/** Starts `idp`, a stand-in for the identity provider, and `tool`, both without sidecars. `defaults`: more of the namespace's. Returns a maker of tokens. */
export async function startIssuerAndTool({ client, namespace, untilServed }: SidecarBed, defaults = '') {
  const url = `http://idp.${namespace}.svc:8080`;
  const { jwks, tokenFor } = await createIssuer(`${url}/realms/agents`);
  await putConfigMap(client, namespaceDefaults(namespace, `identity:\n  url: ${url}\n  realm: agents\n${defaults}`));
  const programs = Object.entries({ idp: provider(jwks), tool });
  for (const [name, program] of programs) {
    await applyAll(client, [deployment({ namespace, name, program: ['-e', program] }), service(namespace, name)]);
  }
  await untilServed('tool', url);
  await untilServed('idp', 'http://tool:8080');
  return tokenFor;
}

/** Asserts that `agent` or `tool` of `programs.ts` was called at this URL with this token, or with none. */
export function assertEcho({ status, body = '' }: Answer, url: string, token?: string): void {
  assert.equal(status, 200, body);
  assert.deepEqual(JSON.parse(body), { url, authorization: token === undefined ? '' : `Bearer ${token}` });
}
