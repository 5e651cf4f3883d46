import { withLease } from './lease.ts';

interface Change {
  readonly work: () => Promise<readonly string[]>;
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

/**
 * Batches a process's concurrent changes to the image store, to take the store's lease (a lock) once per batch.
 * Otherwise a hundred containers that start together would wait for the lease one by one. A change may return items to
 * delete. `takeAway` gets the whole batch's items, and returns delete functions to run after the lease is released.
 */
export class GroupedChanges {
  readonly #lease: string;
  readonly #takeAway: (found: ReadonlySet<string>) => Promise<readonly (() => Promise<void>)[]>;
  #waiting: Change[] = [];
  #isRunning = false;

  constructor(lease: string, takeAway: (found: ReadonlySet<string>) => Promise<readonly (() => Promise<void>)[]>) {
    this.#lease = lease;
    this.#takeAway = takeAway;
  }

  /** Settles when `work` and its deletions are done and the lease is released, so that the process may exit. */
  run(work: () => Promise<readonly string[]>): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#waiting.push({ work, resolve, reject });
      if (!this.#isRunning) void this.#runAll();
    });
  }

  async #runAll(): Promise<void> {
    this.#isRunning = true;
    while (this.#waiting.length > 0) await this.#runGroup();
    this.#isRunning = false;
  }

  async #runGroup(): Promise<void> {
    let group: Change[] = [];
    const deleting: Change[] = [];
    const settlers: (() => void)[] = [];
    try {
      const deletions = await withLease(this.#lease, async () => {
        group = this.#waiting;
        this.#waiting = [];
        const found = new Set<string>();
        for (const change of group) {
          try {
            const own = await change.work();
            for (const each of own) found.add(each);
            if (own.length > 0) deleting.push(change);
            else settlers.push(change.resolve);
          } catch (error) {
            settlers.push(() => change.reject(error));
          }
        }
        return found.size === 0 ? [] : this.#takeAway(found);
      }).finally(() => settlers.forEach((settle) => settle()));
      // the next batch need not wait for the deletions
      void this.#delete(deletions, deleting);
    } catch (error) {
      for (const { reject } of group.length > 0 ? group : this.#waiting.splice(0)) reject(error);
    }
  }

  async #delete(deletions: readonly (() => Promise<void>)[], changes: readonly Change[]): Promise<void> {
    try {
      for (const deletion of deletions) await deletion();
      for (const { resolve } of changes) resolve();
    } catch (error) {
      for (const { reject } of changes) reject(error);
    }
  }
}
