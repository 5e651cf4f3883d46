import t from 'tap';
import { seededRandom } from '../../../base/random.ts';
import { MvccStore } from '../../mvcc/mvcc-store.ts';
import { noSink } from '../state-machine/apply-entry.ts';
import { compare, judge, type Verdict } from './verdict.ts';

const at = (id: string, hash: number, revision = 5, compactRevision = 2) => ({ id, hash, revision, compactRevision });

const cases: readonly [string, ReturnType<typeof at>[], number, Verdict][] = [
  ['all the same', [at('a', 7), at('b', 7), at('c', 7)], 3, { kind: 'same', checked: 3 }],
  ['one member does not answer', [at('a', 7), at('b', 7)], 3, { kind: 'same', checked: 2 }],
  ['no peer answers', [at('a', 7)], 3, { kind: 'same', checked: 1 }],
  ['one of three differs', [at('a', 7), at('b', 7), at('c', 9)], 3, { kind: 'odd', members: ['c'] }],
  ['the checking member differs', [at('a', 9), at('b', 7), at('c', 7)], 3, { kind: 'odd', members: ['a'] }],
  [
    'two of five differ',
    [at('a', 7), at('b', 8), at('c', 7), at('d', 9), at('e', 7)],
    5,
    { kind: 'odd', members: ['b', 'd'] },
  ],
  ['all three differ', [at('a', 7), at('b', 8), at('c', 9)], 3, { kind: 'split', groups: [['a'], ['b'], ['c']] }],
  ['one differs, one does not answer', [at('a', 7), at('b', 9)], 3, { kind: 'split', groups: [['a'], ['b']] }],
  ['two members', [at('a', 7), at('b', 9)], 2, { kind: 'split', groups: [['a'], ['b']] }],
  ['one has compacted further', [at('a', 7), at('b', 7), at('c', 9, 5, 4)], 3, { kind: 'same', checked: 2 }],
  ['one is at another revision', [at('a', 7), at('b', 7), at('c', 9, 4)], 3, { kind: 'same', checked: 2 }],
];

void t.test('judge finds members whose hash differs from the majority at the same revisions', (t) => {
  for (const [name, [own, ...answers], count, expected] of cases)
    t.strictSame(judge(own!, answers, count), expected, name);
  t.end();
});

void t.test('compare finds a member with another history, and only that one, however far each member is', async (t) => {
  const faults: string[] = [];
  for (let seed = 1; seed <= 300; seed++) {
    const random = seededRandom(seed);
    const odd = random.below(4); // 3 means that no member differs
    const common = random.below(5);
    const stores = [0, 1, 2].map((member) => {
      const mvcc = new MvccStore(noSink);
      for (let i = 0, writes = common + 1 + random.below(6); i < writes; i++)
        mvcc.put({ key: Uint8Array.of(1 + (i % 3)), value: Uint8Array.of(i, Number(member === odd && i >= common)) });
      return mvcc;
    });
    const members = new Map(stores.map((mvcc, i) => [String(i), mvcc]));
    const ask = async ({ revision }: { revision: number }) =>
      [...members].slice(1).map(([id, mvcc]) => ({ id, ...mvcc.hash(Math.min(revision, mvcc.revision)) }));
    const { verdict } = await compare('0', () => ({ mvcc: stores[0]!, members }), ask);
    // a third member that is further behind cannot say who is right
    const named = verdict.kind === 'odd' ? verdict.members.join() : verdict.kind;
    if (!(odd === 3 ? ['same'] : odd === 0 ? ['0'] : [String(odd), 'split']).includes(named))
      faults.push(`seed ${seed}: ${named}`);
  }
  t.strictSame(faults, []);
});
