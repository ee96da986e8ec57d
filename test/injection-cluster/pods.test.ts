/** Injected pods before a real API server: admitted, also under Pod Security, and recognised again as it returns them. */

import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { kinds } from '../../runtime/api/kinds.ts';
import type { Pod } from '../../runtime/api/kubernetes.ts';
import type { Client } from '../../runtime/engine/client/client.ts';
import { kubeconfigConnection } from '../../runtime/engine/client/kubeconfig.ts';
import { systemClock } from '../../runtime/process/clock.ts';
import { borrowControlPlane, type ControlPlane } from '../lab/control-plane.ts';
import {
  agentPod,
  gateCombinations,
  injectedPod,
  judged,
  type SnapshotParts,
  weatherRuntime,
} from '../runtime/features/injection/fixtures.ts';
import { createBed, eventually } from '../support/engine-bed.ts';
import { createNamespace } from '../support/workload-objects.ts';

const restricted = {
  allowPrivilegeEscalation: false,
  runAsNonRoot: true,
  runAsUser: 10001,
  capabilities: { drop: ['ALL'] },
  seccompProfile: { type: 'RuntimeDefault' },
};
const hardened = agentPod({ container: { securityContext: restricted } });

describe('injected pods on a real API server', { timeout: 600_000 }, () => {
  const [open, enforcing] = ['open', 'restricted'];
  const namespaceLabels = { 'pod-security.kubernetes.io/enforce': 'restricted' };
  let plane: ControlPlane;
  let client: Client;
  before(async () => {
    plane = await borrowControlPlane({ name: 'pods', withControllerManager: true });
    ({ client } = createBed(await kubeconfigConnection({ path: plane.kubeconfigPath }, systemClock)));
    await createNamespace(client, open);
    await createNamespace(client, enforcing, namespaceLabels);
    // Pods are refused until the namespace has its ServiceAccount.
    for (const namespace of [open, enforcing]) await eventually(() => admitted(hardened, namespace));
  });
  after(() => Promise.all([client?.close(), plane?.stop()]));

  /** What the API server makes of a pod; throws its refusal. */
  function admitted(pod: Pod, namespace = open): Promise<Pod> {
    const options = { dryRun: true };
    return client.create(kinds.pod, { ...pod, metadata: { ...pod.metadata, namespace } }, options);
  }

  test('every combination of gates and modes is admitted, and recognised as the API server returns it', async () => {
    for (const gates of gateCombinations) {
      for (const mode of ['operator', 'sidecar'] as const) {
        const identity = { adminCredentialsSecret: 'keycloak-admin' };
        const parts: SnapshotParts = { gates, config: { clientRegistration: { mode }, identity } };
        const returned = await admitted(injectedPod(parts));
        const { decision } = judged({ ...parts, pod: { ...returned, apiVersion: 'v1', kind: 'Pod' } });
        assert.equal(decision.kind, 'allow', JSON.stringify(gates));
      }
    }
  });

  test('a pod with a token for the identity provider is restricted, and recognised as the API server returns it', async () => {
    const config = { identity: { clientAuth: 'service-account' } } as const;
    const parts = {
      config,
      namespace: enforcing,
      namespaceLabels,
      runtime: weatherRuntime({ authBridgeMode: 'proxy-sidecar' }),
    };
    for (const automountServiceAccountToken of [true, false]) {
      const spec = { ...hardened.spec, automountServiceAccountToken };
      const returned = await admitted(injectedPod({ ...parts, pod: { ...hardened, spec } }), enforcing);
      assert.ok(returned.spec.volumes?.some(({ name }) => name === 'rossoctl-idp-token'));
      const { decision } = judged({ ...parts, pod: { ...returned, apiVersion: 'v1', kind: 'Pod' } });
      assert.equal(decision.reason, 'AlreadyInjected', decision.note);
    }
  });

  test('literal environment, excluded ports, moved ports and ordinary containers are admitted', async () => {
    const annotations = { 'rossoctl.io/outbound-ports-exclude': '5432' };
    const busy = agentPod({ annotations, container: { ports: [{ containerPort: 9901 }, { containerPort: 15123 }] } });
    await admitted(
      injectedPod({
        pod: busy,
        gates: { perWorkloadConfigResolution: true },
        runtime: weatherRuntime({ mtlsMode: 'strict' }),
      }),
    );
    await admitted(injectedPod({ nativeSidecars: false }));
    await admitted(injectedPod({ config: { spiffe: { volume: 'hostPath' } } }));
  });

  test('a pod with resources of its own is admitted: they grow by what is injected', async () => {
    const pod = agentPod();
    const resources = { requests: { cpu: '10m', memory: '1Mi' }, limits: { cpu: '20m', memory: '100Mi' } };
    const returned = await admitted(injectedPod({ pod: { ...pod, spec: { ...pod.spec, resources } } }));
    assert.notDeepEqual(returned.spec.resources, resources);
    assert.equal(judged({ pod: { ...returned, apiVersion: 'v1', kind: 'Pod' } }).decision.kind, 'allow');
  });

  test('a namespace enforcing "restricted" admits everything but proxy-init', async () => {
    for (const gates of gateCombinations) {
      const runtime = weatherRuntime({ authBridgeMode: 'proxy-sidecar' });
      const config = { clientRegistration: { mode: 'sidecar' } } as const;
      await admitted(injectedPod({ pod: hardened, gates, runtime, namespaceLabels, config }), enforcing);
    }
    await assert.rejects(
      admitted(injectedPod({ pod: hardened }), enforcing),
      /violates PodSecurity "restricted:latest": .*proxy-init/,
    );
    await assert.rejects(
      admitted(injectedPod({ pod: hardened }), enforcing),
      (error: Error) => !error.message.includes('envoy-proxy'),
    );
  });
});
