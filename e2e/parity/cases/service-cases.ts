import { eventually } from '../../../testing/eventually.ts';
import type { RangeResponse } from '../../../wire/proto/etcd-types.ts';
import { group, type ParityCase } from '../parity-case.ts';
import type { RangeIn, Session } from '../session.ts';

const name = Buffer.from('n');
const lock = (s: Session, lease: bigint): Promise<object | undefined> => s.call('/v3lockpb.Lock/Lock', { name, lease });
/** Waits until the second client, whose lease is 8, is queued for the lock or election. */
const inLine = (s: Session): Promise<void> =>
  eventually('the second is in line', async () => {
    const { count } = await s.quietly<RangeResponse>('KV/Range', { key: 'n/8' });
    return count === 1;
  });
const unlock = (s: Session, key: string): Promise<object | undefined> =>
  s.call('/v3lockpb.Lock/Unlock', { key: Buffer.from(key) });
const campaign = (s: Session, lease: bigint, value: string): Promise<object | undefined> =>
  s.call('/v3electionpb.Election/Campaign', { name, lease, value: Buffer.from(value) });

async function leases(s: Session): Promise<void> {
  for (const ID of [7n, 8n]) await s.quietly('Lease/LeaseGrant', { ID, TTL: 1000 });
}

const locks = group('lock', [
  [
    'acquired, acquired again by its holder, released',
    async (s) => {
      await leases(s);
      await lock(s, 7n);
      await lock(s, 7n);
      await s.range({ key: 'n/', rangeEnd: 'n0' });
      await unlock(s, 'n/7');
      await unlock(s, 'n/7');
      await s.range({ key: 'n/', rangeEnd: 'n0' });
    },
  ],
  [
    'a second client waits for the first',
    async (s) => {
      await leases(s);
      await lock(s, 7n);
      const second = lock(s, 8n);
      await inLine(s);
      await s.quietly('/v3lockpb.Lock/Unlock', { key: 'n/7' });
      await second;
    },
  ],
  [
    'a second client acquires it when the lease of the first is revoked',
    async (s) => {
      await leases(s);
      await lock(s, 7n);
      const second = lock(s, 8n);
      await inLine(s);
      await s.quietly('Lease/LeaseRevoke', { ID: 7n });
      await second;
    },
  ],
  [
    'with an unknown lease',
    async (s) => {
      await lock(s, 99n);
    },
    { differs: '`Lock` and `Campaign` keep the gRPC codes of store errors' },
  ],
]);

const elections = group('election', [
  [
    'Leader shows the result of Campaign, Proclaim and Resign',
    async (s) => {
      await leases(s);
      await s.call('/v3electionpb.Election/Leader', { name });
      const won = (await campaign(s, 7n, 'first')) as { leader: object } | undefined;
      await s.call('/v3electionpb.Election/Leader', { name });
      await s.call('/v3electionpb.Election/Proclaim', { leader: won?.leader, value: Buffer.from('second') });
      await s.call('/v3electionpb.Election/Leader', { name });
      await s.call('/v3electionpb.Election/Resign', { leader: won?.leader });
      await s.call('/v3electionpb.Election/Leader', { name });
    },
  ],
  [
    'a second candidate wins when the first resigns',
    async (s) => {
      await leases(s);
      const won = (await campaign(s, 7n, 'first')) as { leader: object } | undefined;
      const second = campaign(s, 8n, 'second');
      await inLine(s);
      await s.quietly('/v3electionpb.Election/Resign', { leader: won?.leader });
      await second;
      await s.call('/v3electionpb.Election/Leader', { name });
    },
  ],
  [
    'proclaiming and resigning without leading',
    async (s) => {
      await leases(s);
      await s.call('/v3electionpb.Election/Proclaim', { value: Buffer.from('x') });
      await s.call('/v3electionpb.Election/Resign', {});
      const leader = { name, key: Buffer.from('n/7'), rev: s.at(0), lease: 7n };
      await s.call('/v3electionpb.Election/Proclaim', { leader, value: Buffer.from('x') });
      await s.call('/v3electionpb.Election/Resign', { leader });
    },
  ],
  [
    'a campaign with an unknown lease',
    async (s) => {
      await campaign(s, 99n, 'x');
    },
    { differs: '`Lock` and `Campaign` keep the gRPC codes of store errors' },
  ],
]);

