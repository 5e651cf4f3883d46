import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, rm, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import t from 'tap';
import { crc32c } from '../../../base/crypto/crc32c.ts';
import { planBolt, writeBolt } from '../../bolt/bolt-writer.ts';
import { alarmAction, alarmKind } from '../state-machine/alarms.ts';
import { BackupFile } from './backup-file.ts';
import { bootstrapOf } from '../options/member-options.ts';
import { startEtcdMember } from '../member/member.ts';
import { etcdLog, frameHeadBytes, recordType } from './real-etcd-log.ts';
import { restoreBackup, type Restored } from './restore.ts';
import { writeBackup } from './write-backup.ts';
import { enableAuth } from '../testing/test-auth.ts';
import { bytes, TestClient } from '../testing/test-client.ts';
import { reserveOptions, TestCluster } from '../testing/test-cluster.ts';
import { contentOf, fill, rangeAt, zero } from '../testing/test-content.ts';
import { snapshotResponses, takeSnapshot } from '../testing/test-snapshot.ts';

t.setTimeout(300_000); // only catches a hang; busy machines are slow

async function saveTo(file: string, url: string): Promise<string> {
  writeFileSync(file, await takeSnapshot(url));
  return file;
}

void t.test('restoring one snapshot into three new members gives a new cluster with the same content', async (t) => {
  const cluster = await TestCluster.start(3);
  const client = new TestClient(cluster.clientUrl(0));
  t.teardown(async () => {
    client.close();
    await cluster.stop();
  });
  await fill(client);
  const { hash, clusterId } = (await cluster.settled())[0]!;
  const before = await contentOf(client);
  const file = await saveTo(join(dirname(cluster.optionsOf(0).dataDir), 'backup.db'), cluster.clientUrl(0));

  const backup = await BackupFile.open(file);
  t.hasStrict(backup.status(), { revision: 27, totalKey: 9, version: '3.6.0' });
  t.equal(backup.compactRevision(), 22);
  backup.close();

  const { options, remove } = await reserveOptions(3);
  const restored: Restored[] = [];
  for (const one of options)
    restored.push(await restoreBackup({ file, dataDir: one.dataDir, bootstrap: bootstrapOf(one) }));
  t.equal(new Set(restored.map((r) => r.clusterId)).size, 1);
  t.not(restored[0]!.clusterId, clusterId);
  t.match(restored[0], { revision: 27, compactRevision: 22, leases: 2 });
  const members = await Promise.all(options.map((one) => startEtcdMember(one)));
  const clients = options.map((one) => new TestClient(one.listenClientUrls[0]!));
  t.teardown(async () => {
    for (const one of clients) one.close();
    await Promise.all(members.map((member) => member.stop()));
    await remove();
  });
  for (const one of clients) t.strictSame(await contentOf(one), before);
  t.strictSame(
    members.map((member) => member.describe().hash),
    [hash, hash, hash],
  );
  await clients[0]!.call('KV/Put', { key: bytes('after'), value: bytes('1') });
  t.equal((await rangeAt(clients[2]!)).header?.revision, 28, 'revisions continue from the backup');
  const watch = clients[1]!.watch();
  watch.send({ createRequest: { key: zero, rangeEnd: zero, startRevision: 22 } });
  t.match(await watch.next(), { created: true });
  t.match((await watch.next()).events[0], { type: 1, kv: { modRevision: 22 } }, 'the history is restored too');
  watch.cancel();
});

void t.test('a restore with bumpRevision raises the revision, and compacts all earlier revisions', async (t) => {
  const cluster = await TestCluster.start(1);
  const client = new TestClient(cluster.clientUrl(0));
  const { options, remove } = await reserveOptions(1);
  t.teardown(async () => {
    client.close();
    await cluster.stop();
    await remove();
  });
  await fill(client);
  const before = await rangeAt(client);
  const [one] = options;
  const file = await saveTo(join(dirname(one!.dataDir), 'backup.db'), cluster.clientUrl(0));
  const bootstrap = bootstrapOf(one!);
  await restoreBackup({ file, dataDir: one!.dataDir, bootstrap, bumpRevision: 1_000_000_000 });
  for (const run of ['first', 'second']) {
    const member = await startEtcdMember(one!);
    const again = new TestClient(member.clientUrls[0]!);
    const { header, kvs } = await rangeAt(again);
    t.ok(header!.revision >= 1_000_000_027, run);
    t.strictSame(
      kvs.filter(({ key }) => Buffer.from(key).toString() !== 'new'),
      before.kvs,
    );
    await t.rejects(rangeAt(again, 27), /required revision has been compacted/);
    await again.call('KV/Put', { key: bytes('new'), value: bytes('1') });
    again.close();
    await member.stop();
  }
});

