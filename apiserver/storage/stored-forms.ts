import { encodeObject } from '../../api/codec/protobuf.ts';
import type { KubeObject } from '../../api/meta/kube-object.ts';
import { withoutManagedFields } from '../../api/meta/kube-object.ts';
import { parseGroupVersion, typeOf } from '../../api/schema/schema.ts';
import { encodeForStore } from './stored-json.ts';
import { withProtobufMark } from './write-mark.ts';

/** etcd's default request size limit */
const requestBytesMax = 1.5 * 1024 * 1024;

export interface StoredForm {
  readonly value: Uint8Array;
  /** true if it lacks the object's managedFields */
  readonly isStripped: boolean;
}

/** Returns the encodings of an object that are worth a try. Custom objects have only JSON. */
function* encodings(object: KubeObject): Generator<Uint8Array> {
  const json = encodeForStore(object);
  const mayFit = json.length <= requestBytesMax;
  if (mayFit) yield json;
  const gvk = { ...parseGroupVersion(object.apiVersion ?? ''), kind: object.kind ?? '' };
  if (typeOf(gvk.group, gvk.version, gvk.kind) !== undefined) {
    const metadata = { ...object.metadata, resourceVersion: undefined };
    yield withProtobufMark(encodeObject({ ...object, metadata }, gvk));
  } else if (!mayFit) yield json; // the store may have a higher limit
}

/**
 * Yields the encodings of an object in the order in which to try them, until the store accepts the size of one. JSON
 * comes first, because we serve it without decoding. But JSON escapes can take six bytes for one byte of a ConfigMap,
 * so Kubernetes' protobuf follows. As a last resort, the object loses its managedFields, as in Kubernetes.
 */
export function* storedForms(object: KubeObject, keepsManagers: boolean): Generator<StoredForm> {
  for (const value of encodings(object)) yield { value, isStripped: false };
  if (keepsManagers || object.metadata?.managedFields === undefined) return;
  for (const value of encodings(withoutManagedFields(object))) yield { value, isStripped: true };
}
