import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import type { Test } from 'tap';
import { LevelBackend } from '../../backend/level-backend.ts';
import { startEtcdMember } from '../member/member.ts';
import { bootstrapOf } from '../options/member-options.ts';
import { indexKey, jsonValue, metaKey, recordKey, recordValue } from '../state-machine/records.ts';
import { restoreBackup } from '../backup/restore.ts';
import { bytes, TestClient } from '../testing/test-client.ts';
import { reserveOptions, TestCluster } from '../testing/test-cluster.ts';
import { fill } from '../testing/test-content.ts';
import { eventually } from '../../../testing/eventually.ts';
import { takeSnapshot } from '../testing/test-snapshot.ts';
import { verifyDirectory } from './verify-directory.ts';

t.setTimeout(300_000); // only catches a hang; busy machines are slow

/** Lists all files recursively with their sizes and modification times, to show that verifying changes nothing. */
function listing(directory: string): string[] {
  return readdirSync(directory, { withFileTypes: true, recursive: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name))
    .map((path) => `${path} ${statSync(path).size} ${statSync(path).mtimeMs}`)
    .sort();
}

/** Returns the data directory of a stopped member. With `cutAt`, the member first compacts its log past that index. */
async function stoppedMember(t: Test, more = {}, cutAt?: number): Promise<string> {
  const cluster = await TestCluster.start(1, more);
  t.teardown(() => cluster.stop());
  const client = new TestClient(cluster.clientUrl(0));
  await fill(client);
  for (let i = 0; i < 60; i++) await client.call('KV/Put', { key: bytes(`p${i % 10}`), value: bytes(`value ${i}`) });
  if (cutAt !== undefined) {
    // every few seconds, the store is synced and the log is compacted
    await eventually('the log is compacted', () => cluster.running[0]!.status().snapshotIndex > cutAt);
  }
  client.close();
  await cluster.stopMember(0);
  return cluster.optionsOf(0).dataDir;
}

const scratch = mkdtempSync(join(tmpdir(), 'kuorum-verify-test-'));
t.teardown(() => rmSync(scratch, { recursive: true, force: true }));
let copies = 0;
function copyOf(directory: string): string {
  const copy = join(scratch, String(++copies));
  cpSync(directory, copy, { recursive: true });
  return copy;
}

const faultsOf = async (directory: string) => (await verifyDirectory(directory, 'member')).faults;

async function changeStore(directory: string, change: (backend: LevelBackend) => Promise<void>): Promise<void> {
  const backend = await LevelBackend.open(join(directory, 'store'));
  await change(backend);
  await backend.close();
}

void t.test('verifying an intact member reads its log and its store, and changes nothing', async (t) => {
  const dataDir = await stoppedMember(t);
  const before = listing(dataDir);
  const { faults, lines } = await verifyDirectory(dataDir, 'member');
  t.strictSame(faults, []);
  const text = lines.join('\n');
  t.match(text, /^written by kuorum \d/);
  t.match(text, /^log: 1 segment, entries 2 to \d+ \(after 1\), last of term \d+/m);
  t.match(text, /^store: revision 87, compacted at 22, 19 keys in \d+ records, 2 leases, 1 member;/m);
  t.match(text, /^log against store: all \d+ entries replayed and compared$/m);
  t.strictSame(listing(dataDir), before);
  mkdirSync(join(dataDir, '.verify-left-by-one-that-was-killed'));
  t.strictSame((await verifyDirectory(join(dataDir, 'raft'), 'raft')).faults, []);
  t.strictSame((await verifyDirectory(join(dataDir, 'store'), 'store')).faults, []);
  t.strictSame(readdirSync(dataDir).sort(), ['raft', 'store', 'version.json']);
});

