import { setMaxListeners } from 'node:events';
import { systemClock, type Clock } from '../base/clock.ts';
import { goJson } from '../api/meta/go-text.ts';
import { omitManagedFieldsParam } from '../api/meta/omit-managed-fields.ts';
import type { Status } from '../api/types/meta-v1.ts';
import { messageOf } from './api-errors.ts';
import { parseJsonLines } from './json-lines.ts';
import { PageSizer } from './page-sizer.ts';
import { apiVersionOf, resourcePath } from './resources.ts';
import { Transport } from './transport.ts';
import { ApiError } from './types.ts';
import type {
  ClientConfig,
  DeleteOptions,
  KubeClient,
  KubeList,
  KubeObject,
  ListOptions,
  PatchType,
  ResourceClient,
  ResourceOptions,
  ResourceRef,
  WatchEvent,
  WatchOptions,
} from './types.ts';

const patchContentTypes: Record<PatchType, string> = {
  json: 'application/json-patch+json',
  merge: 'application/merge-patch+json',
  strategic: 'application/strategic-merge-patch+json',
  apply: 'application/apply-patch+yaml',
};
const applyQuery = '?fieldManager=kuorum&force=true';

const metadataAccept = {
  object: 'application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1,application/json',
  list: 'application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,application/json',
};
const tableType = 'application/json;as=Table;g=meta.k8s.io;v=v1,application/json';
const tableAccept = { object: tableType, list: tableType };

/** Creates a client for one user. It keeps TLS connections alive, and fails over between the configured servers. */
export function createKubeClient(config: ClientConfig, clock: Clock = systemClock): KubeClient {
  const transport = new Transport(config, clock);
  return clientOf(transport, undefined, () => transport.close());
}

function clientOf(transport: Transport, scope: AbortSignal | undefined, close: () => Promise<void>): KubeClient {
  const pins = new Set<{ readonly seen: number }>();
  const pinnedVersion = (): number => Math.min(...Array.from(pins, ({ seen }) => seen));
  return {
    resource: <T extends KubeObject>(ref: ResourceRef<T> | ResourceRef, options: ResourceOptions = {}) =>
      new RestResource<T>(transport, ref, options, scope, pinnedVersion),
    async request<R>(method: string, path: string, body?: unknown, signal?: AbortSignal, accept?: string): Promise<R> {
      const text = body === undefined ? undefined : goJson(body);
      return (await transport.request({
        method,
        path,
        body: text,
        accept,
        signals: [scope, signal],
        pinnedVersion: pinnedVersion(),
      })) as R;
    },
    stream: (path, signal) =>
      transport.stream({ method: 'GET', path, accept: 'text/plain, */*', signals: [scope, signal] }),
    scoped(signal) {
      // Every running request listens to this signal, so remove the limit on listeners.
      setMaxListeners(0, signal);
      return clientOf(transport, signal, async () => {});
    },
    pinSeenVersion() {
      const pin = { seen: transport.seen };
      pins.add(pin);
      return () => void pins.delete(pin);
    },
    close,
  };
}

class RestResource<T extends KubeObject> implements ResourceClient<T> {
  readonly ref: ResourceRef;
  readonly #transport: Transport;
  readonly #accept: { object?: string; list?: string };
  readonly #pageSizer: PageSizer | undefined;
  readonly #scope: AbortSignal | undefined;
  readonly #pinnedVersion: () => number;

  constructor(
    transport: Transport,
    ref: ResourceRef,
    options: ResourceOptions,
    scope: AbortSignal | undefined,
    pinnedVersion: () => number,
  ) {
    this.#pinnedVersion = pinnedVersion;
    this.#scope = scope;
    this.#transport = transport;
    this.ref = ref;
    this.#pageSizer = options.smallPages ? new PageSizer() : undefined;
    this.#accept = options.metadataOnly ? metadataAccept : options.asTable ? tableAccept : {};
  }

