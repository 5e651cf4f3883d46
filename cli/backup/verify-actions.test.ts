import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { processStartOf } from '../../base/system/process-table.ts';
import { bytes, TestClient } from '../../store/etcd/testing/test-client.ts';
import { TestCluster } from '../../store/etcd/testing/test-cluster.ts';
import { takeSnapshot } from '../../store/etcd/testing/test-snapshot.ts';
import { restoreCluster } from './restore-cluster.ts';
import { verify } from './verify-actions.ts';

t.setTimeout(300_000);

void t.test('verify lists what it checked, and fails with the location of any damage', async (t) => {
  const cluster = await TestCluster.start(1);
  t.teardown(() => cluster.stop());
  const client = new TestClient(cluster.clientUrl(0));
  for (let i = 0; i < 20; i++) await client.call('KV/Put', { key: bytes(`k${i}`), value: bytes('v'.repeat(100)) });
  client.close();
  const { dataDir } = cluster.optionsOf(0);
  const said = t.capture(process.stdout, 'write', () => true);
  const output = (): string =>
    said()
      .map(({ args }) => String(args[0]))
      .join('');

  await t.rejects(verify(dataDir), { name: 'UserError', message: /is in use by process \d+/ }, 'while the member runs');
  await cluster.stopMember(0);
  output();
  await verify(dataDir);
  t.match(output(), /^.*m0\n {2}written by kuorum [^]*log against store: all [^]*sound\n$/);
  await verify(join(dataDir, 'raft'));
  t.match(output(), /raft\n[^]*every checksum read\n {2}sound\n$/);

  const wal = join(dataDir, 'raft', 'wal');
  const segment = join(
    wal,
    readdirSync(wal).find((name) => name.endsWith('.wal'))!,
  );
  const content = readFileSync(segment);
  writeFileSync(segment, content.subarray(0, 1001));
  await t.rejects(verify(dataDir), { name: 'UserError' });
  t.match(output(), /log: left unchanged; a start would report: /);
  t.equal(readFileSync(segment).length, 1001);
  content[1000]! ^= 1;
  writeFileSync(segment, content);
  await t.rejects(verify(dataDir), { name: 'UserError', exitCode: 1, message: `found 1 problem in ${dataDir}` });
  t.match(output(), new RegExp(`damaged: ${segment} at byte \\d+: `));

  const empty = join(dataDir, 'empty');
  mkdirSync(empty);
  await t.rejects(verify(empty), { name: 'UserError', message: /contains neither a cluster nor the data of a member/ });
  mkdirSync(join(empty, 'kuorum.restoring'));
  await t.rejects(verify(empty), { message: /unfinished restore/ });
  t.ok(existsSync(segment));
});

void t.test('verify of a cluster rejects data of another cluster or replica, as `kuorum up` does', async (t) => {
  const source = await TestCluster.start(1);
  const folder = mkdtempSync(join(tmpdir(), 'kuorum-verify-cluster-'));
  t.teardown(async () => {
    await source.stop();
    rmSync(folder, { recursive: true, force: true });
  });
  const backup = join(folder, 'backup.db');
  writeFileSync(backup, await takeSnapshot(source.clientUrl(0)));
  const said = t.capture(process.stdout, 'write', () => true);
  const made = async (name: string): Promise<string> => {
    const file = join(folder, `${name}.yaml`);
    writeFileSync(file, `name: ${name}\nreplicas: 3\ndataDir: ${name}\n`);
    await restoreCluster(backup, { file, bumpRevision: 0 });
    return join(folder, name);
  };
  const one = await made('one');
  const other = await made('other');
  said();
  await verify(one);
  const exchange = (from: string, to: string): void => {
    rmSync(to, { recursive: true });
    cpSync(from, to, { recursive: true });
  };
  const third = join(one, 'replica-3');
  const cases: [string, string, RegExp][] = [
    [
      'of another cluster',
      join(other, 'replica-3'),
      /replica-3: it holds data of cluster \w{16}, which is not this one/,
    ],
    ['of another replica', join(one, 'replica-2'), /replica-3 holds data of member \w{16}, and replica-3 is \w{16}/],
  ];
  for (const [name, from, expected] of cases) {
    said();
    exchange(from, third);
    await t.rejects(verify(one), { name: 'UserError', message: /found \d+ problems? in/ }, name);
    const text = said()
      .map(({ args }) => String(args[0]))
      .join('');
    t.match(text, expected);
    t.match(text, /it will not start\. Replace it with `kuorum replace replica-3`/);
  }

  rmSync(join(other, 'replica-2'), { recursive: true });
  await t.rejects(verify(other), { name: 'UserError', message: /^found 1 problem in/ }, 'a lost replica');
  t.ok(said().some(({ args }) => /damaged.*replica-2: its data is lost/.test(String(args[0]))));
  symlinkSync(join(folder, 'unmounted'), join(other, 'replica-2'));
  await t.rejects(verify(other), { name: 'UserError', message: /^found 1 problem in/ }, 'a dangling link');
  t.ok(said().some(({ args }) => /replica-2 links to .*unmounted, which is missing/.test(String(args[0]))));
  await t.rejects(verify(backup), {
    name: 'UserError',
    message: /is a file, .* `kuorum snapshot status .*backup\.db`$/,
  });

  mkdirSync(join(other, 'run'), { recursive: true });
  const run = { pid: process.pid, started: processStartOf(process.pid) };
  writeFileSync(join(other, 'run', 'replica-1.json'), JSON.stringify(run));
  await t.rejects(verify(other), { name: 'UserError', message: /Stop it first with `kuorum down`$/ });
});
