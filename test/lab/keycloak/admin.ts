// A client for the parts of Keycloak's admin REST API that tests and the demo use to set up a realm.
import { generateKeyPairSync } from 'node:crypto';
import { LabError } from '../lab-error.ts';

/** Keycloak responded with an error status. */
class KeycloakRefusal extends LabError {
  readonly status: number;

  constructor(message: string, status: number) {
    super(message);
    this.status = status;
  }
}

/** A client with a secret. */
export interface ClientCredentials {
  readonly id: string;
  readonly secret: string;
}

/** A confidential client to be made. */
export interface NewClient {
  readonly id: string;
  /** Whether the client may exchange tokens (RFC 8693) and request tokens for itself. Defaults to false. */
  readonly mayExchange?: boolean;
  /** Names of client scopes it may ask for. */
  readonly optionalScopes?: readonly string[];
  /** Names of client scopes it always gets. */
  readonly defaultScopes?: readonly string[];
  /** Seconds its tokens live. Default: the realm's. */
  readonly tokenSeconds?: number;
  /** More fields of a ClientRepresentation. */
  readonly fields?: Readonly<Record<string, unknown>>;
  /** More attributes of it. */
  readonly attributes?: Readonly<Record<string, string>>;
}

/** The `create` methods leave an object unchanged if it already exists. */
export interface KeycloakAdmin {
  /** A realm whose tokens live `tokenSeconds` (default 300); resolves to its issuer. */
  createRealm(realm: string, options?: { readonly tokenSeconds?: number }): Promise<string>;
  /** A client scope that puts `audience` into the `aud` of tokens. */
  createAudienceScope(realm: string, scope: string, audience: string): Promise<void>;
  createClient(realm: string, client: NewClient): Promise<ClientCredentials>;
  /** Lets a client ask for a scope. */
  allowScope(realm: string, client: string, scope: string): Promise<void>;
  /** Lets the client's service account make and change clients of the realm. */
  allowClientManagement(realm: string, client: string): Promise<void>;
  /** Generates a new secret for the client, which invalidates the old one. */
  renewSecret(realm: string, client: string): Promise<ClientCredentials>;
  /** Replaces the realm's signing keys with a new key, and returns the name of the new key's component. */
  rotateKeys(realm: string): Promise<string>;
  /** A token of the client for itself. */
  token(realm: string, client: ClientCredentials, parameters?: Readonly<Record<string, string>>): Promise<string>;
  /** Sends any other admin request and returns the response's JSON, if there is any. Throws on an error status. */
  request(method: string, path: string, body?: unknown): Promise<unknown>;
}

interface Named {
  readonly id: string;
  readonly name?: string;
  readonly clientId?: string;
}

/**
 * Creates a client that logs in to the `master` realm with the server's bootstrap credentials. `named` is the server's
 * public URL, if that differs from `url`.
 */
