import t from 'tap';
import { howToGetIds, podRanges, type ExistingIds } from './pod-users.ts';

const ids = (...counts: readonly number[]): ExistingIds => {
  let first = 0;
  const ranges = counts.map((count) => {
    first += count;
    return { first: first - count, count };
  });
  return { uids: ranges, gids: ranges };
};

const cases: Readonly<Record<string, readonly [ExistingIds, readonly number[]]>> = {
  root: [ids(2 ** 32 - 1), [65_536, 131_072, 196_608]],
  'an ordinary user without subordinate ids': [ids(1), []],
  'a user with 65,536 ids': [ids(1, 65_535), []],
  'a user with 131,072 ids': [ids(1, 131_071), [65_536]],
  'a user with two ranges': [ids(1, 65_535, 65_536), [65_536]],
  'a user whose second range is not aligned': [ids(1, 99_999, 100_000), [131_072]],
};
for (const [name, [existing, wanted]] of Object.entries(cases)) {
  void t.test(`podRanges finds the uid ranges that ${name} can give to pods`, (t) => {
    t.strictSame(podRanges(existing, 3), wanted);
    t.end();
  });
}

void t.test('howToGetIds suggests an /etc/subuid line with enough ids for one more pod', (t) => {
  const files = {
    uidMap: '         0       1001          1\n         1     100000      65535\n',
    passwd: 'root:x:0:0::/root:/bin/sh\nann:x:1001:1001::/home/ann:/bin/sh\n',
    subuid: 'ann:100000:65536\njoe:165536:65536\n',
    subgid: 'ann:100000:65536\n',
  };
  t.match(howToGetIds(ids(1, 65_535), files), /^add the line ann:231072:65536 to/);
  t.match(howToGetIds(ids(1), { ...files, subuid: '', subgid: '' }), /ann:100000:131072 /);
  t.match(howToGetIds(ids(1, 99_999), files), /ann:231072:96608 /, 'pads to a multiple of 65,536 ids');
  t.equal(howToGetIds(ids(2 ** 32 - 1), files), '', 'root already has all ids');
  t.end();
});
