/**
 * Tests etcdctl's long-running and multi-member commands against three Kuorum members. For simple commands,
 * parity/etcdctl.test.ts compares the output with etcd's word for word.
 */
import { statSync } from 'node:fs';
import { join } from 'node:path';
import t from 'tap';
import type { Test } from 'tap';
import { eventually } from '../../testing/eventually.ts';
import { startEtcd } from '../../testing/etcd-process.ts';
import { etcdctlReleases, findPeer } from '../../testing/peers.ts';
import { etcdctlWith } from '../testing/etcdctl.ts';
import { temporaryFolder } from '../../testing/temporary-folder.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow
const timeoutMs = 60_000;
const tarHeadBytes = 512;

async function commands(t: Test, program: string): Promise<void> {
  const store = await startEtcd({ program: 'kuorum', count: 3 });
  t.teardown(() => store.stop());
  const hosts = store.urls.map((url) => new URL(url).host);
  const at = (endpoints = '') => etcdctlWith(program, { ETCDCTL_ENDPOINTS: endpoints });
  const all = at(hosts.join(','));
  const etcdctl = async (text: string): Promise<string> => {
    const { code, stdout, stderr } = await all.run(text.split(' '));
    if (code !== 0) throw new Error(`etcdctl ${text}: ${stderr}`);
    return `${stdout}${stderr}`
      .split('\n')
      .filter((line) => !line.startsWith('{"level"'))
      .join('\n')
      .trim();
  };
  const runInBackground = (text: string, input?: string) => all.start(text.split(' '), input);
  // wait for a leader: until a member knows one, it refuses watches that require a leader
  const isHealthy = async (): Promise<boolean> => (await all.run(['endpoint', 'health'])).code === 0;
  await eventually('all members know a leader', isHealthy, timeoutMs);

  await t.test('watch: interactive, with a command for each event', async (t) => {
    const { revision } = (JSON.parse(await etcdctl('put begin 1 -w json')) as { header: { revision: number } }).header;
    const from = `--rev=${revision + 1}`;
    const interactive = runInBackground('watch -i', `watch ${from} w1\nwatch ${from} --prev-kv w2 w3\nprogress\n`);
    const executing = all.start([
      'watch',
      'w1',
      from,
      '--',
      'sh',
      '-c',
      'echo saw $ETCD_WATCH_KEY $ETCD_WATCH_EVENT_TYPE',
    ]);
    await etcdctl('put w1 a');
    await etcdctl('put w2 b');
    await etcdctl('put w2 c');
    await interactive.printed(/PUT\n+w1\na\n/);
    await interactive.printed(/PUT\n+w2\nb\nw2\nc\n/);
    await executing.printed(/saw "?w1"? "?PUT"?/);
    await interactive.exit('SIGINT');
    await executing.exit('SIGINT');
    t.pass();
  });

  await t.test('lock runs a command under the lock, and a second client waits for the first', async (t) => {
    t.match(await etcdctl('lock gate echo held'), /held/);
    const first = runInBackground('lock gate');
    await first.printed(/^gate\/[0-9a-f]+\n/m);
    const second = runInBackground('lock gate');
    await eventually(
      'the second client is waiting',
      async () => (await etcdctl('get --prefix gate/ --keys-only')).match(/gate\//g)?.length === 2,
      timeoutMs,
    );
    t.notMatch(second.log(), /^gate\//m);
    await first.exit('SIGINT');
    await second.printed(/^gate\/[0-9a-f]+\n/m);
    await second.exit('SIGINT');
  });

  await t.test('elect: listeners see the leader and its successor', async (t) => {
    const listener = runInBackground('elect --listen crown');
    const first = runInBackground('elect crown one');
    await first.printed(/^crown\/[0-9a-f]+\none\n/m);
    await listener.printed(/one\n/);
    const second = runInBackground('elect crown two');
    await eventually(
      'the second client is waiting',
      async () => (await etcdctl('get --prefix crown/ --keys-only')).match(/crown\//g)?.length === 2,
      timeoutMs,
    );
    await first.exit('SIGINT');
    await second.printed(/two\n/);
    await listener.printed(/two\n/);
    await second.exit('SIGINT');
    await listener.exit('SIGINT');
    t.pass();
  });

  await t.test('lease keep-alive continues until the lease is revoked', async (t) => {
    const id = /lease ([0-9a-f]+) granted/.exec(await etcdctl('lease grant 12'))?.[1] ?? '';
    await etcdctl(`put leased 1 --lease=${id}`);
    const keeping = runInBackground(`lease keep-alive ${id}`);
    await keeping.printed(/(keepalived with TTL\(12\)[^]*){2}/);
    t.match(await etcdctl(`lease timetolive ${id} --keys`), /attached keys\(\[leased\]\)/);
    await etcdctl(`lease revoke ${id}`);
    await keeping.printed(/expired or revoked/);
    t.equal(await keeping.exit(), 0);
  });

  await t.test('endpoint health, status and hashkv of all members; move-leader', async (t) => {
    const areHealthy = async (): Promise<boolean> =>
      (await etcdctl('endpoint health --cluster')).match(/is healthy/g)?.length === 3;
    await eventually('all are healthy', areHealthy, timeoutMs);
    const hashes = async (): Promise<Set<string | undefined>> =>
      new Set([...(await etcdctl('endpoint hashkv')).matchAll(/:\d+, (\d+)/g)].map(([, hash]) => hash));
    await eventually('all members have the same hash', async () => (await hashes()).size === 1, timeoutMs);
    type Status = { Endpoint: string; Status: { header: { member_id: bigint }; leader: bigint } };
    const statuses = async (): Promise<Status[]> => {
      // ids are too large to be exact as JavaScript numbers
      const exact = (await etcdctl('endpoint status -w json')).replaceAll(/":(\d{15,})/g, '":"$1"');
      return JSON.parse(exact) as Status[];
    };
    // retry, because on a busy machine the leader may change before move-leader arrives
    const hasMoved = async (): Promise<boolean> => {
      const before = await statuses();
      const leader = before.find(({ Status }) => Status.leader === Status.header.member_id);
      const other = before.find(({ Status }) => Status.leader !== Status.header.member_id)?.Status.header.member_id;
      const { code, stdout } = await at(leader?.Endpoint).run(['move-leader', BigInt(other ?? 0).toString(16)]);
      if (code !== 0 || !/Leadership transferred from [0-9a-f]+ to /.test(stdout)) return false;
      const follow = async (): Promise<boolean> => (await statuses()).every(({ Status }) => Status.leader === other);
      return eventually('all members follow the new leader', follow, 5000).then(
        () => true,
        () => false,
      );
    };
    await eventually('move-leader transfers the leadership', hasMoved, timeoutMs);
    t.match(await etcdctl('defrag'), /(Finished defragmenting[^]*){3}/);
    t.match(await etcdctl('compaction 2'), /^compacted revision 2$/);
    t.equal(await etcdctl('alarm list'), '');
  });

  await t.test('make-mirror copies existing keys and later changes', async (t) => {
    const mirror = await startEtcd({ program: 'kuorum' });
    t.teardown(() => mirror.stop());
    await etcdctl('put m/1 one');
    const copying = runInBackground(
      `make-mirror --prefix=m/ --dest-prefix=copy/ --no-dest-prefix=false ${new URL(mirror.urls[0] ?? '').host}`,
    );
    const there = at(new URL(mirror.urls[0] ?? '').host);
    const copied = async (key: string): Promise<string> =>
      (await there.run(['get', '--print-value-only', key])).stdout.trim();
    await eventually('the existing key is copied', async () => (await copied('copy/1')) === 'one', timeoutMs);
    await etcdctl('put m/2 two');
    await eventually('a later write is copied', async () => (await copied('copy/2')) === 'two', timeoutMs);
    await copying.exit('SIGINT');
    t.pass();
  });

  await t.test('snapshot save', async (t) => {
    const folder = temporaryFolder(t);
    const file = join(folder, 'db');
    const saved = await at(hosts[0]).run(['snapshot', 'save', file]);
    t.match(saved, { code: 0, stdout: /Snapshot saved at/ });
    t.equal(statSync(file).size % tarHeadBytes, 32, 'whole blocks plus a 32-byte checksum');
  });

  await t.test('member add, list and remove', async (t) => {
    // always ask the same member, because another one may learn of a change a moment later
    const asked = at(hosts[0]);
    const member = async (text: string): Promise<string> => (await asked.run(['member', ...text.split(' ')])).stdout;
    const add = 'member add m4 --learner --peer-urls=http://127.0.0.1:9';
    let added = '';
    // retry: as in etcd, adding a member fails until the existing members have been connected for five seconds
    const isAdded = async (): Promise<boolean> => {
      const { code, stdout } = await asked.run(add.split(' '));
      added = stdout;
      return code === 0;
    };
    await eventually('m4 is added', isAdded, timeoutMs);
    const id = /Member +([0-9a-f]+) added/.exec(added)?.[1] ?? '';
    t.match(await member('list'), new RegExp(`${id}, unstarted, , http://127.0.0.1:9, , true`));
    t.match(await member(`update ${id} --peer-urls=http://127.0.0.1:10`), /updated in cluster/);
    t.match(await asked.run(['member', 'promote', id]), {
      code: 1,
      stderr: /learner member which is in sync with leader/,
    });
    t.match(await member(`remove ${id}`), /removed from cluster/);
    t.equal((await member('list')).trim().split('\n').length, 3);
  });
}

for (const name of etcdctlReleases()) {
  const program = findPeer(name);
  void t.test(name, { skip: program === undefined && `${name} not installed` }, (t) => commands(t, program ?? ''));
}
