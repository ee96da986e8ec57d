/** The engine's interface to the features. It has only types, so importing it loads no code. */

export type { Clock } from '../process/clock.ts';
export type { Metrics } from '../process/metrics.ts';
export type { Live, Log } from '../process/types.ts';

/** Where an object lives. `namespace` is absent for cluster-scoped kinds. */
export interface ObjectKey {
  readonly namespace?: string | undefined;
  readonly name: string;
}

export interface OwnerReference {
  readonly apiVersion: string;
  readonly kind: string;
  readonly name: string;
  readonly uid: string;
  readonly controller?: boolean;
  readonly blockOwnerDeletion?: boolean;
}

export interface ObjectMeta {
  readonly name?: string;
  readonly generateName?: string;
  readonly namespace?: string;
  readonly uid?: string;
  readonly resourceVersion?: string;
  readonly generation?: number;
  readonly creationTimestamp?: string;
  readonly deletionTimestamp?: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
  readonly finalizers?: readonly string[];
  readonly ownerReferences?: readonly OwnerReference[];
  readonly managedFields?: readonly ManagedFields[];
}

/** Who owns which fields of an object (the API server's record of server-side apply). */
export interface ManagedFields {
  readonly manager?: string;
  readonly operation?: 'Apply' | 'Update';
  readonly subresource?: string;
  readonly time?: string;
  /** The owned fields, for example `{'f:spec': {'f:replicas': {}}}`. */
  readonly fieldsV1?: unknown;
}

/** Any Kubernetes object as plain JSON. Fields newer than our types stay in it untouched. */
export interface KubeObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: ObjectMeta;
}

/** One Kubernetes kind; carries the type of its objects. Constants live in `api/kinds.ts`. */
export interface Kind<T extends KubeObject = KubeObject> {
  readonly apiVersion: string;
  readonly kind: string;
  readonly plural: string;
  readonly namespaced: boolean;
  /** Names of additional map fields that server-side apply replaces as a whole. */
  readonly atomic?: readonly string[] | undefined;
  /** Phantom: never set at run time. */
  readonly object?: T;
}

/** A reference to one object; `uid`, when given, must be the live object's. */
export interface ObjectRef extends ObjectKey {
  readonly kind: Kind;
  readonly uid?: string | undefined;
}

/**
 * A cached collection: a kind, filtered by namespace, name or labels, and trimmed to the fields in use. The constant is
 * also the handle for `Reader`, so features that pass the same constant share one watch.
 */
export interface Watch<T extends KubeObject = KubeObject> {
  /** Unique, for logs and metrics: `deployments`, `defaults-configmaps`. */
  readonly id: string;
  readonly kind: Kind<T>;
  /** Only this namespace. Default: every namespace the install watches (cluster-scoped kinds: the cluster). */
  readonly namespace?: string;
  /** Only the object of this name (field selector `metadata.name`). */
  readonly name?: string;
  /** Label selector in the API's text form, for example `rossoctl.io/type in (agent,tool)`. */
  readonly labels?: string;
  /** Ask the API server for metadata alone (`PartialObjectMetadata`): `spec` and `status` are then absent. */
  readonly metadataOnly?: boolean;
  /** Trims an object for the cache; must keep apiVersion, kind and metadata. Default: drops only `managedFields`. */
  keep?(object: T): T;
  /** Secondary look-ups: index name → the values under which an object is found. */
  readonly indexes?: Readonly<Record<string, IndexOf<T>>>;
}

/** The values under which an object is found. Typed as a method so that a `Watch<Deployment>` is a `Watch` too. */
export type IndexOf<T extends KubeObject> = { valuesOf(object: T): readonly string[] }['valuesOf'];

/** Filters a list. An object must match both `index` and `namespace`. */
export interface Where {
  readonly namespace?: string | undefined;
  readonly index?: { readonly name: string; readonly value: string };
}

/**
 * Reads the cache without I/O. Throws `NotSynced` if the watch is not started or not synced, and in namespaced mode
 * also if the namespace is unwatched or forbidden. A list without a namespace covers the readable namespaces.
 */
