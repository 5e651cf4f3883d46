/** The rules: root leaves no files in a user's cluster, and lack of access never counts as damage. */
import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { findingText } from '../../base/system/finding.ts';
import { Cluster, changeCluster, withClusterFolder, withRun } from '../../cluster/cluster.ts';
import {
  dataDirOf,
  hasLostProject,
  loadState,
  originOf,
  parseClusterConfig,
  refuseRoot,
  saveState,
} from '../../cluster/files.ts';
import type { Layout } from '../../cluster/files.ts';
import { ensurePki } from '../../cluster/state/pki/cluster-pki.ts';
import { writeKubeconfig } from '../../cluster/state/kubeconfig/kubeconfig-file.ts';
import { readPkiFile } from '../../cluster/state/pki/pem-files.ts';
import { linkTo } from '../../cluster/state/project/links.ts';
import { down, kubeconfig } from '../commands/cluster-actions.ts';
import { reset } from '../commands/reset.ts';
import { checkCertificates } from './certificate-check.ts';
import { subjectOf } from './doctor.ts';

const needsRoot = { skip: process.getuid?.() !== 0 && 'needs root' };
const user = 54_321;
const root = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'kuorum-owner-')));
fs.chmodSync(root, 0o755);
t.teardown(() => fs.rmSync(root, { recursive: true, force: true }));

function newCluster(name: string): Layout {
  const config = parseClusterConfig('{replicas: 1, nodes: {count: 0}}', 'c');
  const layout = saveState({ ...config, dataDir: join(root, name) }, []);
  fs.mkdirSync(layout.pkiDir, 0o700);
  return layout;
}

const giveToUser = (path: string): void => void execFileSync('chown', ['-R', String(user), path]);

/** Returns the message of the error that `work` throws for an ordinary user. */
function errorOfUser(work: () => unknown): string {
  process.seteuid!(user);
  try {
    work();
    return '';
  } catch (error) {
    return (error as Error).message;
  } finally {
    process.seteuid!(0);
  }
}

void t.test("sudo may stop and delete a user's cluster, but not change it", needsRoot, async (t) => {
  process.env['SUDO_UID'] = String(user);
  t.teardown(() => void delete process.env['SUDO_UID']);
  const layout = newCluster('users');
  const { dataDir } = layout;
  fs.mkdirSync(join(dataDir, 'replica-1', 'raft'), { recursive: true }); // cluster.json does not list this start yet
  giveToUser(dataDir);
  const work = (): Promise<never> => Promise.reject(new Error('not refused'));
  const cluster = new Cluster(layout);
  const refusal = /belongs to user 54321, .* without sudo$/;
  const changes: Record<string, () => Promise<unknown>> = {
    up: () => withClusterFolder({ folder: dataDir, isDefault: false }, work, () => {}),
    plan: () => Cluster.plan({ config: layout.config }),
    change: () => changeCluster(dataDir, work, () => {}),
    steps: () => withRun(layout, {}, work),
    start: () => cluster.startComponent('replica-1'),
    kill: () => cluster.kill('replica-1'),
    pause: () => cluster.pause('replica-1'),
    resume: () => cluster.resume('replica-1'),
    kubeconfig: () => kubeconfig(dataDir, {}),
  };
  for (const [name, change] of Object.entries(changes)) await t.rejects(change(), refusal, name);
  const subject = await subjectOf({ dataDir });
  t.match('check' in subject && findingText(subject), refusal, 'doctor');
  await cluster.status();
  await down(dataDir);
  t.equal(execFileSync('find', [dataDir, '-user', '0'], { encoding: 'utf8' }), '');
  await reset({ dataDir }, true);
  t.notOk(fs.existsSync(dataDir));
});

void t.test("root may use its own cluster in a user's folder, or from a cache of another owner", needsRoot, (t) => {
  const { dataDir } = newCluster('mounted');
  fs.chownSync(dataDir, user, user);
  process.env['SUDO_UID'] = String(user);
  t.doesNotThrow(() => refuseRoot(dataDir));
  delete process.env['SUDO_UID'];
  giveToUser(dataDir);
  t.doesNotThrow(() => refuseRoot(dataDir));
  t.end();
});

void t.test('an unreadable file is reported with its owner, and the cure spares volumes', needsRoot, (t) => {
  const { dataDir, stateFile, pkiDir } = newCluster('mixed');
  giveToUser(dataDir);
  fs.chownSync(stateFile, 0, 0);
  const volume = join(dataDir, 'node-volumes', 'data');
  fs.mkdirSync(volume, { recursive: true });
  for (const file of ['origin.json', 'pki/ca.key']) fs.writeFileSync(join(dataDir, file), '{}', { mode: 0o600 });
  const load = (): unknown => loadState(dataDirOf({ dataDir }));
  for (const read of [load, () => originOf(dataDir), () => readPkiFile(pkiDir, 'ca.key')]) {
    t.match(errorOfUser(read), /which belongs to root\. Take back/);
    t.notMatch(errorOfUser(read), /damaged|reset/);
  }
  execFileSync('sh', ['-c', /`sudo (.*)`/.exec(errorOfUser(load))![1]!]);
  t.strictSame([errorOfUser(load), fs.statSync(volume).uid], ['', 0]);
  fs.chmodSync(stateFile, 0);
  t.match(errorOfUser(load), /Run `chmod u\+rwX \S+cluster\.json`$/);
  t.end();
});

void t.test('a user learns that root made the cluster, and how to delete it', needsRoot, (t) => {
  const linked = join(root, 'project', '.kuorum');
  linkTo(newCluster('root-home/cluster').dataDir, linked);
  fs.mkdirSync(join(root, 'kept-home'), 0o755);
  const direct = newCluster('kept-home/.kuorum').dataDir;
  const mounted = newCluster('open').dataDir;
  fs.chownSync(mounted, user, user);
  for (const dataDir of [linked, direct, mounted]) {
    const message = errorOfUser(() => dataDirOf({ dataDir }));
    t.match(message, /^root made the cluster in .* with sudo, /);
    t.ok(message.endsWith(`\`sudo kuorum reset --data-dir ${dataDir}\``), message);
  }
  t.end();
});

void t.test('one command protects world-readable keys and the kubeconfig', async (t) => {
  const layout = newCluster('chmod');
  await ensurePki(layout, false);
  writeKubeconfig(layout, false);
  execFileSync('chmod', ['-R', '777', layout.dataDir]);
  const { text, mend = '' } = checkCertificates(layout);
  t.equal(text, 'world-readable: pki/ca.key, kubeconfig');
  execFileSync('sh', ['-c', mend]);
  t.strictSame([fs.statSync(layout.dataDir).mode & 0o777, checkCertificates(layout).state], [0o700, 'ok']);
});

void t.test("a copied data folder starts although its project is in another user's folder", needsRoot, async (t) => {
  const links = join(root, 'private', '.kuorum');
  linkTo(newCluster('original').dataDir, links);
  fs.chmodSync(join(root, 'private'), 0o700);
  const { dataDir } = newCluster('copy');
  fs.writeFileSync(join(dataDir, 'origin.json'), JSON.stringify({ links }));
  giveToUser(dataDir);
  t.match(
    errorOfUser(() => hasLostProject(dataDir)),
    /EACCES/,
    '`prune` must not take the project for gone',
  );
  process.seteuid!(user);
  await withClusterFolder(
    { folder: dataDir, isDefault: false },
    async () => {},
    () => {},
  ).finally(() => process.seteuid!(0));
  t.strictSame(originOf(dataDir), {});
});
