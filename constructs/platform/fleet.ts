/**
 * Creates the objects through which users reach the fleet page: its Service, the viewer ServiceAccounts, and the Roles
 * that an administrator can grant.
 */

import { ApiObject } from 'cdk8s';
import { Construct } from 'constructs';
import { Type } from 'typebox';
import { fleet, fleetProxyName, traceUrlPattern } from '../../runtime/api/fleet-access.ts';
import { nameOfInstance, operatorPodLabels } from '../../runtime/api/names.ts';
import { viewerRules } from '../../runtime/fleet/permissions.ts';
import { platformObject } from './platform-objects.ts';
import type { WatchedNamespaces } from './watched-namespaces.ts';

/** The settings of the fleet page. */
export interface FleetProps {
  /**
   * The URL to which the page links each trace. `{traceId}` is replaced by the trace's ID, for example
   * `https://jaeger.example/trace/{traceId}`.
   * @default none: no links
   */
  readonly traceUrl?: string;
}

const FleetSettings = Type.Object({
  traceUrl: Type.Optional(
    Type.String({
      maxLength: 2048,
      pattern: traceUrlPattern,
      description: 'An http or https URL with {traceId} in it, for example https://jaeger.example/trace/{traceId}.',
    }),
  ),
});

export const Fleet = Type.Unsafe<FleetProps | false>({ anyOf: [FleetSettings, { enum: [false] }] });

export interface FleetAccessProps {
  readonly namespace: string;
  readonly instance: string | undefined;
  readonly watched: WatchedNamespaces;
}

const rbac = 'rbac.authorization.k8s.io';
const component = 'fleet';

/** Allows requesting a token for the viewer ServiceAccount in the Role's namespace. */
const tokenRule = {
  apiGroups: [''],
  resources: ['serviceaccounts/token'],
  resourceNames: [fleet.viewer],
  verbs: ['create'],
} as const;

/** Allows only GET through the API server's proxy, so users cannot call the webhooks, which share the port. */
const proxyRule = { apiGroups: [''], resources: ['services/proxy'], resourceNames: [fleetProxyName], verbs: ['get'] };

/**
 * The Roles for users are not bound, so an administrator has to grant them. In namespaced mode, the viewer account has
 * permissions only in the watched namespaces.
 */
export class FleetAccess extends Construct {
  readonly #props: FleetAccessProps;

  constructor(scope: Construct, id: string, props: FleetAccessProps) {
    super(scope, id);
    this.#props = props;
    const common = { namespace: props.namespace, component };
    const ports = [{ name: 'https', port: fleet.port, targetPort: 'webhook', protocol: 'TCP' }];
    platformObject(this, 'service', {
      ...common,
      apiVersion: 'v1',
      kind: 'Service',
      name: fleet.service,
      content: { spec: { selector: operatorPodLabels, ports } },
    });
    platformObject(this, 'account', { ...viewerAccount(props.namespace), component });
    const roles = { [fleet.roles.reach]: [proxyRule], [fleet.roles.all]: [proxyRule, tokenRule] };
    for (const [name, rules] of Object.entries(roles)) {
      platformObject(this, name, { ...common, apiVersion: `${rbac}/v1`, kind: 'Role', name, content: { rules } });
    }
    if (props.watched.kind === 'cluster') this.#grant('viewer', undefined);
    else for (const namespace of props.watched.names) this.addNamespace(namespace);
  }

  /**
   * Lets the viewer account see one more namespace. It is for namespaced mode only, and repeated calls have no effect.
   */
  addNamespace(namespace: string): void {
    if (this.node.tryFindChild(`viewer-${namespace}-role`) === undefined) this.#grant(`viewer-${namespace}`, namespace);
  }

  #grant(id: string, namespace: string | undefined): void {
    const name = nameOfInstance(`${fleet.viewer}-all`, this.#props.instance);
    for (const [word, object] of Object.entries(viewerGrant(name, namespace, this.#props.namespace))) {
      platformObject(this, `${id}-${word}`, { ...object, component });
    }
  }
}

/**
 * Creates a viewer ServiceAccount that sees only the agents in `namespace`, and the Role that allows using that
 * account. These objects do not belong to any particular install.
 */
export function teamViewer(scope: Construct, namespace: string): void {
  const objects = {
    account: viewerAccount(namespace),
    ...viewerGrant(fleet.viewer, namespace, namespace),
    team: {
      apiVersion: `${rbac}/v1`,
      kind: 'Role',
      name: fleet.roles.team,
      namespace,
      content: { rules: [tokenRule] },
    },
  };
  for (const [id, { apiVersion, kind, name, content }] of Object.entries(objects)) {
    new ApiObject(scope, `fleet-${id}`, { apiVersion, kind, metadata: { name, namespace }, ...content });
  }
}

function viewerAccount(namespace: string) {
  const content = { automountServiceAccountToken: false };
  return { apiVersion: 'v1', kind: 'ServiceAccount', name: fleet.viewer, namespace, content };
}

/** Returns a role and a binding for the viewer account. They are cluster-wide if `namespace` is undefined. */
function viewerGrant(name: string, namespace: string | undefined, accountNamespace: string) {
  const kind = namespace === undefined ? 'ClusterRole' : 'Role';
  const common = { apiVersion: `${rbac}/v1`, name, namespace };
  const subjects = [{ kind: 'ServiceAccount', name: fleet.viewer, namespace: accountNamespace }];
  return {
    role: { ...common, kind, content: { rules: viewerRules } },
    binding: { ...common, kind: `${kind}Binding`, content: { roleRef: { apiGroup: rbac, kind, name }, subjects } },
  };
}
