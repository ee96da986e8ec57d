/** The engine's interface to the features. It has only types, so importing it loads no code. */

export type { Clock } from '../process/clock.ts';
export type { Metrics } from '../process/metrics.ts';
export type { Live, Log } from '../process/types.ts';

/** Identifies an object of a known kind. `namespace` is absent for cluster-scoped kinds. */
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

/** The API server's record of the fields that one field manager owns. */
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

/** Describes a Kubernetes kind and carries the TypeScript type of its objects. The constants are in `api/kinds.ts`. */
export interface Kind<T extends KubeObject = KubeObject> {
  readonly apiVersion: string;
  readonly kind: string;
  readonly plural: string;
  readonly namespaced: boolean;
  /** Names of additional map fields that server-side apply replaces as a whole. */
  readonly atomic?: readonly string[] | undefined;
  /** Only carries the type `T`. It is never set at run time. */
  readonly object?: T;
}

/** A reference to one object. If `uid` is given, it must match the live object. */
export interface ObjectRef extends ObjectKey {
  readonly kind: Kind;
  readonly uid?: string | undefined;
}

/**
 * A cached collection: a kind, filtered by namespace, name or labels, and trimmed to the fields in use. The constant is
 * also the handle for `Reader`, so features that pass the same constant share one watch.
 */
export interface Watch<T extends KubeObject = KubeObject> {
  /** A unique name for logs and metrics, such as `deployments`. */
  readonly id: string;
  readonly kind: Kind<T>;
  /** Limits the watch to one namespace. By default it covers every namespace that the install watches. */
  readonly namespace?: string;
  /** Limits the watch to the object of this name, with a field selector. */
  readonly name?: string;
  /** Label selector in the API's text form, for example `rossoctl.io/type in (agent,tool)`. */
  readonly labels?: string;
  /** Ask the API server for metadata alone (`PartialObjectMetadata`): `spec` and `status` are then absent. */
  readonly metadataOnly?: boolean;
  /** Trims an object for the cache; must keep apiVersion, kind and metadata. Default: drops only `managedFields`. */
  keep?(object: T): T;
  /** Secondary indexes, keyed by index name. */
  readonly indexes?: Readonly<Record<string, IndexOf<T>>>;
}

/**
 * Returns the index values under which an object is found. It is typed as a method so that a `Watch<Deployment>` is
 * assignable to `Watch`.
 */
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
 * Sends a create through authorization, validation and admission without storing anything. With `applyAs`, it sends a
 * forced server-side apply under that field manager instead. The result is empty if the only problem is that the name
 * is already taken. Throws if the API server cannot be reached.
 */
export type DryRun = <T extends KubeObject>(
  kind: Kind<T>,
  object: T,
  options?: { readonly applyAs: string },
) => Promise<DryRunAnswer<T>>;

export interface DryRunAnswer<T> {
  /** The object as it would be stored. */
  readonly created?: T;
  /** The API server's reason for rejecting the object. */
  readonly refusal?: string;
  /**
   * Whether the object was rejected because a webhook could not be called. It is set only for the dry run of an apply.
   */
  readonly isUnanswered?: boolean;
  /** The error that kept the API server from deciding, for example overload. */
  readonly failure?: string;
}

/**
 * A partial object for server-side apply, with exactly the fields that its field manager owns. If it has
 * `metadata.uid`, applying it never creates an object.
 */
