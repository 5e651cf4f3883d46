import t from 'tap';
import { silentLog } from '../../base/log.ts';
import { seededRandom, type Random } from '../../base/random.ts';
import { emptyConfState } from '../../raft/core/memory-storage.ts';
import type { Entry } from '../../raft/core/types.ts';
import { openWal } from '../../raft/runtime/wal/open-wal.ts';
import { EventQueue, ProcessLifetime } from './event-queue.ts';
import { drainMicrotasks, inMacroTask } from './microtasks.ts';
import { MachineClock } from './sim-clock.ts';
import { SimDisk } from './sim-disk.ts';

const boot = { kind: 'boot' as const, index: 1, term: 1, confState: emptyConfState, logStart: { index: 1, term: 1 } };

/** Writes a log, injects faults and reopens it. Each time, the log must contain all acknowledged entries. */
class WalHarness {
  readonly #queue = new EventQueue();
  readonly #random: Random;
  readonly disk: SimDisk;
  readonly #clock: MachineClock;
  #life = new ProcessLifetime(this.#queue);
  #entries: Entry[] = [];
  /** the index of the last acknowledged entry */
  durable = 0;
  crashes = 0;

  constructor(seed: number) {
    this.#random = seededRandom(seed);
    this.disk = new SimDisk(this.#queue, seed, 'disk');
    this.#clock = new MachineClock(this.#queue, this.#random, 0);
  }

  run(steps: number): void {
    for (let i = 0; i < steps && this.#queue.step(Infinity); i++) drainMicrotasks();
  }

  /** simulates one process: opens the log, checks it, appends entries, and stops at a random point */
  live(): string | undefined {
    const life = new ProcessLifetime(this.#queue);
    this.#life = life;
    this.disk.started();
    let problem: string | undefined;
    this.#open(life).catch((error: Error) => {
      if (!this.disk.mayFail) problem = error.message;
    });
    // stop some processes early, before they overwrite the log tail that the previous process left
    this.run(10 + this.#random.below(this.#random.below(2) === 0 ? 30 : 400));
    return problem ?? this.#problem;
  }

  #problem: string | undefined;

  /** kills the process; `power` simulates a power failure, which also loses unsynced data */
  crash(power: boolean): void {
    this.#life.end();
    this.crashes++;
    this.disk.setErrors({});
    if (power) this.disk.lose(undefined);
  }

  async #open(life: ProcessLifetime): Promise<void> {
    const { wal, state } = await openWal({
      dir: '/d/wal',
      metadata: { nodeId: 'a', clusterId: 'c' },
      initial: { mark: boot, hardState: { term: 1, vote: '', commit: 1 } },
      fsync: true,
      segmentBytes: 10_000, // larger than a page, but small enough to create many segments
      disk: this.disk.of(life),
      clock: this.#clock.of(life),
      random: this.#random,
      log: silentLog,
    });
    this.#check(state.entries);
    this.#entries = [...state.entries];
    if (this.#random.below(3) === 0) this.disk.setErrors({ sync: 0.1, write: 0.05 });
    for (;;) {
      const index = (this.#entries.at(-1)?.index ?? 1) + 1;
      const data = new Uint8Array(this.#random.below(900)).fill(index % 251);
      const entry: Entry = { index, term: 1, type: 'normal', data };
      this.#entries.push(entry);
      // an unsynced entry becomes durable with the next synced one
      const sync = this.#random.below(4) > 0;
      await new Promise<void>((resolve) => wal.append({ entries: [entry] }, sync, resolve));
      if (sync) this.durable = index;
    }
  }

  #check(found: readonly Entry[]): void {
    const last = found.at(-1)?.index ?? 1;
    if (last < this.durable) this.#problem = `entry ${this.durable} was acknowledged, but the log ends at ${last}`;
    for (const { index, data } of found) {
      if (data.some((byte) => byte !== index % 251)) this.#problem = `entry ${index} has the wrong content`;
    }
  }
}

void t.test('the log keeps acknowledged entries after kills, failed syncs and power failures', async (t) => {
  const problems = await inMacroTask(() => {
    const problems: string[] = [];
    for (let seed = 0; seed < 100; seed++) {
      const harness = new WalHarness(seed);
      const random = seededRandom(seed + 1000);
      for (let life = 0; life < 12; life++) {
        const problem = harness.live();
        if (problem !== undefined) problems.push(`seed ${seed}, life ${life}: ${problem}`);
        harness.crash(random.below(2) === 0);
      }
    }
    return problems;
  });
  t.strictSame(problems, []);
});
