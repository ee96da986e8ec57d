/** The prop `keycloak` of `AgentPlatform`, and its schema. */

import { Type } from 'typebox';
import { oneOf } from '../../runtime/api/schema.ts';
import { Image, Quantity } from '../../runtime/config/schema/platform.ts';
import { ObjectName } from '../props/prop-schemas.ts';
import { type ResourceQuantities, Resources } from '../props/resource-quantities.ts';

/** The release of Keycloak that is installed by default, and that the tests run. */
export const keycloakVersion = '26.7.3';
export const keycloakImage = `quay.io/keycloak/keycloak:${keycloakVersion}`;

/** The volume of the embedded database. */
export interface KeycloakStorage {
  /**
   * StorageClass of the volume.
   * @default the cluster's default class
   */
  readonly className?: string;
  /**
   * Size of the volume.
   * @default '1Gi'
   */
  readonly size?: string;
  /**
   * The group that owns the volume. Set it to `false` on OpenShift, which assigns one.
   * @default 1000
   */
  readonly fsGroup?: number | false;
}

/** The PostgreSQL database of a production Keycloak. */
export interface KeycloakDatabase {
  /** Secret in the operator's namespace with the keys `host`, `port`, `dbname`, `username` and `password`. */
  readonly secret: string;
  /**
   * Secret in the operator's namespace whose key `ca.crt` holds the CA of the database's certificate. With it, Keycloak
   * requires TLS and verifies the server's name.
   * @default none: TLS is used if the server offers it, and the certificate is not verified
   */
  readonly caSecret?: string;
}

/**
 * Settings of the bundled Keycloak. Set `database`, `hostname` and `tlsSecret` for production. Without them, Keycloak
 * is set up for development.
 */
export interface KeycloakProps {
  /**
   * Image of Keycloak 26.6 or newer: the official one, a mirror of it, or one that is built from it.
   * @default 'quay.io/keycloak/keycloak:26.7.3'
   */
  readonly image?: string;
  /**
   * The realm of the agents.
   * @default 'rossoctl'
   */
  readonly realm?: string;
  /**
   * Your PostgreSQL database. Requires `hostname` and `tlsSecret`.
   * @default an embedded database on a volume, for development only
   */
  readonly database?: KeycloakDatabase;
  /**
   * The host name at which users reach Keycloak, followed by the port unless that is 443. It appears in the issuer of
   * tokens.
   * @default none: only the Service, over plain HTTP
   */
  readonly hostname?: string;
  /**
   * Secret of type `kubernetes.io/tls` in the operator's namespace, with the certificate for `hostname`.
   * @default none
   */
  readonly tlsSecret?: string;
  /**
   * The certificate of the private CA that signed the certificate in `tlsSecret`, in PEM format.
   * @default none: a public CA signed it
   */
  readonly ca?: string;
  /**
   * How the operator and the sidecars reach a production Keycloak. With `service`, the certificate must also be valid
   * for `rossoctl-keycloak.NAMESPACE.svc`. With `hostname`, pods in the cluster must be able to reach Keycloak at that
   * name.
   * @default 'hostname'
   */
  readonly reachedBy?: 'hostname' | 'service';
  /**
   * Replicas of Keycloak. More than one requires `database`.
   * @default 1
   */
  readonly replicas?: number;
  /**
   * Requests and limits of Keycloak's container. Its heap is 70 % of the memory limit.
   * @default requests 250m CPU and 768Mi, limit 1536Mi
   */
  readonly resources?: ResourceQuantities;
  /**
   * The volume of the embedded database.
   * @default 1Gi of the default StorageClass
   */
  readonly storage?: KeycloakStorage;
  /**
   * Whether to create the account with which `rossoctl call` gets a token for any agent.
   * @default true for development, false for production
   */
  readonly caller?: boolean;
  /**
   * Additional server options by name, such as `proxy-headers`. They appear in the manifest, so they must not contain
   * secrets.
   * @default none
   */
  readonly options?: Readonly<Record<string, string>>;
}

const optional = Type.Optional;
const dnsLabel = '[a-z0-9]([-a-z0-9]*[a-z0-9])?';

const KeycloakSettings = Type.Object({
  image: optional(Image),
  realm: optional(
    Type.String({
      maxLength: 63,
      pattern: '^[A-Za-z0-9][\\w.-]*$',
      description: 'Name of a realm, of letters, digits, dots, dashes and underscores, for example agents.',
    }),
  ),
  database: optional(Type.Object({ secret: ObjectName, caSecret: optional(ObjectName) })),
  hostname: optional(
    Type.String({
      maxLength: 259,
      pattern: `^${dnsLabel}(\\.${dnsLabel})*(:[1-9][0-9]{0,4})?$`,
      description: 'A host name in lower case with an optional port, without https://, for example login.example.',
    }),
  ),
  tlsSecret: optional(ObjectName),
  ca: optional(Type.String({ minLength: 1, maxLength: 65_536, description: 'Concatenated CA certificates in PEM.' })),
  reachedBy: optional(oneOf(['hostname', 'service'])),
  replicas: optional(Type.Integer({ minimum: 1, maximum: 100 })),
  resources: optional(Resources),
  storage: optional(
    Type.Object({
      className: optional(ObjectName),
      size: optional(Quantity),
      fsGroup: optional(
        Type.Unsafe<number | false>({ anyOf: [Type.Integer({ minimum: 1, maximum: 2147483647 }), { enum: [false] }] }),
      ),
    }),
  ),
  caller: optional(Type.Boolean()),
  options: optional(
    Type.Unsafe<Readonly<Record<string, string>>>({
      type: 'object',
      maxProperties: 64,
      additionalProperties: Type.String({ maxLength: 4096, description: 'The value of the option, as text.' }),
    }),
  ),
});

export const KeycloakSchema = Type.Unsafe<KeycloakProps | boolean>({ anyOf: [KeycloakSettings, Type.Boolean()] });