export interface Reader {
  get<T extends KubeObject>(watch: Watch<T>, key: ObjectKey): T | undefined;
  list<T extends KubeObject>(watch: Watch<T>, where?: Where): readonly T[];
}

/**
 * Reads directly from the API server. Only 404 yields `undefined`; other failures throw. `fields` is just an
 * optimisation: a server that cannot select by them returns everything, so the caller must filter too.
 */
export interface LiveReader {
  get<T extends KubeObject>(kind: Kind<T>, key: ObjectKey): Promise<T | undefined>;
  list<T extends KubeObject>(
    kind: Kind<T>,
    where?: { readonly namespace?: string; readonly labels?: string; readonly fields?: string },
  ): Promise<readonly T[]>;
}

/**
 * Sends a create through authorization, validation and admission, and stores nothing. The answer is empty if only the name is taken.
 * With `applyAs` it sends a forced server-side apply of that field manager instead. Throws if the API server cannot be reached.
 */
export type DryRun = <T extends KubeObject>(
  kind: Kind<T>,
  object: T,
  options?: { readonly applyAs: string },
) => Promise<DryRunAnswer<T>>;

export interface DryRunAnswer<T> {
  /** The object as it would be stored. */
  readonly created?: T;
  /** Why it would not be stored. */
  readonly refusal?: string;
  /** The refusal is that a webhook could not be called. Only the dry run of an apply tells. */
  readonly isUnanswered?: boolean;
  /** Why the API server could not tell, for example under load. */
  readonly failure?: string;
}

/** A partial object for server-side apply: exactly the fields its field manager owns. With `metadata.uid` it can never create. */
export interface Fragment {
  readonly kind: Kind;
  readonly body: KubeObject & Readonly<Record<string, unknown>>;
  /** On create, an admission denial (403) that contains this text means another client won the race, and is ignored. */
  readonly lostWhen?: string;
  /** For an apply. Default: the controller's. */
  readonly fieldManager?: string;
}

/** A JSON merge patch (RFC 7386); `null` removes a field. `target.uid` keeps it from hitting a recreated object. */
export interface MergePatch {
  readonly target: ObjectRef;
  readonly body: Readonly<Record<string, unknown>>;
  readonly subresource?: 'status' | 'scale';
  /** Ignores a recreated target instead of failing. The new object causes its own reconcile. */
  readonly mayBeGone?: boolean;
  /** Default: the API server derives one from the user agent. */
  readonly fieldManager?: string;
}

/** A Kubernetes event, written only because something happened. */
export interface KubeEvent {
  readonly type: 'Normal' | 'Warning';
  /** CamelCase, from a small fixed set. */
  readonly reason: string;
  /** CamelCase verb: what was being done. */
  readonly action: string;
  readonly note: string;
  /** Default: the controller's primary object. */
  readonly regarding?: ObjectRef;
}

/** The changes that a controller asks for. The engine executes them in this order and stops at the first failure. */
export interface Plan<S = unknown> {
  /** Created unless an object of that name exists. An existing object is never changed. */
  readonly create?: readonly Fragment[];
  /** Forced server-side apply under the controller's field manager. Skipped if the cached object already matches. */
  readonly apply?: readonly Fragment[];
  readonly patch?: readonly MergePatch[];
  readonly remove?: readonly ObjectRef[];
  /** The whole desired status of the primary object; written only when it differs. */
  readonly status?: S;
  readonly events?: readonly KubeEvent[];
  /** Requeues after this delay. Use it only for changes that no watch reports, such as an expiry. */
  readonly afterMs?: number;
}

/** What the API server must allow, and why. RBAC is rendered from these and from nothing else. */
export interface Permission {
  /** `''` is the core group. */
  readonly apiGroup: string;
  readonly resources: readonly string[];
  readonly verbs: readonly Verb[];
  readonly resourceNames?: readonly string[];
  /**
   * `watched`: every namespace the install watches (ClusterRole in cluster mode, one Role per namespace in namespaced mode);
   * `own`: the operator's namespace only; `cluster`: cluster-scoped objects, granted in both modes; a namespace: that one alone.
   */
  readonly scope: 'watched' | 'own' | 'cluster' | { readonly namespace: string };
  /** One sentence for the administrator who reviews the role. */
  readonly why: string;
}
export type Verb = 'get' | 'list' | 'watch' | 'create' | 'update' | 'patch' | 'delete';

