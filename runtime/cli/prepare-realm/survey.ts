/**
 * Reads everything in Keycloak that `prepare-realm` is responsible for, and returns the list of steps. It changes
 * nothing.
 */

import { credentialFiles } from '../../api/names.ts';
import { yamlText } from '../../encoding/yaml-text.ts';
import { callerAccountSteps } from './caller-account.ts';
import {
  clientStep,
  duplicateSubjectSteps,
  fileStep,
  findClient,
  subjectOf,
  type WantedClient,
} from './client-steps.ts';
import type { Keycloak } from './keycloak.ts';
import { mcpClientSteps } from './mcp-client.ts';
import type { RealmOptions } from './options.ts';
import {
  findRealm,
  flowStep,
  kubernetesProvider,
  providerStep,
  realmStep,
  serverStep,
  spiffeProvider,
} from './realm-steps.ts';
import { roleSteps } from './role-steps.ts';
import { isObstacle, type Step } from './step.ts';

export const callerClient = 'rossoctl-caller';

export interface Survey {
  /** The steps, in an order in which the missing things can be created. */
  readonly steps: readonly Step[];
  readonly registrar: WantedClient;
  /** The realm as Keycloak's admin API returned it. Undefined if it does not exist. */
  readonly realm: unknown;
}

/** `clusterIssuer` is undefined if the registrar has a secret. */
export async function survey(
  keycloak: Keycloak,
  options: RealmOptions,
  clusterIssuer: string | undefined,
): Promise<Survey> {
  const server = await keycloak.server('GET', '/serverinfo');
  const realm = await findRealm(keycloak);
  const hasRealm = realm !== undefined;
  const providers = hasRealm ? await keycloak.list('/identity-provider/instances?max=1000') : [];
  const kubernetes = clusterIssuer === undefined ? undefined : kubernetesProvider(clusterIssuer, providers);
  const spiffe = options.spiffe === undefined ? undefined : spiffeProvider(options.spiffe, server);
  const wanted = [kubernetes, spiffe].filter((provider) => provider !== undefined);
  const subject = subjectOf(options.operator);
  const registrar = {
    clientId: options.secret?.name ?? subject,
    description: 'The rossoctl operator registers the clients of agents with it',
    ...(kubernetes && { federated: { alias: kubernetes.alias, subject } }),
  };
  const first = serverStep(server, options);
  if (isObstacle(first)) return { steps: [first], registrar, realm };
  const steps = [
    first,
    realmStep(keycloak, options.realm, realm, options.realmFields),
    ...(hasRealm && wanted.length > 0 ? [await flowStep(keycloak, realm)] : []),
    ...wanted.map((provider) => providerStep(keycloak, provider, providers)),
    // This comes before the registrar, so that the caller's client exists by the time the operator can log in.
    ...(await callerAccountSteps(keycloak, options, { alias: kubernetes?.alias, hasRealm })),
    ...(await registrarSteps(keycloak, options, { registrar, hasRealm })),
    ...(await callerSteps(keycloak, options, hasRealm)),
    ...(options.mcpClient ? await mcpClientSteps(keycloak, options.mcpClient.redirectUris, hasRealm) : []),
  ];
  return { steps, registrar, realm };
}

async function registrarSteps(
  keycloak: Keycloak,
  { secret, operator }: RealmOptions,
  { registrar, hasRealm }: { readonly registrar: WantedClient; readonly hasRealm: boolean },
): Promise<readonly Step[]> {
  const { clientId } = registrar;
  const found = hasRealm ? await findClient(keycloak, clientId) : undefined;
  const steps = [
    clientStep(keycloak, registrar, found),
    ...(hasRealm ? await duplicateSubjectSteps(keycloak, registrar) : []),
  ];
  if (steps.some(isObstacle)) return steps;
  const roles = await roleSteps(keycloak, clientId, found !== undefined);
  if (secret === undefined) return [...steps, ...roles];
  const textOf = (value: string) =>
    yamlText({
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: secret.name, namespace: operator.namespace },
      stringData: { [credentialFiles.id]: clientId, [credentialFiles.secret]: value },
    });
  return [...steps, ...roles, await fileStep(keycloak, { file: secret.file, clientId, textOf }, found !== undefined)];
}

async function callerSteps(
  keycloak: Keycloak,
  { callerFile: file }: RealmOptions,
  hasRealm: boolean,
): Promise<readonly Step[]> {
  if (file === undefined) return [];
  const clientId = callerClient;
  const found = hasRealm ? await findClient(keycloak, clientId) : undefined;
  const client = clientStep(keycloak, { clientId, description: 'Calls agents, to try them out' }, found);
  if (isObstacle(client)) return [client];
  const textOf = (secret: string) =>
    new URLSearchParams({ grant_type: 'client_credentials', client_id: clientId, client_secret: secret }).toString();
  return [client, await fileStep(keycloak, { file, clientId, textOf }, found !== undefined)];
}
