import { execFile } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import t from 'tap';
import type { Test } from 'tap';
import { advanceWallClock } from '../../base/clock.ts';
import { createCa } from '../../base/crypto/certificate.ts';
import { eventually } from '../../testing/eventually.ts';
import { bytes, TestClient } from '../../store/etcd/testing/test-client.ts';
import { TestCluster } from '../../store/etcd/testing/test-cluster.ts';
import { kuorumProgram } from '../../testing/local-cluster.ts';
import { parseClusterConfig } from '../../cluster/state/config/cluster-config.ts';
import { firstKey } from '../../cluster/state/layout/cluster-uid.ts';
import { saveState } from '../../cluster/state/layout/state.ts';
import { backUp, backUpEvery } from './backup-schedule.ts';
import { saveSnapshot } from './save-snapshot.ts';
import { sizeText, statusText } from './status-text.ts';
import { storeAddress } from './store-connection.ts';

t.setTimeout(300_000);
const directory = mkdtempSync(join(tmpdir(), 'kuorum-backup-'));
t.teardown(() => rmSync(directory, { recursive: true, force: true }));

const timeoutMs = 60_000;
const never = new AbortController().signal;
const addressOf = (...endpoints: string[]) => ({ endpoints, tls: {} });
const gone = 'http://127.0.0.1:1';

async function oneMember(t: Test): Promise<TestCluster> {
  const cluster = await TestCluster.start(1);
  t.teardown(() => cluster.stop());
  const client = new TestClient(cluster.clientUrl(0));
  for (let i = 0; i < 10; i++) await client.call('KV/Put', { key: bytes(`k${i}`), value: bytes('v') });
  client.close();
  return cluster;
}

void t.test('backUp saves and verifies a backup, deletes old backups, and leaves other files alone', async (t) => {
  const cluster = await oneMember(t);
  const to = join(directory, 'kept');
  const options = { address: addressOf(gone, cluster.clientUrl(0)), directory: to, keep: 2, signal: never };
  const files: string[] = [];
  for (let i = 0; i < 4; i++) {
    const { file, status } = await backUp(options);
    t.match(status, { revision: 11, totalKey: 10 });
    if (i === 0) {
      writeFileSync(join(to, 'mine.db'), 'not a backup');
      writeFileSync(join(to, `${file.slice(to.length + 1)}.999999999-abcd.part`), 'a run that was killed');
      writeFileSync(join(to, `${file.slice(to.length + 1)}.${process.pid}-abcd.part`), 'a run in progress');
    }
    files.push(file.slice(to.length + 1));
  }
  const found = readdirSync(to).sort();
  t.strictSame(found, [...files.slice(2), `${files[0]}.${process.pid}-abcd.part`, 'mine.db'].sort());
});

void t.test('the last backup of each of three earlier clusters stays, also if they are encrypted', async (t) => {
  const url = (await oneMember(t)).clientUrl(0);
  const client = new TestClient(url);
  t.teardown(() => client.close());
  const options = { address: addressOf(url), directory: join(directory, 'reset'), keep: 2, signal: never };
  const lasts: string[] = [];
  const files: string[] = [];
  for (const backups of [2, 3, 1, 1, 4]) {
    const value = backups === 1 ? `k8s:enc:${files.length}` : `{"metadata":{"uid":"${crypto.randomUUID()}"}}`;
    await client.call('KV/Put', { key: firstKey, value: bytes(value) });
    const { header } = await client.call<{ header: { revision: number } }>('KV/Range', { key: firstKey });
    await client.call('KV/Compact', { revision: header.revision, physical: true });
    for (let i = 0; i < backups; i++) files.push((await backUp(options)).file);
    lasts.push(files.at(-1)!);
  }
  t.strictSame(files.filter(existsSync), [...lasts.slice(1, -1), ...files.slice(-2)]);
});

void t.test('backups that cannot be read stay', async (t) => {
  const to = join(directory, 'unreadable');
  mkdirSync(to);
  const names = [1, 2, 3, 4, 5].map((i) => `kuorum-20200101T00000${i}Z.db`);
  for (const name of names) symlinkSync(join(directory, 'unmounted-disk', name), join(to, name));
  const address = addressOf((await oneMember(t)).clientUrl(0));
  t.strictSame((await backUp({ address, directory: to, keep: 1, signal: never })).removed, []);
});

