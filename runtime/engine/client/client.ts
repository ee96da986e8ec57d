/** The Kubernetes API verbs on plain JSON objects. This file casts responses to the type of the requested `Kind`. */

import { isBadRequest, isExpired, isNotFound } from '../errors.ts';
import type { Fragment, Kind, KubeObject, LiveReader, ObjectKey, ObjectRef } from '../types.ts';
import { collectionPath, objectPath } from './paths.ts';
import type { RequestSpec, Transport } from './transport.ts';

export type CallOptions = Pick<RequestSpec, 'signal' | 'deadlineMs' | 'retries' | 'guard' | 'onWarning'>;

export interface ListOptions extends CallOptions {
  readonly namespace?: string | undefined;
  readonly labels?: string | undefined;
  readonly fields?: string | undefined;
  /** Page size. Default: no paging. */
  readonly limit?: number | undefined;
  readonly continueFrom?: string | undefined;
  readonly metadataOnly?: boolean | undefined;
}

export interface Page<T> {
  /** Each item has `apiVersion` and `kind`, although the API server omits them in lists. */
  readonly items: readonly T[];
  readonly resourceVersion: string;
  /** The continue token. Undefined on the last page. */
  readonly continueFrom: string | undefined;
}

export interface ApplyOptions extends CallOptions {
  readonly fieldManager: string;
  /** Take fields from other managers. Default true. */
  readonly force?: boolean;
  readonly subresource?: 'status';
  readonly dryRun?: boolean;
}

export interface PatchOptions extends WriteOptions {
  readonly subresource?: 'status' | 'scale' | undefined;
}

export interface WriteOptions extends CallOptions {
  /** By default the API server derives it from the user agent. */
  readonly fieldManager?: string | undefined;
}

export interface CreateOptions extends WriteOptions {
  /** Runs validation and admission but stores nothing. */
  readonly dryRun?: boolean;
}

export interface WatchOptions extends ListOptions {
  readonly resourceVersion?: string | undefined;
  /** Streams the existing objects before any changes. */
  readonly initialEvents?: boolean;
  /** The API server ends the stream after this long. */
  readonly timeoutSeconds: number;
}

export interface Client {
  /** Throws a 404 as `ApiError`; `liveReader` turns it into undefined. */
  get<T extends KubeObject>(kind: Kind<T>, key: ObjectKey, options?: CallOptions): Promise<T>;
  /** Returns one page if `limit` is set, and all objects otherwise. */
  list<T extends KubeObject>(kind: Kind<T>, options?: ListOptions): Promise<Page<T>>;
  create<T extends KubeObject>(kind: Kind<T>, object: T, options?: CreateOptions): Promise<T>;
  /** Sends a PUT, which fails with 409 if `metadata.resourceVersion` is out of date. */
  replace<T extends KubeObject>(kind: Kind<T>, object: T, options?: CreateOptions): Promise<T>;
  /** Server-side apply. */
  apply(fragment: Fragment, options: ApplyOptions): Promise<KubeObject>;
  /** Sends a JSON merge patch. If `target.uid` is given, the patch fails on an object with another uid. */
  mergePatch(target: ObjectRef, body: Readonly<Record<string, unknown>>, options?: PatchOptions): Promise<KubeObject>;
  /** Sends a JSON Patch. It does not check `target.uid`. */
  jsonPatch(target: ObjectRef, operations: readonly unknown[], options?: WriteOptions): Promise<KubeObject>;
  /** Deletes with background propagation. `target.uid`, if given, is a precondition. */
  remove(target: ObjectRef, options?: CallOptions): Promise<void>;
  /** Creates a ServiceAccount token for one audience, valid for ten minutes. */
  createToken(account: ObjectKey, audience: string, options?: CallOptions): Promise<string>;
  /** Opens a watch and returns its unparsed response body. */
  watch(kind: Kind, options: WatchOptions): Promise<AsyncIterable<Buffer>>;
  /** See `Transport.dropConnections`. */
  dropConnections(): void;
  close(): Promise<void>;
}

