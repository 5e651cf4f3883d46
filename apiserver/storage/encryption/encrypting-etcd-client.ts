import { messageOf } from '../../../base/message-of.ts';
import type { EtcdClient, GuardedWrite, KeyValue, Operation, RangeRequest, WatchObserver } from '../etcd-client.ts';
import { transformerFor, type GroupResource, type Transformers } from './encryption-configuration.ts';
import type { ValueTransformer } from './value-transformer.ts';

export interface EncryptingOptions {
  readonly inner: EtcdClient;
  /** the prefix of all store keys, such as `/registry/` */
  readonly prefix: string;
  /** returns the current transformers; the map is a new object after each configuration change */
  readonly transformers: () => Transformers;
  /** maps a store key, given without `prefix`, to its resource; undefined for other keys, which are not encrypted */
  readonly resourceOf: (path: string) => GroupResource | undefined;
}

/**
 * An EtcdClient that encrypts and decrypts values according to an EncryptionConfiguration.
 * If it cannot decrypt a value, it sets the KeyValue's `unreadable` field to the reason.
 */
export class EncryptingEtcdClient implements EtcdClient {
  readonly #inner: EtcdClient;
  readonly #prefix: string;
  readonly #transformers: () => Transformers;
  readonly #resourceOf: EncryptingOptions['resourceOf'];
  /** transformers by group and resource; cleared when the configuration changes */
  readonly #known = new Map<string, ValueTransformer | undefined>();
  #knownOf: Transformers | undefined;

  constructor({ inner, prefix, transformers, resourceOf }: EncryptingOptions) {
    this.#inner = inner;
    this.#prefix = prefix;
    this.#transformers = transformers;
    this.#resourceOf = resourceOf;
  }

  #transformerOf(key: string): ValueTransformer | undefined {
    if (!key.startsWith(this.#prefix)) return undefined;
    const transformers = this.#transformers();
    if (transformers !== this.#knownOf) {
      this.#known.clear();
      this.#knownOf = transformers;
    }
    const found = this.#resourceOf(key.slice(this.#prefix.length));
    if (found === undefined) return undefined;
    const { group, resource } = found;
    const name = `${group}/${resource}`;
    if (this.#known.has(name)) return this.#known.get(name);
    const transformer = transformerFor(transformers, { group, resource });
    if (this.#known.size < rememberedMax) this.#known.set(name, transformer);
    return transformer;
  }

  /** Returns the name of the encryption key that a write to this store key would use. */
  formOf(key: string): string {
    return this.#transformerOf(key)?.form ?? '';
  }

  #open(kv: KeyValue): KeyValue {
    const transformer = this.#transformerOf(kv.key);
    if (kv.value.length === 0) return kv;
    if (transformer === undefined) return { ...kv, form: '' }; // a reload may add a rule for this key
    try {
      return { ...kv, ...transformer.open(kv.value, kv.key) };
    } catch (error) {
      return { ...kv, unreadable: messageOf(error) };
    }
  }

  #seal(operation: Operation): Operation {
    if (!('put' in operation)) return operation;
    const { put } = operation;
    const transformer = this.#transformerOf(put.key);
    return transformer === undefined ? operation : { put: { ...put, value: transformer.seal(put.value, put.key) } };
  }

  async range(request: RangeRequest) {
    const response = await this.#inner.range(request);
    return { ...response, kvs: response.kvs.map((kv) => this.#open(kv)) };
  }

  async write({ operations, ...rest }: GuardedWrite) {
    const result = await this.#inner.write({ ...rest, operations: operations.map((one) => this.#seal(one)) });
    return { ...result, current: result.current.map((kv) => kv && this.#open(kv)) };
  }

  watch(prefix: string, startRevision: number, observer: WatchObserver) {
    return this.#inner.watch(prefix, startRevision, {
      events: (events, revision) =>
        observer.events(
          events.map((event) => ({ ...event, kv: this.#open(event.kv) })),
          revision,
        ),
      progress: (revision) => observer.progress(revision),
      closed: (error) => observer.closed(error),
    });
  }

  leaseGrant(ttlSeconds: number) {
    return this.#inner.leaseGrant(ttlSeconds);
  }
  leaseKeepAlive(lease: string) {
    return this.#inner.leaseKeepAlive(lease);
  }
  leaseRevoke(lease: string) {
    return this.#inner.leaseRevoke(lease);
  }
  compact(revision: number) {
    return this.#inner.compact(revision);
  }
  status() {
    return this.#inner.status();
  }
  progressIsOrdered() {
    return this.#inner.progressIsOrdered();
  }
  close() {
    return this.#inner.close();
  }
}

const rememberedMax = 1_000;