void t.test('backUp refuses a member whose data may be wrong, according to the alarm CORRUPT', async (t) => {
  const cluster = await oneMember(t);
  const client = new TestClient(cluster.clientUrl(0));
  t.teardown(() => client.close());
  const options = {
    address: addressOf(cluster.clientUrl(0)),
    directory: join(directory, 'odd'),
    keep: 1,
    signal: never,
  };
  const alarm = (action: number, memberID: bigint) => client.call('Maintenance/Alarm', { action, memberID, alarm: 2 });
  await alarm(1, 7n);
  await t.resolves(backUp(options), 'another member differs');
  for (const id of [0n, BigInt(`0x${cluster.members[0]!.id}`)]) {
    await alarm(1, id);
    await t.rejects(backUp(options), /the alarm CORRUPT/);
    await alarm(2, id);
  }
});

void t.test('without --keep, each run deletes at most one old backup', async (t) => {
  const url = (await oneMember(t)).clientUrl(0);
  const to = join(directory, 'history');
  mkdirSync(to);
  const history = Array.from({ length: 30 }, (_, i) => `kuorum-20200101T0000${10 + i}Z.db`);
  for (const name of history) writeFileSync(join(to, name), '');
  const once = (...flags: string[]): Promise<unknown> => {
    const { command, args, env } = kuorumProgram(['backup', '--once', '--to', to, '--endpoints', url, ...flags]);
    return promisify(execFile)(command, args, { env });
  };
  await once();
  t.strictSame(readdirSync(to).sort().slice(0, -1), history.slice(1));
  await once('--keep', '2');
  t.equal(readdirSync(to).length, 2);
  await once();
  t.equal(readdirSync(to).length, 3, 'a short history grows');
  const { command, args, env } = kuorumProgram(['backup', '--every', '0', '--to', to, '--endpoints', url]);
  await t.rejects(promisify(execFile)(command, args, { env }), /--every must be more than 0/);
});

void t.test('concurrent backups get separate files, and concurrent snapshots to the same path succeed', async (t) => {
  const address = addressOf((await oneMember(t)).clientUrl(0));
  const to = join(directory, 'concurrent');
  const backups = await Promise.all([1, 2, 3].map(() => backUp({ address, directory: to, keep: 9, signal: never })));
  t.equal(new Set(backups.map(({ file }) => file)).size, 3);
  t.strictSame(
    backups.flatMap(({ ahead }) => ahead),
    [],
  );
  await Promise.all([1, 2, 3].map(() => saveSnapshot({ address, file: join(to, 'same.db'), signal: never })));
  t.equal(readdirSync(to).length, 4);
});

void t.test('a backup dated in the future is reported, and does not displace a new backup', async (t) => {
  const cluster = await oneMember(t);
  const to = join(directory, 'ahead');
  mkdirSync(to);
  for (const stamp of ['20200101T000000Z', '20990101T000000Z']) writeFileSync(join(to, `kuorum-${stamp}.db`), '');
  const said: string[] = [];
  t.intercept(process.stderr, 'write', { value: (text: string) => said.push(text) > 0 });
  t.intercept(process.stdout, 'write', { value: () => true });
  const address = addressOf(cluster.clientUrl(0));
  for (let i = 0; i < 2; i++) {
    await backUpEvery({ address, directory: to, everyMs: 20, keep: 1, once: true, signal: never });
    const [saved = '', ...others] = readdirSync(to).sort();
    t.ok(statSync(join(to, saved)).size > 4096, saved);
    t.strictSame(others, ['kuorum-20990101T000000Z.db']);
    t.match(said[i], /names with a future time: kuorum-20990101T000000Z\.db\./);
  }
});

void t.test('backUpEvery explains an error of the disk', async (t) => {
  const to = join(t.testdir({ file: '' }), 'file');
  const said: string[] = [];
  const abort = new AbortController();
  t.intercept(process.stderr, 'write', { value: (text: string) => said.push(text) > 0 });
  const address = { endpoints: [gone], tls: {} };
  const running = backUpEvery({ address, directory: to, everyMs: 20, keep: 1, once: false, signal: abort.signal });
  await eventually('a backup has failed', () => said.length > 0, timeoutMs);
  abort.abort();
  await running;
  t.match(said[0], /this is a file, but must be a folder/);
});

