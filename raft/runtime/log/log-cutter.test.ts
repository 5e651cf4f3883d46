import t from 'tap';
import type { Test } from 'tap';
import { silentLog } from '../../../base/log.ts';
import type { ConfState, Entry } from '../../core/types.ts';
import type { Applier } from '../applier.ts';
import { LogCutter } from './log-cutter.ts';
import { LogWindow } from './log-window.ts';
import type { SnapshotMark } from '../wal/payload.ts';
import type { Wal } from '../wal/wal.ts';

const confState: ConfState = { voters: ['a'], votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false };
const entry = (index: number): Entry => ({ index, term: 1, type: 'normal', data: new Uint8Array(10) });

/** A log of 100 entries, all of them applied. */
function make(t: Test, neededFrom: () => number = () => Infinity): { window: LogWindow; cutter: LogCutter } {
  const mark: SnapshotMark = { kind: 'boot', index: 0, term: 0, confState, logStart: { index: 0, term: 0 } };
  const entries = Array.from({ length: 100 }, (_, i) => entry(i + 1));
  const window = new LogWindow(mark, { term: 1, vote: '', commit: 100 }, entries, () => undefined);
  const wal = {
    mark,
    append: (_: object, __: boolean, done: () => void) => done(),
    releaseTo: () => Promise.resolve(),
  };
  const applier = { applied: 0, confStateAt: () => confState, forgetBefore: () => {} };
  const cutter = new LogCutter(
    wal as unknown as Wal,
    window,
    applier as unknown as Applier,
    { snapshotCount: 10, catchUpEntries: 5 },
    silentLog,
    (error) => t.fail(error.message),
    neededFrom,
  );
  applier.applied = 100;
  return { window, cutter };
}

void t.test('the log is kept while a snapshot is sent, and cut afterwards', (t) => {
  let needed = 30;
  const { window, cutter } = make(t, () => needed);
  cutter.stateDurable(80);
  t.equal(window.firstIndex(), 31);
  needed = Infinity;
  cutter.stateDurable(90);
  t.equal(window.firstIndex(), 86);
  t.end();
});

void t.test('nothing is cut while a snapshot is restored', (t) => {
  const { window, cutter } = make(t);
  cutter.pause();
  cutter.pause();
  cutter.stateDurable(80);
  cutter.resume();
  cutter.stateDurable(80);
  t.equal(window.firstIndex(), 1, 'of two snapshots one is left');
  cutter.resume();
  cutter.stateDurable(80);
  t.equal(window.firstIndex(), 76);
  t.end();
});
