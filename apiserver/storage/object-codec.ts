import type { KubeObject } from '../../api/meta/kube-object.ts';

/**
 * Converts stored objects to their resource's version. Only custom objects need it, because they may be stored in
 * another version or with an older schema.
 */
export interface ObjectCodec {
  /** The apiVersion that objects get in the store. Absent if no stored object can have another one. */
  readonly storedVersion?: string;
  /** Converts stored objects together, in place or by returning new objects. Throws StatusError. */
  fromStored(objects: KubeObject[]): KubeObject[] | Promise<KubeObject[]>;
  toStored(object: KubeObject): KubeObject | Promise<KubeObject>;
  /** Like `fromStored`, for the JSON of a large object, on a worker thread. Absent if conversion needs a webhook. */
  fromLarge?(json: string): Promise<KubeObject>;
}
