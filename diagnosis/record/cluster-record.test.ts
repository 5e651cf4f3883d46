import t from 'tap';
import { systemClock, type Clock } from '../../base/clock.ts';
import { seededRandom } from '../../base/random.ts';
import type { AnyObject } from '../model/object.ts';
import { ClusterRecord, changeAgeMsMax } from './cluster-record.ts';
import { podsOwnedBy } from './pods-below.ts';

const startMs = Date.parse('2026-01-01T12:00:00Z');

/** Returns a ClusterRecord, and a function that sets its clock. */
function recordAt(): { record: ClusterRecord; at: (seconds: number) => number } {
  let nowMs = startMs;
  const clock: Clock = { ...systemClock, nowMs: () => nowMs };
  const at = (seconds: number): number => (nowMs = startMs + seconds * 1000);
  return { record: new ClusterRecord(clock), at };
}

let version = 0;
const deployment = (name: string, replicas: number, more: object = {}): AnyObject => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: {
    name,
    namespace: 'shop',
    uid: `uid-${name}`,
    resourceVersion: String(++version),
    creationTimestamp: '2026-01-01T10:00:00Z',
    ...more,
  },
  spec: { replicas, text: 'x'.repeat(2000) },
});
const replicasOf = (object: AnyObject | undefined): unknown => object?.spec?.['replicas'];

void t.test('versionAt finds each version of the last hour', (t) => {
  const { record, at } = recordAt();
  const kind = 'deployments.apps';
  record.putListed(kind, [deployment('web', 1)]);
  const web = record.named({ kind, namespace: 'shop', name: 'web' });
  for (const count of [2, 3, 4]) {
    at(count * 10);
    record.put(kind, deployment('web', count));
  }
  at(50);
  record.remove('uid-web');
  const seen = [0, 20, 29, 30, 45, 50].map((seconds) =>
    replicasOf(web && record.versionAt(web, startMs + seconds * 1000)),
  );
  t.strictSame(seen, [1, 2, 2, 3, 4, undefined]);
  const changes = [...record.changes()].map((change) => {
    const { before, after } = record.versionsOf(change);
    return [change.type, replicasOf(before), replicasOf(after)];
  });
  t.strictSame(changes, [
    ['deleted', 4, undefined],
    ['changed', 3, 4],
    ['changed', 2, 3],
    ['changed', 1, 2],
  ]);
  t.end();
});

void t.test('a write that changes only managedFields is not recorded, and older versions stay readable', (t) => {
  const { record, at } = recordAt();
  const kind = 'deployments.apps';
  record.putListed(kind, [deployment('web', 1)]);
  at(10);
  record.put(kind, deployment('web', 2));
  at(20);
  record.put(kind, deployment('web', 2, { managedFields: [{ manager: 'x' }] }));
  const [change, ...others] = record.changes();
  t.strictSame(others, []);
  t.equal(change && replicasOf(record.versionsOf(change).before), 1);
  t.end();
});

void t.test('addPast inserts another record’s changes as the earlier history of this record', (t) => {
  const kind = 'deployments.apps';
  const { record: past, at: pastAt } = recordAt();
  const first = deployment('web', 1);
  const second = deployment('web', 2);
  const gone = deployment('gone', 1);
  past.putListed(kind, [first]);
  pastAt(10);
  past.put(kind, second);
  past.put(kind, gone);
  pastAt(20);
  past.remove('uid-gone');
  const { record, at } = recordAt();
  record.putListed(kind, [second]);
  at(30);
  record.put(kind, deployment('web', 3));
  record.addPast(past);
  const web = record.objects.get('uid-web');
  const seen = [0, 10, 30].map((seconds) => replicasOf(web && record.versionAt(web, startMs + seconds * 1000)));
  t.strictSame(seen, [1, 2, 3]);
  const changes = [...record.changes()].map(({ type, object }) => `${object.link.name} ${type}`);
  t.strictSame(changes, ['web changed', 'gone deleted', 'gone created', 'web changed']);
  t.end();
});

