import t from 'tap';
import { RangePool } from './range-pool.ts';

void t.test('RangePool gives each owner its own subnet, and reuses released subnets last', (t) => {
  const pool = new RangePool('10.244.0.0/22', 24);
  t.equal(pool.take('a'), '10.244.0.0/24');
  t.equal(pool.take('a'), '10.244.0.0/24', 'the same owner gets the same range again');
  t.equal(pool.take('b'), '10.244.1.0/24');
  pool.set('a', []);
  t.equal(pool.take('c'), '10.244.2.0/24');
  t.equal(pool.take('d'), '10.244.3.0/24');
  t.equal(pool.take('e'), '10.244.0.0/24');
  t.equal(pool.take('f'), undefined);
  t.end();
});

void t.test('RangePool skips ranges in use, of any size', (t) => {
  const pool = new RangePool('10.244.0.0/21', 24);
  pool.set('Services', ['10.244.0.0/23']);
  pool.set('large', ['10.244.2.0/23', 'fd00::/64', '192.0.2.0/24']);
  pool.set('small', ['10.244.4.128/25']);
  pool.set('same', ['10.244.4.0/24']);
  t.equal(pool.take('a'), '10.244.5.0/24');
  pool.set('small', []);
  t.equal(pool.take('b'), '10.244.6.0/24');
  t.equal(pool.take('c'), '10.244.7.0/24');
  t.equal(pool.take('d'), undefined, 'a range with two owners stays allocated until both release it');
  pool.set('same', []);
  t.equal(pool.take('d'), '10.244.4.0/24');
  pool.set('all', ['10.0.0.0/8']);
  pool.set('d', []);
  t.equal(pool.take('e'), undefined);
  t.end();
});

void t.test('RangePool divides IPv6 ranges, and refuses a range that cannot be divided', (t) => {
  const pool = new RangePool('fd00:244::/48', 64);
  t.equal(pool.take('a'), 'fd00:244::/64');
  t.equal(pool.take('b'), 'fd00:244:0:1::/64');
  t.throws(() => new RangePool('fd00:244::/32', 64), /ranges of \/64 from fd00:244::\/32: choose from \/32 to \/48/);
  t.throws(() => new RangePool('10.244.0.0/16', 8), /choose from \/16 to \/32/);
  t.throws(() => new RangePool('10.244.0.0', 24), /"10\.244\.0\.0" is not an IP range/);
  t.end();
});
