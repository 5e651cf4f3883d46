import t from 'tap';
import { seededRandom } from '../../base/random.ts';
import { checkHistory } from '../index.ts';
import { EtcdModel, timedOperations } from './etcd-model.ts';
import { checkLinearizability } from './linearizability.ts';
import { mutateRandomOperation } from '../testing/corrupt.ts';
import { randomHistory, type Shape } from '../testing/random-history.ts';

const shapes: Readonly<Record<string, Shape>> = {
  'keys only': { operations: 14, clients: 4, keys: 3 },
  'unanswered operations': { operations: 16, clients: 4, keys: 3, unknownPercent: 25 },
  'leases and compaction': { operations: 30, clients: 4, keys: 3, unknownPercent: 10, leases: true, compaction: true },
};

for (const [name, shape] of Object.entries(shapes)) {
  void t.test(`checkHistory and checkLinearizability accept valid histories: ${name}`, (t) => {
    let wrong = 0;
    for (let seed = 1; seed <= 150 && wrong < 3; seed++) {
      const history = randomHistory(seededRandom(seed), { ...shape, watches: 2 });
      const { violations } = checkHistory(history);
      const { verdict } = checkLinearizability(new EtcdModel(history), timedOperations(history));
      if (violations.length === 0 && verdict === 'ok') continue;
      wrong++;
      t.strictSame([verdict, violations], ['ok', []], `seed ${seed}`);
    }
    t.equal(wrong, 0);
    t.end();
  });
}

const isOrderChecker = (checker: string): boolean => ['Linearizable', 'Durable', 'Lease'].includes(checker);

for (const [name, shape] of Object.entries(shapes)) {
  void t.test(`the revision-based check agrees with checkLinearizability on corrupted histories: ${name}`, (t) => {
    const counts = { valid: 0, invalid: 0, onlySearch: 0 };
    let wrong = 0;
    for (let seed = 1; seed <= 1000 && wrong < 3; seed++) {
      const random = seededRandom(seed);
      let history = randomHistory(random, shape);
      // drop the revisions' timestamps, because the linearizability search does not use them
      history = { ...history, revisions: history.revisions.map(({ revision, events }) => ({ revision, events })) };
      // nor does it use serializable reads
      history = { ...history, operations: history.operations.filter(({ request }) => !('serializable' in request)) };
      for (let n = 1 + random.below(2); n > 0; n--) history = mutateRandomOperation(random, history);
      const found = checkHistory(history, { searchOperationsMax: 0 }).violations;
      const fast = found.some(({ checker }) => isOrderChecker(checker)) ? 'violation' : 'ok';
      const slow = checkLinearizability(new EtcdModel(history), timedOperations(history)).verdict;
      counts[slow === 'ok' ? 'valid' : 'invalid']++;
      if (fast === slow) continue;
      // with leases and compaction, the linearizability search finds violations that the revision-based check misses
      const isAllowed = shape.leases === true && fast === 'ok';
      if (isAllowed) counts.onlySearch++;
      else {
        wrong++;
        t.strictSame({ fast, found }, slow, `seed ${seed}`);
      }
    }
    t.equal(wrong, 0);
    t.ok(counts.valid > 200 && counts.invalid > 200, JSON.stringify(counts));
    t.comment(JSON.stringify(counts));
    t.end();
  });
}