void t.test('backUpEvery counts the time in which the machine was suspended', async (t) => {
  const said: string[] = [];
  const abort = new AbortController();
  t.intercept(process.stderr, 'write', { value: (text: string) => said.push(text) > 0 });
  const everyMs = 86_400_000;
  const options = { address: addressOf(gone), directory: t.testdir(), everyMs, keep: 1, once: false };
  const running = backUpEvery({ ...options, signal: abort.signal });
  await eventually('the first backup is tried', () => said.length === 1, timeoutMs);
  advanceWallClock(everyMs);
  t.teardown(() => advanceWallClock(-everyMs));
  await t.resolves(eventually('the second backup is tried', () => said.length === 2, timeoutMs));
  abort.abort();
  await running;
});

void t.test('backUpEvery reports a failed backup and continues', async (t) => {
  const cluster = await oneMember(t);
  const to = join(directory, 'every');
  const said: string[] = [];
  t.intercept(process.stderr, 'write', { value: (text: string) => said.push(text) > 0 });
  t.intercept(process.stdout, 'write', { value: () => true });
  const abort = new AbortController();
  const address = { endpoints: [gone], tls: {} };
  const running = backUpEvery({ address, directory: to, everyMs: 20, keep: 3, once: false, signal: abort.signal });
  await eventually('two backups have failed', () => said.length >= 2, timeoutMs);
  t.match(said[0], new RegExp(`backup failed, and will be tried again: ${gone} cannot be reached`));
  address.endpoints[0] = cluster.clientUrl(0);
  await eventually(
    'three backups are saved',
    () => readdirSync(to).filter((name) => name.endsWith('.db')).length === 3,
    timeoutMs,
  );
  abort.abort();
  await running;
  t.strictSame(
    readdirSync(to).filter((name) => !name.endsWith('.db')),
    [],
  );
  await t.rejects(
    backUpEvery({ address: addressOf(gone), directory: to, everyMs: 20, keep: 3, once: true, signal: never }),
    { name: 'UserError', exitCode: 1, message: /cannot be reached/ },
  );
  await t.rejects(
    backUpEvery({ address, directory: to, everyMs: 20, keep: 3, once: true, signal: AbortSignal.abort() }),
    { name: 'UserError', exitCode: 1, message: /^interrupted; no backup was saved$/ },
  );
  t.equal(readdirSync(to).length, 3, 'a failed backup removes no older backup');
});

void t.test("each backup uses the local cluster's current replicas, and fails once the cluster is gone", async (t) => {
  const dataDir = join(directory, 'scaled');
  const config = { ...parseClusterConfig('replicas: 1', 'cluster.yaml'), dataDir };
  mkdirSync(dataDir);
  const { pkiDir } = saveState(config);
  mkdirSync(pkiDir);
  const { cert, key } = await createCa('test', 1);
  const files = { 'etcd-ca.crt': cert, 'apiserver-etcd-client.crt': cert, 'apiserver-etcd-client.key': key };
  for (const [name, pem] of Object.entries(files)) writeFileSync(join(pkiDir, name), pem);
  const address = storeAddress({}, dataDir);
  const { replicas } = saveState({ ...config, replicas: 3 });
  t.strictSame(
    address.latest?.().endpoints,
    replicas.map(({ clientUrl }) => clientUrl),
  );

  const options = { directory: join(directory, 'of-scaled'), keep: 1, signal: never };
  const moved = addressOf((await oneMember(t)).clientUrl(0));
  await t.resolves(backUp({ ...options, address: { ...addressOf(gone), latest: () => moved } }));

  rmSync(dataDir, { recursive: true });
  t.throws(() => address.latest?.(), { message: /^no cluster in / });
});

void t.test('a schedule does not recreate the folder of a moved project', async (t) => {
  const project = join(directory, 'project');
  const to = join(project, 'backups');
  const abort = new AbortController();
  // each backup fails and prints one line, so these changes happen between two backups
  const changes = [
    () => rmSync(to, { recursive: true }),
    () => renameSync(project, `${project}-moved`),
    () => abort.abort(),
  ];
  const said: string[] = [];
  const write = (text: string): boolean => {
    said.push(text);
    queueMicrotask(changes.shift()!);
    return true;
  };
  t.intercept(process.stderr, 'write', { value: write });
  await backUpEvery({
    address: addressOf(gone),
    directory: to,
    everyMs: 1,
    keep: 1,
    once: false,
    signal: abort.signal,
  });
  t.ok(existsSync(`${project}-moved/backups`), 'the backup folder was recreated before the project moved');
  t.notOk(existsSync(project));
  t.match(said[2], /backup failed.*project was moved or deleted/);
});

