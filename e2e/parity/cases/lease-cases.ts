import { group } from '../parity-case.ts';
import type { Session } from '../session.ts';

const grants = group('lease, grant', [
  [
    'with an id chosen by the server',
    async (s) => {
      await s.grant({ TTL: 1000 });
    },
  ],
  [
    'with an id chosen by the client',
    async (s) => {
      await s.grant({ ID: 7n, TTL: 1000 });
    },
  ],
  [
    'with an id that is in use',
    async (s) => {
      await s.grant({ ID: 7n, TTL: 1000 });
      await s.grant({ ID: 7n, TTL: 2000 });
      await s.call('Lease/LeaseTimeToLive', { ID: 7n });
    },
  ],
  [
    'with the id of a revoked lease',
    async (s) => {
      await s.grant({ ID: 7n, TTL: 1000 });
      await s.call('Lease/LeaseRevoke', { ID: 7n });
      await s.grant({ ID: 7n, TTL: 2000 });
    },
  ],
  [
    'with a negative id',
    async (s) => {
      await s.grant({ ID: -7n, TTL: 1000 });
      await s.put('a', '1', { lease: -7n });
      await s.call('Lease/LeaseRevoke', { ID: -7n });
    },
  ],
  [
    'with a TTL of zero',
    async (s) => {
      await s.grant({ ID: 7n, TTL: 0 });
    },
  ],
  [
    'with a negative TTL',
    async (s) => {
      await s.grant({ ID: 7n, TTL: -5 });
    },
  ],
  [
    'for one second',
    async (s) => {
      await s.grant({ ID: 7n, TTL: 1 });
    },
  ],
  [
    'for two seconds',
    async (s) => {
      await s.grant({ ID: 7n, TTL: 2 });
    },
  ],
  [
    'with the maximum TTL',
    async (s) => {
      await s.grant({ ID: 7n, TTL: 9_000_000_000 });
    },
  ],
  [
    'with a TTL above the maximum',
    async (s) => {
      await s.grant({ ID: 7n, TTL: 9_000_000_001 });
    },
  ],
  [
    'does not create a revision',
    async (s) => {
      await s.grant({ ID: 7n, TTL: 1000 });
      await s.put('a', '1', { lease: 7n });
      await s.call('Lease/LeaseRevoke', { ID: 7n });
      await s.grant({ ID: 8n, TTL: 1000 });
      await s.call('Lease/LeaseRevoke', { ID: 8n });
    },
  ],
]);

const revocations = group('lease, revoke', [
  [
    'an unknown lease',
    async (s) => {
      await s.call('Lease/LeaseRevoke', { ID: 99n });
      await s.call('Lease/LeaseRevoke', { ID: 0n });
    },
  ],
  [
    'deletes its keys',
    async (s) => {
      await s.grant({ ID: 7n, TTL: 1000 });
      await s.put('a', '1', { lease: 7n });
      await s.put('b', '1', { lease: 7n });
      await s.put('c', '1');
      await s.call('Lease/LeaseRevoke', { ID: 7n });
      await s.range({ key: 'a', rangeEnd: 'z' });
      await s.range({ key: 'a', rangeEnd: 'z', revision: s.at(3) });
    },
  ],
  [
    'twice',
    async (s) => {
      await s.grant({ ID: 7n, TTL: 1000 });
      await s.call('Lease/LeaseRevoke', { ID: 7n });
      await s.call('Lease/LeaseRevoke', { ID: 7n });
    },
  ],
  [
    'a key that is already deleted is not deleted again',
    async (s) => {
      await s.grant({ ID: 7n, TTL: 1000 });
      await s.put('a', '1', { lease: 7n });
      await s.del('a');
      await s.call('Lease/LeaseRevoke', { ID: 7n });
      await s.put('b', '1');
    },
  ],
]);

const timeToLive = group('lease, time to live', [
  [
    'of an unknown lease',
    async (s) => {
      await s.call('Lease/LeaseTimeToLive', { ID: 99n });
      await s.call('Lease/LeaseTimeToLive', { ID: 99n, keys: true });
      await s.call('Lease/LeaseTimeToLive', { ID: 0n });
    },
  ],
  [
    'without and with the keys option',
    async (s) => {
      await s.grant({ ID: 7n, TTL: 1000 });
      await s.put('a', '1', { lease: 7n });
      await s.call('Lease/LeaseTimeToLive', { ID: 7n });
      await s.call('Lease/LeaseTimeToLive', { ID: 7n, keys: true });
    },
  ],
  [
    'of a lease that has no keys',
    async (s) => {
      await s.grant({ ID: 7n, TTL: 1000 });
      await s.call('Lease/LeaseTimeToLive', { ID: 7n, keys: true });
    },
  ],
  [
    'after its key is put again without a lease',
    async (s) => {
      await s.grant({ ID: 7n, TTL: 1000 });
      await s.put('a', '1', { lease: 7n });
      await s.put('a', '2');
      await s.call('Lease/LeaseTimeToLive', { ID: 7n, keys: true });
    },
  ],
  [
    'LeaseLeases lists the granted leases',
    async (s) => {
      await s.call('Lease/LeaseLeases', {});
      await s.grant({ ID: 7n, TTL: 1000 });
      await s.grant({ ID: 8n, TTL: 500 });
      await s.grant({ ID: 9n, TTL: 2000 });
      await s.call('Lease/LeaseLeases', {});
      await s.call('Lease/LeaseRevoke', { ID: 8n });
      await s.call('Lease/LeaseLeases', {});
    },
  ],
]);

async function keepAlive(s: Session, ...ids: readonly bigint[]): Promise<void> {
  const stream = s.stream('Lease/LeaseKeepAlive');
  for (const ID of ids) {
    stream.send({ ID });
    s.note(`LeaseKeepAlive → ${s.show(await stream.next())}`);
  }
  stream.halfClose();
  s.note(`LeaseKeepAlive, half-closed → ${s.show(await stream.next())}`);
}

const alive = group('lease, keep alive', [
  [
    'one lease',
    async (s) => {
      await s.grant({ ID: 7n, TTL: 1000 });
      await keepAlive(s, 7n);
    },
  ],
  ['an unknown lease', (s) => keepAlive(s, 99n)],
  ['lease id 0', (s) => keepAlive(s, 0n)],
  [
    'several leases on one stream',
    async (s) => {
      await s.grant({ ID: 7n, TTL: 1000 });
      await s.grant({ ID: 8n, TTL: 500 });
      await keepAlive(s, 7n, 99n, 8n, 7n);
    },
  ],
  [
    'a revoked lease',
    async (s) => {
      await s.grant({ ID: 7n, TTL: 1000 });
      await keepAlive(s, 7n);
      await s.call('Lease/LeaseRevoke', { ID: 7n });
      await keepAlive(s, 7n);
    },
  ],
  [
    'does not create a revision',
    async (s) => {
      await s.grant({ ID: 7n, TTL: 1000 });
      await s.put('a', '1');
      await keepAlive(s, 7n);
      await s.put('a', '2');
    },
  ],
]);

export const leaseCases = [...grants, ...revocations, ...timeToLive, ...alive];
