import t from 'tap';
import { slotCount, slotOwners } from './flow-slots.ts';

void t.test('when an endpoint is removed, only its own hash slots move to other endpoints', (t) => {
  const all = Array.from({ length: 10 }, (_, i) => `10.244.1.${i + 2}:53`);
  const before = slotOwners(all).map((index) => all[index]);
  for (const gone of all) {
    const left = all.filter((each) => each !== gone);
    const after = slotOwners(left).map((index) => left[index]);
    t.ok(
      after.every((owner, slot) => before[slot] === gone || owner === before[slot]),
      gone,
    );
  }
  t.end();
});

void t.test('the hash slots are spread roughly evenly over the endpoints', (t) => {
  for (const count of [2, 3, 10, 50, 100, 200]) {
    const endpoints = Array.from({ length: count }, (_, i) => `10.244.${i % 7}.${i}:53`);
    const shares = new Map<number, number>();
    for (const owner of slotOwners(endpoints)) shares.set(owner, (shares.get(owner) ?? 0) + 1);
    const fair = slotCount(count) / count;
    t.equal(shares.size, count, `${count}: every endpoint has a slot`);
    t.ok(Math.max(...shares.values()) < fair * 3, `${count}: at most three times the fair share`);
  }
  t.end();
});
