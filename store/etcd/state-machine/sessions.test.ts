import t from 'tap';
import { cpuMs } from '../../../base/testing/effort.ts';
import { Sessions, sessionWindow } from './sessions.ts';

void t.test('admit accepts each entry once, in any order', (t) => {
  const sessions = new Sessions();
  const taken = [1, 3, 2, 3, 1, 5, 4, 5].map((sequence) => sessions.admit('a', sequence, 10));
  t.strictSame(taken, [true, true, true, false, false, true, true, false]);
  t.strictSame(sessions.record('a'), { low: 5, above: [], last: 10 });
  t.ok(sessions.admit('b', 1, 11), 'sessions are independent');
  t.end();
});

void t.test('admit refuses a sequence number that is at least sessionWindow below an admitted one', (t) => {
  const sessions = new Sessions();
  t.ok(sessions.admit('a', sessionWindow + 10, 1));
  t.notOk(sessions.admit('a', 10, 2));
  t.ok(sessions.admit('a', 11, 3));
  t.end();
});

void t.test('admit is fast even if a new session starts at a huge sequence number', (t) => {
  const sessions = new Sessions();
  t.ok(cpuMs(() => t.ok(sessions.admit('a', 1e12, 1))) < 1000);
  t.ok(sessions.admit('a', 1e12 - sessionWindow + 1, 2));
  t.notOk(sessions.admit('a', 1e12 - sessionWindow, 3));
  t.strictSame(sessions.record('a'), { low: 1e12 - sessionWindow + 1, above: [1e12], last: 2 });
  t.end();
});

void t.test('a reloaded session admits the same entries, and prune drops the oldest sessions', (t) => {
  const sessions = new Sessions();
  for (const sequence of [1, 2, 7]) sessions.admit('a', sequence, sequence);
  const other = new Sessions();
  other.load('a', sessions.record('a')!);
  t.strictSame(
    [2, 3, 7].map((sequence) => other.admit('a', sequence, 9)),
    [false, true, false],
  );
  for (let i = 0; i < 64; i++) other.admit(`s${i}`, 1, 100 + i);
  t.strictSame(other.prune(), ['a']);
  t.end();
});