void t.test('a restored member and an empty member with the same flags get different cluster IDs', async (t) => {
  const { options, remove } = await reserveOptions(2);
  const cluster = await TestCluster.start(1);
  t.teardown(async () => {
    await cluster.stop();
    await remove();
  });
  const file = await saveTo(join(dirname(options[0]!.dataDir), 'backup.db'), cluster.clientUrl(0));
  const [a, b] = options;
  const made = await restoreBackup({ file, dataDir: a!.dataDir, bootstrap: bootstrapOf(a!) });
  const salted = await restoreBackup({ file, dataDir: `${a!.dataDir}-2`, bootstrap: bootstrapOf(a!), salt: 'x' });
  t.equal(new Set([made.clusterId, salted.clusterId, bootstrapOf(a!).clusterId]).size, 3);
  await t.rejects(restoreBackup({ file, dataDir: a!.dataDir, bootstrap: bootstrapOf(a!) }), /exists, and is not empty/);
  const member = await startEtcdMember(a!);
  // b starts with the same flags, but with an empty data directory
  const empty = await startEtcdMember(b!);
  t.not(empty.clusterId, member.clusterId);
  await Promise.all([member.stop(), empty.stop()]);
  await t.rejects(startEtcdMember({ ...a!, initialClusterToken: 'another' }), /holds data of cluster/);
});

void t.test('a member stops with a message if all its peers belong to another cluster', async (t) => {
  const cluster = await TestCluster.start(3);
  t.teardown(() => cluster.stop());
  await cluster.settled();
  const options = cluster.optionsOf(0);
  const file = await saveTo(join(dirname(options.dataDir), 'backup.db'), cluster.clientUrl(0));
  await cluster.stopMember(0);
  await cluster.wipe(0);
  const { clusterId } = await restoreBackup({ file, dataDir: options.dataDir, bootstrap: bootstrapOf(options) });
  const member = await cluster.startMember(0);
  const peers = cluster.running[1]!.clusterId;
  t.match(
    (await member.failed).message,
    new RegExp(`holds data of cluster ${clusterId}, and its peers are of cluster ${peers}`),
  );
});

void t.test('a restore fills an existing directory in place, also after an interrupted restore', async (t) => {
  const cluster = await TestCluster.start(1);
  t.teardown(() => cluster.stop());
  const options = cluster.optionsOf(0);
  const file = await saveTo(join(dirname(options.dataDir), 'backup.db'), cluster.clientUrl(0));
  for (const names of [[], ['lost+found'], ['kuorum.restoring']]) {
    const dataDir = await mkdtemp(`${options.dataDir}-`);
    for (const name of names) await mkdir(join(dataDir, name));
    const { ino } = await stat(dataDir);
    await restoreBackup({ file, dataDir, bootstrap: bootstrapOf(options) });
    t.equal((await stat(dataDir)).ino, ino, 'the directory is not replaced');
    const content = (await readdir(dataDir)).filter((name) => name !== 'lost+found');
    t.strictSame(content.sort(), ['store', 'version.json']);
  }
  const dataDir = `${options.dataDir}-new`;
  const failing = restoreBackup({
    file,
    dataDir,
    bootstrap: bootstrapOf(options),
    get salt(): string {
      throw new Error(`marked: ${existsSync(join(dataDir, 'kuorum.restoring'))}`);
    },
  });
  await t.rejects(failing, { message: /^marked: true$/ }, 'a new directory is marked as unfinished meanwhile');
  t.notOk(existsSync(dataDir), 'and removed after a failure');
});

