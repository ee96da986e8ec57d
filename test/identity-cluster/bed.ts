/** The two controllers of enrolment in the test's process, with the installed roles and policies, on a clock that the test puts forward. */

import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import type { AgentRuntime } from '../../runtime/api/agent-runtime.ts';
import { conditionOf } from '../../runtime/api/conditions.ts';
import { kinds } from '../../runtime/api/kinds.ts';
import { credentialsSecretName, install } from '../../runtime/api/names.ts';
import type { RegistrarText } from '../../runtime/config/schema/oauth-clients.ts';
import type { PartialConfig } from '../../runtime/config/schema/platform.ts';
import { liveReader } from '../../runtime/engine/client/client.ts';
import type { Settings } from '../../runtime/operator/settings.ts';
import { followAuditLog } from '../support/audit-log.ts';
import { startControllers } from '../support/controllers.ts';
import { createBed, eventually, metric, portOf, reach } from '../support/engine-bed.ts';
import { carriedBy } from '../support/enrolments.ts';
import { eventsOf } from '../support/events.ts';
import { applyAll, platformObjects, tokenOf } from '../support/operator-platform.ts';
import { skippingClock } from '../support/skipping-clock.ts';
import {
  createNamespace,
  namespaceDefaults,
  platformConfig,
  putConfigMap,
  runtimeFor,
  type WorkloadOptions,
  workload,
} from '../support/workload-objects.ts';
import { startFront } from './front.ts';
import { bySecret, makeRealm, operatorSubject, tokenFrom } from './realm.ts';
import { client, keycloak, plane, transport } from './server.ts';

export const realm = await makeRealm(keycloak.admin, 'agents', plane.server);

export function secretWith(namespace: string, name: string, stringData: Readonly<Record<string, string>>) {
  return { apiVersion: 'v1', kind: 'Secret', metadata: { namespace, name }, stringData };
}

export const credentialsOf = ({ id, secret }: { readonly id: string; readonly secret: string }) => ({
  'client-id.txt': id,
  'client-secret.txt': secret,
});

/** The rights of an install with both kinds of registrar. No webhook is registered, and each test writes its own configuration. */
const registrars = ['', 'registrar', 'other'].map((credentialsSecret, i) => ({
  url: 'http://unused',
  realm: `r${i}`,
  credentialsSecret,
}));
export const installed = (...more: readonly RegistrarText[]) =>
  platformObjects({ config: { oauthClients: { registrars: [...registrars, ...more] } } }, 0).filter(
    ({ kind }) => !/WebhookConfiguration|^Service$/.test(kind),
  );
await applyAll(client, [...installed(), secretWith(install.namespace, 'registrar', credentialsOf(realm.registrar))]);
const token = await tokenOf(transport);
export const audit = followAuditLog(plane.auditLogPath ?? '', operatorSubject);

export interface ScenarioOptions {
  /** Besides the realm's address. */
  readonly config?: PartialConfig;
  readonly registrar?: Partial<RegistrarText>;
  readonly settings?: Partial<Settings>;
  /** The operator does not start until the test says so. */
  readonly isIdle?: boolean;
}

export interface Enrolled extends WorkloadOptions {
  readonly namespace?: string;
  readonly spec?: Partial<AgentRuntime['spec']>;
}

export const resyncMs = 600_000;

