import t from 'tap';
import { endMsOf, poolsStatus } from './plan.ts';
import { claims, requests, rules, slices } from './testing/pools.ts';

const now = '2026-01-01T00:00:00Z';
const devices = { slices, claims, rules };

void t.test('poolsStatus counts the devices of the requested pools', (t) => {
  const answer = (name: string, from = devices) =>
    poolsStatus(requests.find(({ metadata }) => metadata?.name === name)!.spec, from, now);
  const counts = (name: string) =>
    answer(name)?.pools?.map((pool) => [
      pool.poolName,
      pool.totalDevices,
      pool.allocatedDevices,
      pool.availableDevices,
      pool.unavailableDevices,
    ]);
  t.strictSame(counts('all'), [
    ['changed', 2, 0, 2, 0],
    ['declared', 3, 0, 3, 0],
    ['divided', 3, 1, 2, 0],
    ['plain', 5, 1, 2, 2],
    ['shared', 3, 1, 2, 0],
    ['uneven', 2, 0, 2, 0],
  ]);
  t.strictSame(counts('one'), [['plain', 5, 1, 2, 2]]);
  t.match(answer('few'), { poolCount: 6, pools: { length: 2 } });
  t.hasStrict(answer('other'), { poolCount: 0, pools: undefined, conditions: [{ type: 'Complete' }] });
  const published = slices.filter(({ metadata }) => metadata?.name !== 'new-2');
  t.equal(answer('all', { ...devices, slices: published }), undefined, 'no status while a slice is missing');
  t.end();
});

void t.test('poolsStatus adds up partitions and shared capacity', (t) => {
  const { pools = [] } = poolsStatus({ driver: 'd.io' }, devices, now) ?? {};
  const pool = (name: string) => pools.find(({ poolName }) => poolName === name);
  const attribute = 'd.io/profile';
  t.strictSame(pool('declared')?.partitionSummary, [
    { attribute, type: 'Half', total: 2, allocatable: 2 },
    { attribute, type: 'Whole', total: 1, allocatable: 1 },
  ]);
  t.equal(pool('divided')?.partitionSummary, undefined, 'the driver sets no partition type attribute');
  const named = poolsStatus(
    { driver: 'd.io', poolName: 'divided', defaultPartitionTypeAttribute: attribute },
    devices,
    now,
  );
  t.strictSame(named?.pools?.[0]?.partitionSummary, [
    { attribute, type: 'Half', total: 2, allocatable: 1 },
    { attribute, type: 'Whole', total: 1, allocatable: 0 },
  ]);
  t.strictSame(pool('shared')?.shareableSummary, {
    fullyAvailableDevices: 1,
    partiallyAvailableDevices: 1,
    capacity: [
      { name: 'memory', total: '20Gi', consumed: '4Gi', available: '16Gi' },
      { name: 'slots', total: '8', consumed: '5', available: '3' },
    ],
  });
  t.end();
});

void t.test('endMsOf: a request expires an hour after it was answered, or else a day after its creation', (t) => {
  const created = { metadata: { creationTimestamp: '2026-01-01T00:00:00Z' }, spec: { driver: 'd.io' } };
  t.equal(endMsOf(created), Date.parse('2026-01-02T00:00:00Z'));
  const status = poolsStatus(created.spec, devices, '2026-01-01T05:00:00Z');
  t.equal(endMsOf({ ...created, status }), Date.parse('2026-01-01T06:00:00Z'));
  t.end();
});
