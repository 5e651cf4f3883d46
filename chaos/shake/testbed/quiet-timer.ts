import { setImmediate } from 'node:timers/promises';
import { sleep, systemClock } from '../../../base/clock.ts';
import { idOf, namedOf } from '../judge/state.ts';
import type { Change, History } from './history.ts';
import type { Traffic } from './traffic.ts';

/** The tick length grows with the quiet time, because checking for runnable threads at each tick costs CPU time. */
const tickMsAfter = (quietMs: number): number => Math.min(250, Math.max(40, quietMs / 4));
/** Each time the operator repeats a request, the quiet time grows by this much. */
const requestMs = 25;
/** The fraction of busy time that counts as quiet, so that a program that never stops computing cannot block a run. */
const busyShare = 1 / 20;
/** After this much quiet time, we assume that the cluster does nothing but garbage collection and heartbeats. */
const clusterRestsMs = 400;
/** A field that changes more often than this in one step is treated as a counter or a heartbeat. */
const restlessFrom = 5;

/**
 * Measures for how long the operator and the cluster have been quiet.
 * A plain timer would mistake a busy machine for a quiet operator, so:
 *
 *     a change, or a request not yet seen since the last change    resets the quiet time to 0
 *     a request is under way, or a thread is runnable              time counts at 1/20
 *     a repeated request                                           adds `requestMs`: the operator only polls or retries
 */
export class QuietTimer {
  quietMs = 0;
  /** like `quietMs`, but never reset */
  totalMs = 0;
  /** the longest quiet time that was ended by a change */
  pauseMs = 0;
  readonly #history: History;
  readonly #traffic: Traffic;
  readonly #isBusy: (withCluster: boolean) => boolean;
  readonly #fieldChanges = new Map<string, number>();
  /** fields that change so often (counters and heartbeats) that they no longer reset the quiet time */
  readonly #restless = new Map<string, readonly [id: string, path: string]>();
  #seen: { changes: number; new: number; repeated: number };
  #quietSinceMs = systemClock.monotonicMs();

  constructor(history: History, traffic: Traffic, isBusy: (withCluster: boolean) => boolean) {
    this.#history = history;
    this.#traffic = traffic;
    this.#isBusy = isBusy;
    this.#seen = { changes: history.changes.length, ...traffic.counts };
  }

  get restless(): (readonly [id: string, path: string])[] {
    return [...this.#restless.values()];
  }

  restart(): void {
    this.quietMs = 0;
    this.#quietSinceMs = systemClock.monotonicMs();
    this.#restless.clear();
  }

  async tick(): Promise<void> {
    const beganMs = systemClock.monotonicMs();
    const intendedMs = tickMsAfter(this.quietMs);
    const withCluster = this.quietMs < clusterRestsMs;
    await sleep(intendedMs);
    // if this process wakes late, let it read pending socket data before it counts the time as quiet
    await setImmediate();
    // while the cluster may still be working, count only the intended time, even if the timer fired late
    const tickMs = withCluster ? intendedMs : systemClock.monotonicMs() - beganMs;
    const { changes } = this.#history;
    const before = this.#seen;
    const now = { changes: changes.length, ...this.#traffic.counts };
    this.#seen = now;
    const hasChanged = changes.slice(before.changes).filter((change) => this.#counts(change)).length > 0;
    if (hasChanged) {
      this.pauseMs = Math.max(this.pauseMs, this.quietMs);
      this.#traffic.forgetRequests();
    }
    const isActive = hasChanged || now.new > before.new;
    const passedMs = tickMs * (isActive || this.#isBusy(withCluster) ? busyShare : 1);
    this.totalMs += hasChanged ? tickMs / 4 : passedMs;
    if (isActive) return this.restart();
    const countedMs = this.quietMs + passedMs + requestMs * (now.repeated - before.repeated);
    this.quietMs = Math.min(countedMs, systemClock.monotonicMs() - this.#quietSinceMs);
  }

  /** False if a change touches only counters and heartbeats. */
  #counts({ key, after, paths }: Change): boolean {
    const settled = paths.filter((path) => {
      const field = `${key} ${path}`;
      const count = (this.#fieldChanges.get(field) ?? 0) + 1;
      this.#fieldChanges.set(field, count);
      if (count > restlessFrom) this.#restless.set(field, [idOf(namedOf(after!)), path]);
      return count <= restlessFrom;
    });
    return paths.length === 0 || settled.length > 0;
  }
}
