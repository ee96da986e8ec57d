/** Prepares the realm of the Keycloak in the same pod, with the steps of `rossoctl prepare-realm`. */

import { bundledKeycloak, keycloakPodLabels, type RealmSetup, realmStatus } from '../../api/bundled-keycloak.ts';
import { kinds } from '../../api/kinds.ts';
import { type Keycloak, reachKeycloak, textAt } from '../../cli/prepare-realm/keycloak.ts';
import { type Cluster, deleteProbe, standInLogin } from '../../cli/prepare-realm/login.ts';
import type { RealmOptions } from '../../cli/prepare-realm/options.ts';
import { isObstacle } from '../../cli/prepare-realm/step.ts';
import { survey } from '../../cli/prepare-realm/survey.ts';
import type { Client } from '../../engine/client/client.ts';
import type { Transport } from '../../engine/client/transport.ts';
import type { Log } from '../../engine/types.ts';
import { maxAnswerBytes, ProviderError } from '../../oauth/admin-session.ts';
import { discoveryPath } from '../../oauth/discovery.ts';
import { createIdpClient, type IdpClient, untrustedCertificate } from '../../oauth/fetch.ts';
import { readClientSecret } from './admin-secret.ts';
import { keepEmbeddedDatabase } from './embedded-database.ts';
import type { MonitoredRealm, Preparation } from './monitor.ts';

export interface PodContext {
  readonly setup: RealmSetup;
  readonly namespace: string;
  readonly transport: Transport;
  readonly client: Client;
  readonly log: Log;
}

/** An administrator's session, with the facts about the cluster that the last preparation found. */
interface Session {
  readonly keycloak: Keycloak;
  readonly cluster: Cluster;
  /** The alias of the realm's identity provider for the cluster. */
  readonly alias: string;
}

const { name, ports, adminSecret, adminClient } = bundledKeycloak;

export function realmOf(context: PodContext): MonitoredRealm {
  const { setup, namespace, client } = context;
  const http = createIdpClient({ maxBytes: maxAnswerBytes, authorities: setup.ca, userAgent: name });
  /** Undefined while the administrator's login is refused. */
  let session: Session | undefined;

  async function prepare(): Promise<Preparation> {
    const discovery = await askAsPods(http, setup);
    if (discovery.kind === 'no-answer')
      return { isUsable: false, isChanged: false, problem: unreachable(discovery, setup) };
    const hasRealm = discovery.status === 200;
    try {
      const prepared = await createMissing(http, context);
      session = prepared.session;
      const isUsable = prepared.problem === '' || hasRealm;
      if (isUsable && setup.form === 'development') await keepEmbeddedDatabase();
      return { isUsable, isChanged: prepared.isChanged, problem: prepared.problem };
    } catch (error) {
      if (!isRefusal(error)) throw error;
      session = undefined;
      // A working realm must stay in service even if the administrator's login is refused.
      return { isUsable: hasRealm, isChanged: false, problem: refusedAdmin(error, namespace) };
    }
  }

  return {
    prepare,
    serverState: async () => {
      const url = `http://localhost:${ports.management}/health/ready`;
      const answer = await http.ask({ method: 'GET', url, timeoutMs: 10_000 });
      if (answer.kind === 'no-answer') return answer.reason === 'timeout' ? 'silent' : 'down';
      return answer.status === 200 ? 'up' : 'busy';
    },
    exists: async () => {
      try {
        await session?.keycloak.realm('GET', '/users/count');
      } catch (error) {
        if (error instanceof ProviderError && error.status === 404) return false;
        if (!isRefusal(error)) throw error;
        session = undefined;
      }
      return true;
    },
    trustProblem: async () => {
      if (session === undefined) return '';
      const { keycloak, cluster, alias } = session;
      await deleteProbe(keycloak);
      const outcome = await standInLogin({ keycloak, issuer: await keycloak.issuer() }, cluster, alias, {
        namespace,
        name,
      });
      if (!isObstacle(outcome)) return '';
      return `Keycloak does not accept the cluster's ServiceAccount tokens (${outcome.message}). It must be able to read the keys of ${cluster.issuer}; its log has the cause.`;
    },
    publish: async (key, value) => {
      const metadata = { namespace, name: realmStatus.name, labels: keycloakPodLabels };
      const data = { [realmStatus[key]]: value };
      const body = { apiVersion: 'v1', kind: 'ConfigMap', metadata, data };
      // Each key has its own field manager, so that applying one key does not remove the other.
      await client.apply({ kind: kinds.configMap, body }, { fieldManager: `${name}-${key}` });
    },
  };
}

