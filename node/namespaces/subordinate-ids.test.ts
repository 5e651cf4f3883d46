import t from 'tap';
import { idMap, ownIds, subordinateIds } from './subordinate-ids.ts';

const file = 'ann:100000:65536\n1002:200000:65536\nmax:300000:1\nann:400000:65536\n1001:100000:65536\n';
const cases: Readonly<Record<string, [string[], object | undefined]>> = {
  'a user by name, with a range that is listed twice': [
    ['ann', '1001'],
    [
      { first: 100_000, count: 65_536 },
      { first: 400_000, count: 65_536 },
    ],
  ],
  'a user by number': [['joe', '1002'], [{ first: 200_000, count: 65_536 }]],
  'a user without ids': [['eve', '1003'], undefined],
  'a user with too few ids': [['max', '1004'], undefined],
};
for (const [name, [names, wanted]] of Object.entries(cases)) {
  void t.test(`subordinateIds of ${name}`, (t) => {
    t.strictSame(subordinateIds(file, names), wanted);
    t.end();
  });
}

void t.test('idMap maps the user to root, and the subordinate ids to consecutive ids from 1', (t) => {
  const map = idMap(1001, [{ first: 100_000, count: 65_536 }]);
  t.strictSame(map, [
    [0, 1001, 1],
    [1, 100_000, 65_535],
  ]);
  t.end();
});

void t.test('idMap starts each additional range at a multiple of its size', (t) => {
  const ranges = [100_000, 400_000].map((first) => ({ first, count: 65_536 }));
  t.strictSame(idMap(1001, ranges), [
    [0, 1001, 1],
    [1, 100_000, 65_535],
    [65_536, 400_000, 65_536],
  ]);
  t.end();
});

const skip = process.geteuid?.() !== 0 && 'only root can become another user';
void t.test('ownIds works for a user that /etc/passwd lacks', { skip }, async (t) => {
  process.seteuid!(54_321);
  try {
    t.strictSame(ownIds(), { uid: 54_321, gid: process.getegid!(), uids: undefined, gids: undefined });
  } finally {
    process.seteuid!(0);
  }
});
