/**
 * The last steps of `prepare-realm`, which test the realm with a real login. If the registrar cannot be tested, they at
 * least test that Keycloak accepts the cluster's ServiceAccount tokens.
 */

import type { Transport } from '../../engine/client/transport.ts';
import { ApiError } from '../../engine/errors.ts';
import { ProviderError } from '../../oauth/admin-session.ts';
import { discoveryUrl } from '../../oauth/discovery.ts';
import type { ClientAuth } from '../../oauth/token-request.ts';
import {
  createClient,
  duplicateSubjectSteps,
  fetchSecret,
  findClient,
  subjectOf,
  type WantedClient,
} from './client-steps.ts';
import { type Keycloak, textAt } from './keycloak.ts';
import type { Account, RealmOptions } from './options.ts';
import { tokenRoleStep } from './role-steps.ts';
import { failed, ok, type StepResult, unknown } from './step.ts';

export interface Cluster {
  readonly transport: Transport;
  /** The `iss` claim of the cluster's ServiceAccount tokens. */
  readonly issuer: string;
}

export interface Prepared {
  readonly keycloak: Keycloak;
  readonly options: RealmOptions;
  readonly registrar: WantedClient;
  /** The issuer that the realm states. Tokens for logging in must have it as their audience. */
  readonly issuer: string;
}

/**
 * The ServiceAccount to test with if the operator's is not available. Every cluster has it, and no agent runs as it.
 */
const standIn: Account = { namespace: 'kube-public', name: 'default' };
/**
 * The ID of the temporary client. It is fixed, so that the next run can delete a client that an interrupted run left
 * behind.
 */
const probeClient = 'rossoctl-prepare-realm-probe';

/** `cluster` is undefined if the registrar has a secret. */
export async function loginSteps(prepared: Prepared, cluster: Cluster | undefined): Promise<readonly StepResult[]> {
  const { keycloak, options, registrar, issuer } = prepared;
  const { clientId, federated } = registrar;
  if (cluster === undefined || federated === undefined) {
    const secret = await fetchSecret(keycloak, clientId);
    return [await registrarLogin(prepared, { method: 'client_secret_basic', id: clientId, secret }, [])];
  }
  if (options.applies) await deleteProbe(keycloak);
  const token = await requestToken(cluster, options.operator, issuer);
  if (typeof token !== 'string') return [await registrarLogin(prepared, token, causes(cluster))];
  const trust = options.applies
    ? await standInLogin(prepared, cluster, federated.alias)
    : unknown('whether Keycloak trusts the cluster; --apply tries it with another ServiceAccount');
  return [await tokenRoleStep(keycloak, clientId), trust, unknown(`the registrar's own login: ${token}`)];
}

async function registrarLogin(
  { keycloak, registrar: { clientId } }: Prepared,
  auth: ClientAuth,
  details: readonly string[],
): Promise<StepResult> {
  const refusal = await refusalOf(keycloak.listAs(auth));
  if (refusal === undefined) return ok(`${clientId} logs in and lists clients`);
  if (refusal.operation === 'login') return failed(`login of ${clientId}: Keycloak ${refusal.message}`, details);
  return failed(
    `${clientId} logs in, but cannot list clients: Keycloak ${refusal.message}. Give it the client scopes basic and roles`,
  );
}

/** Logs in with a token of `account`, through a temporary client without roles. */
export async function standInLogin(
  { keycloak, issuer }: Pick<Prepared, 'keycloak' | 'issuer'>,
  cluster: Cluster,
  alias: string,
  account = standIn,
): Promise<StepResult> {
  const token = await requestToken(cluster, account, issuer);
  if (typeof token === 'string') return unknown(`whether Keycloak trusts the cluster: ${token}`);
  const subject = subjectOf(account);
  const probe = { clientId: probeClient, description: 'Temporary; may be deleted', federated: { alias, subject } };
  if ((await duplicateSubjectSteps(keycloak, probe)).length > 0)
    return unknown(`whether Keycloak trusts the cluster: a client has the subject ${subject} already`);
  try {
    await createClient(keycloak, probe);
    const refusal = await refusalOf(keycloak.logIn(token));
    if (refusal === undefined) return ok(`Keycloak trusts the cluster: it accepted a token of ${subject}`);
    return failed(`login with a token of ${subject}: Keycloak ${refusal.message}`, causes(cluster));
  } finally {
    await deleteProbe(keycloak);
  }
}

/** Deletes the temporary client of `standInLogin`, if it exists. */
export async function deleteProbe(keycloak: Keycloak): Promise<void> {
  const found = await findClient(keycloak, probeClient);
  if (found !== undefined) await keycloak.realm('DELETE', `/clients/${textAt(found, 'id')}`);
}

/** Resolves to a ServiceAccount token, or to a message that says why none could be requested. */
async function requestToken(
  { transport }: Cluster,
  { namespace, name }: Account,
  audience: string,
): Promise<ClientAuth | string> {
  try {
    const answer = await transport.request({
      method: 'POST',
      path: `/api/v1/namespaces/${namespace}/serviceaccounts/${name}/token`,
      body: {
        apiVersion: 'authentication.k8s.io/v1',
        kind: 'TokenRequest',
        spec: { audiences: [audience], expirationSeconds: 600 },
      },
    });
    return { method: 'jwt-bearer', assertion: textAt(answer, 'status', 'token') };
  } catch (error) {
    if (!(error instanceof ApiError) || ![403, 404].includes(error.status)) throw error;
    return error.status === 404
      ? `ServiceAccount ${namespace}/${name} does not exist yet; run this again after the install`
      : `you may not create serviceaccounts/token for ${namespace}/${name}; run this as an administrator of the cluster`;
  }
}

/** Resolves to Keycloak's error response, or to undefined if the request succeeds. */
async function refusalOf(request: Promise<unknown>): Promise<ProviderError | undefined> {
  try {
    await request;
    return undefined;
  } catch (error) {
    if (error instanceof ProviderError && error.status !== undefined) return error;
    throw error;
  }
}

/** Lists the usual causes of a refused token. Keycloak gives the same response for all of them. */
function causes({ issuer }: Cluster): readonly string[] {
  return [
    `Keycloak must read ${discoveryUrl(issuer)} and the jwks_uri in it. Its log has the cause; usually:`,
    "- It does not trust the issuer's certificate (PKIX in the log). Add the cluster's CA to its --truststore-paths;",
    'in a pod that is /var/run/secrets/kubernetes.io/serviceaccount/ca.crt.',
    '- The API server refuses it (401 or 403). In this cluster, let its pod mount its ServiceAccount token. From outside, allow anonymous discovery:',
    'kubectl create clusterrolebinding public-issuer --clusterrole=system:service-account-issuer-discovery --group=system:unauthenticated',
    "- It cannot reach the issuer. That of EKS, GKE or AKS is on the internet: allow Keycloak's egress. A name in .svc is known only inside the cluster.",
    "- Its clock differs from the API server's.",
    'If none of this can be changed, give --secret-file.',
  ];
}
