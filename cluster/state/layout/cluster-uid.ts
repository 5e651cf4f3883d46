/** Every cluster writes this key at its first start, and never deletes it. */
export const firstKey = Buffer.from('/registry/namespaces/kube-system');

/**
 * Returns the uid in the value of `firstKey`, which is JSON or protobuf. It tells the data of two clusters apart, and
 * survives a restore. Undefined if the value is missing or encrypted.
 */
export const clusterUidIn = (value: Uint8Array = new Uint8Array()): string | undefined =>
  /[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/.exec(Buffer.from(value).toString('latin1'))?.[0];