  async get(name: string, namespace = ''): Promise<T> {
    const path = this.#path(namespace, name);
    return (await this.#transport.request({
      method: 'GET',
      path,
      accept: this.#accept.object,
      signals: [this.#scope],
    })) as T;
  }

  list(options: ListOptions = {}): Promise<KubeList<T>> {
    if (!this.#pageSizer || !options.limit) return this.#list(options);
    return this.#pageSizer.read(options.limit, (limit, onProgress) => this.#list({ ...options, limit }, onProgress));
  }

  async #list(options: ListOptions, onProgress?: (bytes: number) => void): Promise<KubeList<T>> {
    const path = this.#path(options.namespace) + queryOf(options);
    const signals = [this.#scope, options.signal];
    const request = { method: 'GET', path, accept: this.#accept.list, signals, onProgress };
    const list = (await this.#transport.request(request)) as KubeList<T>;
    list.items ??= [];
    return list;
  }

  async create(object: T, namespace = object.metadata?.namespace ?? ''): Promise<T> {
    return (await this.#send('POST', this.#path(namespace), this.#typed(object))) as T;
  }

  async update(object: T): Promise<T> {
    return (await this.#send('PUT', this.#pathOf(object), this.#typed(object))) as T;
  }

  async updateStatus(object: T): Promise<T> {
    return (await this.#send('PUT', this.#pathOf(object, 'status'), this.#typed(object))) as T;
  }

  async createSubresource<R>(name: string, subresource: string, body: unknown, namespace = ''): Promise<R> {
    return (await this.#send('POST', this.#path(namespace, name, subresource), body)) as R;
  }

  async patch(name: string, type: PatchType, body: unknown, namespace = '', subresource = ''): Promise<T> {
    return (await this.#transport.request({
      method: 'PATCH',
      path: `${this.#path(namespace, name, subresource)}${type === 'apply' ? applyQuery : ''}`,
      accept: this.#accept.object,
      contentType: patchContentTypes[type],
      body: goJson(body),
      signals: [this.#scope],
      pinnedVersion: this.#pinnedVersion(),
    })) as T;
  }

  async delete(name: string, namespace = '', options?: DeleteOptions): Promise<T | Status> {
    if (name === '') throw new Error('cannot delete an object without a name'); // the path would name the whole collection
    return (await this.#send('DELETE', this.#path(namespace, name), deleteBody(options))) as T | Status;
  }

  async deleteCollection(options: ListOptions, deleteOptions?: DeleteOptions): Promise<void> {
    const path = this.#path(options.namespace) + queryOf(options);
    // the response lists all deleted objects, so ask for their metadata only
    await this.#send('DELETE', path, deleteBody(deleteOptions), metadataAccept.list);
  }

  async *watch(options: WatchOptions): AsyncGenerator<WatchEvent<T>, void, void> {
    const path = this.#path(options.namespace) + queryOf(options, { watch: 'true' });
    const { signal } = options;
    try {
      const bytes = await this.#transport.stream({
        method: 'GET',
        path,
        accept: this.#accept.object,
        signals: [this.#scope, signal],
      });
      for await (const event of parseJsonLines<WatchEvent<T>>(bytes, undefined, this.#transport.parserFor(path))) {
        if (signal?.aborted) return;
        yield event;
      }
    } catch (error) {
      if (signal?.aborted || this.#scope?.aborted) return;
      if (error instanceof ApiError) throw error;
      throw new ApiError(0, '', `watch ${path} broke: ${messageOf(error)}`, undefined, { cause: error });
    }
  }

  trackSeenVersion(seen: () => number): () => void {
    return this.#transport.trackSeenVersion(seen);
  }

  #send(method: string, path: string, body: unknown, accept?: string): Promise<unknown> {
    const text = body === undefined ? undefined : goJson(body);
    return this.#transport.request({
      method,
      path,
      body: text,
      accept,
      signals: [this.#scope],
      pinnedVersion: this.#pinnedVersion(),
    });
  }

  #path(namespace = '', name = '', subresource = ''): string {
    return resourcePath(this.ref, namespace, name, subresource);
  }

  #pathOf(object: T, subresource = ''): string {
    return this.#path(object.metadata?.namespace, object.metadata?.name, subresource);
  }

  /** Adds apiVersion and kind. Request bodies need them, but objects that come from a list lack them. */
  #typed(object: T): T {
    return { ...object, apiVersion: apiVersionOf(this.ref), kind: this.ref.kind };
  }
}

const deleteBody = (options: DeleteOptions | undefined): object | undefined =>
  options && { apiVersion: 'v1', kind: 'DeleteOptions', ...options };

const queryKeys = [
  'labelSelector',
  'fieldSelector',
  'limit',
  'continue',
  'resourceVersion',
  'resourceVersionMatch',
  'allowWatchBookmarks',
  'timeoutSeconds',
  omitManagedFieldsParam,
] as const;

function queryOf(options: WatchOptions, fixed: Record<string, string> = {}): string {
  const query = new URLSearchParams(fixed);
  for (const key of queryKeys) {
    const value = options[key];
    if (value !== undefined && value !== '') query.set(key, String(value));
  }
  const text = query.toString();
  return text === '' ? '' : `?${text}`;
}
