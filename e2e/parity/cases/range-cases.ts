import { group, type CaseOptions, type ParityCase } from '../parity-case.ts';
import type { RangeIn, Session } from '../session.ts';

const orders = { none: 0, ascending: 1, descending: 2 } as const;
const targets = { key: 0, version: 1, create: 2, mod: 3, value: 4 } as const;

/** Puts four keys whose order differs for each sort target. */
async function fourKeys(s: Session): Promise<void> {
  for (const [key, value] of [
    ['c', '1'],
    ['a', '4'],
    ['d', '2'],
    ['b', '3'],
    ['a', '4'],
    ['c', '1'],
    ['c', '1'],
    ['b', '9'],
  ] as const) {
    await s.quietly('KV/Put', { key, value });
  }
}

const sorted = Object.entries(targets).flatMap(([target, sortTarget]) =>
  Object.entries(orders).flatMap(([order, sortOrder]) =>
    [0, 2].map((limit): ParityCase => ({
      name: `range, sorted: by ${target}, ${order}${limit > 0 ? `, limit ${limit}` : ''}`,
      run: async (s) => {
        await fourKeys(s);
        await s.range({ key: 'a', rangeEnd: 'e', sortTarget, sortOrder, limit });
      },
    })),
  ),
);

/** A case's name and range request. Before the request, the keys a to e are put at revisions `s.at(1)` to `s.at(5)`. */
type OnFiveKeys = readonly [string, RangeIn | ((s: Session) => RangeIn), CaseOptions?];
const onFiveKeys = (subject: string, written: readonly OnFiveKeys[]): ParityCase[] =>
  group(
    subject,
    written.map(([what, request, options]) => [
      what,
      async (s: Session) => {
        await s.putAll('a', 'b', 'c', 'd', 'e');
        await s.range(typeof request === 'function' ? request(s) : request);
      },
      options,
    ]),
  );

const ends = onFiveKeys('range, bounds', [
  ['one key', { key: 'b' }],
  ['one key that is not there', { key: 'bb' }],
  ['from b to d', { key: 'b', rangeEnd: 'd' }],
  ['bounds that lie between existing keys', { key: 'aa', rangeEnd: 'cc' }],
  ['all keys from b', { key: 'b', rangeEnd: '\0' }],
  ['everything', { key: '\0', rangeEnd: '\0' }],
  ['a range end of 0xff', { key: 'b', rangeEnd: '\xff' }],
  ['a reversed range', { key: 'd', rangeEnd: 'b' }],
  ['a range end equal to the key', { key: 'b', rangeEnd: 'b' }],
  ['no key', { key: '' }],
  ['an empty key with a range end', { key: '', rangeEnd: 'c' }],
  ['a range end of two zero bytes is an ordinary key', { key: 'a', rangeEnd: '\0\0' }],
]);

const limits = onFiveKeys('range, limit', [
  ['below the number of keys', { key: 'a', rangeEnd: 'z', limit: 2 }],
  ['equal to the number of keys', { key: 'a', rangeEnd: 'z', limit: 5 }],
  ['above the number of keys', { key: 'a', rangeEnd: 'z', limit: 6 }],
  ['1, for a single key', { key: 'a', limit: 1 }],
  ['negative', { key: 'a', rangeEnd: 'z', limit: -1 }],
  ['with keys only', { key: 'a', rangeEnd: 'z', limit: 2, keysOnly: true }],
  ['with the count only', { key: 'a', rangeEnd: 'z', limit: 2, countOnly: true }],
  [
    'with a filter that matches as many keys as the limit',
    (s) => ({ key: 'a', rangeEnd: 'z', limit: 2, maxModRevision: s.at(2) }),
  ],
  [
    'with a filter that matches more keys than the limit',
    (s) => ({ key: 'a', rangeEnd: 'z', limit: 2, minModRevision: s.at(2) }),
  ],
  ['at a past revision', (s) => ({ key: 'a', rangeEnd: 'z', limit: 2, revision: s.at(3) })],
  [
    'equal to the number of keys at an earlier revision',
    (s) => ({ key: 'a', rangeEnd: 'z', limit: 3, revision: s.at(3) }),
  ],
  ['serializable', { key: 'a', rangeEnd: 'z', limit: 3, serializable: true }],
]);