/** An install of its own, which watches the namespaces `name` and `name-b`, and reaches Keycloak through a front of its own. */
export async function scenario(t: TestContext, namespace: string, options: ScenarioOptions = {}) {
  const namespaces = [namespace, `${namespace}-b`];
  for (const name of namespaces) await createNamespace(client, name);
  const front = await startFront(keycloak.url);
  const clock = skippingClock();
  const address = { url: front.url, realm: realm.name };
  const issuer = `${front.url}/realms/${realm.name}`;
  let operator: Awaited<ReturnType<typeof startControllers>> | undefined;
  t.after(async () => {
    await operator?.stop();
    front.close();
  });

  function configure({ config = {}, registrar }: ScenarioOptions): Promise<void> {
    const oauthClients = { registrars: [{ ...address, ...registrar }], ...config.oauthClients };
    const whole = { ...config, identity: { ...address, ...config.identity }, oauthClients };
    return putConfigMap(client, platformConfig(JSON.stringify(whole)));
  }

  /** Also a restart. */
  async function start(
    settings = options.settings,
    controllers = ['agentruntime', 'clientregistration'],
  ): Promise<void> {
    await operator?.stop();
    const connection = reach({ port: portOf(plane), certificatesDir: plane.certificatesDir, token });
    const bed = createBed(connection, { cache: { namespaces } });
    operator = await startControllers(bed, {
      clock,
      engineClock: bed.clock,
      settings: { namespaces, clientOwner: namespace, ...settings },
      select: (all) => all.filter(({ name }) => controllers.includes(name)),
    });
  }

  const running = () => operator ?? assert.fail('the operator has not started');
  const keyOf = (name: string) => {
    const [first = '', second] = name.split('/');
    return second === undefined ? { namespace, name: first } : { namespace: first, name: second };
  };
  const runtime = (name: string) => client.get(kinds.agentRuntime, keyOf(name));
  const secretKey = (name: string) => ({ namespace, name: credentialsSecretName(namespace, name) });

  /** The files that a pod of the workload would see; undefined without a Secret. */
  async function files(name: string): Promise<Readonly<Record<string, string>> | undefined> {
    const { data } = (await liveReader(client).get(kinds.secret, secretKey(name))) ?? {};
    return (
      data && Object.fromEntries(Object.entries(data).map(([key, it]) => [key, Buffer.from(it, 'base64').toString()]))
    );
  }

  /** Waits for `STATUS REASON` of a condition, or for `absent`; resolves to its message. `name` may begin with a namespace. */
  async function until(name: string, type: string, wanted: string): Promise<string> {
    let message = '';
    await eventually(async () => {
      const { status } = await runtime(name);
      const found = conditionOf(status, type);
      assert.equal(
        found === undefined ? 'absent' : `${found.status} ${found.reason}`,
        wanted,
        JSON.stringify(status ?? null),
      );
      message = found?.message ?? '';
    });
    return message;
  }

  /** Waits until the realm has nothing queued or under way. */
  const untilSettled = () =>
    eventually(async () => (await metric(running(), `rossoctl_oauth_clients_queued{realm="${realm.name}"}`)) === 0);

  const listings = () => front.requests().filter(({ path }) => path.includes('search=true')).length;

  await configure(options);
  if (options.isIdle !== true) await start();
  return {
    namespace,
    front,
    clock,
    address,
    issuer,
    configure,
    start,
    running,
    runtime,
    secretKey,
    files,
    until,
    untilSettled,
    listings,
    stop: () => running().stop(),
    untilRegistered: (name: string) => until(name, 'ClientRegistered', 'True Registered'),
    defaults: (config: PartialConfig, of = namespace) =>
      putConfigMap(client, namespaceDefaults(of, JSON.stringify(config))),
    /** A Deployment, and then its AgentRuntime. */
    enrol: async (name: string, { spec, namespace: of = namespace, ...more }: Enrolled = {}) => {
      const deployment = workload('Deployment', of, name, more);
      await applyAll(client, [deployment, runtimeFor(deployment, spec)]);
    },
    edit: (name: string, patch: Readonly<Record<string, unknown>>) =>
      client.mergePatch({ kind: kinds.agentRuntime, ...keyOf(name) }, patch),
    hashOf: async (name: string) => carriedBy(await client.get(kinds.deployment, keyOf(name))).hash,
    events: async (name: string, reason: string) =>
      (await eventsOf(client, namespace, name)).filter((event) => event.reason === reason).map(({ note }) => note),
    /** Lets the time between two resyncs pass, and waits for the end of the next. */
    resync: async () => {
      await untilSettled();
      const before = listings();
      clock.skip(resyncMs);
      await eventually(() => listings() > before);
      await untilSettled();
    },
    /** How the workload's sidecar would authenticate with the mounted Secret. */
    secretAuth: async (name: string) => {
      const found = await files(name);
      return bySecret({ id: found?.['client-id.txt'] ?? '', secret: found?.['client-secret.txt'] ?? '' });
    },
    accountAuth: async (name: string) =>
      ({ method: 'jwt-bearer', assertion: await client.createToken({ namespace, name }, issuer) }) as const,
    userToken: (scopes: readonly string[] = []) => tokenFrom(issuer, bySecret(realm.application), { scopes }),
  };
}

export type Scenario = Awaited<ReturnType<typeof scenario>>;

export const routesTo = (...audiences: readonly string[]): PartialConfig => ({
  tokenExchange: { routes: audiences.map((audience, i) => ({ host: `host-${i}`, audience })) },
});
