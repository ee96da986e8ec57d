/**
 * Copies an app's AgentRuntimes and AgentCards into a ConfigMap, which "carries" them to the operator. On a new
 * cluster, `kubectl apply` rejects these resources because their CRDs do not exist yet. The operator then creates them
 * from the copy, so a single apply is enough.
 */

import { type ApiObject, Lazy } from 'cdk8s';
import { Construct, type IConstruct } from 'constructs';
import { type CarriedResource, canBeCarried, carriedData } from '../../runtime/api/carried-resources.ts';
import { configMaps } from '../../runtime/api/names.ts';
import { carrierWritePermissions } from '../../runtime/permissions.ts';
import { writeNamespacesFirst } from '../chart-order.ts';
import { isInApp } from '../same-target.ts';
import { hasSchedulingGate } from '../scheduling-gate.ts';
import { addBoundRole } from './bound-role.ts';
import { platformObject } from './platform-objects.ts';
import type { WatchedNamespaces } from './watched-namespaces.ts';

/**
 * The label `app.kubernetes.io/component` of the ConfigMap and its roles. It is used to omit them from the output for
 * tools that retry or apply objects in order, which do not need the copy.
 */
export const carrierComponent = 'carried-resources';

interface CarriedResourcesProps {
  /** The operator's namespace and account. */
  readonly namespace: string;
  readonly serviceAccountName: string;
  /** The prefix of every role name. */
  readonly prefix: string;
  readonly watched: WatchedNamespaces;
}

interface Offer {
  readonly resource: ApiObject;
  readonly workload: ApiObject | undefined;
}

/** The platforms and the resources of each app, by its root. Either may be created first. */
const apps = new WeakMap<IConstruct, { readonly carriers: CarriedResources[]; readonly offers: Offer[] }>();

function appOf({ node: { root } }: IConstruct) {
  const app = apps.get(root) ?? { carriers: [], offers: [] };
  apps.set(root, app);
  return app;
}

/** Registers a resource to be copied by the platform that watches its namespace, if the app has such a platform. */
export function offerToPlatform(resource: ApiObject, workload: ApiObject | undefined): void {
  const { carriers, offers } = appOf(resource);
  offers.push({ resource, workload });
  for (const carrier of carriers) carrier.serve(resource.metadata.namespace);
}

/**
 * The maximum size of the copy. Client-side `kubectl apply` stores the whole object in an annotation, and annotations
 * are limited to 256 KiB.
 */
const maxBytes = 128 * 1024;

/**
 * Creates the ConfigMap and the roles that allow the operator to create the resources in it. Neither is created for an
 * app without AgentRuntimes or AgentCards.
 */
export class CarriedResources extends Construct {
  readonly #props: CarriedResourcesProps;

  constructor(scope: Construct, id: string, props: CarriedResourcesProps) {
    super(scope, id);
    this.#props = props;
    // The operator can create a missing AgentRuntime, but not a workload that was rejected because its namespace did
    // not exist yet.
    if (appOf(this).carriers.length === 0) writeNamespacesFirst(scope);
    appOf(this).carriers.push(this);
    this.update();
  }

  /** Covers all resources that are registered so far. Call it after the platform starts to watch another namespace. */
  update(): void {
    for (const { resource } of appOf(this).offers) this.serve(resource.metadata.namespace);
  }

  /** Creates the ConfigMap and the roles for this namespace, unless they exist or the namespace is not watched. */
  serve(namespace: string | undefined): void {
    if (!this.#watches(namespace)) return;
    const { namespace: own, watched } = this.#props;
    if (this.node.tryFindChild('resources') === undefined) {
      const content = { data: Lazy.any({ produce: () => this.#data() }) };
      const { name } = configMaps.carried;
      const configMap = { apiVersion: 'v1', kind: 'ConfigMap', name, namespace: own, content };
      platformObject(this, 'resources', { ...configMap, component: carrierComponent });
    }
    this.#grant('own', own);
    this.#grant('watched', watched.kind === 'cluster' ? undefined : namespace);
  }

  #watches(namespace: string | undefined): boolean {
    const { watched } = this.#props;
    return namespace !== undefined && (watched.kind === 'cluster' || watched.names.includes(namespace));
  }

  /**
   * Returns the ConfigMap's data. If the resources are too large, none is included, and the app needs a second apply.
   */
  #data(): Readonly<Record<string, string>> {
    const resources = appOf(this)
      .offers.filter(({ resource }) => this.#watches(resource.metadata.namespace) && isInApp(resource))
      .flatMap(({ resource, workload }): readonly CarriedResource[] => {
        const object: unknown = resource.toJson();
        return canBeCarried(object) ? [{ object, isGated: hasSchedulingGate(workload?.toJson()) }] : [];
      });
    const data = carriedData({ mode: 'fallback', resources });
    return Buffer.byteLength(JSON.stringify(data)) > maxBytes ? carriedData({ mode: 'fallback', resources: [] }) : data;
  }

  /** Creates a role and its binding in `namespace`, or cluster-wide if `namespace` is undefined. */
  #grant(scope: 'own' | 'watched', namespace: string | undefined): void {
    const id = `${scope}-${namespace ?? 'cluster'}`;
    if (this.node.tryFindChild(`${id}-role`) !== undefined) return;
    const { prefix, serviceAccountName, namespace: own } = this.#props;
    addBoundRole(this, id, {
      name: `${prefix}-resources-role`,
      namespace,
      component: carrierComponent,
      permissions: carrierWritePermissions.filter((permission) => permission.scope === scope),
      account: { name: serviceAccountName, namespace: own },
    });
  }
}