void t.test('a flipped bit in the Raft log or in LevelDB’s log is reported with file and offset', async (t) => {
  const dataDir = await stoppedMember(t);
  const flip = (path: string, at: number): void => {
    const content = readFileSync(path);
    content[at]! ^= 4;
    writeFileSync(path, content);
  };
  const inLog = copyOf(dataDir);
  const wal = join(inLog, 'raft', 'wal');
  const segment = join(
    wal,
    readdirSync(wal).find((name) => name.endsWith('.wal'))!,
  );
  flip(segment, 2000);
  const [logFault] = await faultsOf(inLog);
  t.match(logFault, { file: segment, what: /checksum|header is damaged/ });
  t.ok(logFault!.offset! <= 2000 && logFault!.offset! > 1000, `at ${logFault!.offset}`);

  const inStore = copyOf(dataDir);
  const database = join(inStore, 'store', readFileSync(join(inStore, 'store', 'current'), 'utf8').trim());
  const file = join(
    database,
    readdirSync(database).find((name) => name.endsWith('.log') && statSync(join(database, name)).size > 3000)!,
  );
  flip(file, 1500);
  t.match(await faultsOf(inStore), [{ file, offset: Number, what: /checksum|header is damaged/ }]);
});

void t.test('verify finds a log that is too short, and a missing one', async (t) => {
  const dataDir = await stoppedMember(t);
  const cut = copyOf(dataDir);
  const wal = join(cut, 'raft', 'wal');
  const segment = join(
    wal,
    readdirSync(wal).find((name) => name.endsWith('.wal'))!,
  );
  truncateSync(segment, statSync(segment).size - 3000);
  t.match(await faultsOf(cut), [
    { file: join(cut, 'raft'), what: /are applied, but the log ends at \d+: it was cut off or lost/ },
  ]);
  rmSync(segment);
  t.hasStrict(await faultsOf(cut), [{ file: wal, what: 'there is no log' }]);
  rmSync(join(cut, 'raft'), { recursive: true });
  t.hasStrict(await faultsOf(cut), [{ file: join(cut, 'raft'), what: 'it is missing' }]);
});

void t.test('verify finds intact records that contradict each other', async (t) => {
  const dataDir = await stoppedMember(t);
  const cases: [string, (backend: LevelBackend) => Promise<void>, RegExp][] = [
    [
      'a revision is missing',
      (b) => b.write([{ key: recordKey({ modRevision: 50, sub: 0 }), value: undefined }]),
      /revisions 50 to 50 are missing/,
    ],
    [
      'one change of a transaction is missing',
      (b) => b.write([{ key: recordKey({ modRevision: 25, sub: 0 }), value: undefined }]),
      /change 0 of revision 25 is missing/,
    ],
    [
      'the newest revision is missing',
      (b) => b.write([{ key: recordKey({ modRevision: 87, sub: 0 }), value: undefined }]),
      /the store is at revision 87, but its last record is at 86/,
    ],
    [
      'a record in the wrong place',
      async (b) => {
        const value = await b.get(recordKey({ modRevision: 60, sub: 0 }));
        await b.write([{ key: recordKey({ modRevision: 61, sub: 0 }), value }]);
      },
      /the record of revision 61 has mod revision 60/,
    ],
    [
      'a key that is deleted twice',
      async (b) => {
        for (const modRevision of [60, 61]) {
          const kv = { key: bytes('p1'), value: bytes(''), modRevision, createRevision: 0, version: 0, lease: 0n };
          await b.write([{ key: recordKey({ modRevision, sub: 0 }), value: recordValue(kv) }]);
        }
      },
      /"p1" at revision 61 is deleted, but did not exist/,
    ],
    [
      'a value that is not a record',
      (b) => b.write([{ key: recordKey({ modRevision: 70, sub: 0 }), value: new Uint8Array([1, 2, 3]) }]),
      /the record of revision 70 cannot be read/,
    ],
    [
      'a lease that does not exist',
      (b) => b.write([{ key: Buffer.from('6c000000000000004d', 'hex'), value: undefined }]),
      /"leased" is attached to lease 77, which does not exist/,
    ],
    [
      'a revision that is too high',
      (b) => b.write([{ key: metaKey, value: jsonValue({ revision: 99, compactRevision: 22 }) }]),
      /the store is at revision 99/,
    ],
  ];
  for (const [name, change, expected] of cases) {
    const copy = copyOf(dataDir);
    await changeStore(copy, change);
    const faults = await faultsOf(copy);
    t.ok(
      faults.some(({ file, what }) => file === join(copy, 'store') && expected.test(what)),
      `${name}: ${JSON.stringify(faults)}`,
    );
  }
});

