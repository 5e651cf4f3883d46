import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import t from 'tap';
import { checkBackupFile, clusterFolderFault, logFolderFault, memberFolderFault, unusedData } from './refuse-folder.ts';
import { shellQuote } from '../../../base/text/shell-quote.ts';

const root = mkdtempSync(join(tmpdir(), 'kuorum-folders-'));
t.teardown(() => rmSync(root, { recursive: true, force: true }));

/**
 * Creates a folder with these files. Files under `raft/` contain the magic bytes of a Kuorum WAL, unless `name` is
 * `damaged`. All other files contain a record length, like the start of an etcd WAL.
 */
function folder(name: string, ...files: readonly string[]): string {
  for (const file of ['', ...files]) {
    const path = join(root, name, file);
    mkdirSync(file === '' || file.endsWith('/') ? path : dirname(path), { recursive: true });
    if (file !== '' && !file.endsWith('/'))
      writeFileSync(path, file.includes('raft/') && name !== 'damaged' ? 'KUORWAL1' : '\x04\0\0\0');
  }
  return join(root, name);
}

const segment = '0000000000000001-0000000000000001.wal';
const member = ['raft/snap/', `raft/wal/${segment}`, 'store/current', 'store/db-1/CURRENT', 'version.json'];
const etcd = folder("an etcd's", 'member/snap/db', `member/wal/${segment}`);
const nested = folder('cluster', 'cluster.json', 'pki/ca.crt', ...member.map((file) => `replica-1/${file}`));
const single = folder('m1', ...member);
const url = 'http://127.0.0.1:2380';
const flags = { name: 'm1', initialCluster: { m1: [url] }, initialAdvertisePeerUrls: [url] };

