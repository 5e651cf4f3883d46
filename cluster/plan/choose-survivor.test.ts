import t from 'tap';
import type { Survivor } from '../../store/etcd/member/member.ts';
import { chooseSurvivor } from './choose-survivor.ts';

const idOf = (name: string): string => name.repeat(16).slice(0, 16);
const writtenAtMs = Date.UTC(2026, 0, 2, 3, 4, 5);

interface Given {
  /** one letter per member; all are voters except those in `learners` */
  readonly members: string;
  readonly learners?: string;
  readonly last: [index: number, term: number];
  readonly commit: number;
  readonly revisions: [commit: number, last: number];
  readonly cluster?: string;
  /** the members of the committed configuration, if they differ from `members` */
  readonly committed?: string;
  /** the member that the alarm CORRUPT names */
  readonly differing?: string;
}

const votersOnly = (voters: readonly string[]) => ({
  voters,
  votersOutgoing: [],
  learners: [],
  learnersNext: [],
  autoLeave: false,
});

function survivor(name: string, given: Given): Survivor {
  const { members, learners = '', last, commit, revisions, cluster = 'cc', committed } = given;
  const ids = members.split('').map(idOf);
  const voters = ids.filter((id) => !learners.includes(id[0]!));
  const confState = { ...votersOnly(voters), learners: learners.split('').map(idOf) };
  const [lastIndex, lastTerm] = last;
  return {
    dataDir: `/data/${name}`,
    memberId: idOf(name),
    clusterId: cluster,
    commit,
    commitRevision: revisions[0],
    lastRevision: revisions[1],
    isRejected: false,
    differing: given.differing ? [idOf(given.differing)] : [],
    confState,
    commitConfState: committed === undefined ? confState : votersOnly(committed.split('').map(idOf)),
    members: new Map(members.split('').map((m) => [idOf(m), { name: m, peerUrls: [], clientUrls: [] }])),
    log: { lastIndex, lastTerm, writtenAtMs, confState, hardState: { term: lastTerm, vote: '', commit } },
  } as unknown as Survivor;
}

const plan = (...survivors: (readonly [string, Given | string])[]) =>
  chooseSurvivor(
    survivors.map(([name, given]) => ({ name, found: typeof given === 'string' ? given : survivor(name, given) })),
  );

void t.test('chooseSurvivor reports what may be lost if one of three members survives', (t) => {
  const { base, report } = plan(
    ['a', 'no data'],
    ['b', { members: 'abc', last: [12, 3], commit: 9, revisions: [7, 9] }],
  );
  t.equal(base?.memberId, idOf('b'));
  t.strictSame(report, [
    'Surviving data:',
    '  a: unusable: no data',
    '  b: member bbbbbbbbbbbbbbbb, last written at 2026-01-02T03:04:05Z',
    '    last log entry 12 (term 3), known to be committed up to entry 9',
    '    store revision 9 with all entries, 7 with only the committed ones',
    '',
    'What may be lost: writes after revision 7 (log entry 9) that only a (aaaaaaaaaaaaaaaa), c (cccccccccccccccc) received.',
    '  It is unknown how many such writes exist. All earlier writes are safe.',
    '  Kept, although possibly never committed: entries 10 to 12, revisions 8 to 9.',
    '  The lost members may have had other entries in their place.',
    'What happens next: b becomes the only member of the cluster, which had 3 voters.',
    '  Permanently removed, and refused if they ever start again: a (aaaaaaaaaaaaaaaa), c (cccccccccccccccc).',
  ]);
  t.end();
});

const usual = { commit: 5, revisions: [4, 4] as [number, number] };
const five = { ...usual, members: 'abcde' };

void t.test('chooseSurvivor chooses the survivor with the later term', (t) => {
  const { base, report } = plan(['a', { ...five, last: [20, 2] }], ['b', { ...five, last: [6, 3] }]);
  t.equal(base?.memberId, idOf('b'));
  const text = report.join('\n');
  t.match(text, /that only c \(\w+\), d \(\w+\), e \(\w+\) received/);
  t.match(text, /Permanently removed.*: a \(/);
  t.end();
});

const refusals: readonly [string, readonly (readonly [string, Given | string])[], RegExp][] = [
  ['no member has usable data', [['a', 'gone']], /No member has usable data\. Restore a backup/],
  [
    'a quorum is left',
    [
      ['a', { ...five, last: [6, 2] }],
      ['b', { ...five, last: [6, 2] }],
      ['c', { ...five, last: [5, 2] }],
    ],
    /A quorum of the 5 voters survives.*Start these members/,
  ],
  [
    'a quorum is left, and one survivor belongs to another cluster',
    [
      ['a', { ...usual, members: 'abc', last: [9, 9], cluster: 'dd' }],
      ['b', { ...usual, members: 'abc', last: [6, 2] }],
      ['c', { ...usual, members: 'abc', last: [6, 2] }],
    ],
    /A quorum of the 3 voters survives.*\na belongs to cluster dd, not to cc: replace it/,
  ],
  [
    'the survivor is already the only voter',
    [['a', { ...usual, members: 'a', last: [6, 2] }]],
    /of the 1 voter survives/,
  ],
  [
    'the survivors belong to two clusters',
    [
      ['a', { ...five, last: [6, 2] }],
      ['b', { ...five, last: [6, 2], cluster: 'dd' }],
    ],
    /belongs to cluster dd, .* Name only members of one cluster/,
  ],
];

for (const [name, survivors, expected] of refusals) {
  void t.test(`chooseSurvivor chooses no member if ${name}`, (t) => {
    const { base, report } = plan(...survivors);
    t.equal(base, undefined);
    t.match(report.join('\n'), expected);
    t.end();
  });
}

void t.test('chooseSurvivor chooses the last voter if the removal of the other voter is uncommitted', (t) => {
  const { base } = plan(['a', { ...usual, members: 'a', committed: 'ab', last: [6, 2] }]);
  t.equal(base?.memberId, idOf('a'));
  t.end();
});

void t.test('chooseSurvivor accepts a learner as the only survivor', (t) => {
  const { base } = plan(['l', { ...usual, members: 'abl', learners: 'l', last: [6, 2] }]);
  t.equal(base?.memberId, idOf('l'));
  t.end();
});

void t.test('chooseSurvivor avoids a member whose data differs, or warns of it', async (t) => {
  const named: Given = { members: 'abcde', last: [12, 3], commit: 12, revisions: [9, 9], differing: 'a' };
  const shorter: Given = { ...named, last: [11, 3], commit: 11 };
  t.equal(plan(['a', named], ['b', shorter]).base?.memberId, idOf('b'));
  const { base, report } = plan(['a', named], ['b', { ...shorter, differing: undefined }]);
  t.equal(base?.memberId, idOf('a'), 'a member that lacks the alarm may lack writes');
  t.match(report.join('\n'), 'The alarm CORRUPT says that the data of a is wrong');
});
