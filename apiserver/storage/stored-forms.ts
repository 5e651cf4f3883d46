import { encodeObject } from '../../api/codec/protobuf.ts';
import { withoutManagedFields, type KubeObject } from '../../api/meta/kube-object.ts';
import { gvkOfObject, typeOf } from '../../api/schema/schema.ts';
import { encodeForStore } from './stored-json.ts';
import { withProtobufMark } from './write-mark.ts';

/** etcd's default request size limit */
const requestBytesMax = 1.5 * 1024 * 1024;

export interface StoredForm {
  readonly value: Uint8Array;
  /** true if the object's managedFields were left out of `value` */
  readonly isStripped: boolean;
}

/**
 * Yields the object as JSON if that fits etcd's default size limit, and then as protobuf. Custom resources have no
 * protobuf encoding, so they are yielded as JSON whatever their size.
 */
function* encodings(object: KubeObject): Generator<Uint8Array> {
  const json = encodeForStore(object);
  const mayFit = json.length <= requestBytesMax;
  if (mayFit) yield json;
  const gvk = gvkOfObject(object);
  if (typeOf(gvk.group, gvk.version, gvk.kind) !== undefined) {
    const metadata = { ...object.metadata, resourceVersion: undefined };
    yield withProtobufMark(encodeObject({ ...object, metadata }, gvk));
  } else if (!mayFit) yield json; // the store may have a higher limit
}

/**
 * Yields the encodings of an object. The caller tries them in this order, until one is small enough for the store. JSON
 * comes first, because we serve it without decoding. But JSON escapes can take six bytes for one byte of a ConfigMap,
 * so Kubernetes' protobuf encoding is tried next. As a last resort, the object loses its managedFields, as in
 * Kubernetes.
 */
export function* storedForms(object: KubeObject, keepsManagers: boolean): Generator<StoredForm> {
  for (const value of encodings(object)) yield { value, isStripped: false };
  if (keepsManagers || object.metadata?.managedFields === undefined) return;
  for (const value of encodings(withoutManagedFields(object))) yield { value, isStripped: true };
}
