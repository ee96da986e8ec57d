/**
 * The part of the demo about agent cards. It shows how a card is fetched and verified, and how the NetworkPolicy
 * follows the verdict.
 */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { kinds } from '../../runtime/api/kinds.ts';
import { labels, spiffeId } from '../../runtime/api/names.ts';
import type { Authority } from '../../test/support/svid.ts';
import { type Cluster, cli, DemoFailure, runScript, until, untilPod, type Workload } from './cluster.ts';
import { agentCard } from './images.ts';
import type { Narration } from './narration.ts';

export interface CardScene {
  readonly cluster: Cluster;
  readonly tell: Narration;
  readonly authority: Authority;
}

/** Must match `stacks/Pulumi.demo.yaml`. */
const trustDomain = 'lab.local';

/** Lifetime in seconds of the certificate whose expiry is shown. Only the signing has to happen within it. */
const shortLife = 25;

/** Publishes SPIRE's upstream CA in the ConfigMap where SPIRE would publish its bundle. */
export async function publishBundle(cluster: Cluster, authority: Authority): Promise<void> {
  await cluster.apply([
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'spire' } },
    {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: 'spire-bundle', namespace: 'spire' },
      data: { 'bundle.crt': authority.pem },
    },
  ]);
}

export const weather: Workload = { namespace: 'team1', name: 'weather' };
export const billing: Workload = { namespace: 'team2', name: 'billing' };

const cardName = ({ name }: Workload) => `${name}-deployment-card`;

/** Signs the agent's card with `rossoctl sign` and puts it where the running pod serves it. */
export async function sign({ cluster, authority }: CardScene, agent: Workload, seconds: number): Promise<string> {
  const { metadata } = await untilPod(cluster, agent, 'injected');
  const folder = mkdtempSync(path.join(tmpdir(), 'rossoctl-demo-'));
  try {
    const id = spiffeId(trustDomain, agent.namespace, agent.name);
    const svid = await authority.issue(id, { notAfter: new Date(Date.now() + seconds * 1000) });
    const write = (name: string, content: string): string => {
      writeFileSync(path.join(folder, name), content, { mode: 0o600 });
      return path.join(folder, name);
    };
    const input = write('card.json', JSON.stringify(agentCard(agent.name, agent.namespace)));
    const files = ['--key', write('key.pem', svid.key), '--chain', write('chain.pem', svid.chain)];
    const { code, out, err } = await runScript(cli, ['sign', input, ...files]);
    if (code !== 0 || out === '') throw new DemoFailure(`rossoctl sign failed with exit code ${code}: ${err}`);
    const place = '/tmp/www/.well-known/agent-card.json';
    const save = ['--', 'sh', '-c', `cat > ${place}.new && mv ${place}.new ${place}`];
    await cluster.kubectl(['exec', '-i', '-n', agent.namespace, metadata.name ?? '', '-c', 'agent', ...save], out);
    return out;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Waits for the verdict; returns its reason and message. */
function verdict({ client }: Cluster, agent: Workload, wanted: 'True' | 'False'): Promise<string> {
  return until(`the card of ${agent.name} to be Verified=${wanted}`, async () => {
    const { status } = await client.get(kinds.agentCard, { ...agent, name: cardName(agent) });
    const condition = status?.conditions?.find(({ type, status: value }) => type === 'Verified' && value === wanted);
    return condition && `${condition.reason}: ${condition.message}`;
  });
}

/** Shortens the sync period; the default of 30 seconds would dominate the demo's run time. */
async function shortenSyncPeriod(cluster: Cluster, agent: Workload): Promise<void> {
  const card = { kind: kinds.agentCard, ...agent, name: cardName(agent) };
  await until(`the card of ${agent.name}`, () => cluster.client.mergePatch(card, { spec: { syncPeriod: '5s' } }));
}

/** Shows weather's verdict, and then that billing can, or can no longer, fetch its card. */
async function showNetwork({ cluster, tell }: CardScene, wanted: 'open' | 'closed'): Promise<void> {
  tell.show(await verdict(cluster, weather, wanted === 'open' ? 'True' : 'False'));
  const { metadata } = await untilPod(cluster, billing, 'injected');
  // Call the Service by its IP address, because the static busybox in the demo's image cannot resolve names.
  const service = await cluster.client.get(kinds.service, weather);
  const at = ['exec', '-n', billing.namespace, metadata.name ?? '', '-c', 'agent', '--'];
  const call = `timeout 2 wget -q -O /dev/null http://${service.spec?.clusterIP ?? ''}:8080/.well-known/agent-card.json && echo open || echo closed`;
  await until(`the way from billing to weather to be ${wanted}`, async () =>
    (await cluster.kubectl([...at, 'sh', '-c', call])).trim() === wanted ? true : undefined,
  );
  tell.show(`billing → weather: ${wanted}`);
}

/** Waits until both agents have a ready pod with the verified label, and returns kubectl's table of those pods. */
function verifiedPods(cluster: Cluster): Promise<string> {
  return until('both pods to carry the verified label', async () => {
    const table = await cluster.kubectl(['get', 'pods', '-A', '-l', `${labels.signatureVerified}=true`]);
    const isListed = ({ namespace, name }: Workload) =>
      new RegExp(`^${namespace} +${name}-\\S+ +(\\d+)/\\1 +Running`, 'm').test(table);
    return [weather, billing].every(isListed) ? table : undefined;
  });
}

/** Needs an operator that verifies and enforces. Throws on any unexpected result, or if a pod was restarted. */
export async function showCards(scene: CardScene): Promise<void> {
  const { cluster, tell, authority } = scene;
  const before = await untilPod(cluster, weather, 'injected');
  tell.step('Agents are discovered and their cards fetched; the card of weather is unsigned, so its network is closed');
  await verdict(cluster, weather, 'False');
  await Promise.all([weather, billing].map((agent) => shortenSyncPeriod(cluster, agent)));
  await verdict(cluster, billing, 'True');
  tell.show(await cluster.kubectl(['get', 'agentcards', '-A']));
  await showNetwork(scene, 'closed');
  tell.result('An agent whose card is unsigned is cut off from other agents by a NetworkPolicy.');

  tell.step('weather signs its card with its identity  [rossoctl sign]');
  const signed = await sign(scene, weather, 3600);
  await showNetwork(scene, 'open');
  const folder = mkdtempSync(path.join(tmpdir(), 'rossoctl-demo-'));
  try {
    const bundle = path.join(folder, 'bundle.crt');
    writeFileSync(bundle, authority.pem);
    tell.say('The same, offline:  rossoctl verify CARD --bundle FILE --trust-domain lab.local');
    const args = ['verify', '-', '--bundle', bundle, '--trust-domain', trustDomain];
    tell.show((await runScript(cli, args, { input: signed })).out);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
  tell.show(await verifiedPods(cluster));
  tell.result('When it signs the card with its identity, the operator verifies it and the network opens.');

  tell.step(`Signed with a certificate that expires in ${shortLife} s: the verdict expires with it`);
  await sign(scene, weather, shortLife);
  await showNetwork(scene, 'closed');

  tell.step('Signed again: the network reopens, and no pod was restarted');
  await sign(scene, weather, 3600);
  await showNetwork(scene, 'open');
  const after = await untilPod(cluster, weather, 'injected');
  if (after.metadata.uid !== before.metadata.uid) throw new DemoFailure('the pod of weather was replaced');
  tell.show(`pod ${after.metadata.name ?? ''} has been the same from the first verdict to the last`);
  tell.result('The network closes when the certificate expires and reopens with a new signature, without a restart.');
}
