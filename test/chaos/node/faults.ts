/** Causes each fault of a plan, and ends it. */

import assert from 'node:assert/strict';
import { kinds } from '../../../runtime/api/kinds.ts';
import type { Pod } from '../../../runtime/api/kubernetes.ts';
import { containers, install } from '../../../runtime/api/names.ts';
import { isReady, isRunning } from '../../../runtime/workload/pods.ts';
import { signalProcess } from '../../lab/process-identity.ts';
import { applyAll } from '../../support/operator-platform.ts';
import { agents, type Fault } from './plan.ts';
import { freeze, freezeComponent, killComponent, processesOf } from './processes.ts';
import { briefly, type Stage } from './stage.ts';
import { begin, end, persist, type Step } from './step.ts';
import { podId } from './traffic.ts';

/** Ends a fault, and resolves when what was harmed runs again. */
export type Mend = () => Promise<void>;

type Of<Kind> = Extract<Fault, { kind: Kind }>;

export const operator = { kind: kinds.deployment, namespace: install.namespace, name: install.deployment };

export const operatorPods = async ({ client }: Stage): Promise<readonly Pod[]> =>
  (await client.list(kinds.pod, { namespace: install.namespace, ...briefly })).items;

export function cause(step: Step, fault: Fault): Promise<Mend> {
  if (fault.kind === 'keycloak') return closeGate(step, fault);
  if (fault.kind === 'api-server') return stopApiServer(step, fault);
  if (fault.kind === 'operator') return stopOperator(step, fault);
  return fault.kind === 'configmap' ? breakLayer(step, fault) : killSidecar(step, fault);
}

async function closeGate({ stage }: Step, { how }: Of<'keycloak'>): Promise<Mend> {
  begin(stage, { what: 'keycloak away' });
  stage.gate.set({ mode: how === 'hangs' ? 'black-hole' : 'refuse' });
  return async () => {
    stage.gate.set({ mode: 'pass' });
    // The gate has thrown bytes away, which TCP would have sent again.
    stage.gate.reset();
    end(stage, 'keycloak away');
  };
}

async function breakLayer(step: Step, { layer }: Of<'configmap'>): Promise<Mend> {
  const set = (isBroken: boolean): Promise<void> => {
    step.stage.settings.isBroken[layer] = isBroken;
    return persist(step, () => step.stage.writeLayer(layer));
  };
  await set(true);
  return () => set(false);
}

async function stopApiServer(step: Step, { how }: Of<'api-server'>): Promise<Mend> {
  const { stage } = step;
  const sinceMs = Date.now();
  const resume = await (how === 'hangs' ? freezeComponent : killComponent)(stage.name, 'kube-apiserver');
  // In a real cluster the last two lose their Leases and start again; left running, the controllers would take the node for dead and
  // empty every Service. kube-proxy's rules stay while it is down, and a restart spares the wait for its next attempt to connect.
  const dependent = ['kube-proxy', 'kube-controller-manager', 'kube-scheduler'];
  const restarts = await Promise.all(dependent.map((name) => killComponent(stage.name, name)));
  return async () => {
    const pods = agents.flatMap((agent) => stage.podsOf(agent).map((pod) => ({ agent, pod: podId(pod) })));
    resume();
    await persist(step, () => stage.kubectl('get', '--raw=/readyz'));
    for (const restart of restarts) restart();
    await untilEndpointsFollow(step);
    for (const { agent, pod } of pods) {
      const calls = stage.traffic.calls().filter((call) => call.pod === pod);
      const last = calls.findLast(({ status }) => status !== undefined);
      if (last === undefined || last === calls.at(-1) || last.endMs < sinceMs) continue;
      // The endpoints follow once the kubelet has reported the pod, and the controllers and kube-proxy have started.
      stage.spans.push({ what: 'ended unseen', agent, pod, fromMs: last.sentMs, toMs: Date.now() + 30_000 });
    }
  };
}

/** The outage lasts until the restarted controllers keep endpoints again, which takes many seconds on a busy machine. */
async function untilEndpointsFollow(step: Step): Promise<void> {
  const { client, kubectl } = step.stage;
  const metadata = { namespace: 'default', name: `probe-${Date.now()}` };
  const spec = { clusterIP: 'None', selector: { probe: metadata.name } };
  await persist(step, () => applyAll(client, [{ apiVersion: 'v1', kind: 'Service', metadata, spec }]));
  const selector = `kubernetes.io/service-name=${metadata.name}`;
  await persist(step, async () => {
    assert.match(await kubectl('get', 'endpointslices', '-n', 'default', '-l', selector, '-o', 'name'), /probe/);
  });
  await persist(step, () => kubectl('delete', 'service', metadata.name, '-n', 'default', '--ignore-not-found'));
}

async function stopOperator(step: Step, { how }: Of<'operator'>): Promise<Mend> {
  const { stage } = step;
  const scale = (replicas: number) =>
    persist(step, () => stage.client.mergePatch(operator, { spec: { replicas } }, briefly));
  const processes = (pods: readonly Pod[]) => pods.flatMap((pod) => processesOf(pod, 'operator'));
  let resume = (): unknown => undefined;
  if (how === 'hangs') resume = freeze(processes(await persist(step, () => operatorPods(stage))));
  else if (how === 'has no replicas') {
    await scale(0);
    resume = () => scale(2);
  } else {
    await persist(step, async () => {
      const { spec } = await stage.client.get(
        kinds.lease,
        { namespace: install.namespace, name: install.lease },
        briefly,
      );
      const pods = await operatorPods(stage);
      const [leader] = processes(pods.filter(({ metadata }) => spec?.holderIdentity?.startsWith(metadata.name ?? '')));
      signalProcess(leader ?? assert.fail('no operator holds the Lease'), 'SIGKILL');
    });
  }
  return async () => {
    await resume();
    await persist(step, async () => {
      assert.ok(
        (await operatorPods(stage)).some((pod) => isRunning(pod) && isReady(pod)),
        'no operator is ready',
      );
    });
  };
}

/** The fault lasts until the kubelet has restarted the container and its Envoy answers. */
async function killSidecar(step: Step, { agent, process: program }: Of<'sidecar'>): Promise<Mend> {
  const { stage } = step;
  const { pod, victim } = await persist(step, async () => {
    const pod = stage.podsOf(agent).find((each) => isRunning(each) && isReady(each));
    const victim = pod && processesOf(pod, containers.envoyProxy).find((each) => each.program === program);
    assert.ok(pod !== undefined && victim !== undefined, `${agent} has no ready pod with a sidecar`);
    return { pod: podId(pod), victim };
  });
  begin(stage, { what: 'sidecar killed', agent, pod });
  signalProcess(victim, 'SIGKILL');
  const killedMs = Date.now();
  const back = persist(step, async () => {
    const answers = stage.traffic.calls().filter((call) => call.pod === pod && call.sentMs > killedMs);
    const isBack = answers.some(
      ({ status, error }) =>
        status === 200 || (status !== undefined && error !== 'temporarily_unavailable' && error !== undefined),
    );
    assert.ok(
      isBack || !stage.podsOf(agent).some((each) => podId(each) === pod),
      `the sidecar of ${pod} does not answer`,
    );
  }).finally(() => end(stage, 'sidecar killed', agent));
  // Its failure is reported when the fault is mended.
  back.catch(() => {});
  return () => back;
}
