/** Creates the platform's objects with explicit names and common labels, and without a namespace if cluster-scoped. */

import { ApiObject, JsonPatch } from 'cdk8s';
import type { Construct } from 'constructs';
import { labels as labelNames } from '../../runtime/api/names.ts';

/** Value of `app.kubernetes.io/part-of` on everything the platform installs. */
const partOf = 'rossoctl';

/** Omits `managed-by`, which belongs to the tool that applies the objects. */
function platformLabels(component: string): Readonly<Record<string, string>> {
  return {
    'app.kubernetes.io/part-of': partOf,
    'app.kubernetes.io/name': 'rossoctl-operator',
    'app.kubernetes.io/component': component,
  };
}

const instanceContext = 'rossoctl:instance';

/** Adds the instance label to every platform object that is later created below `scope`. */
export function labelInstance(scope: Construct, instance: string): void {
  scope.node.setContext(instanceContext, instance);
}

/** The instance label for `scope`; empty if its install has no instance name. */
export function instanceLabels(scope: Construct): Readonly<Record<string, string>> {
  const instance: unknown = scope.node.tryGetContext(instanceContext);
  return typeof instance === 'string' ? { [labelNames.instance]: instance } : {};
}

/** The description of an object. Nothing in it is derived from a construct's path. */
export interface PlatformObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly name: string;
  /** Omit it for a cluster-scoped object. */
  readonly namespace?: string | undefined;
  readonly component: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>> | undefined;
  /** The other top-level fields, such as `spec`, `data` or `rules`. */
  readonly content?: Readonly<Record<string, unknown>>;
}

/** An object without `namespace` is cluster-scoped, even in a chart that has a namespace. */
export function platformObject(scope: Construct, id: string, object: PlatformObject): ApiObject {
  const { apiVersion, kind, name, namespace, component, labels, annotations, content } = object;
  const made = new ApiObject(scope, id, {
    apiVersion,
    kind,
    metadata: {
      name,
      namespace,
      labels: { ...platformLabels(component), ...instanceLabels(scope), ...labels },
      annotations,
    },
    ...content,
  });
  return namespace === undefined ? clusterScoped(made) : made;
}

/** Removes the namespace that a chart sets on every object regardless of its kind. */
export function clusterScoped(object: ApiObject): ApiObject {
  if (object.metadata.namespace !== undefined) object.addJsonPatch(JsonPatch.remove('/metadata/namespace'));
  return object;
}
