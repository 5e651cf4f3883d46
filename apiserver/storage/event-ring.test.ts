import t from 'tap';
import { seededRandom } from '../../base/random.ts';
import { CachedObject } from './cached-object.ts';
import { EventRing, type CacheEvent } from './event-ring.ts';

const event = (revision: number, bytes = 0): CacheEvent => ({
  type: 'MODIFIED',
  revision,
  current: new CachedObject('/x', {}, revision, '0', bytes),
  previous: undefined,
});

const revisions = (ring: EventRing, after: number): number[] | undefined =>
  ring.since(after)?.map(({ revision }) => revision);

void t.test('EventRing keeps the latest events, and tracks the oldest revision that it can resume from', async (t) => {
  const ring = new EventRing(3, 10);
  for (const revision of [12, 15, 16, 20]) ring.push(event(revision));
  t.strictSame(revisions(ring, 12), [15, 16, 20]);
  t.strictSame(revisions(ring, 16), [20]);
  t.strictSame(revisions(ring, 20), []);
  t.equal(revisions(ring, 11), undefined);
  for (let revision = 21; revision <= 40; revision++) ring.push(event(revision));
  t.strictSame(revisions(ring, 37), [38, 39, 40]);
  t.equal(ring.completeAfter, 37);
});

void t.test('EventRing respects its byte limit', async (t) => {
  const ring = new EventRing(100, 0, 1_000);
  for (let revision = 1; revision <= 10; revision++) ring.push(event(revision, 300));
  t.strictSame(revisions(ring, 7), [8, 9, 10]);
  t.equal(revisions(ring, 6), undefined);
  ring.push(event(11, 5_000));
  t.strictSame(revisions(ring, 11), []);
  t.equal(revisions(ring, 10), undefined, 'an event larger than the whole ring is not kept either');
  ring.push(event(12, 10));
  t.strictSame(revisions(ring, 11), [12]);
  ring.push({ ...event(13, 10), previous: event(12, 995).current });
  t.equal(revisions(ring, 11), undefined, 'a large previous version counts too');
});

void t.test('EventRing drops events after 75 to 90 s, except the newest 100 (at most 512 KiB)', async (t) => {
  for (let seed = 1; seed <= 30; seed++) {
    const random = seededRandom(seed);
    const ring = new EventRing(10_000, 0);
    const bytes = 1 + random.below(20_000);
    const oldMax = Math.min(100, Math.floor((512 * 1024) / bytes));
    /** the newest revision at the end of each period */
    const ends = [0, 0, 0, 0, 0];
    const kept: number[] = [];
    const wanted: number[] = [];
    let revision = 0;
    for (let period = 0; period < 40; period++) {
      for (let count = period % 20 < 10 ? random.below(100) : 0; count > 0; count--)
        ring.push(event(++revision, bytes));
      ring.age();
      ends.push(revision);
      kept.push(revision - ring.completeAfter);
      wanted.push(Math.max(revision - ends.at(-6)!, Math.min(revision, oldMax)));
    }
    t.strictSame(kept, wanted, `seed ${seed}`);
  }
});