void t.test('the record drops changes that are older than an hour', (t) => {
  const { record, at } = recordAt();
  const kind = 'deployments.apps';
  for (const name of ['a', 'b']) record.putListed(kind, [deployment(name, 1)]);
  at(10);
  record.remove('uid-a');
  record.put(kind, deployment('b', 2));
  at(changeAgeMsMax / 1000 + 20);
  record.put(kind, deployment('b', 3));
  t.equal([...record.changes()].length, 1);
  t.strictSame([...record.objects.keys()], ['uid-b']);
  t.equal(record.beginMs, startMs + 10_000);
  const b = record.objects.get('uid-b');
  t.equal(b && replicasOf(record.versionAt(b, startMs + 20_000)), 2);
  t.end();
});

void t.test('the record holds no values of Secrets', (t) => {
  const { record } = recordAt();
  const secret = (value: string): AnyObject & { data: object } => ({
    data: { password: Buffer.from(value).toString('base64') },
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: {
      name: 's',
      uid: 's',
      resourceVersion: String(++version),
      annotations: { 'kubectl.kubernetes.io/last-applied-configuration': value, a: 'b' },
    },
  });
  record.putListed('secrets', [secret('hunter2')]);
  record.put('secrets', secret('hunter3'));
  const [change] = record.changes();
  const text = JSON.stringify(change && record.versionsOf(change));
  t.notMatch(text, /hunter|aHVudGVy/);
  t.match(text, /hidden, 7 bytes/);
  t.equal(change?.type, 'changed', 'a new value is a change');
  t.end();
});

void t.test('the record tracks adoption and orphaning, even if the owner references form a cycle', async (t) => {
  const { record } = recordAt();
  const random = seededRandom(1);
  const kind = 'deployments.apps';
  const uids = ['uid-0', 'uid-1', 'uid-2'];
  for (let step = 0; step < 20; step++) {
    const name = String(random.below(3));
    const owners = uids.filter(() => random.below(2) === 0);
    record.put(kind, deployment(name, 1, { ownerReferences: owners.map((uid) => ({ uid })) }));
    const indexed = uids.filter((uid) => record.ownedBy(uid).some(({ link }) => link.name === name));
    t.strictSame([record.objects.get(`uid-${name}`)?.owners, indexed], [owners, owners]);
    t.strictSame(podsOwnedBy(record, { kind, namespace: 'shop', name }), []);
  }
});

void t.test('an object keeps its newest events, in whatever order they arrive', async (t) => {
  const random = seededRandom(1);
  const { record } = recordAt();
  const times = Array.from({ length: 60 }, () => new Date(startMs + random.below(3600) * 1000).toISOString());
  for (const [i, lastTimestamp] of times.entries())
    record.putEvent({ metadata: { uid: `${i}` }, involvedObject: { uid: 'web' }, lastTimestamp } as AnyObject);
  t.strictSame(
    record.events.about('web').map(({ lastAt }) => lastAt),
    times.sort().slice(-20),
  );
});

void t.test('a change without a field manager is not intended in a pod that has an owner', async (t) => {
  const isIntended = (owner: object, change: object = {}, kind = 'pods'): boolean | undefined => {
    const { record } = recordAt();
    record.putListed(kind, [deployment('web', 1, owner)]);
    record.put(kind, deployment('web', 2, { ...owner, ...change }));
    return [...record.changes()][0]?.isIntended;
  };
  const owned = { ownerReferences: [{ uid: 'owner' }] };
  t.equal(isIntended(owned), false);
  t.equal(isIntended(owned, { managedFields: [{ manager: 'kubectl-edit', fieldsV1: { 'f:spec': {} } }] }), true);
  t.equal(isIntended({}), true);
  t.equal(isIntended(owned, {}, 'deployments.apps'), true);
});

void t.test('a node has the events of its kubelet, which lack the uid of the node', async (t) => {
  const { record } = recordAt();
  for (const [i, uid] of [undefined, 'n1', 'uid-n1'].entries())
    record.putEvent({ metadata: { uid: `${i}` }, involvedObject: { kind: 'Node', name: 'n1', uid } } as AnyObject);
  record.putListed('nodes', [{ kind: 'Node', metadata: { name: 'n1', uid: 'uid-n1' } }]);
  const involvedObject = { apiVersion: 'example.com/v1', kind: 'Node', name: 'n1', uid: 'custom' };
  record.putEvent({ metadata: { uid: 'other' }, involvedObject } as AnyObject);
  t.equal(record.events.about('uid-n1').length, 3);
  t.equal(record.events.about('custom').length, 1, 'a custom resource of the kind Node keeps its own events');
});