/** A change in the cache. `old` is absent for an added object and `now` for a deleted one. */
export interface Change<T extends KubeObject = KubeObject> {
  readonly old?: T | undefined;
  readonly now?: T | undefined;
}

/** Maps a changed object, old and new, to the primary objects it concerns. */
export interface Trigger<T extends KubeObject = KubeObject> {
  readonly watch: Watch<T>;
  affects(change: Change<T>, reader: Reader): readonly ObjectKey[];
}

/** What the API server stored, or its refusal: status 400, 403, 404, 409 or 422. */
export type WriteAnswer<T> = { readonly stored: T } | { readonly status: number; readonly message: string };

/** Writes under the controller's field manager. Every method throws once the lease is lost, or if the API server fails. */
export interface Writer {
  create<T extends KubeObject>(kind: Kind<T>, object: T): Promise<WriteAnswer<T>>;
  /** Unconditional unless the object has a `resourceVersion`. */
  replace<T extends KubeObject>(
    kind: Kind<T>,
    object: T,
    options?: { readonly dryRun: boolean; readonly fieldManager: string },
  ): Promise<WriteAnswer<T>>;
  /** An object that is gone counts as removed. */
  remove(target: ObjectRef): Promise<void>;
  /** A ServiceAccount token that lasts ten minutes, the least that Kubernetes allows. */
  createToken(account: ObjectKey, audience: string): Promise<WriteAnswer<string>>;
  /** Call it before a write to anything but the API server. */
  assertLeading(): void;
}

export interface SourceContext {
  readonly live: LiveReader;
  readonly writer: Writer;
}

/** Enqueues keys for outside causes, such as a changed file or a free rollout slot. `start` returns the stop function. */
export interface Source {
  readonly name: string;
  start(wake: (key: ObjectKey) => void, reader: Reader): () => void;
}

/** A source whose work alternates between the API server and another system, and so fits in no plan. */
export interface WritingSource {
  readonly name: string;
  start(wake: (key: ObjectKey) => void, reader: Reader, context: SourceContext): () => void;
}

/** What a controller may read while observing. */
export interface ObserveContext {
  readonly reader: Reader;
  readonly live: LiveReader;
  readonly dryRun: DryRun;
  /** Aborted when the reconcile's deadline passes or the process stops. */
  readonly signal: AbortSignal;
}

/** One controller: observe (all reading) → decide (pure) → the engine executes the plan. */
export interface Controller<T extends KubeObject = KubeObject, O = unknown, S = unknown> {
  readonly name: string;
  /** Field manager of everything it applies. */
  readonly fieldManager: string;
  readonly primary: Watch<T>;
  /** The conditions that only this controller reports. One that a plan's status lacks is removed, whoever wrote it. */
  readonly conditionTypes?: readonly string[];
  /** Watches that must be synced before the first reconcile, besides `primary` and the triggers'. */
  readonly reads?: readonly Watch[];
  /** Watches that the controller runs without while the API server refuses them. Reading one then throws. */
  readonly optional?: readonly Watch[];
  /** Watches that only add hints to messages. If one fails, the controller starts anyway, with stale data or none. */
  readonly hints?: readonly Watch[];
  /**
   * The watches that the present state of the cluster calls for, such as those on kinds whose CRD exists. Nothing else may use them.
   * They run only on the leader, and nothing waits for them: reading one throws until it is listed. Each change in them or in
   * `primary` asks again, and wakes every primary object. Must not throw.
   */
  readonly dependentWatches?: (reader: Reader) => readonly Watch[];
  readonly triggers: readonly Trigger[];
  readonly sources?: readonly (Source | WritingSource)[];
  /** Keys reconciled at once. Default 4. */
  readonly concurrency?: number;
  /** `spec`: a change of status alone (same generation, labels, annotations, finalizers, deletion) does not wake it. */
  readonly wakeOn: 'spec' | 'any';
  /** If set, the engine adds this finalizer and calls `release` on deletion. */
  readonly finalizer?: string;
  observe(object: T, context: ObserveContext): Promise<O>;
  decide(observed: O, now: Date): Plan<S>;
  /** Undoes what the controller did for the object. Without a finalizer it is called only on uninstall. */
  release?(observed: O): Plan<S>;
}

