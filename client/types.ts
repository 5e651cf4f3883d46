import type { ClientMetrics } from './client-metrics.ts';
import type { CredentialSource } from './exec-credential.ts';
import type { ClientPem } from '../base/crypto/client-pem.ts';
import type { ListMeta, ObjectMeta, Status } from '../api/types/meta-v1.ts';

/** The user to impersonate. The authenticated user needs the `impersonate` permission. */
export interface Impersonation {
  readonly user?: string;
  readonly uid?: string;
  readonly groups?: readonly string[];
  readonly extra?: Readonly<Record<string, readonly string[]>>;
}

/** Any object of the API. */
export interface KubeObject {
  apiVersion?: string;
  kind?: string;
  metadata?: ObjectMeta;
}

export interface KubeList<T> {
  apiVersion?: string;
  kind?: string;
  metadata: ListMeta;
  items: T[];
}

/**
 * Identifies a resource: `{group: 'apps', version: 'v1', resource: 'deployments', namespaced: true, kind:
 * 'Deployment'}`. resources.ts defines these for the built-in resources.
 */
export interface ResourceRef<T = KubeObject> {
  readonly group: string;
  readonly version: string;
  readonly resource: string;
  readonly kind: string;
  readonly namespaced: boolean;
  /** never set; it only carries the type `T`, so that `client.resource(pods)` is a `ResourceClient<Pod>` */
  readonly objectType?: T;
}

export interface ListOptions {
  /** default: all namespaces */
  namespace?: string;
  labelSelector?: string;
  fieldSelector?: string;
  limit?: number;
  continue?: string;
  resourceVersion?: string;
  resourceVersionMatch?: 'Exact' | 'NotOlderThan';
  /** Asks Kuorum's API server to leave out managedFields, which are 40 % of a pod. Other servers ignore it. */
  omitManagedFields?: boolean;
  signal?: AbortSignal;
}

export interface WatchOptions extends ListOptions {
  allowWatchBookmarks?: boolean;
  timeoutSeconds?: number;
}

export interface DeleteOptions {
  gracePeriodSeconds?: number;
  propagationPolicy?: 'Orphan' | 'Background' | 'Foreground';
  preconditions?: { uid?: string; resourceVersion?: string };
}

/** `apply` is server-side apply, with `fieldManager=kuorum` and `force=true` */
export type PatchType = 'json' | 'merge' | 'strategic' | 'apply';

export type WatchEvent<T> =
  | { type: 'ADDED' | 'MODIFIED' | 'DELETED' | 'BOOKMARK'; object: T }
  | { type: 'ERROR'; object: Status };

/** A Status response of the API server, or a failure to reach it (`code` 0). */
export class ApiError extends Error {
  override name = 'ApiError';
  readonly code: number;
  /** `NotFound`, `AlreadyExists`, `Conflict`, `Expired`, …; '' without a Status */
  readonly reason: string;
  readonly status: Status | undefined;
  constructor(code: number, reason: string, message: string, status?: Status, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
    this.reason = reason;
    this.status = status;
  }
}

export interface ResourceClient<T extends KubeObject> {
  readonly ref: ResourceRef;
  get(name: string, namespace?: string): Promise<T>;
  list(options?: ListOptions): Promise<KubeList<T>>;
  create(object: T, namespace?: string): Promise<T>;
  update(object: T): Promise<T>;
  updateStatus(object: T): Promise<T>;
  /** POSTs to a subresource, such as `binding` */
  createSubresource<R>(name: string, subresource: string, body: unknown, namespace?: string): Promise<R>;
  patch(name: string, type: PatchType, body: unknown, namespace?: string, subresource?: string): Promise<T>;
  delete(name: string, namespace?: string, options?: DeleteOptions): Promise<T | Status>;
  deleteCollection(options: ListOptions, deleteOptions?: DeleteOptions): Promise<void>;
  /** Ends when the server closes the watch or `signal` aborts. Throws ApiError if the watch cannot start. */
  watch(options: WatchOptions): AsyncIterable<WatchEvent<T>>;
  /**
   * Registers a function that returns the resource version that an informer has seen (Infinity while it does not
   * watch). The client sends the oldest such version with each write, and the server refuses the write if that version
   * dates from before the cluster's last restore. Returns a function that unregisters `seen`.
   */
  trackSeenVersion?(seen: () => number): () => void;
}

export interface ResourceOptions {
  /** get, list and watch request PartialObjectMetadata. Servers without support return whole objects */
  metadataOnly?: boolean;
  /** a list with a `limit` returns fewer objects per page if they are large */
  smallPages?: boolean;
  /**
   * get, list and watch request a Table, with the columns of `kubectl get`.
   * Servers without support return whole objects
   */
  asTable?: boolean;
}

