import t from 'tap';
import { applyChange, changeFault, fromConfChange, toConfChange, type MemberChange } from './member-change.ts';

const record = (url: string, learner = false) => ({
  name: url,
  peerUrls: [url],
  clientUrls: [],
  ...(learner && { learner }),
});

const state = () => ({
  members: new Map([
    ['a', record('http://a:1')],
    ['b', record('http://b:1')],
    ['l', record('http://l:1', true)],
  ]),
  removed: new Set(['gone']),
});

const cases: readonly [string, MemberChange, string | undefined][] = [
  ['a new voter', { kind: 'add', id: 'c', peerUrls: ['http://c:1'] }, undefined],
  ['an existing id', { kind: 'add', id: 'a', peerUrls: ['http://c:1'] }, 'member-exists'],
  ['an id that was removed', { kind: 'add', id: 'gone', peerUrls: ['http://c:1'] }, 'member-not-found'],
  ['another member’s URL', { kind: 'add', id: 'c', peerUrls: ['http://c:1', 'http://b:1'] }, 'peer-urls-exist'],
  ['a second learner', { kind: 'add', id: 'c', peerUrls: ['http://c:1'], learner: true }, 'too-many-learners'],
  ['promotion of the learner', { kind: 'promote', id: 'l' }, undefined],
  ['promotion of a voter', { kind: 'promote', id: 'a' }, 'member-not-learner'],
  ['promotion of an unknown member', { kind: 'promote', id: 'x' }, 'member-not-found'],
  ['removal', { kind: 'remove', id: 'a' }, undefined],
  ['removal of an unknown member', { kind: 'remove', id: 'x' }, 'member-not-found'],
  ['removal of an already removed member', { kind: 'remove', id: 'gone' }, 'member-not-found'],
  ['new URLs', { kind: 'update', id: 'a', peerUrls: ['http://a:2'] }, undefined],
  ['the same URLs again', { kind: 'update', id: 'a', peerUrls: ['http://a:1'] }, undefined],
  ['an update to another member’s URLs', { kind: 'update', id: 'a', peerUrls: ['http://b:1'] }, 'peer-urls-exist'],
  ['new URLs for an unknown member', { kind: 'update', id: 'x', peerUrls: ['http://x:1'] }, 'member-not-found'],
];

for (const [name, change, expected] of cases) {
  void t.test(`changeFault: ${name}`, (t) => {
    t.equal(changeFault(state(), change, 1), expected);
    t.end();
  });
}

void t.test('changeFault refuses to remove the last voter', (t) => {
  const { members, removed } = state();
  members.delete('b');
  t.equal(changeFault({ members, removed }, { kind: 'remove', id: 'a' }, 1), 'not-enough-started');
  t.equal(changeFault({ members, removed }, { kind: 'remove', id: 'l' }, 1), undefined);
  t.end();
});

void t.test('applyChange adds, updates, promotes and removes a member', (t) => {
  const s = state();
  s.members.delete('l');
  applyChange(s, { kind: 'add', id: 'n', peerUrls: ['http://n:1'], learner: true });
  t.strictSame(s.members.get('n'), { name: '', peerUrls: ['http://n:1'], clientUrls: [], learner: true });
  applyChange(s, { kind: 'update', id: 'n', peerUrls: ['http://n:2'] });
  applyChange(s, { kind: 'promote', id: 'n' });
  t.strictSame(s.members.get('n'), { name: '', peerUrls: ['http://n:2'], clientUrls: [] });
  applyChange(s, { kind: 'remove', id: 'n' });
  t.notOk(s.members.has('n'));
  t.ok(s.removed.has('n'));
  t.end();
});

void t.test('a member change round-trips through a configuration change', (t) => {
  const proposed = {
    kind: 'add',
    id: 'n',
    peerUrls: ['http://n:1'],
    learner: true,
    session: 's',
    sequence: 3,
  } as const;
  const conf = toConfChange(proposed);
  t.strictSame(conf.changes, [{ type: 'add-learner', id: 'n' }]);
  t.strictSame(fromConfChange(conf), proposed);
  t.equal(fromConfChange({ ...conf, data: new Uint8Array(0) }), undefined);
  t.end();
});
