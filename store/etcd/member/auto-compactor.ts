import type { Clock } from '../../../base/clock.ts';
import type { Log } from '../../../base/log.ts';
import { MvccError } from '../../mvcc/types.ts';
import type { AutoCompaction } from '../options/member-options.ts';

export interface AutoCompactorOptions {
  readonly clock: Clock;
  readonly log: Log;
  readonly leads: () => boolean;
  readonly revision: () => number;
  /** resolves when the compaction is applied */
  readonly compact: (revision: number) => Promise<unknown>;
}

const hourMs = 3_600_000;
/** how many times the revision is recorded between two compactions; a higher number makes the retention more precise */
const checksPerPeriod = 10;
const revisionEveryMs = 5 * 60_000;

/**
 * Compacts automatically on the leader, by age or by number of revisions, like etcd's compactors:
 *
 *     periodic, 30 min: records the revision every 3 min; compacts every 30 min up to the revision of 30 min ago
 *     periodic, 24 h:   records the revision every 6 min; compacts every hour up to the revision of 24 h ago
 *     revision, 1000:   compacts every 5 min, and keeps the last 1,000 revisions
 *
 * A periodic compaction can be one recording interval late, and keep that much more history.
 * Followers also record revisions, so that a new leader knows which revision to compact to.
 */
export class AutoCompactor {
  readonly #options: AutoCompactorOptions;
  readonly #stop: () => void;
  #compacted = 0;
  #running: Promise<void> | undefined;

  constructor(mode: AutoCompaction, options: AutoCompactorOptions) {
    this.#options = options;
    const { clock } = options;
    if (mode.mode === 'revision') {
      this.#stop = clock.every(revisionEveryMs, () => this.#maybeCompact(options.revision() - mode.revisions));
      return;
    }
    const betweenMs = Math.min(mode.periodMs, hourMs);
    const checkMs = betweenMs / checksPerPeriod;
    const samplesMax = Math.floor(mode.periodMs / checkMs) + 1;
    const noted: number[] = [options.revision()];
    let lastMs = clock.monotonicMs();
    let waitMs = mode.periodMs;
    this.#stop = clock.every(checkMs, () => {
      const due = clock.monotonicMs() - lastMs >= waitMs;
      if (due && options.leads()) {
        this.#maybeCompact(noted[0]!, () => (lastMs = clock.monotonicMs()));
        waitMs = betweenMs;
      }
      noted.push(options.revision());
      if (noted.length > samplesMax) noted.shift();
    });
  }

  /** the current compaction, for tests */
  get running(): Promise<void> | undefined {
    return this.#running;
  }

  stop(): void {
    this.#stop();
  }

  #maybeCompact(revision: number, done = (): void => {}): void {
    const { leads } = this.#options;
    if (this.#running !== undefined || !leads() || revision <= 0 || revision === this.#compacted) return;
    this.#running = this.#compact(revision, done).finally(() => {
      this.#running = undefined;
    });
  }

  async #compact(revision: number, done: () => void): Promise<void> {
    const { log, clock, compact } = this.#options;
    const startMs = clock.monotonicMs();
    log.info({ revision }, 'starting auto compaction');
    try {
      await compact(revision);
    } catch (error) {
      // 'compacted' is not a failure: a client has already compacted at least this far
      if (!(error instanceof MvccError && error.kind === 'compacted')) {
        log.warn({ revision, err: error }, 'auto compaction failed; trying again');
        return;
      }
    }
    this.#compacted = revision;
    done();
    log.info({ revision, tookMs: Math.round(clock.monotonicMs() - startMs) }, 'completed auto compaction');
  }
}
