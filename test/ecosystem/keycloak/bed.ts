/** An empty node with the images of the operator, the sidecar and Keycloak, and the means to install a platform and call its agents. */

// oxlint-disable no-new -- constructs add themselves to their scope

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import type { TestContext } from 'node:test';
import { App, Chart } from 'cdk8s';
import { Agent, AgentNamespace, AgentPlatform, type AgentPlatformProps } from '../../../constructs/index.ts';
import { manifestsOf } from '../../../stacks/tree.ts';
import { provideKeycloakImage } from '../../lab/keycloak/image.ts';
import { projectDir } from '../../lab/locations.ts';
import { loadOwnImage, operatorImage, setUp, startEmptyNode } from '../../node-cluster/node-bed.ts';
import { sidecarImage } from '../../sidecar-cluster/objects.ts';
import { eventually } from '../../support/engine-bed.ts';
import { applyAll } from '../../support/operator-platform.ts';
import type { Written } from '../../support/workload-objects.ts';

export const namespace = 'agents';
/** Keycloak builds itself and creates its tables, on a machine that may be busy. */
export const startMs = 900_000;

/** Answers with the request. `/hang` sends its first line and never ends. */
const echo = `
process.on('SIGTERM', () => process.exit());
require('node:http').createServer(async (request, response) => {
  const { method, url, headers } = request;
  const line = JSON.stringify({ method, url, headers, body: await require('node:stream/consumers').text(request) }) + '\\n';
  response.statusCode = url === '/missing' ? 404 : 200;
  if (url === '/hang') response.write(line);
  else response.end(line);
}).listen(8080);`;

export const echoProps = {
  image: sidecarImage,
  command: ['node', '-e', echo],
  port: 8080,
  user: 1000,
  protocols: [],
};

/** The platform with the agent `hello`, and whatever `more` adds to the agents' chart. */
export function objectsWith(props: Omit<AgentPlatformProps, 'image'>, more: (chart: Chart) => void = () => {}) {
  const app = new App();
  const chart = new Chart(app, 'platform');
  new AgentNamespace(chart, namespace, { name: namespace });
  const images = { operator: operatorImage, sidecar: sidecarImage };
  const platform = new AgentPlatform(chart, 'rossoctl', { images, replicas: 1, ...props });
  const agents = new Chart(app, 'agents', { namespace });
  new Agent(agents, 'hello', { name: 'hello', ...echoProps });
  more(agents);
  return { platform, objects: manifestsOf(app) as unknown as readonly Written[] };
}

export async function startBed() {
  return setUp(await startEmptyNode(), async (node) => {
    await loadOwnImage(node, 'operator', operatorImage);
    await loadOwnImage(node, 'sidecar', sidecarImage);
    await provideKeycloakImage(node.name);

    const start = (words: readonly string[], kubeconfig = node.kubeconfig) =>
      spawn(process.execPath, [path.join(projectDir, 'runtime/cli/run.ts'), ...words, `--kubeconfig=${kubeconfig}`], {
        stdio: ['ignore', 'pipe', 'pipe'],
        signal: node.stopped,
      });
    const rossoctl = async (words: readonly string[], kubeconfig?: string) => {
      const child = start(words, kubeconfig);
      const [out, err, [code]] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
      return { code, out, err };
    };
    /** The request as the agent got it, with the claims of its token. */
    const echoed = async (words: readonly string[], kubeconfig?: string) => {
      const { code, out, err } = await rossoctl(['call', ...words], kubeconfig);
      assert.equal(code, 0, `${err}${out}`);
      const request = JSON.parse(out);
      const [header, claims] = request.headers.authorization
        .replace('Bearer ', '')
        .split('.', 2)
        .map((part: string) => JSON.parse(Buffer.from(part, 'base64url').toString()));
      return { ...request, keyId: header.kid, claims };
    };

    return {
      ...node,
      start,
      rossoctl,
      echoed,
      /** In one step, as a user would. Custom resources are left to the operator, which gets them in a ConfigMap. */
      install: async (objects: readonly Written[]) => {
        const items = objects.filter(({ apiVersion }) => !apiVersion.startsWith('agent.rossoctl.dev/'));
        const file = path.join(node.folder, 'install.json');
        writeFileSync(file, JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
        await eventually(async () => {
          await node.kubectl('apply', '--server-side', '--force-conflicts', '-f', file);
        });
      },
      apply: (objects: readonly Written[]) => applyAll(node.client, objects),
      /** Runs a test's body, and prints what the cluster says if it fails. */
      explained: (own: string, body: (t: TestContext) => Promise<void>) => async (t: TestContext) => {
        try {
          await body(t);
        } catch (error) {
          const logs = ['logs', '-n', own, '-l', 'app.kubernetes.io/part-of=rossoctl', '--all-containers', '--prefix'];
          const looks = [
            ['get', 'pods,pvc,agentruntimes', '-A'],
            ['get', 'events', '-A', '--field-selector=type=Warning'],
            [...logs, '--tail=40', '--ignore-errors'],
          ];
          for (const look of looks) console.log(await node.kubectl(...look).catch(String));
          console.log((await rossoctl(['status'])).out);
          throw error;
        }
      },
    };
  });
}
