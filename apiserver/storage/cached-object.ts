import { messageOf } from '../../base/message-of.ts';
import { heapHasRoomFor } from '../../base/system/heap-room.ts';
import { parseObject } from '../../api/codec/body.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import { decodeObject, hasProtobufPrefix } from '../../api/codec/protobuf.ts';
import { definitionFromV1beta1 } from '../../api/crd/from-v1beta1.ts';
import { applyDefaults } from '../../api/kinds/apply-defaults.ts';
import { gvkOfObject } from '../../api/schema/schema.ts';
import { isEncrypted } from './encryption/value-ciphers.ts';
import { UnreadableError, type KeyValue } from './etcd-client.ts';
import { largeBytes } from './large-bytes.ts';
import {
  bareJsonOf,
  parseMetadata,
  readStored,
  withoutManagedFields,
  withRevision,
  type StoredJson,
} from './stored-json.ts';

const decoder = new TextDecoder();

export const textOf = ({ value }: KeyValue): string => decoder.decode(value);

/** Decodes a value that Kuorum did not write. Protobuf gets defaults, because kube-apiserver leaves some out. */
function decodeOtherFormat(kv: KeyValue): KubeObject {
  if (isEncrypted(kv.value)) {
    throw new Error(
      'the value is encrypted, but --encryption-provider-config is not set or does not list its resource',
    );
  }
  if (hasProtobufPrefix(kv.value)) {
    const object: KubeObject = decodeObject(kv.value);
    return applyDefaults(object, gvkOfObject(object));
  }
  const object: KubeObject = parseObject(textOf(kv));
  return object.apiVersion === 'apiextensions.k8s.io/v1beta1' ? definitionFromV1beta1(object) : object;
}

function outlineOf({ metadata, type }: KubeObject): KubeObject {
  const { name, namespace, labels } = metadata ?? {};
  return { metadata: { name, namespace, labels }, ...(typeof type !== 'object' && { type }) };
}

/** The views of an object that a selector reads. */
export type Selectable = Pick<CachedObject, 'object' | 'outline'>;

/**
 * One revision of a stored object. Never change `object`: all lists and watches that return it share it.
 * A value in Kuorum's own storage format is kept as JSON text, and parsed only when a caller needs `object`.
 */
export class CachedObject {
  readonly key: string;
  readonly modRevision: number;
  readonly lease: string;
  /** the size of the stored form, for memory limits; 0 if the object was not read from the store */
  readonly storedBytes: number;
  /** the encryption provider and key name with which the value is stored; undefined if unknown */
  readonly form: string | undefined;
  /** undefined until it is needed */
  #object: KubeObject | undefined;
  /**
   * After `pack`, a weak reference to the decoded object. Callers recognize an unchanged object by its identity, so
   * they must get the same one for as long as they hold it.
   */
  #packed: WeakRef<KubeObject> | undefined;
  /** set only for a large object; see `outline` */
  #outline: KubeObject | undefined;
  #type: StoredJson['type'];
  #bareJson: string | undefined;
  /** weak, so that the encodings for a watch's initial events do not stay for as long as the object does */
  #frames: WeakRef<Map<string, Uint8Array | Promise<Uint8Array>>> | undefined;

  constructor(key: string, object: KubeObject, modRevision: number, lease: string, storedBytes = 0, form?: string) {
    this.key = key;
    this.#object = object;
    this.#type = object;
    this.modRevision = modRevision;
    this.lease = lease;
    this.storedBytes = storedBytes;
    this.form = form;
  }

  /**
   * Decodes a stored value. The stored JSON has no resourceVersion, so it is set from the mod revision.
   * The value may also be protobuf, as kube-apiserver writes it. Throws UnreadableError if it cannot be decoded.
   */
  static decode(kv: KeyValue): CachedObject {
    const { key, value } = kv;
    if (kv.unreadable !== undefined) {
      throw new UnreadableError([{ key, why: `unable to transform key "${key}": ${kv.unreadable}` }]);
    }
    const stored = readStored(value, kv.modRevision);
    if (stored !== undefined) return CachedObject.#ofJson(kv, stored, value.length, kv.form);
    try {
      return CachedObject.of(kv, decodeOtherFormat(kv));
    } catch (error) {
      throw new UnreadableError([{ key, why: `unable to decode key "${key}": ${messageOf(error)}` }]);
    }
  }

