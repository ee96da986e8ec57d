/** Copies an app's AgentRuntimes and AgentCards into a ConfigMap of its platform, so that one `kubectl apply` is enough. */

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

/** The label `app.kubernetes.io/component` of the ConfigMap and its roles. Outputs for tools that retry or keep an order leave them out. */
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

/** Lets the platform that watches the resource's namespace carry it, if the app has such a platform. */
export function offerToPlatform(resource: ApiObject, workload: ApiObject | undefined): void {
  const { carriers, offers } = appOf(resource);
  offers.push({ resource, workload });
  for (const carrier of carriers) carrier.serve(resource.metadata.namespace);
}

/** Client-side `kubectl apply` copies an object into an annotation, which holds 256 KiB. */
const mostBytes = 128 * 1024;

/**
 * On an empty cluster kubectl refuses the custom resources, because their definitions do not exist yet. The operator then creates them
 * from this copy. An app without such resources gets neither the ConfigMap nor the roles.
 */
export class CarriedResources extends Construct {
  readonly #props: CarriedResourcesProps;

  constructor(scope: Construct, id: string, props: CarriedResourcesProps) {
    super(scope, id);
    this.#props = props;
    // The operator can create a missing AgentRuntime, but no workload that was applied before its namespace.
    if (appOf(this).carriers.length === 0) writeNamespacesFirst(scope);
    appOf(this).carriers.push(this);
    this.update();
  }

  /** Call it when the platform watches a further namespace. */
  update(): void {
    for (const { resource } of appOf(this).offers) this.serve(resource.metadata.namespace);
  }

  /** Adds what is still needed to carry resources of this namespace. */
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

  /** A copy that is too large is left empty, and the app then needs a second apply. */
  #data(): Readonly<Record<string, string>> {
    const resources = appOf(this)
      .offers.filter(({ resource }) => this.#watches(resource.metadata.namespace) && isInApp(resource))
      .flatMap(({ resource, workload }): readonly CarriedResource[] => {
        const object: unknown = resource.toJson();
        return canBeCarried(object) ? [{ object, isGated: hasSchedulingGate(workload?.toJson()) }] : [];
      });
    const data = carriedData({ mode: 'fallback', resources });
    return Buffer.byteLength(JSON.stringify(data)) > mostBytes
      ? carriedData({ mode: 'fallback', resources: [] })
      : data;
  }

  /** A role and its binding, in `namespace` or else cluster-wide. */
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