/** Records the merged chunks, because servers split the stream at different points. */
async function rangeStream(s: Session, request: RangeIn): Promise<void> {
  const stream = s.stream('KV/RangeStream');
  stream.send(request);
  stream.halfClose();
  let whole: Partial<RangeResponse> = {};
  for (;;) {
    const answer = await stream.next();
    if ('end' in answer) {
      s.note(`RangeStream → ${s.show({ message: whole })}, ${s.show(answer)}`);
      return;
    }
    const { rangeResponse: part } = answer.message as { rangeResponse?: RangeResponse };
    whole = {
      header: part?.header ?? whole.header,
      kvs: [...(whole.kvs ?? []), ...(part?.kvs ?? [])],
      more: part?.more || whole.more,
      count: part?.count || whole.count,
    };
  }
}

const five = (what: string, request: RangeIn | ((s: Session) => RangeIn)) =>
  [
    what,
    async (s: Session) => {
      await s.putAll('a', 'b', 'c', 'd', 'e');
      await rangeStream(s, typeof request === 'function' ? request(s) : request);
    },
    { since: '3.7' },
  ] as const;

const streams = group('range stream', [
  five('one key', { key: 'a' }),
  five('all keys', { key: 'a', rangeEnd: 'z' }),
  five('a limit', { key: 'a', rangeEnd: 'z', limit: 2 }),
  five('keys only', { key: 'a', rangeEnd: 'z', keysOnly: true }),
  five('the count only', { key: 'a', rangeEnd: 'z', countOnly: true }),
  five('a range without keys', { key: 'x', rangeEnd: 'z' }),
  five('at a revision', (s) => ({ key: 'a', rangeEnd: 'z', revision: s.at(3) })),
  five('at a future revision', (s) => ({ key: 'a', rangeEnd: 'z', revision: s.at(9) })),
  five('no key', { key: '' }),
  five('sorted', { key: 'a', rangeEnd: 'z', sortOrder: 2 }),
  five('sorted by value', { key: 'a', rangeEnd: 'z', sortTarget: 4, sortOrder: 1 }),
  [
    'with a sort target and no sort order',
    async (s) => {
      await s.quietly('KV/Put', { key: 'a', value: '2' });
      await s.quietly('KV/Put', { key: 'b', value: '1' });
      await rangeStream(s, { key: 'a', rangeEnd: 'z', sortTarget: 4 });
    },
    { since: '3.7', differs: '`RangeStream` with a sort target' },
  ],
  five('filtered', (s) => ({ key: 'a', rangeEnd: 'z', minModRevision: s.at(3) })),
  five('serializable', { key: 'a', rangeEnd: 'z', serializable: true }),
]);

const health = group('health', [
  [
    'of the server, and of an unknown service',
    async (s) => {
      await s.call('/grpc.health.v1.Health/Check', {});
      await s.call('/grpc.health.v1.Health/Check', { service: 'nothing' });
    },
  ],
]);

const downgrades = group('downgrade', [
  [
    'to an invalid version',
    async (s) => {
      await s.call('Maintenance/Downgrade', {});
      await s.call('Maintenance/Downgrade', { version: 'x' });
      await s.call('Maintenance/Downgrade', { version: '2.0.0' });
      await s.call('Maintenance/Downgrade', { action: 7, version: '3.5.0' });
    },
    { since: '3.6' },
  ],
]);

/** These cases need at least etcd 3.6, because 3.4 lacks some of the services. */
export const serviceCases = [...locks, ...elections, ...streams, ...health, ...downgrades].map((one): ParityCase => ({
  since: '3.6',
  ...one,
}));