/** What a task may use. */
export interface TaskContext {
  readonly reader: Reader;
  /** Calls `listener` for each existing object, then for each change. Returns the unsubscribe function. */
  readonly subscribe: <T extends KubeObject>(watch: Watch<T>, listener: (change: Change<T>) => void) => () => void;
  /** Calls `listener` when a watch fails, recovers or is refused. Returns the unsubscribe function. */
  readonly onWatchState: (listener: () => void) => () => void;
  /** Ask before each effect outside of the process. */
  readonly isLeading: () => boolean;
}

/** Work of the leader that follows the cache without a queue. It starts as a controller does, and stops after the controllers. */
export interface LeaderTask {
  readonly name: string;
  readonly reads: readonly [Watch, ...Watch[]];
  /** Those of `reads` that it runs without while the API server refuses them. */
  readonly optional: readonly Watch[];
  /** Returns the stop function. */
  start(context: TaskContext): () => void;
}

/** The pod that a token was made for, by the API server's word. */
export interface StreamPod {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
}

export interface Stream {
  /** One JSON value and a newline. */
  send(line: Uint8Array): void;
  end(): void;
}

export interface StreamListener {
  /** Any JSON value. */
  readonly message: (message: unknown) => void;
  readonly closed: () => void;
}

/** Both are told to the client. `cause` is a label of a metric. */
export interface StreamRefusal {
  readonly cause: string;
  readonly sentence: string;
}

export interface StreamHandler {
  /** `hello` is the pod's own word. The returned function is called at once. */
  readonly accept: (
    pod: StreamPod,
    hello: Readonly<Record<string, unknown>>,
  ) => StreamRefusal | ((stream: Stream) => StreamListener);
  /** The port is open. */
  readonly opened: () => void;
  /** The port cannot be opened now. */
  readonly unavailable: () => void;
}

/** Opens a port for streams from pods. Returns the function that closes it and them. */
export type ServeStreams = (handler: StreamHandler) => () => void;

/** One admission request, already checked to be a v1 AdmissionReview of the expected kind. */
export interface AdmissionRequest<T extends KubeObject = KubeObject> {
  readonly uid: string;
  readonly operation: 'CREATE' | 'UPDATE' | 'DELETE' | 'CONNECT';
  readonly namespace: string;
  readonly name: string;
  /** Absent on DELETE. */
  readonly object?: T | undefined;
  readonly oldObject?: T | undefined;
  readonly dryRun: boolean;
  readonly user: string;
}

/** The answer to an admission request. `note` and `reason` are sentences for people. */
export type AdmissionDecision<T extends KubeObject = KubeObject> =
  | { readonly kind: 'allow'; readonly reason: string; readonly note: string; readonly warnings?: readonly string[] }
  | { readonly kind: 'deny'; readonly reason: string; readonly note: string; readonly warnings?: readonly string[] }
  | {
      readonly kind: 'mutate';
      readonly reason: string;
      readonly note: string;
      /** Shares every unchanged subtree by reference with the request's object. */
      readonly object: T;
      readonly warnings?: readonly string[];
    };

/** One admission endpoint. A `review` that throws is answered 500, which `failurePolicy: Fail` turns into a refusal. */
export interface Webhook<T extends KubeObject = KubeObject> {
  readonly name: string;
  /** URL path, starting with `/`. */
  readonly path: string;
  readonly kind: Kind<T> | readonly Kind<T>[];
  /** The decision for other kinds, which a stale configuration may send. If absent, such a request is malformed. */
  readonly otherKinds?: AdmissionDecision<T>;
  review(request: AdmissionRequest<T>): Promise<AdmissionDecision<T>>;
}
