import t from 'tap';
import { dayMs } from '../../base/clock.ts';
import { seededRandom } from '../../base/random.ts';
import type { BackupFile } from '../../store/etcd/backup/backup-file.ts';
import { changesIn, historyText, isNamed, revisionAt } from './history.ts';

/** Returns the history lines for an object's states, without time and revision. An undefined state means deletion. */
function markedLinesOf(marks: string, ...states: (object | undefined)[]): string[] {
  const records = states.map((state, index) => ({
    main: index + 2,
    tombstone: state === undefined,
    kv: { key: Buffer.from('key'), value: Buffer.from(JSON.stringify(state ?? '')) },
  }));
  const backup = { compactRevision: () => 0, records: () => records } as unknown as BackupFile;
  return [...historyText(backup, undefined, marks)].map((line) => line.replace(/^\s+\d+\s+/, ''));
}

const linesOf = (...states: (object | undefined)[]): string[] => markedLinesOf('', ...states);

void t.test('a history names the finalizers whose removal completed a deletion', async (t) => {
  const shop = (finalizers: string[]) => ({ kind: 'Shop', metadata: { name: 'a', finalizers } });
  t.equal(linesOf(shop(['x/y']), undefined)[1], 'Shop a deleted, on the removal of x/y from its finalizers');
  t.equal(linesOf(shop([]), undefined)[1], 'Shop a deleted');
});

void t.test("a history of all objects leaves out nodes' heartbeats", async (t) => {
  const node = (status: string, lastHeartbeatTime: string) => ({
    kind: 'Node',
    metadata: { name: 'a' },
    status: { conditions: [{ type: 'Ready', status, lastHeartbeatTime }] },
  });
  t.strictSame(linesOf(node('True', '1'), node('True', '2'), node('False', '3')), [
    'Node a created',
    'Node a changed: status.conditions[Ready].status, status.conditions[Ready].lastHeartbeatTime',
  ]);
});

void t.test('a history names the client that deleted an object, if the recording notes that client', async (t) => {
  const lines = markedLinesOf(
    '2 step 02-delete.yaml\n3 by the operator\n',
    { kind: 'Shop', metadata: { name: 'a' } },
    undefined,
  );
  t.strictSame(
    lines.map((line) => line.trim()),
    ['Shop a created', '--- step 02-delete.yaml', 'Shop a deleted by the operator'],
  );
});

void t.test('a history of all objects leaves out timestamp updates in annotations', async (t) => {
  const shop = (at: string, size: number) => ({
    kind: 'Shop',
    metadata: { name: 'a', annotations: { 'x.test/at': at } },
    size,
  });
  const states = [
    shop('2026-01-02T03:04:05Z', 1),
    shop('2026-01-02T03:04:06Z', 1),
    shop('1798257739', 2),
    shop('never', 2),
  ];
  t.strictSame(linesOf(...states), [
    'Shop a created',
    'Shop a changed: size',
    'Shop a changed: metadata.annotations.x.test/at',
  ]);
});

void t.test('a time of day selects the last change up to that time, even across midnight', async (t) => {
  const times = ['01T23:58:00', '01T23:58:50', '01T23:59:30', '02T00:00:10', '02T00:02:00'];
  const changes = times.map((time, revision) => ({ revision, time: `2026-01-${time}Z` }));
  const at = (moment: string, count = changes.length) =>
    revisionAt(changes.slice(0, count) as unknown as Parameters<typeof revisionAt>[0], moment);
  const moments = ['23:58:00', '23:59:00', '23:59:59', '00:00:09', '00:01:00', '00:02:09', '2026-01-01T23:59:00Z'];
  t.strictSame(
    moments.map((moment) => at(moment)),
    [0, 1, 2, 2, 3, 4, 1],
  );
  t.strictSame([at('23:57:59', 3), at('23:59:59', 3), at('23:59:59', 0)], [undefined, 2, undefined]);
});

/** Returns a store in which one object was created at each time. The revisions begin with 1. */
function createdAt(times: readonly number[], compacted = 0): BackupFile {
  const records = times.map((atMs, index) => {
    const metadata = { name: `shop-${index}`, creationTimestamp: new Date(atMs).toISOString() };
    const value = Buffer.from(JSON.stringify({ kind: 'Shop', metadata }));
    return { main: index + 1, tombstone: false, kv: { key: Buffer.from(metadata.name), value } };
  });
  return { compactRevision: () => compacted, records: () => records } as unknown as BackupFile;
}
const startMs = Date.parse('2026-01-01T10:45:44Z');

