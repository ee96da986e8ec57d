/** The calls of a pod in Istio's ambient mesh, and the test that each passes both ztunnel and our proxy, once. */

import { type TestContext, test } from 'node:test';
import { type IstioBackend, joinScript, leaveScript, meshMark as mark, ztunnel } from './istio.ts';
import { addresses, both, type Call, cannotCapture, openPodNetwork, standIns } from './pod-network.ts';

export const skip = await cannotCapture();

const app = 1000;
const proxy = 1337;

const families = [
  { pod: addresses.pod, outside: addresses.outside, probe: addresses.probe, shown: (host: string) => host },
  { pod: addresses.pod6, outside: addresses.outside6, probe: addresses.probe6, shown: (host: string) => `[${host}]` },
];

export const inMesh = families.flatMap(({ pod, outside, probe, shown }): readonly Call[] => {
  const inbound = `inbound ${shown(pod)}:8080`;
  return [
    ['a plain call: to ztunnel, then to our proxy', 'neighbour', { to: [pod, 8080] }, `ztunnel, ${inbound}`],
    ['a plain call that Istio’s policy refuses', 'neighbour', { to: [pod, 8081] }, 'ztunnel denies'],
    ['the kubelet’s probe: to our proxy alone', 'neighbour', { to: [pod, 8080], source: probe }, inbound],
    ['the kubelet’s probe of the sidecar', 'neighbour', { to: [pod, 15_125], source: probe }, 'health 15125'],
    ['the operator’s health poll', 'neighbour', { to: [pod, 15_125] }, 'ztunnel, health 15125'],
    ['a plain call to an excluded port', 'neighbour', { to: [pod, 9000] }, 'ztunnel, app 9000'],
    ['a tunnel', 'neighbour', { to: [pod, 15_008] }, 'tunnel 15008'],
    ['the application outward: to our proxy', 'pod', { uid: app, to: [outside, 80] }, `outbound ${shown(outside)}:80`],
    ['its DNS over TCP too', 'pod', { uid: app, to: [outside, 53] }, `outbound ${shown(outside)}:53`],
    ['an excluded port: to the mesh alone', 'pod', { uid: app, to: [outside, 5432] }, 'ztunnel, web 5432'],
    ['the application with itself', 'pod', { uid: app, to: [pod, 8080] }, 'app 8080'],
    ['our proxy outward: to the mesh', 'pod', { uid: proxy, to: [outside, 80] }, 'ztunnel, web 80'],
    ['the mesh outward: on its way', 'pod', { mark, to: [outside, 80] }, 'web 80'],
    ['the mesh delivers a tunnelled call: to our proxy', 'pod', { mark, to: [pod, 8080], source: outside }, inbound],
    ['the mesh delivers to the inbound port', 'pod', { mark, to: [pod, 15_124] }, 'refused'],
    ['the pod calls its own Service: the tunnel ends at ztunnel', 'pod', { mark, to: [pod, 15_008] }, 'tunnel 15008'],
    ['our proxy delivers: not to the mesh again', 'pod', { uid: proxy, to: [pod, 8080] }, 'app 8080'],
  ];
});

const withoutMesh = families.flatMap(({ pod, outside, shown }): readonly Call[] => [
  ['a call', 'neighbour', { to: [pod, 8080] }, `inbound ${shown(pod)}:8080`],
  ['the application outward', 'pod', { uid: app, to: [outside, 80] }, `outbound ${shown(outside)}:80`],
]);

export async function openPod(t: TestContext) {
  const network = await openPodNetwork(t);
  const web = [80, 5432].flatMap((port) => both({ name: 'web', port }));
  await Promise.all([network.answer('pod', [...standIns, ...ztunnel]), network.answer('neighbour', web)]);
  return network;
}

/** The pod also leaves the mesh again. */
export function testOrder(ours: 'nft' | 'legacy', istio: IstioBackend, first: 'we' | 'Istio'): void {
  test(`calls pass both proxies: ours in ${ours}, Istio's in ${istio}, ${first} first`, { skip }, async (t) => {
    const network = await openPod(t);
    if (first === 'Istio') network.sh(joinScript(istio));
    network.capture(ours);
    if (first === 'we') network.sh(joinScript(istio));
    network.expect(inMesh);

    network.sh(leaveScript(istio));
    network.expect(withoutMesh);
  });
}