async function createMissing(http: IdpClient, context: PodContext) {
  const { transport, log } = context;
  const options = await optionsOf(context);
  const keycloak = await reachKeycloak(http, options);
  const issuer = textAt(await transport.request({ method: 'GET', path: discoveryPath }), 'issuer');
  const { steps, registrar } = await survey(keycloak, options, issuer);
  const obstacles = steps.filter(isObstacle).map(({ message }) => `${message}.`);
  const missing = obstacles.length > 0 ? [] : steps.filter((step) => step.result === 'missing');
  for (const step of missing) {
    await step.create();
    log.info('the realm is changed', { step: step.message });
  }
  const session: Session = { keycloak, cluster: { transport, issuer }, alias: registrar.federated?.alias ?? '' };
  return { session, isChanged: missing.length > 0, problem: obstacles.join(' ') };
}

async function optionsOf(context: PodContext): Promise<RealmOptions> {
  const { setup, namespace } = context;
  const { url, realm, ca, form } = setup;
  return {
    url,
    adminUrl: loopbackUrl(setup),
    realm,
    ca,
    admin: { kind: 'client', name: adminClient, password: await readClientSecret(context) },
    operator: { namespace, name: setup.operator },
    callerAccount: { namespace, name: bundledKeycloak.caller, isWanted: setup.caller },
    // Keycloak's default allows plain HTTP only from private addresses, and not every pod network uses those.
    ...(form === 'development' && { realmFields: { sslRequired: 'none', attributes: { frontendUrl: url } } }),
    secret: undefined,
    spiffe: undefined,
    callerFile: undefined,
    mcpClient: undefined,
    applies: true,
  };
}

function loopbackUrl({ form }: RealmSetup): string {
  return form === 'production' ? `https://localhost:${ports.https}` : `http://localhost:${ports.http}`;
}

/**
 * Requests the discovery document under the host name that pods use, so that the certificate is checked as they will
 * check it.
 */
function askAsPods(http: IdpClient, setup: RealmSetup): ReturnType<IdpClient['ask']> {
  const url = `${loopbackUrl(setup)}/realms/${setup.realm}${discoveryPath}`;
  return http.ask({ method: 'GET', url, headers: { host: new URL(setup.url).host }, timeoutMs: 60_000 });
}

function unreachable({ reason, why }: { readonly reason: string; readonly why: string }, setup: RealmSetup): string {
  if (reason === 'untrusted') return `Keycloak ${untrustedCertificate}. Put its CA into keycloak.ca.`;
  const advice = ` The certificate in keycloak.tlsSecret must be valid for ${new URL(setup.url).hostname}.`;
  return `Keycloak ${why}.${setup.form === 'production' ? advice : ''}`;
}

function isRefusal(error: unknown): error is ProviderError {
  return (
    error instanceof ProviderError && (error.operation === 'login' ? [400, 401] : [403]).includes(error.status ?? 0)
  );
}

function refusedAdmin({ message }: ProviderError, namespace: string): string {
  return `The realm cannot be checked or restored: Keycloak ${message} to the client ${adminClient} of the realm master. Secret ${namespace}/${adminSecret} must hold that client's secret, and the client needs the role admin; see docs/keycloak.md.`;
}
