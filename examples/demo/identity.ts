/**
 * The part of the demo about workload identity. It shows a pod's SPIFFE certificate (SVID), and its rotation while the
 * pod runs.
 */

import { type CallScene, show } from './calls.ts';
import { type Cluster, DemoFailure, timeoutFlag, until, untilPod } from './cluster.ts';
import { certificates } from './programs.ts';
import { agentId, namespace } from './team3.ts';

/** The pod's SVID as its Envoy holds it. */
export interface HeldSvid {
  readonly pod: string;
  readonly spiffeId: string;
  readonly serial: string;
  readonly until: string;
}

interface CertificatesPage {
  readonly certificates: readonly {
    readonly cert_chain?: readonly {
      readonly serial_number: string;
      readonly expiration_time: string;
      readonly subject_alt_names?: readonly { readonly uri?: string }[];
    }[];
  }[];
}

async function heldSvid(cluster: Cluster): Promise<HeldSvid | undefined> {
  const pod = (await untilPod(cluster, { namespace, name: 'assistant' }, 'injected')).metadata.name ?? '';
  const args = ['exec', '-n', namespace, pod, '-c', 'agent', '--', '/usr/bin/node', '-e', certificates];
  const page = JSON.parse(await cluster.kubectl(args)) as CertificatesPage;
  const [leaf] = page.certificates.flatMap(({ cert_chain: [first] = [] }) => (first === undefined ? [] : [first]));
  const spiffeId = leaf?.subject_alt_names?.[0]?.uri;
  if (leaf === undefined || spiffeId === undefined) return undefined;
  return { pod, spiffeId, serial: leaf.serial_number, until: leaf.expiration_time };
}

const shownSvid = ({ spiffeId, serial, until: end }: HeldSvid) => `${spiffeId}\nserial ${serial}, good until ${end}`;

/** Shows the identity that the assistant's pod holds now. */
export async function showIdentity({ cluster, tell }: CallScene): Promise<HeldSvid> {
  tell.step('The pod’s identity: an X.509-SVID that SPIRE gave the sidecar, as Envoy holds it');
  const held = await until('Envoy to hold the SVID', () => heldSvid(cluster));
  tell.show(shownSvid(held));
  const id = `spiffe://lab.local/ns/${namespace}/sa/assistant`;
  if (held.spiffeId !== id) throw new DemoFailure(`the identity should be ${id}`);
  const serving = '--for=jsonpath={.status.conditions[?(@.type=="Healthy")].reason}=Serving';
  await cluster.kubectl(['wait', serving, 'agentruntime/assistant', '-n', namespace, timeoutFlag]);
  tell.say('with an identity, the issuer’s keys and an OAuth client, its AgentRuntime says Healthy: Serving');
  tell.result(`The agent’s pod holds a certificate from SPIRE for ${id}.`);
  return held;
}

/** Shows that the SVID has been rotated since `before`, in the same pod, which still answers. */
export async function showRotation(scene: CallScene, before: HeldSvid): Promise<void> {
  const { cluster, tell } = scene;
  tell.step('Meanwhile the identity has been replaced, and nothing was restarted');
  const held = await until('another SVID', async () => {
    const now = await heldSvid(cluster);
    return now === undefined || now.serial === before.serial ? undefined : now;
  });
  tell.show(`${shownSvid(before)}\n${shownSvid(held)}`);
  if (held.pod !== before.pod) throw new DemoFailure('the pod of the assistant was replaced');
  await show(scene, { path: '/ask', audience: agentId, status: 200, says: /"status":200/ });
  tell.result('The first agent’s certificate has been renewed meanwhile, and the same pod still answers.');
}
