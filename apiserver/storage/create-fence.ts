import type { EtcdClient, Guard, KeyValue } from './etcd-client.ts';

/**
 * Invalidates creates that are still in flight. Their guard "the key does not exist" becomes true again after a delete,
 * so a create that a slow etcd member forwards late would bring the object back. Each create therefore has a second
 * guard, on the revision of a dedicated key (the fence). Writing that key makes all earlier creates fail.
 */
export class CreateFence {
  readonly #client: EtcdClient;
  /** the guard that each create adds; it may be outdated, because other API servers also write the fence key */
  guard: Guard;

  constructor(client: EtcdClient, key: string) {
    this.#client = client;
    this.guard = { key, modRevision: 0 };
  }

  /** After a failed create, refreshes `guard` from the fence key `found`. True if the guard `used` was stale. */
  follow(used: Guard, found: KeyValue | undefined): boolean {
    this.guard = { ...used, modRevision: found?.modRevision ?? 0 };
    return this.guard.modRevision !== used.modRevision;
  }

  /** Writes the fence key. Resolves with that write's revision; creates now in flight cannot succeed after it. */
  async raise(): Promise<number> {
    const { key } = this.guard;
    const { revision } = await this.#client.write({
      guards: [],
      operations: [{ put: { key, value: Buffer.alloc(0) } }],
    });
    this.guard = { key, modRevision: revision };
    return revision;
  }
}