export function keycloakAdmin(url: string, bootstrap: ClientCredentials, named = url): KeycloakAdmin {
  let bearer: string | undefined;

  async function request(method: string, path: string, body?: unknown): Promise<unknown> {
    const isFresh = bearer === undefined;
    bearer ??= await token('master', bootstrap);
    const answer = await fetch(`${url}/admin${path}`, {
      method,
      headers: { authorization: `Bearer ${bearer}`, 'content-type': 'application/json' },
      ...(body === undefined ? {} : { body: JSON.stringify(body) }),
    });
    if (isFresh || ![401, 403].includes(answer.status)) return jsonOf(answer, `${method} ${path}`);
    // An admin token lasts a minute and has no permissions in realms created after it, so get a new one and retry.
    await answer.body?.cancel();
    bearer = undefined;
    return request(method, path, body);
  }

  async function token(realm: string, { id, secret }: ClientCredentials, parameters = {}): Promise<string> {
    const form = { grant_type: 'client_credentials', client_id: id, client_secret: secret, ...parameters };
    const answer = await fetch(`${url}/realms/${realm}/protocol/openid-connect/token`, {
      method: 'POST',
      body: new URLSearchParams(form),
    });
    const { access_token } = (await jsonOf(answer, `a token of ${id}`)) as { readonly access_token: string };
    return access_token;
  }

  async function make(path: string, body: object): Promise<void> {
    try {
      await request('POST', path, body);
    } catch (error) {
      if (!(error instanceof KeycloakRefusal && error.status === 409)) throw error;
    }
  }

  const list = async (path: string) => (await request('GET', path)) as readonly Named[];

  async function clientOf(realm: string, client: string): Promise<Named> {
    return only(await list(`/realms/${realm}/clients?clientId=${encodeURIComponent(client)}`), client);
  }

  async function giveScopes(realm: string, client: string, kind: 'optional' | 'default', names: readonly string[]) {
    const scopes = await list(`/realms/${realm}/client-scopes`);
    for (const name of names) {
      const { id } = only(
        scopes.filter((each) => each.name === name),
        name,
      );
      await request('PUT', `/realms/${realm}/clients/${client}/${kind}-client-scopes/${id}`);
    }
  }

  return {
    request,
    token,
    allowScope: async (realm, client, scope) => {
      await giveScopes(realm, (await clientOf(realm, client)).id, 'optional', [scope]);
    },
    createRealm: async (realm, { tokenSeconds = 300 } = {}) => {
      await make('/realms', {
        realm,
        enabled: true,
        sslRequired: 'none',
        accessTokenLifespan: tokenSeconds,
        // The default password hash is slow by design, and a lab's passwords are in the source code anyway.
        passwordPolicy: 'hashAlgorithm(pbkdf2-sha256) and hashIterations(1)',
        components: { [keyProvider]: realmKeys() },
      });
      return `${named}/realms/${realm}`;
    },
    createAudienceScope: async (realm, name, audience) => {
      await make(`/realms/${realm}/client-scopes`, {
        name,
        protocol: 'openid-connect',
        protocolMappers: [audienceMapper(audience)],
      });
    },
    createClient: async (realm, client) => {
      await make(`/realms/${realm}/clients`, clientRepresentation(client));
      const { id } = await clientOf(realm, client.id);
      for (const kind of ['optional', 'default'] as const) {
        const names = client[`${kind}Scopes`] ?? [];
        if (names.length > 0) await giveScopes(realm, id, kind, names);
      }
      const { value } = (await request('GET', `/realms/${realm}/clients/${id}/client-secret`)) as {
        readonly value: string;
      };
      return { id: client.id, secret: value };
    },
    allowClientManagement: async (realm, client) => {
      const [{ id }, management] = [await clientOf(realm, client), await clientOf(realm, 'realm-management')];
      const at = `/realms/${realm}/clients`;
      const account = (await request('GET', `${at}/${id}/service-account-user`)) as Named;
      const role = await request('GET', `${at}/${management.id}/roles/manage-clients`);
      await request('POST', `/realms/${realm}/users/${account.id}/role-mappings/clients/${management.id}`, [role]);
    },
    renewSecret: async (realm, client) => {
      const { id } = await clientOf(realm, client);
      const { value } = (await request('POST', `/realms/${realm}/clients/${id}/client-secret`)) as {
        readonly value: string;
      };
      return { id: client, secret: value };
    },
    rotateKeys: async (realm) => {
      const keys = `/realms/${realm}/components?type=${keyProvider}`;
      const before = (await list(keys)).filter(({ name = '' }) => /^rsa-\d+$/.test(name));
      const { id } = (await request('GET', `/realms/${realm}`)) as Named;
      const name = `rsa-${Date.now()}`;
      await request('POST', `/realms/${realm}/components`, {
        ...rsaKey(name, 'rsa'),
        parentId: id,
        providerType: keyProvider,
      });
      for (const old of before) await request('DELETE', `/realms/${realm}/components/${old.id}`);
      return name;
    },
  };
}

function audienceMapper(audience: string): object {
  return {
    name: `audience ${audience}`,
    protocol: 'openid-connect',
    protocolMapper: 'oidc-audience-mapper',
    config: { 'included.custom.audience': audience, 'access.token.claim': 'true', 'id.token.claim': 'false' },
  };
}

function clientRepresentation({ id, mayExchange = false, tokenSeconds, fields, attributes }: NewClient): object {
  return {
    clientId: id,
    enabled: true,
    publicClient: false,
    serviceAccountsEnabled: true,
    standardFlowEnabled: false,
    ...fields,
    attributes: {
      ...attributes,
      'standard.token.exchange.enabled': String(mayExchange),
      ...(tokenSeconds === undefined ? {} : { 'access.token.lifespan': String(tokenSeconds) }),
    },
  };
}

const keyProvider = 'org.keycloak.keys.KeyProvider';

/** The four kinds of keys that Keycloak gives a new realm. */
function realmKeys(): readonly object[] {
  return [
    rsaKey('rsa-0', 'rsa'),
    rsaKey('rsa-enc', 'rsa-enc'),
    { name: 'hmac', providerId: 'hmac-generated', config: { algorithm: ['HS512'] } },
    { name: 'aes', providerId: 'aes-generated', config: {} },
  ];
}

/** The key is generated in Node, because Java without its optimizing compiler takes two seconds per key. */
function rsaKey(name: string, providerId: 'rsa' | 'rsa-enc'): object {
  const pem = generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey.export({ type: 'pkcs1', format: 'pem' });
  return { name, providerId, config: { privateKey: [pem], algorithm: [providerId === 'rsa' ? 'RS256' : 'RSA-OAEP'] } };
}

function only(found: readonly Named[], name: string): Named {
  const [first] = found;
  if (first === undefined) throw new LabError(`Keycloak has no ${name}`);
  return first;
}

async function jsonOf(answer: Response, what: string): Promise<unknown> {
  const text = await answer.text();
  if (!answer.ok) {
    throw new KeycloakRefusal(`Keycloak refused ${what}: ${answer.status} ${text.slice(0, 500)}`, answer.status);
  }
  return text === '' ? undefined : JSON.parse(text);
}