export interface Fragment {
  readonly kind: Kind;
  readonly body: KubeObject & Readonly<Record<string, unknown>>;
  /** On create, an admission denial (403) that contains this text means another client won the race, and is ignored. */
  readonly lostWhen?: string;
  /** The field manager of an apply. The default is the controller's. */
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

/** A Kubernetes event. Plan one only when something has happened, not on every reconcile. */
export interface KubeEvent {
  readonly type: 'Normal' | 'Warning';
  /** CamelCase, from a small fixed set. */
  readonly reason: string;
  /** A CamelCase verb that says what the controller was doing. */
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

/** A permission that the operator needs, with its reason. All of the operator's RBAC rules are generated from these. */
export interface Permission {
  /** `''` is the core group. */
  readonly apiGroup: string;
  readonly resources: readonly string[];
  readonly verbs: readonly Verb[];
  readonly resourceNames?: readonly string[];
  /**
   * Where the permission applies:
   * - `watched`: every namespace that the install watches. This is a ClusterRole in cluster mode, and one Role per
   * namespace in namespaced mode.
   * - `own`: the operator's namespace.
   * - `cluster`: cluster-scoped objects, in both modes.
   * - `{ namespace }`: that namespace only.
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

/** Maps a change of a watched object to the primary objects that must be reconciled. */
export interface Trigger<T extends KubeObject = KubeObject> {
  readonly watch: Watch<T>;
  affects(change: Change<T>, reader: Reader): readonly ObjectKey[];
}

/** The stored object, or the API server's rejection with status 400, 403, 404, 409 or 422. */
export type WriteAnswer<T> = { readonly stored: T } | { readonly status: number; readonly message: string };

/** Writes under the controller's field manager. Every method throws once the lease is lost, or if the API server fails. */
export interface Writer {
  create<T extends KubeObject>(kind: Kind<T>, object: T): Promise<WriteAnswer<T>>;
  /** Overwrites the object unconditionally, unless it has a `resourceVersion`. */
  replace<T extends KubeObject>(
    kind: Kind<T>,
    object: T,
    options?: { readonly dryRun: boolean; readonly fieldManager: string },
  ): Promise<WriteAnswer<T>>;
  /** Succeeds if the object is already gone. */
  remove(target: ObjectRef): Promise<void>;
  /** Creates a ServiceAccount token that is valid for ten minutes, the minimum that Kubernetes allows. */
  createToken(account: ObjectKey, audience: string): Promise<WriteAnswer<string>>;
  /** Throws if the lease is lost. Call it before writing to any system other than the API server. */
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

/**
 * A source that also writes. It is for work that alternates between the API server and another system, which a `Plan`
 * cannot express.
 */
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

/**
 * A controller. `observe` does all the reading, `decide` is a pure function that returns a plan, and the engine
 * executes the plan.
 */
export interface Controller<T extends KubeObject = KubeObject, O = unknown, S = unknown> {
  readonly name: string;
  /** Field manager of everything it applies. */
  readonly fieldManager: string;
  readonly primary: Watch<T>;
  /**
   * The condition types that only this controller reports. If a plan's status lacks one of them, the engine removes it,
   * whoever wrote it.
   */
  readonly conditionTypes?: readonly string[];
  /** Watches that must be synced before the first reconcile, besides `primary` and the triggers'. */
  readonly reads?: readonly Watch[];
  /** Watches that the controller runs without while the API server refuses them. Reading one then throws. */
  readonly optional?: readonly Watch[];
  /** Watches that only add hints to messages. If one fails, the controller starts anyway, with stale data or none. */
  readonly hints?: readonly Watch[];
  /**
   * Returns the watches that are needed only in the current state of the cluster, such as those on kinds whose CRD is
   * installed. It must not throw, and no other code may use these watches.
   *
   * They run only on the leader. The controller does not wait for them, so reading one throws until it has synced.
   * After each change in them or in `primary`, the engine calls this function again and enqueues every primary object.
   */
  readonly dependentWatches?: (reader: Reader) => readonly Watch[];
  readonly triggers: readonly Trigger[];
  readonly sources?: readonly (Source | WritingSource)[];
  /** The maximum number of keys that are reconciled at once. Default 4. */
  readonly concurrency?: number;
  /**
   * With `spec`, a change to the status alone does not cause a reconcile. A change of generation, labels, annotations,
   * finalizers or deletion timestamp does.
   */
  readonly wakeOn: 'spec' | 'any';
  /** If set, the engine adds this finalizer and calls `release` on deletion. */
  readonly finalizer?: string;
  observe(object: T, context: ObserveContext): Promise<O>;
  decide(observed: O, now: Date): Plan<S>;
  /** Undoes what the controller did for the object. Without a finalizer it is called only on uninstall. */
  release?(observed: O): Plan<S>;
}

/** The engine's services to a `LeaderTask`. */
export interface TaskContext {
  readonly reader: Reader;
  /** Calls `listener` for each existing object, then for each change. Returns the unsubscribe function. */
  readonly subscribe: <T extends KubeObject>(watch: Watch<T>, listener: (change: Change<T>) => void) => () => void;
  /** Calls `listener` when a watch fails, recovers or is refused. Returns the unsubscribe function. */
  readonly onWatchState: (listener: () => void) => () => void;
  /** Check this before each effect outside the process. */
  readonly isLeading: () => boolean;
}

/**
 * A task that runs on the leader and follows the cache without a work queue. Like a controller, it starts once its
 * watches have synced. On shutdown it stops after the controllers.
 */
export interface LeaderTask {
  readonly name: string;
  readonly reads: readonly [Watch, ...Watch[]];
  /** The watches in `reads` that the task runs without while the API server refuses them. */
  readonly optional: readonly Watch[];
  /** Returns the stop function. */
  start(context: TaskContext): () => void;
}

/** The pod at the other end of a stream, as the API server's TokenReview identified it. */
export interface StreamPod {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
}

export interface Stream {
  /** Sends one line, which must be a JSON value followed by a newline. */
  send(line: Uint8Array): void;
  end(): void;
}

export interface StreamListener {
  /** Called with each JSON value that the client sends. The value is not validated. */
  readonly message: (message: unknown) => void;
  readonly closed: () => void;
}

/** The reason for rejecting a stream. Both fields are sent to the client, and `cause` is also a metric label. */
export interface StreamRefusal {
  readonly cause: string;
  readonly sentence: string;
}

export interface StreamHandler {
  /**
   * Decides whether to accept a pod's stream. `hello` comes from the pod and is untrusted. To accept, return a
   * function, which is called immediately with the stream.
   */
  readonly accept: (
    pod: StreamPod,
    hello: Readonly<Record<string, unknown>>,
  ) => StreamRefusal | ((stream: Stream) => StreamListener);
  /** Called when the port is open. */
  readonly opened: () => void;
  /** Called each time the port cannot be opened. */
  readonly unavailable: () => void;
}

/** Opens a port for streams from pods. Returns the function that closes the port and all its streams. */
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

/**
 * A webhook's decision. `note` is a sentence for people, and `reason` goes into the audit annotations and a metric
 * label.
 */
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

/**
 * One admission endpoint. If `review` throws, the server responds with 500, which `failurePolicy: Fail` turns into a
 * denial.
 */
export interface Webhook<T extends KubeObject = KubeObject> {
  readonly name: string;
  /** URL path, starting with `/`. */
  readonly path: string;
  readonly kind: Kind<T> | readonly Kind<T>[];
  /** The decision for other kinds, which a stale configuration may send. If absent, such a request is malformed. */
  readonly otherKinds?: AdmissionDecision<T>;
  review(request: AdmissionRequest<T>): Promise<AdmissionDecision<T>>;
}
