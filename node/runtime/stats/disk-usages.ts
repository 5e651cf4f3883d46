import type { Clock } from '../../../base/clock.ts';
import { diskUsages, type DiskUsage } from '../container/disk-usage.ts';

/** How long a size stays cached, because counting the files of many containers takes CPU time. */
const freshMs = 60_000;

/** Caches the sizes of folders for a minute. */
export class DiskUsages {
  readonly #clock: Clock;
  readonly #known = new Map<string, { readonly usage: Promise<DiskUsage>; readonly atMs: number }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  of(folder: string): Promise<DiskUsage> {
    this.prepare([folder]);
    return this.#known.get(folder)!.usage;
  }

  /** Measures all uncached folders in one batch. */
  prepare(folders: readonly string[]): void {
    const nowMs = this.#clock.monotonicMs();
    const wanted = folders.filter((folder) => !(nowMs - (this.#known.get(folder)?.atMs ?? -Infinity) < freshMs));
    const all = diskUsages(wanted);
    for (const folder of wanted) {
      this.#known.set(folder, { usage: all.then((usageOf) => usageOf(folder)), atMs: nowMs });
    }
  }

  /** Forgets the sizes of all folders except these. */
  keepOnly(folders: ReadonlySet<string>): void {
    for (const folder of this.#known.keys()) if (!folders.has(folder)) this.#known.delete(folder);
  }
}