void t.test('without a leader, saving a snapshot works but backUp fails', async (t) => {
  const cluster = await TestCluster.start(3);
  t.teardown(() => cluster.stop());
  await cluster.stopMember(1);
  await cluster.stopMember(2);
  await eventually('the remaining member has no leader', () => cluster.running[0]!.status().leader === '', timeoutMs);
  const address = addressOf(cluster.clientUrl(0));
  await t.rejects(backUp({ address, directory, keep: 2, signal: never }), /etcdserver: no leader.*snapshot save/s);
  const file = join(directory, 'last.db');
  await saveSnapshot({ address, file, signal: never });
  t.ok(statSync(file).size > 4096);
});

void t.test('if the local cluster is stopped, the error of saveSnapshot says how to start it', async (t) => {
  const address = { ...addressOf(gone, gone), isLocal: true };
  await t.rejects(saveSnapshot({ address, file: join(directory, 'stopped.db'), signal: never }), {
    message: /^no replica is running; start them with `kuorum up`$/,
  });
});

const skip = !existsSync('/dev/full') && 'no /dev/full on this machine';
void t.test('a full disk or missing folder is reported, and no partial file stays', { skip }, async (t) => {
  const cluster = await oneMember(t);
  const address = addressOf(cluster.clientUrl(0));
  const file = join(directory, 'full.db');
  const part = join(directory, 'full.db.part');
  symlinkSync('/dev/full', part);
  await t.rejects(saveSnapshot({ address, file, part, signal: never }), {
    name: 'UserError',
    message: `${file} cannot be written: no space left on its file system`,
  });
  await t.rejects(
    saveSnapshot({ address, file: join(directory, 'no', 'a.db'), signal: never }),
    /the directory does not exist/,
  );
  const used = join(directory, 'used');
  writeFileSync(used, '');
  await t.rejects(backUp({ address, directory: used, keep: 1, signal: never }), /--to .*used: /);
  t.notOk(readdirSync(directory).some((name) => name.startsWith('full')));
});

void t.test('a snapshot that fails its check is discarded and leaves no file', async (t) => {
  const cluster = await oneMember(t);
  const file = join(directory, 'unsound.db');
  const check = (): Promise<void> => Promise.reject(new Error('it is damaged'));
  await t.rejects(
    saveSnapshot({ address: addressOf(cluster.clientUrl(0)), file, check, signal: never }),
    /it is damaged/,
  );
  t.notOk(readdirSync(directory).some((name) => name.startsWith('unsound')));
  await saveSnapshot({ address: addressOf(cluster.clientUrl(0)), file, signal: never });
  t.equal(readFileSync(file).length % 512, 32);
});

void t.test('statusText equals etcdutl’s output', (t) => {
  const status = { hash: 0x5a7d5b15, revision: 8, totalKey: 13, totalSize: 16384, version: '3.6.0' };
  t.equal(statusText(status, 'simple'), '5a7d5b15, 8, 13, 16 kB, 3.6.0');
  t.equal(
    statusText(status, 'table'),
    [
      '+----------+----------+------------+------------+---------+',
      '|   HASH   | REVISION | TOTAL KEYS | TOTAL SIZE | VERSION |',
      '+----------+----------+------------+------------+---------+',
      '| 5a7d5b15 |        8 |         13 |      16 kB |   3.6.0 |',
      '+----------+----------+------------+------------+---------+',
    ].join('\n'),
  );
  t.strictSame(JSON.parse(statusText(status, 'json')!), status);
  t.equal(statusText(status, 'xml'), undefined);
  t.strictSame([9, 999, 1000, 20480, 1_500_000, 2_000_000_000].map(sizeText), [
    '9 B',
    '999 B',
    '1.0 kB',
    '20 kB',
    '1.5 MB',
    '2.0 GB',
  ]);
  t.end();
});