void t.test('restoring a damaged backup fails with the file name and offset, and leaves no files', async (t) => {
  const cluster = await TestCluster.start(1);
  const client = new TestClient(cluster.clientUrl(0));
  const { options, remove } = await reserveOptions(1);
  t.teardown(async () => {
    client.close();
    await cluster.stop();
    await remove();
  });
  await fill(client);
  const directory = dirname(options[0]!.dataDir);
  const file = join(directory, 'backup.db');
  const sound = await takeSnapshot(cluster.clientUrl(0));
  const restore = (bytesOf: Buffer, more = {}): Promise<unknown> => {
    writeFileSync(file, bytesOf);
    return restoreBackup({ file, dataDir: options[0]!.dataDir, bootstrap: bootstrapOf(options[0]!), ...more });
  };
  const flipped = Buffer.from(sound);
  flipped[sound.indexOf('xxxx') + 1000]! ^= 1;
  const place = sound.length - 32;
  await t.rejects(restore(flipped), {
    message: new RegExp(`^${file} is damaged at byte ${place}: the SHA-256 here is`),
  });
  const page = Buffer.from(sound);
  page.writeUInt32LE(0xffffff, 3 * 4096 + 16 + 4);
  await t.rejects(restore(page), {
    message: `${file} is damaged at byte ${3 * 4096 + 16}: an element reaches beyond its page`,
  });
  await t.rejects(restore(sound.subarray(0, -100)), { message: /has no SHA-256 at its end/ });
  await t.rejects(restore(Buffer.from('replicas: 3')), { message: /it is not a backup/ });
  await t.rejects(restore(sound.subarray(0, -32)), { message: /--skip-hash-check/ });
  for (const skipHashCheck of [false, true]) {
    await t.rejects(restore(gzipSync(sound), { skipHashCheck }), { message: /is a gzip file.*kuorum replay/ });
  }
  await t.rejects(restore(Buffer.alloc(5000 + 152, 'x'), {}), { message: /not a bbolt database/ });
  t.strictSame(await readdir(directory), ['backup.db']);
  await restore(sound.subarray(0, -32), { skipHashCheck: true });
  t.strictSame((await readdir(directory)).sort(), ['backup.db', 'm0']);
});

for (const grpcServer of ['lean', 'grpc-js'] as const) {
  void t.test(
    `${grpcServer}: Snapshot sends blobs of at most 64 KiB, counts down the remaining bytes, and ends when the client disconnects`,
    async (t) => {
      const cluster = await TestCluster.start(1, { grpcServer });
      const client = new TestClient(cluster.clientUrl(0));
      t.teardown(async () => {
        client.close();
        await cluster.stop();
      });
      for (let i = 0; i < 8; i++)
        await client.call('KV/Put', { key: bytes(`k${i}`), value: bytes('x'.repeat(1_000_000)) });
      let total: number | undefined;
      let received = 0;
      for await (const { remainingBytes, blob, version } of snapshotResponses(cluster.clientUrl(0))) {
        total ??= remainingBytes + blob.length;
        if (remainingBytes > 0) received += blob.length;
        if (received + remainingBytes !== total && remainingBytes > 0) t.fail('remaining_bytes is wrong');
        if (blob.length > 64 * 1024 || version !== '3.6.0') t.fail('a blob that is too large, or without version');
      }
      t.ok(total! > 8_000_000);
      for await (const _ of snapshotResponses(cluster.clientUrl(0))) break;
      await client.call('KV/Put', { key: bytes('k'), value: bytes('1') });
    },
  );
}

void t.test('a snapshot stays consistent and does not block writes while a slow client reads it', async (t) => {
  const cluster = await TestCluster.start(1);
  const client = new TestClient(cluster.clientUrl(0));
  const { options, remove } = await reserveOptions(1);
  t.teardown(async () => {
    client.close();
    await cluster.stop();
    await remove();
  });
  const put = (key: string, value: string) => client.call('KV/Put', { key: bytes(key), value: bytes(value) });
  for (let i = 0; i < 20; i++) await put(`k${i}`, 'x'.repeat(500_000));
  const responses = snapshotResponses(cluster.clientUrl(0));
  const blobs: Uint8Array[] = [];
  const first = await responses.next();
  if (first.done !== true) blobs.push(first.value.blob.slice());
  // the client has paused reading the snapshot; if that blocked writes, these calls would time out
  for (let i = 0; i < 20; i++) await put(`k${i}`, 'another');
  await client.call('KV/DeleteRange', { key: bytes('k1') });
  await client.call('KV/Compact', { revision: 41 });
  for await (const { blob } of responses) blobs.push(blob.slice());
  const file = join(dirname(options[0]!.dataDir), 'backup.db');
  writeFileSync(file, Buffer.concat(blobs));
  const backup = await BackupFile.open(file);
  t.match(backup.status(), { revision: 21, totalKey: 20 });
  t.equal(backup.compactRevision(), -1);
  t.ok([...backup.records()].every(({ kv }) => kv.value.length === 500_000));
  backup.close();
});

