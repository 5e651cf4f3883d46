import type { Clock } from '../../base/clock.ts';

/** client-go's ExpectationsTimeout: we stop waiting for an event after this time. */
const timeoutMs = 5 * 60_000;

interface Expected {
  creations: number;
  readonly deletions: Set<string>;
  readonly sinceMs: number;
}

/**
 * Counts writes of a controller that its cache does not show yet.
 * Without this, a sync right after a create would miss the new pods and create them again.
 */
export class Expectations {
  readonly #clock: Clock;
  readonly #expected = new Map<string, Expected>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  expect(key: string, creations: number, deletedUids: readonly string[] = []): void {
    this.#expected.set(key, { creations, deletions: new Set(deletedUids), sinceMs: this.#clock.monotonicMs() });
  }

  /** Like `expect`, but keeps waiting for earlier creations. */
  expectDeletions(key: string, uids: readonly string[]): void {
    this.expect(key, this.satisfied(key) ? 0 : (this.#expected.get(key)?.creations ?? 0), uids);
  }

  /** Call it for failed creations too, because they cause no watch event. */
  creationObserved(key: string, count = 1): void {
    const expected = this.#expected.get(key);
    if (expected) expected.creations -= count;
  }

  deletionObserved(key: string, uid: string): void {
    this.#expected.get(key)?.deletions.delete(uid);
  }

  /** True if we deleted the object, but the cache does not show that yet. */
  awaitsDeletion(key: string, uid: string): boolean {
    return this.#expected.get(key)?.deletions.has(uid) ?? false;
  }

  satisfied(key: string): boolean {
    const expected = this.#expected.get(key);
    if (!expected) return true;
    if (expected.creations <= 0 && expected.deletions.size === 0) return true;
    return this.#clock.monotonicMs() - expected.sinceMs > timeoutMs;
  }

  /** Drops expired expectations, and returns the keys whose events never came, as after an expired watch. */
  takeOverdue(): string[] {
    const expired = [...this.#expected].filter(([, { sinceMs }]) => this.#clock.monotonicMs() - sinceMs > timeoutMs);
    for (const [key] of expired) this.forget(key);
    return expired.flatMap(([key, { creations, deletions }]) => (creations > 0 || deletions.size > 0 ? key : []));
  }

  forget(key: string): void {
    this.#expected.delete(key);
  }
}
