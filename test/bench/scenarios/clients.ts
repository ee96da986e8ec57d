/** OAuth clients on a real Keycloak: registered by the operator, beside pods that register themselves. */

import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { kinds } from '../../../runtime/api/kinds.ts';
import type { Deployment } from '../../../runtime/api/kubernetes.ts';
import { mergePatched } from '../../../runtime/encoding/merge-patch.ts';
import type { Kind, ObjectKey } from '../../../runtime/engine/types.ts';
import { createIdpClient } from '../../../runtime/oauth/fetch.ts';
import { maxAdminBytes } from '../../../runtime/oauth/keycloak-admin.ts';
import { exchangeProblem, registerClient } from '../../../runtime/oauth/register-client.ts';
import { writeCredentials } from '../../../runtime/sidecar/outbound/files.ts';
import { bundle } from '../../../scripts/bundle.ts';
import { isChange } from '../../identity-cluster/front.ts';
import { endProcesses, startComponent } from '../../lab/component.ts';
import { eventually } from '../../support/engine-bed.ts';
import { type ClientsBed, startClientsBed } from '../clients-bed.ts';
import { type Figure, type Finding, numberText } from '../figures.ts';
import { createDeployments, deployment, enrol, type Fleet, inParallel, planFleet } from '../fleet.ts';
import { usageOf } from '../process-usage.ts';
import { isWrite } from '../start.ts';
import { percentile } from '../statistics.ts';
import type { World } from '../world.ts';
import { breakdown, enrolFleet } from './enrol.ts';

const resyncMinutes = 0.5;

export async function measureClients(world: World): Promise<Finding> {
  const fleet = planFleet('fleet', world.size(500));
  const count = fleet.keys.length;
  world.say('clients: no registrar, then pods that register themselves');
  const plain = await startClientsBed(world, { clientAuth: 'client-secret', registrar: undefined });
  const without = await enrolment(plain, fleet);
  const pods = await selfRegistration(plain, fleet);
  await plain.stop();
  world.say('clients: by the operator, with secrets');
  const secrets = await startClientsBed(world, { clientAuth: 'client-secret', registrar: {} });
  const withSecrets = await enrolment(secrets, fleet);
  await secrets.stop();
  world.say('clients: by the operator, with ServiceAccount tokens and a user client');
  const accounts = await startClientsBed(world, {
    clientAuth: 'service-account',
    registrar: { userClients: ['application'] },
  });
  const federated = await enrolment(accounts, fleet);
  await accounts.stop();
  const more = ({ writes }: Enrolment) => (writes.length - without.writes.length) / count;
  const figures: readonly Figure[] = [
    {
      what: `${count} at once: all registered and Ready`,
      value: withSecrets.seconds,
      unit: 's',
      goal: { atMost: 60 },
      ratio: `without a registrar ${numberText(without.seconds)} s; pods alone need ${numberText(pods.seconds)} s to register`,
    },
    {
      what: '… requests to Keycloak',
      value: withSecrets.requests,
      unit: '',
      goal: {
        atMost: 1.04 * count,
        why: 'before it creates a client, the operator needs a listing or lookup that is newer than the AgentRuntime',
      },
      ratio: `pods: ${pods.requests}, for each replica`,
    },
    {
      what: '… writes to the API server for each, more than without',
      value: more(withSecrets),
      unit: '',
      goal: {
        atMost: 2,
        why: 'the operator records a Registered event, and also ClientPending if a runtime waits 30 s',
      },
      note: breakdown(withSecrets.writes, count),
    },
    {
      what: 'the same with ServiceAccount tokens and one user client',
      value: federated.seconds,
      unit: 's',
      goal: { atMost: 60 },
    },
    {
      what: '… requests to Keycloak for each, more for the user client',
      value: (federated.requests - withSecrets.requests) / count,
      unit: '',
      goal: { atMost: 2 },
    },
    {
      what: '… writes to the API server for each, more than without',
      value: more(federated),
      unit: '',
      goal: { atMost: 1, why: 'the operator records the same events as above' },
      note: breakdown(federated.writes, count),
    },
    {
      what: 'one more AgentRuntime until it is registered and Ready, p50',
      value: withSecrets.singleMs,
      unit: 'ms',
      goal: { atMost: 300 },
      ratio: `without a registrar ${numberText(without.singleMs)} ms`,
    },
    {
      what: 'a restart of the operator: requests to Keycloak',
      value: withSecrets.restart,
      unit: '',
      goal: { atMost: 10 },
    },
    {
      what: 'a resync: requests to Keycloak',
      value: withSecrets.resync,
      unit: '',
      goal: { atMost: 6 },
      ratio: `pods: ${pods.again} every 5 minutes`,
      note: 'the operator also logs in again if its token has expired',
    },
    {
      what: '… objects written, at Keycloak or the API server',
      value: withSecrets.changes,
      unit: '',
      goal: { atMost: 0 },
      note: 'each Secret is compared by a dry run',
    },
    {
      what: 'RSS of the operator after that, more than without',
      value: withSecrets.rssMib - without.rssMib,
      unit: 'MiB',
      goal: { atMost: 10 },
      ratio: `pods: ${numberText(pods.rssMib)} MiB in each`,
    },
  ];
  return {
    title: `clients: ${count} OAuth clients`,
    how: `Each variant gets a new control plane and a new Keycloak with an empty realm, all on the same cores. Keycloak uses an embedded database and no optimizing compiler. The benchmark starts with ${count} Deployments, each with 0 replicas and its own ServiceAccount, and 16 concurrent writers create their AgentRuntimes. "More than without" compares with an operator that does not register clients. The notes marked "pods" show the cost when each pod registers its own client. For those, the benchmark process runs the code of the client-registration container for each workload, 8 at a time, and measures memory on one real process.`,
    figures,
  };
}