const parts = onFiveKeys('range, keysOnly and countOnly', [
  ['keys only', { key: 'a', rangeEnd: 'z', keysOnly: true }],
  ['keys only of one key', { key: 'a', keysOnly: true }],
  ['count only', { key: 'a', rangeEnd: 'z', countOnly: true }],
  ['count only of one key', { key: 'a', countOnly: true }],
  ['count only of a key that is not there', { key: 'q', countOnly: true }],
  ['count only of everything', { key: '\0', rangeEnd: '\0', countOnly: true }],
  ['count only of all keys from b', { key: 'b', rangeEnd: '\0', countOnly: true }],
  ['count only of a reversed range', { key: 'd', rangeEnd: 'b', countOnly: true }],
  ['count only at a past revision', (s) => ({ key: 'a', rangeEnd: 'z', countOnly: true, revision: s.at(3) })],
  ['count and keys only', { key: 'a', rangeEnd: 'z', countOnly: true, keysOnly: true }],
  ['keys only, sorted by value', { key: 'a', rangeEnd: 'z', keysOnly: true, sortTarget: 4, sortOrder: 2 }],
  ['count only, sorted', { key: 'a', rangeEnd: 'z', countOnly: true, sortTarget: 1, sortOrder: 2 }],
  ['count only, filtered', (s) => ({ key: 'a', rangeEnd: 'z', countOnly: true, minModRevision: s.at(4) })],
]);

const filters = onFiveKeys('range, filters', [
  ['min mod revision', (s) => ({ key: 'a', rangeEnd: 'z', minModRevision: s.at(3) })],
  ['max mod revision', (s) => ({ key: 'a', rangeEnd: 'z', maxModRevision: s.at(3) })],
  ['min and max mod revision', (s) => ({ key: 'a', rangeEnd: 'z', minModRevision: s.at(2), maxModRevision: s.at(4) })],
  [
    'min mod revision above the max',
    (s) => ({ key: 'a', rangeEnd: 'z', minModRevision: s.at(4), maxModRevision: s.at(2) }),
  ],
  ['min create revision', (s) => ({ key: 'a', rangeEnd: 'z', minCreateRevision: s.at(3) })],
  ['max create revision', (s) => ({ key: 'a', rangeEnd: 'z', maxCreateRevision: s.at(3) })],
  [
    'mod and create revision',
    (s) => ({ key: 'a', rangeEnd: 'z', minModRevision: s.at(2), maxCreateRevision: s.at(3) }),
  ],
  ['a filter that matches no key', (s) => ({ key: 'a', rangeEnd: 'z', minModRevision: s.at(50) })],
  ['a filter on a single key', (s) => ({ key: 'a', maxModRevision: s.at(0) })],
  ['negative min mod revision', { key: 'a', rangeEnd: 'z', minModRevision: -5 }],
  ['negative max mod revision', { key: 'a', rangeEnd: 'z', maxModRevision: -5 }],
  ['negative max create revision', { key: 'a', rangeEnd: 'z', maxCreateRevision: -5 }],
]);

const badOrders = onFiveKeys('range, sort options', [
  ['an invalid order', { key: 'a', rangeEnd: 'z', sortOrder: 3 }, { since: '3.6' }],
  // etcd 3.4 crashes on these invalid sort options
  ['an invalid target', { key: 'a', rangeEnd: 'z', sortTarget: 5 }, { since: '3.6' }],
  ['a negative order', { key: 'a', rangeEnd: 'z', sortOrder: -1 }, { since: '3.6' }],
  ['a negative target', { key: 'a', rangeEnd: 'z', sortTarget: -1 }, { since: '3.6' }],
  ['an invalid order, and no key', { key: '', sortOrder: 3 }],
  ['for a single key', { key: 'a', sortOrder: 2, sortTarget: 3 }],
]);

const leased = group('range, lease', [
  [
    'a key with a lease',
    async (s) => {
      await s.grant({ ID: 7n, TTL: 1000 });
      await s.put('a', '1', { lease: 7n });
      await s.range({ key: 'a' });
    },
  ],
  [
    'a key with a lease, keys only',
    async (s) => {
      await s.grant({ ID: 7n, TTL: 1000 });
      await s.put('a', '1', { lease: 7n });
      await s.range({ key: 'a', keysOnly: true });
    },
    { since: '3.7', differs: '`keys_only` ranges' },
  ],
]);