void t.test('a time copied from a history selects the change on its line', async (t) => {
  const random = seededRandom(1);
  const steps = [1000, 4000, dayMs / 24, dayMs / 2, dayMs - 600_000, dayMs - 1000, dayMs, 30 * dayMs];
  const wrong: string[] = [];
  for (let round = 0; round < 300; round++) {
    let atMs = startMs + 1000 * random.below(86_400);
    const times = Array.from({ length: 2 + random.below(3) }, () => (atMs += steps[random.below(steps.length)]!));
    const store = createdAt(times, random.below(2));
    for (const line of historyText(store)) {
      const [time = '', revision] = line.split(/ +/);
      if (revisionAt(changesIn(store), time) !== Number(revision)) wrong.push(line);
    }
  }
  t.strictSame(wrong, []);
});

void t.test('a time needs a date if the changes since the last compaction span a day', async (t) => {
  const times = [startMs, startMs + dayMs, startMs + dayMs + 4000];
  t.throws(() => revisionAt(changesIn(createdAt(times)), '10:45:46'), {
    name: 'UserError',
    message: /^--at 10:45:46 needs a date, .* from 2026-01-01 to 2026-01-02\. Write it as in 2026-01-01T10:45:46Z/,
  });
  t.equal(revisionAt(changesIn(createdAt(times, 2)), '10:45:46'), 2);
});

void t.test('a date and time without a zone is in UTC', async (t) => {
  const zone = process.env['TZ'];
  t.teardown(() => void (zone === undefined ? delete process.env['TZ'] : (process.env['TZ'] = zone)));
  process.env['TZ'] = 'America/New_York';
  const store = createdAt([startMs, startMs + 4000]);
  for (const moment of ['2026-01-01T10:45:46', '2026-01-01 10:45:46']) t.equal(revisionAt(changesIn(store), moment), 1);
});

void t.test('a day that does not exist selects no revision', async (t) => {
  t.equal(revisionAt(changesIn(createdAt([startMs])), '2026-02-30T10:45:46Z'), undefined);
});

void t.test('a history escapes control characters in names and fields', async (t) => {
  const role = (value: number) => ({ kind: 'Role', metadata: { name: 'a\u001b[2J' }, 'b\n': value });
  t.equal(linesOf(role(1), role(2))[1], String.raw`Role a\u001b[2J changed: b\u000a`);
});

void t.test('a revision after the last change is reported like a late time', async (t) => {
  const store = createdAt([startMs, startMs + 4000]);
  const late: [string, number][] = [];
  for (const moment of ['1', '2', '99999']) {
    t.equal(
      revisionAt(changesIn(store), moment, (lastMs) => late.push([moment, lastMs])),
      Number(moment),
    );
  }
  t.strictSame(late, [['99999', startMs + 4000]]);
});

void t.test("a history leaves out the cluster's own objects, but not others with similar names", async (t) => {
  const cases: [apiVersion: string, kind: string, namespace: string, name: string, isShown: boolean][] = [
    ['v1', 'Service', 'default', 'kubernetes', false],
    ['v1', 'Service', 'shop', 'kubernetes', true],
    ['example.com/v1', 'Service', 'default', 'kubernetes', true],
    ['v1', 'Pod', 'kube-system', 'a', false],
    ['v1', 'Pod', 'kube-prometheus', 'a', true],
    ['v1', 'ConfigMap', 'shop', 'kube-root-ca.crt', false],
    ['networking.k8s.io/v1', 'IPAddress', '', 'a', false],
    ['ipam.cluster.x-k8s.io/v1beta1', 'IPAddress', 'shop', 'a', true],
  ];
  for (const [apiVersion, kind, namespace, name, isShown] of cases) {
    const lines = linesOf({ apiVersion, kind, metadata: { namespace, name } });
    t.equal(
      lines.some((line) => line.endsWith('created')),
      isShown,
      `${apiVersion} ${kind} ${namespace}/${name}`,
    );
  }
});

void t.test('a history target with an API group names only objects of that group', async (t) => {
  const versions = ['v1', 'serving.knative.dev/v1'];
  const cases: [type: string, named: string[]][] = [
    ['service', versions],
    ['services.v1.', ['v1']],
    ['services.serving', ['serving.knative.dev/v1']],
    ['services.serving.knative.dev', ['serving.knative.dev/v1']],
    ['services.v1.serving.knative.dev', ['serving.knative.dev/v1']],
  ];
  for (const [type, named] of cases) {
    const matches = (apiVersion: string): boolean =>
      isNamed({ apiVersion, kind: 'Service', metadata: { name: 'a' } }, `${type}/a`);
    t.strictSame(versions.filter(matches), named, type);
  }
});
