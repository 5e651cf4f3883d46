import t from 'tap';
import type { Test } from 'tap';
import { silentLog } from '../../../base/log.ts';
import type { ConfState, Entry } from '../../core/types.ts';
import type { Applier } from '../applier.ts';
import { LogCompactor, type CompactorParts } from './log-compactor.ts';
import { LogWindow } from './log-window.ts';
import type { SnapshotMark } from '../wal/payload.ts';
import type { Wal } from '../wal/wal.ts';

const confState: ConfState = { voters: ['a'], votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false };

/** A log of 100 entries, all of them applied. */
function make(
  t: Test,
  parts: Partial<CompactorParts> = {},
  bytes = 10,
): { window: LogWindow; compactor: LogCompactor } {
  const entry = (index: number): Entry => ({ index, term: 1, type: 'normal', data: new Uint8Array(bytes) });
  const mark: SnapshotMark = { kind: 'boot', index: 0, term: 0, confState, logStart: { index: 0, term: 0 } };
  const entries = Array.from({ length: 100 }, (_, i) => entry(i + 1));
  const window = new LogWindow(mark, { term: 1, vote: '', commit: 100 }, entries, () => undefined);
  const wal = {
    mark,
    append: (_: object, __: boolean, done: () => void) => done(),
    releaseTo: () => Promise.resolve(),
  };
  const applier = { applied: 0, confStateAt: () => confState, forgetBefore: () => {} };
  const compactor = new LogCompactor({
    wal: wal as unknown as Wal,
    window,
    applier: applier as unknown as Applier,
    limits: { snapshotCount: 10, catchUpEntries: 5 },
    clock: { monotonicMs: () => 0 },
    log: silentLog,
    onFailed: (error) => t.fail(error.message),
    neededFrom: () => Infinity,
    ...parts,
  });
  applier.applied = 100;
  return { window, compactor };
}

void t.test('entries that a follower needs after its snapshot are kept, and compacted later', (t) => {
  let needed = 30;
  const { window, compactor } = make(t, { neededFrom: () => needed });
  compactor.stateDurable(80);
  t.equal(window.firstIndex(), 31);
  needed = Infinity;
  compactor.stateDurable(90);
  t.equal(window.firstIndex(), 86);
  t.end();
});

void t.test('the log is not compacted while a snapshot is being restored', (t) => {
  const { window, compactor } = make(t);
  compactor.pause();
  compactor.pause();
  compactor.stateDurable(80);
  compactor.resume();
  compactor.stateDurable(80);
  t.equal(window.firstIndex(), 1, 'one of two restores is still running');
  compactor.resume();
  compactor.stateDurable(80);
  t.equal(window.firstIndex(), 76);
  t.end();
});

void t.test('entries are compacted after 20 s, except the last 2 MiB and those that a follower needs', async (t) => {
  let nowMs = 0;
  let needed = Infinity;
  const limits = { snapshotCount: 10_000, catchUpEntries: 5_000 };
  const parts = { limits, clock: { monotonicMs: () => nowMs }, neededFrom: () => needed };
  const { window, compactor } = make(t, parts, 200_000);
  const firstAfter = (ms: number, durable: number): number => {
    nowMs += ms;
    compactor.stateDurable(durable);
    return window.firstIndex();
  };
  t.equal(firstAfter(0, 30), 1);
  t.equal(firstAfter(19_000, 50), 1);
  t.equal(firstAfter(1_000, 98), 31);
  needed = 40;
  t.equal(firstAfter(20_000, 99), 41);
  needed = Infinity;
  t.equal(firstAfter(20_000, 100), 91);
});