void t.test('a new member of a restored cluster gets all data', async (t) => {
  const cluster = await TestCluster.start(1);
  const client = new TestClient(cluster.clientUrl(0));
  t.teardown(async () => {
    client.close();
    await cluster.stop();
  });
  await fill(client);
  const before = await contentOf(client);
  const file = await saveTo(join(dirname(cluster.optionsOf(0).dataDir), 'backup.db'), cluster.clientUrl(0));
  await cluster.stopMember(0);
  const { dataDir } = cluster.optionsOf(0);
  await rm(dataDir, { recursive: true });
  await restoreBackup({ file, dataDir, bootstrap: bootstrapOf(cluster.optionsOf(0)) });
  await cluster.startMember(0);
  await cluster.leader();
  const place = await cluster.reserve();
  await client.call('Cluster/MemberAdd', { peerURLs: cluster.optionsOf(place).initialAdvertisePeerUrls });
  await cluster.startMember(place);
  const [a, b] = await cluster.settled();
  t.equal(a!.hash, b!.hash);
  t.equal(a!.clusterId, b!.clusterId);
  const other = new TestClient(cluster.clientUrl(place));
  t.teardown(() => other.close());
  t.strictSame(await contentOf(other), before);
});

const logFileIn = (folder: string): string => join(folder, 'wal', '0000000000000000-0000000000000000.wal');

/** Writes a log that continues the database in `folder`, after `skipped` entries. */
async function writeEtcdLog(folder: string, requests: readonly Uint8Array[], skipped = 0): Promise<void> {
  const backup = await BackupFile.open(join(folder, 'snap', 'db'), { needsHash: false });
  const first = backup.consistentIndex() + 1 + skipped;
  backup.close();
  let crc = 0;
  const frames = requests.flatMap((Data, i) => {
    const data = etcdLog.entry.encode({ Index: first + i, Data });
    crc = crc32c(data, crc);
    const record = etcdLog.record.encode({ type: recordType.entry, crc, data });
    const head = Buffer.alloc(frameHeadBytes);
    head.writeUInt32LE(record.length);
    return [head, record];
  });
  writeFileSync(logFileIn(folder), Buffer.concat(frames));
}

void t.test('a restore replays the WAL of a killed etcd, and checks the permissions of each write', async (t) => {
  const cluster = await TestCluster.start(1, { auth: { bcryptCost: 4 } });
  const client = new TestClient(cluster.clientUrl(0));
  t.teardown(async () => {
    client.close();
    await cluster.stop();
  });
  const root = await enableAuth(client);
  const { authRevision } = await client.call<{ authRevision: number }>('Auth/AuthStatus', {});
  const folder = t.testdir({ snap: {}, wal: {} });
  const file = join(folder, 'snap', 'db');
  writeFileSync(file, await takeSnapshot(cluster.clientUrl(0), root));
  for (const [username, fromLog] of [
    ['root', 1],
    ['stranger', 0],
  ] as const) {
    const Data = etcdLog.request.encode({ header: { username, authRevision }, put: { key: bytes('k') } });
    await writeEtcdLog(folder, [Data]);
    const bootstrap = bootstrapOf(cluster.optionsOf(0));
    t.hasStrict(await restoreBackup({ file, dataDir: join(folder, username), bootstrap }), { fromLog }, username);
  }
});

void t.test('a restore loses no change in the WAL of a killed etcd', async (t) => {
  const folder = t.testdir({ snap: {}, wal: {} });
  const file = join(folder, 'snap', 'db');
  const key = bytes('k');
  await writeBackup(file, [{ put: { key } }]);
  const urls = ['http://127.0.0.1:1'];
  const bootstrap = bootstrapOf({ name: 'a', initialCluster: { a: urls }, initialAdvertisePeerUrls: urls });
  const restore = (name: string) => restoreBackup({ file, dataDir: join(folder, name), bootstrap, bumpRevision: 100 });

  const update = (modRevision: number): Uint8Array =>
    etcdLog.request.encode({ txn: { compare: [{ key, target: 2, modRevision }], success: [{ requestPut: { key } }] } });
  await writeEtcdLog(folder, [2, 3, 4].map(update));
  const expected = { fromLog: 3, revision: 105, compactRevision: 105 };
  t.hasStrict(await restore('updates'), expected, 'transactions compare revisions from before the bump');

  // the fields 1000 and 1011, each with an empty message
  for (const [name, hex] of Object.entries({ 'auth enable': 'c23e00', 'auth disable': '9a3f00' })) {
    await writeEtcdLog(folder, [Buffer.from(hex, 'hex')]);
    await t.rejects(restore(name), /start etcd once/, name);
  }

  await writeEtcdLog(folder, [2, 3, 4].map(update), 5);
  await t.rejects(restore('gap'), /log in .* lacks entry/);
  await writeEtcdLog(folder, [2, 3, 4].map(update));
  const log = readFileSync(logFileIn(folder));
  const flip = (at: number): void => writeFileSync(logFileIn(folder), log.with(at, log.at(at)! ^ 1));
  flip(-1);
  t.hasStrict(await restore('torn'), { fromLog: 2 }, 'a crash may tear the last record');
  flip(20);
  await t.rejects(restore('damaged'), /0\.wal: the record at offset 0 is damaged/);
});