const revisions = group('range, revision', [
  [
    'a key at each of its revisions',
    async (s) => {
      await s.put('a', '1');
      await s.put('a', '2');
      await s.del('a');
      await s.put('a', '3');
      for (const offset of [0, 1, 2, 3, 4]) await s.range({ key: 'a', revision: s.at(offset) });
    },
  ],
  [
    'the current revision and future ones',
    async (s) => {
      await s.put('a', '1');
      await s.range({ key: 'a', revision: s.at(1) });
      await s.range({ key: 'a', revision: s.at(2) });
      await s.range({ key: 'a', revision: s.at(2), serializable: true });
      await s.range({ key: 'a', revision: 9_000_000 });
      await s.range({ key: 'a', revision: 9_000_000, countOnly: true });
    },
  ],
  [
    'negative',
    async (s) => {
      await s.put('a', '1');
      await s.range({ key: 'a', revision: -1 });
      await s.range({ key: 'a', revision: -9_000_000 });
    },
  ],
  [
    'a range whose keys were deleted and put again',
    async (s) => {
      await s.putAll('a', 'b', 'c');
      await s.del('b');
      await s.put('b', 'again');
      await s.del('a', { rangeEnd: 'z' });
      for (const offset of [2, 3, 4, 5, 6]) await s.range({ key: 'a', rangeEnd: 'z', revision: s.at(offset) });
    },
  ],
  [
    'sorted by version, at a past revision',
    async (s) => {
      await fourKeys(s);
      await s.range({ key: 'a', rangeEnd: 'z', revision: s.at(6), sortTarget: 1, sortOrder: 2 });
    },
  ],
  [
    'all keys, at a revision before the first put',
    async (s) => {
      await s.put('a', '1');
      await s.range({ key: '\0', rangeEnd: '\0', revision: s.at(0) });
    },
  ],
  [
    'no key, at a future revision',
    async (s) => {
      await s.range({ key: '', revision: s.at(5) });
    },
  ],
]);

const binary = group('range, bytes', [
  [
    'keys with arbitrary bytes are sorted bytewise',
    async (s) => {
      await s.putAll('\x00', '\x01', '\x7f', '\x80', '\xff', '\xff\xff', 'a\x00', 'a', 'a\xff', 'b');
      await s.range({ key: '\0', rangeEnd: '\0' });
      await s.range({ key: 'a', rangeEnd: 'b' });
      await s.range({ key: '\x80', rangeEnd: '\0' });
      await s.range({ key: '\0', rangeEnd: '\0', sortTarget: 4, sortOrder: 2 });
    },
  ],
  [
    'a prefix that ends with 0xff',
    async (s) => {
      await s.putAll('p\xfe', 'p\xff', 'p\xff\x01', 'q');
      await s.range({ key: 'p\xff', rangeEnd: 'q' });
    },
  ],
  [
    'sorting by value when two values are empty',
    async (s) => {
      await s.put('a', '');
      await s.put('b', '');
      await s.put('c', 'x');
      await s.range({ key: 'a', rangeEnd: 'z', sortTarget: 4, sortOrder: 2 });
      await s.range({ key: 'a', rangeEnd: 'z', sortTarget: 4, sortOrder: 1 });
      await s.range({ key: 'a', rangeEnd: 'z', sortTarget: 4 });
    },
  ],
  [
    'equal versions keep the order of keys',
    async (s) => {
      await s.putAll('d', 'b', 'a', 'c');
      await s.range({ key: 'a', rangeEnd: 'z', sortTarget: 1, sortOrder: 1 });
      await s.range({ key: 'a', rangeEnd: 'z', sortTarget: 1, sortOrder: 1, limit: 3 });
    },
  ],
]);

export const rangeCases = [
  ...ends,
  ...limits,
  ...parts,
  ...filters,
  ...badOrders,
  ...leased,
  ...revisions,
  ...binary,
  ...sorted,
];
