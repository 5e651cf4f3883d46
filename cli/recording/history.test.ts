import t from 'tap';
import type { BackupFile } from '../../store/etcd/backup/backup-file.ts';
import { historyText } from './history.ts';

/** The lines for writes of one object, without time and revision. Undefined is its deletion. */
function linesOf(...states: (object | undefined)[]): string[] {
  const records = states.map((state, index) => ({
    main: index + 2,
    tombstone: state === undefined,
    kv: { key: Buffer.from('key'), value: Buffer.from(JSON.stringify(state ?? '')) },
  }));
  const backup = { compactRevision: () => 0, records: () => records } as unknown as BackupFile;
  return [...historyText(backup)].map((line) => line.replace(/^\s+\d+\s+/, ''));
}

void t.test('a history names the finalizers whose removal has deleted an object', async (t) => {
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