const serviceAccounts: Kind = { apiVersion: 'v1', kind: 'ServiceAccount', plural: 'serviceaccounts', namespaced: true };

export function createClient(transport: Transport): Client {
  const send = async <T extends KubeObject>(spec: RequestSpec): Promise<T> => (await transport.request(spec)) as T;
  return {
    get: (kind, key, options) => send({ ...options, method: 'GET', path: objectPath(kind, key) }),
    list: async <T extends KubeObject>(kind: Kind<T>, options: ListOptions = {}) =>
      pageOf(kind, (await transport.request(listRequest(kind, options))) as RawList<T>),
    create: (kind, object, { fieldManager, dryRun = false, ...options } = {}) =>
      send({
        ...options,
        method: 'POST',
        path: collectionPath(kind, object.metadata.namespace),
        query: { fieldManager, dryRun: dryRun ? 'All' : undefined },
        body: object,
      }),
    replace: (kind, object, { fieldManager, dryRun = false, ...options } = {}) =>
      send({
        ...options,
        method: 'PUT',
        path: objectPath(kind, nameOf(object)),
        query: { fieldManager, dryRun: dryRun ? 'All' : undefined },
        body: object,
      }),
    apply: ({ kind, body }, { fieldManager, force = true, subresource, dryRun = false, ...options }) =>
      send({
        ...options,
        method: 'PATCH',
        path: pathOf(objectPath(kind, nameOf(body)), subresource),
        query: { fieldManager, force: String(force), dryRun: dryRun ? 'All' : undefined },
        contentType: 'application/apply-patch+yaml',
        body,
      }),
    mergePatch: (target, body, options) =>
      send({ ...patchOf(target, options), contentType: 'application/merge-patch+json', body: guarded(target, body) }),
    jsonPatch: (target, operations, options) =>
      send({ ...patchOf(target, options), contentType: 'application/json-patch+json', body: operations }),
    remove: async (target, options) => {
      const preconditions = target.uid === undefined ? {} : { preconditions: { uid: target.uid } };
      const body = { apiVersion: 'v1', kind: 'DeleteOptions', propagationPolicy: 'Background', ...preconditions };
      await transport.request({ ...options, method: 'DELETE', path: objectPath(target.kind, target), body });
    },
    createToken: async (account, audience, options) => {
      const path = `${objectPath(serviceAccounts, account)}/token`;
      const spec = { audiences: [audience], expirationSeconds: 600 };
      const body = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', spec };
      const answer = await transport.request({ ...options, method: 'POST', path, body });
      return (answer as { readonly status: { readonly token: string } }).status.token;
    },
    watch: (kind, options) => transport.stream(watchRequest(kind, options)),
    dropConnections: () => transport.dropConnections(),
    close: () => transport.close(),
  };
}

/** Reads directly from the API server. 404 yields undefined and other failures throw. */
export function liveReader(client: Client, signal?: AbortSignal): LiveReader {
  return {
    get: async (kind, key) => {
      try {
        return await client.get(kind, key, { signal });
      } catch (error) {
        if (isNotFound(error)) return undefined;
        throw error;
      }
    },
    list: async <T extends KubeObject>(
      kind: Kind<T>,
      { fields, ...where }: { namespace?: string; labels?: string; fields?: string } = {},
    ) => {
      const items: T[] = [];
      const listed = (selected?: string): Promise<string> =>
        eachPage(
          client,
          kind,
          { ...where, fields: selected, signal },
          { begin: () => void (items.length = 0), take: (page) => void items.push(...page) },
        );
      try {
        await listed(fields);
      } catch (error) {
        // Field selectors on custom fields need Kubernetes 1.31 and a CRD that declares them.
        if (fields === undefined || !isBadRequest(error)) throw error;
        await listed();
      }
      return items;
    },
  };
}

/** Receives the pages of a list. */
export interface ListReader<T> {
  /** Called when a list starts or restarts. Discard earlier items: they may have been deleted since. */
  readonly begin: () => void;
  readonly take: (items: readonly T[]) => void;
}