void t.test('verify finds a store that contradicts the log', async (t) => {
  const dataDir = await stoppedMember(t);
  const copy = copyOf(dataDir);
  await changeStore(copy, async (backend) => {
    const key = recordKey({ modRevision: 87, sub: 0 });
    const value = Buffer.from((await backend.get(key))!);
    value[value.length - 1]!++;
    await backend.write([{ key, value }]);
  });
  t.match(await faultsOf(copy), [
    { file: join(copy, 'store'), what: 'revision 87 does not match the log' },
    { what: /the stored values/ },
  ]);
  const behind = copyOf(dataDir);
  await changeStore(behind, (backend) => backend.write([{ key: indexKey, value: jsonValue(30) }]));
  t.match(await faultsOf(behind), [{ what: /^the store is at revision 87, but the log puts it at \d\d?$/ }]);
});

void t.test('if the log is compacted, verify compares the last put of each key with the store', async (t) => {
  const dataDir = await stoppedMember(t, { snapshotCount: 20, catchUpEntries: 15 }, 70);
  const sound = await verifyDirectory(dataDir, 'member');
  t.strictSame(sound.faults, []);
  const text = sound.lines.join('\n');
  t.match(text, /the log begins later than the store: entries \d+ to \d+ compared by the last values of \d+ keys/);
  t.notMatch(text, /values of 0 keys/);
  const copy = copyOf(dataDir);
  await changeStore(copy, async (backend) => {
    const key = recordKey({ modRevision: 87, sub: 0 });
    const value = Buffer.from((await backend.get(key))!);
    value[value.length - 1]!++;
    await backend.write([{ key, value }]);
  });
  t.match(await faultsOf(copy), [
    { what: /"p9", which entry \d+ of the log puts, has another value in the store, at revision 87/ },
  ]);
});

void t.test(
  'verify refuses a running member, and reports no faults for a restored one before or after its first start',
  async (t) => {
    const cluster = await TestCluster.start(1);
    const client = new TestClient(cluster.clientUrl(0));
    const { options, remove } = await reserveOptions(1);
    t.teardown(async () => {
      client.close();
      await cluster.stop();
      await remove();
    });
    await fill(client);
    await t.rejects(verifyDirectory(cluster.optionsOf(0).dataDir, 'member'), { name: 'DataDirLockedError' });
    await t.rejects(verifyDirectory(join(cluster.optionsOf(0).dataDir, 'store'), 'store'), {
      name: 'DataDirLockedError',
    });
    const [one] = options;
    const file = join(scratch, 'backup.db');
    writeFileSync(file, await takeSnapshot(cluster.clientUrl(0)));
    await restoreBackup({ file, dataDir: one!.dataDir, bootstrap: bootstrapOf(one!) });
    t.strictSame(await faultsOf(one!.dataDir), []);
    const member = await startEtcdMember(one!);
    const again = new TestClient(member.clientUrls[0]!);
    for (let i = 0; i < 5; i++) await again.call('KV/Put', { key: bytes('x'), value: bytes(String(i)) });
    again.close();
    await member.stop();
    const { faults, lines } = await verifyDirectory(one!.dataDir, 'member');
    t.strictSame(faults, []);
    t.match(lines.join('\n'), /compared by the last values of 1 key\b/);
    t.ok(existsSync(join(one!.dataDir, 'raft')));
  },
);
