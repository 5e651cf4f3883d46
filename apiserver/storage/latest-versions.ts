import type { CachedObject } from './cached-object.ts';
import { EtcdError, type EtcdClient, type KeyValue } from './etcd-client.ts';

/** An object's latest version (undefined if it does not exist): from the cache if current, else from the store. */
export type Latest = { readonly cached: CachedObject | undefined } | { readonly stored: KeyValue | undefined };

/** A request for the latest version of a key, from one or more callers. */
interface Lookup {
  readonly key: string;
  /** returns the cached version. It is not called until the request to the store is sent */
  readonly cached: () => CachedObject | undefined;
  readonly answer: Promise<Latest>;
  readonly settle: (latest: Latest | Promise<Latest>) => void;
}

function lookupOf(key: string, cached: Lookup['cached']): Lookup {
  const { promise: answer, resolve: settle } = Promise.withResolvers<Latest>();
  return { key, cached, answer, settle };
}

/** etcd's default limit is 128 comparisons per transaction */
const comparisonsMax = 100;

/**
 * Checks by a quorum read whether individual cached objects are current, without fetching their values. The store
 * compares their revisions with the cached ones, in one transaction for many callers. Callers that arrive during a
 * transaction wait for the next one, because the running one may miss writes that finished just before they arrived.
 */
export class LatestVersions {
  readonly #client: EtcdClient;
  #waiting = new Map<string, Lookup>();
  #running = false;

  constructor(client: EtcdClient) {
    this.#client = client;
  }

  of(key: string, cached: Lookup['cached']): Promise<Latest> {
    let lookup = this.#waiting.get(key);
    if (lookup === undefined) {
      lookup = lookupOf(key, cached);
      this.#waiting.set(key, lookup);
      if (!this.#running) void this.#run();
    }
    return lookup.answer;
  }

  async #run(): Promise<void> {
    this.#running = true;
    // wait, so that requests that arrived together share a transaction
    await Promise.resolve();
    while (this.#waiting.size > 0) {
      const lookups = [...this.#waiting.values()];
      this.#waiting = new Map();
      const parts: Promise<void>[] = [];
      for (let from = 0; from < lookups.length; from += comparisonsMax) {
        parts.push(this.#ask(lookups.slice(from, from + comparisonsMax)));
      }
      await Promise.all(parts);
    }
    this.#running = false;
  }

  async #ask(lookups: readonly Lookup[]): Promise<void> {
    const known = lookups.map(({ cached }) => cached());
    const guards = lookups.map(({ key }, i) => ({ key, modRevision: known[i]?.modRevision ?? 0 }));
    let answerOf: (i: number) => Latest | Promise<Latest>;
    try {
      const { succeeded, current } = await this.#client.write({ guards, operations: [], keysOnly: true });
      answerOf = (i) =>
        succeeded || (current[i]?.modRevision ?? 0) === guards[i]!.modRevision
          ? { cached: known[i] }
          : this.#read(lookups[i]!.key);
    } catch (error) {
      // the transaction writes nothing, so if its response is lost, we can safely read each key instead
      const isLost = error instanceof EtcdError && error.kind === 'unknown-outcome';
      answerOf = (i) => (isLost ? this.#read(lookups[i]!.key) : Promise.reject(error));
    }
    for (const [i, { settle }] of lookups.entries()) settle(answerOf(i));
  }

  async #read(key: string): Promise<Latest> {
    return { stored: (await this.#client.range({ key })).kvs[0] };
  }
}