/** A connection to an API server with one identity. Implemented by `createKubeClient` in kube-client.ts. */
export interface KubeClient {
  resource<T extends KubeObject>(ref: ResourceRef<T> | ResourceRef, options?: ResourceOptions): ResourceClient<T>;
  /** sends JSON to any path, for example `/version`. `accept` names the wanted formats; default JSON */
  request<R>(method: string, path: string, body?: unknown, signal?: AbortSignal, accept?: string): Promise<R>;
  /** GETs a path and streams the response. For responses that are endless or not JSON, such as a container's log */
  stream?(path: string, signal?: AbortSignal): Promise<AsyncIterable<Uint8Array>>;
  /** returns a client with the same connections, whose requests end when `signal` aborts. Its `close` does nothing */
  scoped?(signal: AbortSignal): KubeClient;
  /**
   * Until the returned function is called, writes report at most the resource version that the informers have seen now
   * (see `trackSeenVersion`). So the server refuses them after a restore, even once the informers have caught up.
   * The pin does not apply to the clients that `scoped` returns.
   */
  pinSeenVersion?(): () => void;
  close(): Promise<void>;
}

/** The options of `createKubeClient`; `loadKubeconfig(path)` in kubeconfig.ts reads them from a file. */
export interface ClientConfig extends ClientPem {
  /** the URLs of the API servers; if one is unreachable, the client tries the next */
  readonly servers: readonly string[];
  /**
   * returns the current certificates. It must return the same object until they change. Changed
   * certificates take effect at the next request
   */
  readonly current?: () => ClientPem;
  readonly token?: string;
  /** a file with the current token, which replaces `token` */
  readonly tokenFile?: string;
  /** credentials from a kubeconfig's exec plugin; their token replaces `token` */
  readonly credentials?: CredentialSource;
  readonly basic?: { readonly username: string; readonly password: string };
  readonly impersonate?: Impersonation;
  /** the proxy for all connections: http, https or socks5 */
  readonly proxyUrl?: string;
  readonly userAgent?: string;
  /** receives the server's warnings about write requests, such as an unknown field */
  readonly onWarning?: (text: string) => void;
  /**
   * Integers above 2^53 arrive as marked strings (api/meta/large-integer.ts) instead of rounded numbers. Set it in a
   * program that writes back objects of any kind
   */
  readonly keepsAllIntegers?: boolean;
  /** counts the requests */
  readonly metrics?: ClientMetrics;
  /** the name in the server's certificate, if it is not the URL's host */
  readonly tlsServerName?: string;
  readonly insecureSkipTlsVerify?: boolean;
  /** the timeout of a whole request, except for watches; default 60 s */
  readonly requestTimeoutMs?: number;
  /**
   * If a connection (with HTTP/1.1: a server) sends nothing for this long during a request, the client probes it. If
   * the probe fails, the client aborts the requests on it. Default 5 s
   */
  readonly probeAfterSilenceMs?: number;
}

export interface InformerHandlers<T> {
  added?(object: T): void;
  updated?(previous: T, object: T): void;
  deleted?(object: T): void;
}

/** Reads an informer's cache. Objects are shared, so never change them. */
export interface Lister<T extends KubeObject> {
  /** the number of objects */
  readonly size: number;
  get(name: string, namespace?: string): T | undefined;
  list(namespace?: string): T[];
  /** the objects that have `value` in the index `index`, which was added with `Informer.addIndex` */
  byIndex(index: string, value: string): T[];
  /** objects whose controller owner has this uid */
  ownedBy(uid: string): T[];
}

/**
 * Caches the objects of a resource: it lists them, watches for changes, and lists again after a 410. Implemented in
 * informer.ts; an InformerFactory shares informers.
 */
export interface Informer<T extends KubeObject> {
  readonly ref: ResourceRef;
  readonly lister: Lister<T>;
  /** false while the cache cannot follow the server, for example because the resource's CRD was deleted */
  readonly isWatching: boolean;
  addHandlers(handlers: InformerHandlers<T>): void;
  addIndex(name: string, valuesOf: (object: T) => string[]): void;
  start(): void;
  /** resolves after the first complete list */
  synced(): Promise<void>;
  stop(): Promise<void>;
}

/** `namespace/name`, or `name` for cluster-scoped objects. */
export const keyOf = (object: KubeObject): string => {
  const meta = object.metadata;
  return meta?.namespace ? `${meta.namespace}/${meta.name ?? ''}` : (meta?.name ?? '');
};

/** Returns the objects sorted by key. A cache lists them in the order of their last changes. */
export const inKeyOrder = <T extends KubeObject>(objects: readonly T[]): T[] =>
  objects
    .map((object) => ({ object, key: keyOf(object) }))
    .sort((a, b) => (a.key < b.key ? -1 : Number(a.key > b.key)))
    .map(({ object }) => object);

export { controllerOf } from '../api/meta/kube-object.ts';
