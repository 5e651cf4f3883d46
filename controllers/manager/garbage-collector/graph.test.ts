import t from 'tap';
import type { ObjectMeta } from '../../../api/types/meta-v1.ts';
import { configMaps } from '../../../client/resources.ts';
import { OwnerGraph, type Effects } from './graph.ts';
import { ownerState, planItem, type OwnerState } from './plan.ts';

const owner = (uid: string, blockOwnerDeletion = false) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  name: uid,
  uid,
  blockOwnerDeletion,
});
const meta = (uid: string, owners: ReturnType<typeof owner>[] = [], more: ObjectMeta = {}): ObjectMeta => ({
  uid,
  name: uid,
  namespace: 'n',
  ownerReferences: owners,
  ...more,
});
const examined = (effects: Effects): string[] => [...effects.examine].sort((a, b) => (a < b ? -1 : 1));

function graph() {
  const g = new OwnerGraph();
  return { g, put: (m: ObjectMeta): Effects => g.upsert(configMaps, 'v1', 'ConfigMap', m) };
}

void t.test('the graph: removing an owner queues its dependents for examination, level by level', (test) => {
  const { g, put } = graph();
  test.strictSame(examined(put(meta('d'))), []);
  test.strictSame(examined(put(meta('r', [owner('d')]))), []);
  put(meta('p', [owner('r')]));
  test.strictSame(examined(g.remove('d')), ['r']);
  test.strictSame(examined(g.remove('r')), ['p']);
  test.strictSame(examined(g.remove('p')), []);
  test.equal(g.size, 0, 'nothing is left behind');
  test.end();
});

void t.test('the graph: an unseen owner is examined, and is a virtual node until it appears', (test) => {
  const { g, put } = graph();
  test.strictSame(examined(put(meta('p', [owner('r')]))), ['r']);
  test.equal(g.get('r')?.ref, undefined);
  put(meta('r'));
  test.equal(g.get('r')?.ref, configMaps);
  test.strictSame([...(g.get('r')?.dependents ?? [])], ['p']);
  test.strictSame(examined(put(meta('q', [owner('r')]))), []);
  test.end();
});

void t.test(
  'the graph: foreground deletion queues the dependents, and requeues the owner whenever a dependent stops blocking it',
  (test) => {
    const { g, put } = graph();
    put(meta('r'));
    put(meta('p', [owner('r', true)]));
    put(meta('q', [owner('r', true)]));
    const outside = put(meta('outside', [owner('r', true)], { namespace: '' }));
    test.strictSame(examined(outside), ['outside'], 'a cluster-scoped dependent is examined at once');
    const leaving = { deletionTimestamp: 'x', finalizers: ['foregroundDeletion'] };
    test.strictSame(examined(put(meta('r', [], leaving))), ['outside', 'p', 'q', 'r']);
    const node = g.get('r');
    if (!node) throw new Error('no node');
    test.equal(g.blockingDependentsOf(node).length, 2);
    test.strictSame(examined(g.remove('p')), ['r']);
    test.strictSame(examined(put(meta('q', [owner('r', false)]))), ['q', 'r']);
    test.equal(g.blockingDependentsOf(node).length, 0);
    test.end();
  },
);

void t.test('the graph: deleting an object with the orphan finalizer queues it for orphaning', (test) => {
  const { put } = graph();
  put(meta('r'));
  test.strictSame([...put(meta('r', [], { deletionTimestamp: 'x', finalizers: ['orphan'] })).orphan], ['r']);
  test.end();
});

