import { sleep } from '../../base/clock.ts';
import { EtcdError, type KeyValue, type RangeRequest, type RangeResponse } from './etcd-client.ts';

type Put = Pick<KeyValue, 'key' | 'modRevision' | 'value'>;

const retryDelayMs = 200;
/** An etcd member that was paused can answer one read from old data, so one failed check proves nothing. */
const failuresMax = 2;

/**
 * Detects that the store has lost writes, as after a restore of older data. Unless they relist, caches and clients
 * would keep objects that are gone, and miss new objects that reuse old revisions. This class checks that the store's
 * revision is at least the newest one that we saw. Other clients' writes may have raised the revision again, so it also
 * checks that the newest put that we saw still exists.
 */
export class HistoryCheck {
  readonly #read: (request: RangeRequest) => Promise<RangeResponse>;
  readonly #onLoss: (revision: number) => void;
  #revision = 0;
  #put: Put | undefined;
  #isChecking = false;

  constructor(read: (request: RangeRequest) => Promise<RangeResponse>, onLoss: (revision: number) => void) {
    this.#read = read;
    this.#onLoss = onLoss;
  }

  /** the newest revision that we saw. A later quorum read never returns an older one */
  get revision(): number {
    return this.#revision;
  }

  saw(revision: number, put?: Put): void {
    this.#revision = Math.max(this.#revision, revision);
    if (put !== undefined && put.modRevision > (this.#put?.modRevision ?? 0)) this.#put = put;
  }

  /** Checks in the background, as soon as the store answers. `key` is any key that we may read. */
  start(key: string): void {
    if (this.#isChecking) return;
    this.#isChecking = true;
    void this.#check(key, this.#revision, this.#put).finally(() => (this.#isChecking = false));
  }

  async #check(key: string, revision: number, put: Put | undefined): Promise<void> {
    let failures = 0;
    while (failures < failuresMax) {
      try {
        const now = await this.#read({ key, countOnly: true });
        if (now.revision >= revision && (put === undefined || (await this.#has(put)))) return;
        failures++;
      } catch (error) {
        // Retry only while the store is unavailable. If the put's revision was compacted, the check cannot run. It is
        // not needed then, because the watches must relist anyway.
        if (!(error instanceof EtcdError) || error.kind !== 'unavailable') return;
      }
      await sleep(retryDelayMs);
    }
    this.#onLoss(revision);
  }

  async #has({ key, modRevision, value }: Put): Promise<boolean> {
    const [found] = (await this.#read({ key, revision: modRevision })).kvs;
    return found?.modRevision === modRevision && Buffer.compare(found.value, value) === 0;
  }
}
