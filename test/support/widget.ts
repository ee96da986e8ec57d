/**
 * A small custom resource and its controller, for tests of the engine. The controller labels a ConfigMap that someone
 * else created.
 */

import { kinds } from '../../runtime/api/kinds.ts';
import type { Client } from '../../runtime/engine/client/client.ts';
import type { Controller, Fragment, Kind, KubeObject, Plan, Watch } from '../../runtime/engine/types.ts';
import { type ConfigMap, configMaps, eventually } from './engine-bed.ts';

export type Widget = KubeObject & {
  readonly spec: { readonly target: string; readonly color: string };
  readonly status?: WidgetStatus;
} & Readonly<Record<string, unknown>>;

export interface WidgetStatus {
  readonly conditions: readonly {
    readonly type: string;
    readonly status: string;
    readonly reason: string;
    readonly message: string;
  }[];
}

export interface Observed {
  readonly widget: Widget;
  readonly target: ConfigMap | undefined;
}

const crdKind = kinds.customResourceDefinition;

/** Returns the Widget kind. A test that needs the CRD to be missing at first passes its own plural. */
export function widgetKind(plural = 'widgets'): Kind<Widget> {
  return {
    apiVersion: 'engine.example/v1',
    kind: `${plural[0]?.toUpperCase()}${plural.slice(1, -1)}`,
    plural,
    namespaced: true,
  };
}

/** Creates the CRD and waits until the API server serves it. */
export async function installWidgets(client: Client, served: Kind): Promise<void> {
  const { kind, plural } = served;
  const condition = {
    type: 'object',
    required: ['type', 'status', 'lastTransitionTime'],
    properties: Object.fromEntries(
      ['type', 'status', 'reason', 'message', 'lastTransitionTime'].map((name) => [name, { type: 'string' }]),
    ),
  };
  const list = {
    type: 'array',
    items: condition,
    'x-kubernetes-list-type': 'map',
    'x-kubernetes-list-map-keys': ['type'],
  };
  const text = { type: 'string' };
  const schema = {
    type: 'object',
    properties: {
      spec: { type: 'object', properties: { target: text, color: text } },
      status: { type: 'object', properties: { conditions: list } },
    },
  };
  const name = `${plural}.engine.example`;
  const crd = {
    apiVersion: crdKind.apiVersion,
    kind: crdKind.kind,
    metadata: { name },
    spec: {
      group: 'engine.example',
      scope: 'Namespaced',
      names: { plural, kind, singular: kind.toLowerCase() },
      versions: [
        { name: 'v1', served: true, storage: true, subresources: { status: {} }, schema: { openAPIV3Schema: schema } },
      ],
    },
  };
  await client.apply({ kind: crdKind, body: crd }, { fieldManager: 'test' });
  await eventually(() => client.list(served));
}

export function widget(kind: Kind<Widget>, namespace: string, name: string, spec: Widget['spec']): Widget {
  return { apiVersion: kind.apiVersion, kind: kind.kind, metadata: { namespace, name }, spec };
}

export interface WidgetControllerOptions {
  readonly name?: string;
  readonly kind: Kind<Widget>;
  readonly fieldManager?: string;
  /** Called in each reconcile. */
  readonly onObserve?: (widget: Widget) => void | Promise<void>;
  /** Added to each plan. */
  readonly plan?: (observed: Observed) => Partial<Plan<WidgetStatus>>;
  readonly namespace?: string;
}

export const finalizer = 'engine.example/cleanup';

/**
 * Creates a controller with its own watches, index and trigger. It puts the widget's color on the target as a label and
 * an annotation, and removes both during cleanup.
 */
export function widgetController(options: WidgetControllerOptions): Controller<Widget, Observed, WidgetStatus> {
  const { kind, name = 'widget', fieldManager = 'widget-test' } = options;
  const scope = options.namespace === undefined ? {} : { namespace: options.namespace };
  const widgets: Watch<Widget> = {
    id: `${name}-${kind.plural}`,
    kind,
    ...scope,
    indexes: { target: ({ spec }) => [spec.target] },
  };
  const targets: Watch<ConfigMap> = { id: `${name}-targets`, kind: configMaps, ...scope };
  return {
    name,
    fieldManager,
    finalizer,
    primary: widgets,
    wakeOn: 'spec',
    triggers: [
      {
        watch: targets,
        affects: ({ old, now }, reader) => {
          const { namespace, name: value = '' } = (now ?? old)?.metadata ?? {};
          return reader
            .list(widgets, { namespace, index: { name: 'target', value } })
            .map(({ metadata }) => ({ namespace: metadata.namespace, name: metadata.name ?? '' }));
        },
      },
    ],
    observe: async (object, { reader }) => {
      await options.onObserve?.(object);
      const { namespace } = object.metadata;
      return { widget: object, target: reader.get(targets, { namespace, name: object.spec.target }) };
    },
    decide: (observed) => {
      const {
        target,
        widget: { spec },
      } = observed;
      const isThere = target !== undefined;
      const labelled = isThere
        ? [fragmentOf(target, { labels: { color: spec.color }, annotations: { painted: 'yes' } })]
        : [];
      const ready = {
        type: 'Ready',
        status: isThere ? 'True' : 'False',
        reason: isThere ? 'Painted' : 'TargetNotFound',
      };
      const message = isThere ? `painted ${spec.color}` : `there is no ConfigMap ${spec.target}`;
      return { apply: labelled, status: { conditions: [{ ...ready, message }] }, ...options.plan?.(observed) };
    },
    release: ({ target }) => (target === undefined ? {} : { apply: [fragmentOf(target, {})] }),
  };
}

function fragmentOf({ metadata }: ConfigMap, fields: Pick<KubeObject['metadata'], 'labels' | 'annotations'>): Fragment {
  const { namespace, name, uid } = metadata;
  return {
    kind: configMaps,
    body: { apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace, name, uid, ...fields } },
  };
}