void t.test('a restore skips the v2 request that etcd 3.4 logs at each start', async (t) => {
  const folder = t.testdir({ snap: {}, wal: {} });
  const file = join(folder, 'snap', 'db');
  await writeBackup(file, []);
  // the fields 2 to 4 of etcdserverpb.Request: method, path and value
  const fields = [
    'PUT',
    '/0/members/8e9e05c52164694d/attributes',
    '{"name":"default","clientURLs":["http://localhost:2379"]}',
  ];
  const publish = Buffer.from(fields.flatMap((text, i) => [((i + 2) << 3) | 2, text.length, ...bytes(text)]));
  await writeEtcdLog(folder, [publish, etcdLog.request.encode({ put: { key: bytes('k') } })]);
  const urls = ['http://127.0.0.1:1'];
  const bootstrap = bootstrapOf({ name: 'a', initialCluster: { a: urls }, initialAdvertisePeerUrls: urls });
  t.hasStrict(await restoreBackup({ file, dataDir: join(folder, 'a'), bootstrap }), { fromLog: 1, revision: 2 });
});

void t.test('a restore skips the writes in the WAL that etcd refused because of an alarm', async (t) => {
  const folder = t.testdir({ snap: {}, wal: {} });
  const file = join(folder, 'snap', 'db');
  const urls = ['http://127.0.0.1:1'];
  const bootstrap = bootstrapOf({ name: 'a', initialCluster: { a: urls }, initialAdvertisePeerUrls: urls });
  const { activate, deactivate, get } = alarmAction;
  const { noSpace, corrupt } = alarmKind;
  const put = etcdLog.request.encode({ put: { key: bytes('k') } });
  const remove = etcdLog.request.encode({ deleteRange: { key: bytes('k') } });
  // field 10, with an AlarmRequest for member 7
  const alarm = (action: number, kind: number) => Uint8Array.of(0x52, 6, 0x08, action, 0x10, 7, 0x18, kind);
  const cases = [
    { name: 'NOSPACE in the log', stored: [], log: [put, alarm(activate, noSpace), put, remove], fromLog: 2 },
    { name: 'CORRUPT in the log', stored: [], log: [put, alarm(activate, corrupt), put, remove], fromLog: 1 },
    { name: 'NOSPACE in the database', stored: [noSpace], log: [put, alarm(get, noSpace), put], fromLog: 0 },
    { name: 'a disarmed alarm', stored: [noSpace], log: [put, alarm(deactivate, noSpace), put], fromLog: 1 },
  ];
  for (const { name, stored, log, fromLog } of cases) {
    async function* entries() {
      yield stored.map((kind) => ({ key: Uint8Array.of(0x08, 7, 0x10, kind), value: bytes('') }));
    }
    await writeFile(file, writeBolt(await planBolt([{ name: 'alarm', entries }])));
    await writeEtcdLog(folder, log);
    const restored = await restoreBackup({ file, dataDir: join(folder, name), bootstrap, skipHashCheck: true });
    t.hasStrict(restored, { fromLog, revision: 1 + fromLog }, name);
  }
});

void t.test('--force-new-cluster applies to a restored member that has never started', async (t) => {
  const cluster = await TestCluster.start(1);
  const { options, remove } = await reserveOptions(3);
  const [one] = options;
  const file = await saveTo(join(dirname(one!.dataDir), 'backup.db'), cluster.clientUrl(0));
  await cluster.stop();
  await restoreBackup({ file, dataDir: one!.dataDir, bootstrap: bootstrapOf(one!) });
  const member = await startEtcdMember({ ...one!, forceNewCluster: true });
  t.teardown(() => member.stop().then(remove));
  await member.ready;
  t.equal(member.describe().members.length, 1);
});
