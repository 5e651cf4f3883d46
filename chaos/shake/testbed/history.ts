import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { GrpcEtcdClient } from '../../../apiserver/storage/grpc-etcd-client.ts';
import { prefixEnd, type KeyValue } from '../../../apiserver/storage/etcd-client.ts';
import { sleep } from '../../../base/clock.ts';
import { decodeObject, hasProtobufPrefix } from '../../../api/codec/protobuf.ts';
import type { KubeObject } from '../../../client/types.ts';
import { readPair } from '../../../cluster/cluster.ts';
import type { Layout } from '../../../cluster/files.ts';
import { changedPaths, fieldsOf, type Fields } from '../judge/fields.ts';
import { isLock, isSignificant } from '../judge/state.ts';

export interface Change {
  readonly key: string;
  readonly revision: number;
  readonly before: KubeObject | undefined;
  readonly after: KubeObject | undefined;
  /** the paths of the changed fields; empty if the object was created or removed */
  readonly paths: readonly string[];
  /** true if the object was created or removed, or its spec, data, finalizers or deletionTimestamp changed */
  readonly isTurn: boolean;
}

const prefix = '/registry/';
/** If a run has more changes than this, we assume that the operator never stops writing. */
export const changesMax = 20_000;

function objectOf({ value }: KeyValue): KubeObject | undefined {
  if (hasProtobufPrefix(value)) return decodeObject(value);
  const text = Buffer.from(value).toString();
  return text.startsWith('{') ? (JSON.parse(text) as KubeObject) : undefined;
}

/** Retries a call to the store, because calls time out on a very busy machine. All calls here are safe to retry. */
async function withRetries<T>(call: () => Promise<T>, tries = 10): Promise<T> {
  return tries === 1 ? call() : call().catch(() => sleep(100).then(() => withRetries(call, tries - 1)));
}

/** Watches the store directly, and so sees the changes to objects of every kind in one global order. */
export class History {
  /** the changes of this run, except those that touch only timestamps and bookkeeping fields */
  changes: Change[] = [];
  revision = 0;
  readonly #store: GrpcEtcdClient;
  readonly #fields = new WeakMap<KubeObject, Fields>();
  readonly #objects = new Map<string, KubeObject>();

  constructor({ pkiDir, replicas }: Layout) {
    const tls = { ca: readFileSync(join(pkiDir, 'etcd-ca.crt'), 'utf8'), ...readPair(pkiDir, 'apiserver-etcd-client') };
    this.#store = new GrpcEtcdClient({ servers: replicas.map(({ clientUrl }) => clientUrl), tls });
  }

  async start(): Promise<void> {
    const { kvs, revision } = await withRetries(() => this.#store.range({ key: prefix, rangeEnd: prefixEnd(prefix) }));
    for (const kv of kvs) this.#note(kv, objectOf(kv));
    this.revision = revision;
    this.#store.watch('/', revision + 1, {
      events: (events, newest) => {
        for (const { kv } of events) this.#note(kv, objectOf(kv));
        this.revision = newest;
      },
      progress: (newest) => (this.revision = Math.max(this.revision, newest)),
      closed: () => {},
    });
  }

  /** Resolves when this history contains all earlier writes. */
  async catchUp(): Promise<void> {
    const { revision } = await withRetries(() => this.#store.range({ key: `${prefix}health`, countOnly: true }));
    for (let waitedMs = 0; this.revision < revision && waitedMs < 5000; waitedMs++) await sleep(1);
  }

  get objects(): KubeObject[] {
    return [...this.#objects.values()].filter(isSignificant);
  }

  /** Returns the objects of any kind that have this name, each with its key in the store. */
  named(name: string, namespace: string): [string, KubeObject][] {
    return [...this.#objects].filter(
      ([, { metadata }]) => metadata?.name === name && (metadata.namespace ?? '') === namespace,
    );
  }

  isLockNamed(name: string, namespace: string): boolean {
    return this.named(name, namespace).some(([, object]) => isLock(object));
  }

  /** Rewrites an object unchanged, so that it gets a new resourceVersion as if another client had updated it. */
  async touch(key: string): Promise<void> {
    const [kv] = (await withRetries(() => this.#store.range({ key }))).kvs;
    if (kv === undefined) return;
    const guards = [{ key, modRevision: kv.modRevision }];
    await withRetries(() => this.#store.write({ guards, operations: [{ put: { key, value: kv.value } }] }));
  }

  async remove(key: string): Promise<void> {
    await withRetries(() => this.#store.write({ guards: [], operations: [{ delete: { key } }] }));
  }

  /** Compacts the store at the current revision, so that a recording of the run shows only later changes. */
  compact(): Promise<void> {
    return withRetries(() => this.#store.compact(this.revision));
  }

  #fieldsOf(object: KubeObject): Fields {
    if (!this.#fields.has(object)) this.#fields.set(object, fieldsOf(object));
    return this.#fields.get(object)!;
  }

  #note({ key, modRevision: revision }: KeyValue, after: KubeObject | undefined): void {
    const before = this.#objects.get(key);
    if (after === undefined) this.#objects.delete(key);
    else this.#objects.set(key, after);
    if (!isSignificant(after ?? before ?? {}) || this.changes.length >= changesMax) return;
    const paths = before && after ? changedPaths(this.#fieldsOf(before), this.#fieldsOf(after)) : [];
    if (before && after && paths.length === 0) return;
    const isTurn =
      paths.length === 0 || paths.some((path) => /^(spec|data|metadata\.(finalizers|deletionT))/.test(path));
    this.changes.push({ key, revision, before, after, paths, isTurn });
  }
}
