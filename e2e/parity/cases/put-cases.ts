import { group } from '../parity-case.ts';

const put = group('put', [
  [
    'a new key, then the same key again',
    async (s) => {
      await s.put('a', '1');
      await s.put('a', '2');
      await s.range({ key: 'a' });
    },
  ],
  [
    'an empty value',
    async (s) => {
      await s.put('a');
      await s.range({ key: 'a' });
    },
  ],
  [
    'no key',
    async (s) => {
      await s.put('');
      await s.put('', 'x', { prevKv: true });
    },
  ],
  [
    'prevKv for a new, an existing and a deleted key',
    async (s) => {
      await s.put('a', '1', { prevKv: true });
      await s.put('a', '2', { prevKv: true });
      await s.del('a');
      await s.put('a', '3', { prevKv: true });
    },
  ],
  [
    'a deleted key starts again at version 1',
    async (s) => {
      await s.put('a', '1');
      await s.put('a', '2');
      await s.del('a');
      await s.put('a', '3');
      await s.range({ key: 'a' });
    },
  ],
]);

const ignoring = group('put, ignoreValue and ignoreLease', [
  [
    'ignoreValue',
    async (s) => {
      await s.put('a', '1');
      await s.put('a', '', { ignoreValue: true });
      await s.range({ key: 'a' });
    },
  ],
  [
    'ignoreValue, with prevKv',
    async (s) => {
      await s.put('a', '1');
      await s.put('a', '', { ignoreValue: true, prevKv: true });
    },
  ],
  [
    'ignoreValue, but a value is given',
    async (s) => {
      await s.put('a', '1');
      await s.put('a', '2', { ignoreValue: true });
    },
  ],
  [
    'ignoreValue for a missing key',
    async (s) => {
      await s.put('a', '', { ignoreValue: true });
    },
  ],
  [
    'ignoreValue for a deleted key',
    async (s) => {
      await s.put('a', '1');
      await s.del('a');
      await s.put('a', '', { ignoreValue: true });
    },
  ],
  [
    'ignoreLease',
    async (s) => {
      await s.grant({ ID: 7n, TTL: 1000 });
      await s.put('a', '1', { lease: 7n });
      await s.put('a', '2', { ignoreLease: true });
      await s.range({ key: 'a' });
      await s.call('Lease/LeaseTimeToLive', { ID: 7n, keys: true });
    },
  ],
  [
    'ignoreLease, but a lease is given',
    async (s) => {
      await s.grant({ ID: 7n, TTL: 1000 });
      await s.put('a', '1');
      await s.put('a', '2', { ignoreLease: true, lease: 7n });
    },
  ],
  [
    'ignoreLease for a missing key',
    async (s) => {
      await s.put('a', '2', { ignoreLease: true });
    },
  ],
  [
    'both options',
    async (s) => {
      await s.grant({ ID: 7n, TTL: 1000 });
      await s.put('a', '1', { lease: 7n });
      await s.put('a', '', { ignoreLease: true, ignoreValue: true });
      await s.range({ key: 'a' });
    },
  ],
  [
    'both options, but a value and a lease are given',
    async (s) => {
      await s.put('a', '1');
      await s.put('a', 'x', { ignoreLease: true, ignoreValue: true, lease: 7n });
    },
  ],
  [
    'ignoreValue, with an unknown lease',
    async (s) => {
      await s.put('a', '1');
      await s.put('a', '', { ignoreValue: true, lease: 99n });
      await s.put('b', '', { ignoreValue: true, lease: 99n });
    },
  ],
]);

const leased = group('put, lease', [
  [
    'an unknown lease',
    async (s) => {
      await s.put('a', '1', { lease: 99n });
      await s.put('a', '1', { lease: -1n });
      await s.range({ key: 'a' });
    },
  ],
  [
    'put again without a lease: the key outlives the lease',
    async (s) => {
      await s.grant({ ID: 7n, TTL: 1000 });
      await s.put('a', '1', { lease: 7n });
      await s.put('a', '2');
      await s.call('Lease/LeaseRevoke', { ID: 7n });
      await s.range({ key: 'a' });
    },
  ],
  [
    'put again with another lease: only revoking the new lease deletes the key',
    async (s) => {
      await s.grant({ ID: 7n, TTL: 1000 });
      await s.grant({ ID: 8n, TTL: 1000 });
      await s.put('a', '1', { lease: 7n });
      await s.put('a', '2', { lease: 8n });
      await s.call('Lease/LeaseRevoke', { ID: 7n });
      await s.range({ key: 'a' });
      await s.call('Lease/LeaseRevoke', { ID: 8n });
      await s.range({ key: 'a' });
    },
  ],
]);

const del = group('delete', [
  [
    'one key',
    async (s) => {
      await s.putAll('a', 'b');
      await s.del('a');
      await s.range({ key: 'a', rangeEnd: 'z' });
    },
  ],
  [
    'a key that is not there',
    async (s) => {
      await s.del('a');
      await s.put('b', '1');
      await s.del('a');
      await s.del('a', { prevKv: true });
    },
  ],
  [
    'a key twice',
    async (s) => {
      await s.put('a', '1');
      await s.del('a');
      await s.del('a');
    },
  ],
  [
    'a range',
    async (s) => {
      await s.putAll('a', 'b', 'c', 'd');
      await s.del('b', { rangeEnd: 'd' });
      await s.range({ key: 'a', rangeEnd: 'z' });
    },
  ],
  [
    'a range, with prevKv',
    async (s) => {
      await s.putAll('a', 'b', 'c', 'd');
      await s.del('b', { rangeEnd: 'd', prevKv: true });
    },
  ],
  [
    'one key, with prevKv',
    async (s) => {
      await s.put('a', '1');
      await s.del('a', { prevKv: true });
    },
  ],
  [
    'an open-ended range',
    async (s) => {
      await s.putAll('a', 'b', 'c', 'd');
      await s.del('c', { rangeEnd: '\0' });
      await s.range({ key: 'a', rangeEnd: 'z' });
    },
  ],
  [
    'everything',
    async (s) => {
      await s.putAll('a', 'b', 'c');
      await s.del('\0', { rangeEnd: '\0' });
      await s.range({ key: '\0', rangeEnd: '\0', countOnly: true });
    },
  ],
  [
    'a reversed range',
    async (s) => {
      await s.putAll('a', 'b', 'c');
      await s.del('c', { rangeEnd: 'a' });
    },
  ],
  [
    'a range end equal to the key',
    async (s) => {
      await s.putAll('a', 'b');
      await s.del('a', { rangeEnd: 'a' });
    },
  ],
  [
    'no key',
    async (s) => {
      await s.del('');
      await s.del('', { rangeEnd: 'z' });
      await s.del('', { rangeEnd: '\0' });
    },
  ],
  [
    'deleting several keys creates one revision',
    async (s) => {
      await s.putAll('a', 'b', 'c');
      await s.del('a', { rangeEnd: 'z' });
      await s.put('d', '1');
      await s.range({ key: 'a', rangeEnd: 'z', revision: s.at(3) });
      await s.range({ key: 'a', rangeEnd: 'z', revision: s.at(4) });
    },
  ],
]);

export const putCases = [...put, ...ignoring, ...leased, ...del];