  static #ofJson(
    { key, modRevision, lease }: Pick<KeyValue, 'key' | 'modRevision' | 'lease'>,
    { type, bareJson }: StoredJson,
    storedBytes: number,
    form?: string,
  ): CachedObject {
    const made = new CachedObject(key, type, modRevision, lease, storedBytes, form);
    made.#bareJson = bareJson;
    made.#object = undefined;
    return made;
  }

  /** Wraps an object that was just written. `value` holds the bytes that were stored. */
  static written(
    kv: Pick<KeyValue, 'key' | 'modRevision' | 'lease'>,
    object: KubeObject,
    value?: Uint8Array,
  ): CachedObject {
    const metadata = { ...object.metadata, resourceVersion: String(kv.modRevision) };
    const written = new CachedObject(kv.key, { ...object, metadata }, kv.modRevision, kv.lease);
    written.#bareJson = value && readStored(value, kv.modRevision)?.bareJson;
    return written;
  }

  /** Wraps an already decoded object, and takes its key, revision and lease from `kv`. */
  static of(kv: KeyValue, object: KubeObject): CachedObject {
    object.metadata = { ...object.metadata, resourceVersion: String(kv.modRevision) };
    return new CachedObject(kv.key, object, kv.modRevision, kv.lease, kv.value.length, kv.form);
  }

  /** the API version in which the object is stored */
  get apiVersion(): string | undefined {
    return this.#type.apiVersion;
  }

  get object(): KubeObject {
    if (this.#object !== undefined) return this.#object;
    const object = this.#packed?.deref() ?? parseObject(this.json);
    this.#object = object;
    this.#maybeRelease();
    return object;
  }

  /** Unlike `object.metadata`, this does not parse and keep the whole object. */
  get metadata(): KubeObject['metadata'] {
    return this.#object?.metadata ?? parseMetadata(this.bareJson);
  }

  /** Has at least the name, namespace, labels and `type` of `object`, so that most selectors need not parse it. */
  get outline(): KubeObject {
    return this.#outline ?? this.object;
  }

  /**
   * Frees cached data that is not needed soon and can be recreated.
   * If the JSON is available, it keeps only the JSON, which takes a fifth of the decoded object's memory.
   */
  pack(): void {
    this.#frames = undefined;
    this.#release();
  }

  /** Keeps only the JSON if the object is large or memory is short. Parsed objects could otherwise fill the heap. */
  #maybeRelease(): void {
    const { length } = this.bareJson;
    if (length >= largeBytes || !heapHasRoomFor(length)) this.#release();
  }

  #release(): void {
    if (this.#object === undefined || this.#bareJson === undefined) return;
    if (this.#bareJson.length >= largeBytes) this.#outline ??= outlineOf(this.#object);
    if (this.#type === this.#object) {
      const { kind, apiVersion } = this.#object;
      this.#type = { kind, apiVersion };
    }
    this.#packed = new WeakRef(this.#object);
    this.#object = undefined;
  }

  /** JSON without kind and apiVersion, for items of lists. */
  get bareJson(): string {
    if (this.#bareJson !== undefined) return this.#bareJson;
    this.#bareJson = bareJsonOf(this.object);
    this.#maybeRelease();
    return this.#bareJson;
  }

  get json(): string {
    return this.#whole(this.bareJson);
  }

  /** The same JSON without managedFields. */
  get slim(): { readonly bareJson: string; readonly json: string } {
    const bareJson = withoutManagedFields(this.bareJson);
    return { bareJson, json: this.#whole(bareJson) };
  }

  #whole(bareJson: string): string {
    const { kind, apiVersion } = this.#type;
    return `{"kind":"${kind ?? ''}","apiVersion":"${apiVersion ?? ''}",${bareJson.slice(1)}`;
  }

  /** Returns the object in another encoding (a watch frame, protobuf, …). It is cached for a while, by `name`. */
  encoded<Bytes extends Uint8Array | Promise<Uint8Array>>(name: string, make: () => Bytes): Bytes | Uint8Array {
    const frames = this.#frames?.deref() ?? new Map<string, Uint8Array | Promise<Uint8Array>>();
    if (frames.size === 0) this.#frames = new WeakRef(frames);
    const known = frames.get(name) as Bytes | Uint8Array | undefined;
    if (known !== undefined) return known;
    const made = make();
    frames.set(name, made);
    if (made instanceof Promise) {
      const settle = (bytes?: Uint8Array): void => {
        if (bytes === undefined) frames.delete(name);
        else frames.set(name, bytes);
      };
      made.then(settle, () => settle());
    }
    return made;
  }

  /** Returns a copy without the parsed object, which takes about five times the memory of the JSON. */
  jsonOnly(): CachedObject {
    const { kind, apiVersion } = this.#type;
    const bareJson = this.#bareJson ?? bareJsonOf(this.object);
    return CachedObject.#ofJson(this, { type: { kind, apiVersion }, bareJson }, this.storedBytes, this.form);
  }

  /** Returns a copy with the same revision but different content, for the response to a dry run or a deletion. */
  withObject(object: KubeObject): CachedObject {
    return new CachedObject(this.key, object, this.modRevision, this.lease);
  }

  /** Returns the object for a DELETED watch event: its last state, with the deletion's revision as resourceVersion. */
  deletedAt(revision: number): CachedObject {
    const bareJson = this.#bareJson && withRevision(this.#bareJson, this.modRevision, revision);
    if (bareJson) {
      const place = { key: this.key, modRevision: revision, lease: this.lease };
      return CachedObject.#ofJson(place, { type: this.#type, bareJson }, this.storedBytes);
    }
    const metadata = { ...this.object.metadata, resourceVersion: String(revision) };
    return new CachedObject(this.key, { ...this.object, metadata }, revision, this.lease, this.storedBytes);
  }
}