type Enrolment = Awaited<ReturnType<typeof enrolment>>;

async function enrolment({ bed, front }: ClientsBed, fleet: Fleet) {
  const asked = () => front.requests().length;
  const { enrolment: all, requests: audited } = await enrolFleet(bed, fleet, withAccount);
  const requests = asked();
  const singles = planFleet('single', 10);
  await createDeployments(bed.client, singles, withAccount);
  const latencies: number[] = [];
  for (const key of singles.keys) latencies.push(...(await enrol(bed.users, { ...singles, keys: [key] })).latencies);

  await bed.audit.untilQuiet(Date.now());
  const versions = async () =>
    JSON.stringify(
      await Promise.all(
        [kinds.secret, kinds.agentRuntime].map(async (kind: Kind) =>
          (await bed.client.list(kind, { metadataOnly: true })).items.map(({ metadata }) => metadata.resourceVersion),
        ),
      ),
    );
  const [stored, beforeRestart] = [await versions(), asked()];
  const operator = await bed.restartOperator({ 'idp-resync-minutes': resyncMinutes });
  await operator.untilLogged('operator started');
  await sleep(resyncMinutes * 30_000);
  const beforeResync = asked();
  await sleep(resyncMinutes * 60_000);
  return {
    seconds: all.seconds,
    requests,
    writes: audited.filter(isWrite),
    singleMs: percentile(latencies, 0.5),
    restart: beforeResync - beforeRestart,
    resync: asked() - beforeResync,
    changes: front.requests().slice(beforeRestart).filter(isChange).length + Number(stored !== (await versions())),
    rssMib: operator.usage().rssMib,
  };
}

/** With ServiceAccount tokens, workloads of one account would share a client. */
function withAccount(key: Required<ObjectKey>): Deployment {
  return mergePatched(deployment(key), { spec: { template: { spec: { serviceAccountName: key.name } } } });
}

async function selfRegistration({ bed, front, realm }: ClientsBed, fleet: Fleet) {
  const tokenUrl = `${front.url}/realms/${realm.name}/protocol/openid-connect/token`;
  const round = async (isFirst: boolean) => {
    const [before, begun] = [front.all().length, performance.now()];
    await inParallel(fleet.keys, 8, async ({ namespace, name }) => {
      const idp = createIdpClient({ connections: 1, maxBytes: maxAdminBytes });
      const registration = { idp, clientId: `${namespace}/${name}`, tokenUrl, admin: realm.registrar };
      const secret = await registerClient(registration);
      if ('problem' in secret) throw new Error(secret.problem);
      if (isFirst) await exchangeProblem(registration);
      await idp.close();
    });
    return { requests: front.all().length - before, seconds: (performance.now() - begun) / 1000 };
  };
  const [first, second] = [await round(true), await round(false)];

  const { dir } = bed.plane;
  const { file } = await bundle('runtime/sidecar/main.ts', path.join(dir, 'sidecar.mjs'));
  await writeCredentials(dir, realm.registrar);
  const variables = [
    'CLIENT_ID=one/pod',
    `TOKEN_URL=${tokenUrl}`,
    `CREDENTIALS_DIR=${dir}/log`,
    `ADMIN_CREDENTIALS_DIR=${dir}`,
  ];
  const parameters = [...variables, process.execPath, '--max-semi-space-size=1', file, 'client-registration'];
  const logPath = path.join(dir, 'log', 'pod.log');
  const pod = startComponent({ component: 'pod', program: 'env', parameters, logPath, cwd: dir, endsWith: 'parent' });
  await eventually(() => realm.client('one/pod'));
  await sleep(3_000);
  const { rssMib } = usageOf(pod.pid);
  await endProcesses([pod], 0);
  return { ...first, again: second.requests, rssMib };
}

export async function measureClientsOutage(world: World): Promise<Finding> {
  const fleet = planFleet('fleet', world.size(500));
  const minutes = world.size(10);
  const { bed, front, stop } = await startClientsBed(world, { clientAuth: 'client-secret', registrar: {} });
  await createDeployments(bed.client, fleet);
  await bed.operator();
  await bed.webhookAuthority();
  await bed.audit.untilQuiet(Date.now());
  world.say(`clients-outage: Keycloak is down for ${minutes} minutes`);
  front.fail(() => 'cut');
  const before = front.requests().length;
  const back = sleep(minutes * 60_000).then(() => {
    front.fail();
    return { requests: front.requests().length - before, atMs: performance.now() };
  });
  await enrol(bed.users, fleet);
  const { requests, atMs } = await back;
  const seconds = (performance.now() - atMs) / 1000;
  await stop();
  return {
    title: `clients-outage: ${fleet.keys.length} wait ${minutes} minutes for Keycloak`,
    how: 'The setup is the same as in "clients". The outage begins just before the AgentRuntimes are created. While it lasts, every connection to Keycloak is closed without a response.',
    figures: [
      { what: 'requests to Keycloak meanwhile', value: requests, unit: '', goal: { atMost: 30 } },
      {
        what: 'from its return until all are registered and Ready',
        value: seconds,
        unit: 's',
        goal: { atMost: 60, why: 'the last retry delay can be up to 45 s' },
      },
    ],
  };
}