void t.test('planItem keeps or deletes an object according to the state of its owners', (test) => {
  const owners = (...states: OwnerState[]) => states.map((state, i) => ({ reference: owner(`o${i}`), state }));
  const cases: [string, OwnerState[], boolean, string[], object][] = [
    ['no owners', [], false, [], { action: 'keep' }],
    ['all owners exist', ['solid'], false, [], { action: 'keep' }],
    [
      'some owners are gone',
      ['dangling', 'solid', 'waiting'],
      true,
      [],
      { action: 'dropOwners', owners: [owner('o0'), owner('o2')] },
    ],
    ['all owners are gone', ['dangling'], true, [], { action: 'delete', policy: 'Background' }],
    [
      'an owner is in foreground deletion, and the object has dependents',
      ['waiting', 'dangling'],
      true,
      [],
      { action: 'delete', policy: 'Foreground' },
    ],
    [
      'an owner is in foreground deletion, and the object has no dependents',
      ['waiting'],
      false,
      [],
      { action: 'delete', policy: 'Background' },
    ],
    ['has the orphan finalizer', ['dangling'], false, ['orphan'], { action: 'delete', policy: 'Orphan' }],
    [
      'has the foregroundDeletion finalizer',
      ['dangling'],
      false,
      ['foregroundDeletion'],
      { action: 'delete', policy: 'Foreground' },
    ],
  ];
  for (const [name, states, hasDependents, finalizers, expected] of cases) {
    test.strictSame(planItem({ finalizers }, owners(...states), hasDependents), expected, name);
  }
  test.equal(ownerState(owner('a'), undefined), 'dangling');
  test.equal(ownerState(owner('a'), { uid: 'b' }), 'dangling', 'another object of the same name');
  test.equal(ownerState(owner('a'), { uid: 'a', deletionTimestamp: 'x' }), 'solid', 'a terminating owner still exists');
  test.equal(
    ownerState(owner('a'), { uid: 'a', deletionTimestamp: 'x', finalizers: ['foregroundDeletion'] }),
    'waiting',
  );
  test.end();
});

void t.test('the graph: dependents with a wrong reference are examined, even if the owner is seen last', (test) => {
  const named = (uid: string, change: object, namespace = 'n'): ObjectMeta =>
    meta(uid, [{ ...owner('boss'), ...change }], { namespace });
  const dependents = [
    named('good', {}),
    named('misnamed', { name: 'chief' }),
    named('other-kind', { kind: 'Secret' }),
    named('other-version', { apiVersion: 'v2' }),
    named('foreign', {}, 'm'),
    named('cluster-wide', {}, ''),
  ];
  const wrong = ['cluster-wide', 'foreign', 'misnamed', 'other-kind', 'other-version'];
  const misplaced = (effects: Effects): string[] => effects.misplaced.map(({ dependent }) => dependent.uid);
  const first = graph();
  first.put(meta('boss'));
  const after = dependents.map(first.put);
  test.strictSame(after.flatMap(examined).sort(), wrong, 'the owner is seen first');
  test.strictSame(after.flatMap(misplaced), ['foreign', 'cluster-wide']);
  test.strictSame(examined(first.put(named('good', { name: 'chief' }))), ['good'], 'a reference that becomes wrong');
  const last = graph();
  dependents.forEach(last.put);
  const seen = last.put(meta('boss'));
  test.strictSame(examined(seen), wrong, 'the owner is seen last');
  test.strictSame(misplaced(seen), ['foreign', 'cluster-wide']);
  test.strictSame(examined(last.put(meta('boss'))), [], 'the dependents are examined only once');
  test.end();
});

void t.test('the graph: a cluster-scoped owner can own objects in any namespace', (test) => {
  const { put } = graph();
  put(meta('boss', [], { namespace: '' }));
  for (const namespace of ['n', 'm', ''])
    test.strictSame(examined(put(meta(`in ${namespace}`, [owner('boss')], { namespace }))), []);
  test.end();
});

void t.test('the graph: a dependent of a deleted owner is examined after each change', (test) => {
  const { g, put } = graph();
  put(meta('d'));
  put(meta('r', [owner('d')]));
  g.remove('d');
  // a relist shows the same owner, although the object had another one while the collector examined it
  test.strictSame(examined(put(meta('r', [owner('d')]))), ['r']);
  test.end();
});