void t.test('memberFolderFault refuses folders with other data, and suggests the right folder', (t) => {
  const accepted = {
    'a folder that does not exist': join(root, 'new'),
    'an empty folder': folder('empty'),
    'certificates and settings beside the data': folder(
      'beside',
      'pki/ca.crt',
      'etcd.conf.yml',
      'lost+found/',
      'm1.log',
    ),
    'only an empty raft folder': folder('placed', 'raft/'),
    'a member': single,
    'a replica': join(nested, 'replica-1'),
    'a member with a damaged log': folder('damaged', `raft/wal/${segment}`, 'store/current', 'version.json'),
    'a member without its store': folder('no store', `raft/wal/${segment}`),
  };
  for (const [name, dir] of Object.entries(accepted)) t.equal(memberFolderFault(dir, flags), undefined, name);
  const refused: readonly [string, string, RegExp][] = [
    ['a member’s raft folder', join(single, 'raft'), /is part of the data in .*m1\. Use that folder/],
    ['a member’s WAL folder', join(single, 'raft', 'wal'), /is part of the data in .*m1\. Use/],
    ['a member’s store folder', join(single, 'store'), /is part of the data in .*m1\. Use/],
    ['a member’s database folder', join(single, 'store', 'db-1'), /is part of the data in .*m1\. Use/],
    ['a cluster', nested, /Start it with `kuorum up --data-dir .*cluster`/],
    ['the parent of members’ folders', folder('.', 'kept.bin'), /contains one\. Use .*m1 or .*an etcd's$/],
    ['a half-moved restore', folder('half', 'version.json', 'store/current', 'kuorum.restoring/x'), /unfinished/],
    ['an interrupted restore', folder('cut', 'kuorum.restoring/store/current'), /contains an unfinished restore/],
    ['another program’s data', folder('postgres', 'PG_VERSION', 'base/1'), /contains other files \(PG_VERSION, base\)/],
    ['another program’s data with a raft folder', folder('consul', 'raft/raft.db', 'serf/x'), /contains other files/],
  ];
  for (const [name, dir, expected] of refused) t.match(memberFolderFault(dir, flags), expected, name);
  t.end();
});

void t.test('each folder of an etcd member is refused, and the error names the command to migrate the data', (t) => {
  const database = shellQuote(join(etcd, 'member', 'snap', 'db'));
  const into = shellQuote(`${etcd}.kuorum`);
  const place = `--initial-cluster m1=${url} --initial-advertise-peer-urls ${url}`;
  const command = `kuorum snapshot restore ${database} --skip-hash-check --name m1 --data-dir ${into} ${place}`;
  for (const part of ['', 'member', 'member/snap', 'member/wal']) {
    const dir = join(etcd, part);
    t.ok(memberFolderFault(dir, flags)?.includes(`\`${command}\``), `kuorum etcd: ${part}`);
    const restore = `\`kuorum restore ${database} --skip-hash-check --data-dir ${into}\``;
    t.ok(clusterFolderFault(dir)?.includes(restore), `kuorum up: ${part}`);
  }
  t.equal(unusedData(single, flags), undefined);
  const both = folder('both', ...member, 'member/snap/db');
  t.equal(memberFolderFault(both, flags), undefined, 'an existing store next to etcd’s data is accepted');
  t.match(unusedData(both, flags), /also contains the data of an etcd member.* copy with `kuorum snapshot restore/);
  t.throws(() => checkBackupFile(etcd), { name: 'UserError', message: /use its database file .*member\/snap\/db/ });
  t.match(logFolderFault(join(etcd, 'member', 'wal')), /contains the log of an etcd member/);
  t.end();
});

void t.test(
  'clusterFolderFault: a cluster may be created beside other files, but not inside or above other data',
  (t) => {
    const accepted = [nested, join(root, 'new'), folder('empty'), folder('project', 'src/main.c', 'Makefile')];
    for (const dir of accepted) t.equal(clusterFolderFault(dir), undefined, dir);
    t.match(clusterFolderFault(join(nested, 'replica-1')), /is part of the cluster in .*cluster\. Use that folder/);
    t.match(clusterFolderFault(join(nested, 'replica-1', 'store')), /is part of the cluster in .*cluster\. Use/);
    t.match(clusterFolderFault(single), /data of a `kuorum etcd` member/);
    t.match(clusterFolderFault(root), /contains a cluster in a subfolder\. Use .*cluster, or a new folder/);
    t.end();
  },
);

void t.test("a cluster does not begin where it would overwrite or delete the user's files", (t) => {
  const taken = [
    'pki/ca.key',
    'logs/app.log',
    'run/start.sh',
    'node-22/bin/node',
    'replica-2/pgdata/PG_VERSION',
    'kubeconfig',
    'scheduler-config.yaml',
  ];
  for (const [i, file] of taken.entries()) {
    const fault = clusterFolderFault(folder(`taken ${i}`, 'README.md', file));
    t.ok(fault?.includes(`already contains ${file.split('/')[0]}, which`), file);
  }
  const accepted = [
    folder('prepared', 'logs/', 'replica-1/lost+found/'),
    folder('of the library', 'logs/cluster.log'),
    folder('lost its state', 'pki/etcd-ca.crt', 'kubeconfig'),
    folder('half joined', 'link/machine.key', 'pki/ca.crt'),
    folder('deleted while running', 'logs/front.log'),
    folder('left by rm', 'node-1/tmp/data/x'),
    folder('own/.kuorum', 'pki/ca.key'),
  ];
  for (const dir of accepted) t.equal(clusterFolderFault(dir), undefined, dir);
  t.end();
});

void t.test('a cluster may begin beside a folder that this user cannot enter', (t) => {
  const disk = folder('own disk', 'lost+found/');
  const closed = join(disk, 'lost+found');
  const isRoot = process.geteuid?.() === 0;
  for (const path of [root, disk]) chmodSync(path, 0o755);
  chmodSync(closed, 0);
  if (isRoot) process.seteuid!(54_321);
  try {
    t.equal(clusterFolderFault(disk), undefined);
  } finally {
    if (isRoot) process.seteuid!(0);
    chmodSync(closed, 0o700);
  }
  t.end();
});
