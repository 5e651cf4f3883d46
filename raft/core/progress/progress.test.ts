import t from 'tap';
import { Inflights } from './inflights.ts';
import { Progress } from './progress.ts';

const progress = (next: number, maxMessages = 2): Progress => new Progress(next, new Inflights(maxMessages, 0), false);

void t.test('Inflights is limited by count and bytes, and freed up to the acknowledged index', (t) => {
  const window = new Inflights(3, 100);
  window.add(5, 60);
  t.notOk(window.full);
  window.add(7, 60);
  t.ok(window.full, 'the window is full after a message reaches the byte limit');
  window.freeTo(4);
  t.equal(window.count, 2);
  window.freeTo(6);
  t.equal(window.count, 1, 'acknowledging index 6 frees the message that ends at 5');
  window.add(8, 1);
  window.add(9, 1);
  t.ok(window.full, 'the window is full at the message limit');
  window.freeTo(9);
  t.equal(window.count, 0);
  t.end();
});

void t.test('the probe state pauses after each append until an answer or a heartbeat', (t) => {
  const p = progress(5);
  p.sentEntries(1, 10);
  t.ok(p.isPaused);
  t.equal(p.next, 5, 'a probe does not advance next');
  p.resume();
  t.notOk(p.isPaused);
  p.sentEntries(0, 0);
  t.ok(p.isPaused, 'an empty probe also pauses');
  t.ok(p.maybeUpdate(5));
  t.notOk(p.isPaused);
  t.strictSame([p.match, p.next], [5, 6]);
  t.end();
});

void t.test('the replicate state pipelines appends until the inflight window is full', (t) => {
  const p = progress(5);
  p.becomeReplicate();
  p.next = 5;
  p.sentEntries(2, 10);
  t.equal(p.next, 7);
  t.notOk(p.isPaused);
  p.sentEntries(1, 10);
  t.ok(p.isPaused);
  t.end();
});

void t.test('maybeDecreaseTo lowers next to the follower’s hint, and ignores stale rejections', (t) => {
  type Case = [
    name: string,
    state: 'probe' | 'replicate',
    match: number,
    next: number,
    rejected: number,
    hint: number,
    ok: boolean,
    next2: number,
  ];
  const cases: Case[] = [
    ['replicate ignores a stale rejection', 'replicate', 5, 10, 5, 5, false, 10],
    ['replicate falls back to the match index', 'replicate', 5, 10, 9, 7, true, 6],
    ['probe ignores a rejection that is not for its last append', 'probe', 0, 10, 8, 3, false, 10],
    ['probe goes back to the hint', 'probe', 0, 10, 9, 3, true, 4],
    ['next is at most the rejected index', 'probe', 0, 10, 9, 20, true, 9],
    ['next stays above the match index', 'probe', 5, 10, 9, 2, true, 6],
    ['probe goes back to the first index', 'probe', 0, 2, 1, 0, true, 1],
  ];
  for (const [name, state, match, next, rejected, hint, ok, next2] of cases) {
    const p = progress(next);
    if (state === 'replicate') p.becomeReplicate();
    p.match = match;
    p.next = next;
    t.equal(p.maybeDecreaseTo(rejected, hint), ok, name);
    t.equal(p.next, next2, name);
  }
  t.end();
});

void t.test('probing resumes after the snapshot’s index, or after `match` if the snapshot failed', (t) => {
  for (const [outcome, next] of [
    ['finished', 21],
    ['failed', 4],
  ] as const) {
    const p = progress(5);
    p.match = 3;
    p.becomeSnapshot(20);
    t.ok(p.isPaused);
    p.snapshotReported(outcome);
    t.equal(p.state, 'probe');
    t.equal(p.next, next, outcome);
    t.ok(p.isPaused, 'paused until the follower responds');
  }
  t.end();
});