/**
 * Lists in pages (default 500) and returns the resourceVersion. If the continue token expires (410), it restarts
 * without paging.
 */
export async function eachPage<T extends KubeObject>(
  client: Client,
  kind: Kind<T>,
  options: ListOptions,
  { begin, take }: ListReader<T>,
): Promise<string> {
  let continueFrom: string | undefined;
  begin();
  for (;;) {
    let page: Page<T>;
    try {
      page = await client.list(kind, { limit: 500, ...options, continueFrom });
    } catch (error) {
      if (continueFrom === undefined || !isExpired(error)) throw error;
      begin();
      page = await client.list(kind, { ...options, limit: undefined });
    }
    take(page.items);
    continueFrom = page.continueFrom;
    if (continueFrom === undefined) return page.resourceVersion;
  }
}

interface RawList<T> {
  readonly metadata?: { readonly resourceVersion?: string; readonly continue?: string };
  readonly items?: readonly T[] | null;
}

function pageOf<T extends KubeObject>(kind: Kind<T>, { metadata, items }: RawList<T>): Page<T> {
  return {
    items: (items ?? []).map((item) => objectOfKind(kind, item)),
    resourceVersion: metadata?.resourceVersion ?? '',
    continueFrom: metadata?.continue === '' ? undefined : metadata?.continue,
  };
}

/** Sets apiVersion and kind, which lists omit and metadata-only responses report as `PartialObjectMetadata`. */
export function objectOfKind<T extends KubeObject>({ apiVersion, kind }: Kind<T>, value: object): T {
  const object = value as T;
  return object.kind === kind && object.apiVersion === apiVersion ? object : { ...object, apiVersion, kind };
}

function nameOf({ kind, metadata: { namespace, name } }: KubeObject): ObjectKey {
  if (name === undefined) throw new Error(`a ${kind} without metadata.name cannot be addressed`);
  return { namespace, name };
}

function listRequest(kind: Kind, options: ListOptions): RequestSpec {
  const { namespace, labels, fields, limit, continueFrom, metadataOnly, ...call } = options;
  return {
    ...call,
    method: 'GET',
    path: collectionPath(kind, namespace),
    query: { labelSelector: labels, fieldSelector: fields, limit: limit?.toString(), continue: continueFrom },
    accept: acceptOf(metadataOnly, 'PartialObjectMetadataList'),
  };
}

function watchRequest(kind: Kind, options: WatchOptions): RequestSpec {
  const { resourceVersion, initialEvents, timeoutSeconds, ...list } = options;
  const { query, ...request } = listRequest(kind, list);
  const initial = initialEvents === true ? { sendInitialEvents: 'true', resourceVersionMatch: 'NotOlderThan' } : {};
  const watch = { watch: 'true', allowWatchBookmarks: 'true', timeoutSeconds: String(timeoutSeconds), resourceVersion };
  return {
    ...request,
    query: { ...query, ...watch, ...initial },
    accept: acceptOf(options.metadataOnly, 'PartialObjectMetadata'),
  };
}

function acceptOf(metadataOnly: boolean | undefined, as: string): string {
  return metadataOnly === true ? `application/json;as=${as};g=meta.k8s.io;v=1,application/json` : 'application/json';
}

function patchOf(target: ObjectRef, { subresource, fieldManager, ...options }: PatchOptions = {}) {
  const path = pathOf(objectPath(target.kind, target), subresource);
  return { ...options, method: 'PATCH', path, query: { fieldManager } } as const;
}

function pathOf(object: string, subresource: PatchOptions['subresource']): string {
  return subresource === undefined ? object : `${object}/${subresource}`;
}

function guarded({ uid }: ObjectRef, body: Readonly<Record<string, unknown>>): Readonly<Record<string, unknown>> {
  if (uid === undefined) return body;
  const { metadata } = body;
  return { ...body, metadata: { ...(typeof metadata === 'object' ? metadata : {}), uid } };
}
