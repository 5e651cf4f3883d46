import type { KubeObject } from '../../api/meta/kube-object.ts';

/**
 * Converts objects between their stored form and the API version being served. Only custom objects need a codec,
 * because they may be stored in another version or with an older schema.
 */
export interface ObjectCodec {
  /** Converts a batch of stored objects, in place or by returning new objects. Throws StatusError. */
  fromStored(objects: KubeObject[]): KubeObject[] | Promise<KubeObject[]>;
  toStored(object: KubeObject): KubeObject | Promise<KubeObject>;
  /** Like `fromStored`, but converts a large object's JSON on a worker thread. Absent if conversion needs a webhook. */
  fromLarge?(json: string): Promise<KubeObject>;
}
