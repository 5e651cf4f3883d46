/**
 * The rule: if one file of pki/, run/ or a project's links is missing, empty or truncated, Kuorum either does without
 * it, repairs it, or names it together with a cure that works as printed and keeps the data.
 */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { findingText } from '../../base/system/finding.ts';
import { hasProc } from '../../base/system/process-table.ts';
import { UserError } from '../../base/user-error.ts';
import {
  Cluster,
  checkRunFiles,
  dataDirFor,
  isStoppedByCommand,
  stateOf,
  stopReasonOf,
} from '../../cluster/cluster.ts';
import { hasCluster, hasLostProject, noteOrigin, parseClusterConfig, saveState } from '../../cluster/files.ts';
import type { Layout } from '../../cluster/files.ts';
import { noteStart, hasCrashed, noteAborted } from '../../cluster/processes/processes.ts';
import { checkAuthorities } from '../../cluster/state/pki/authorities.ts';
import { dueCertificates, ensurePki } from '../../cluster/state/pki/cluster-pki.ts';
import { hasWholeKubeconfig, writeKubeconfig } from '../../cluster/state/kubeconfig/kubeconfig-file.ts';
import { readPkiFile } from '../../cluster/state/pki/pem-files.ts';
import { linkTo } from '../../cluster/state/project/links.ts';
import { down } from '../commands/cluster-actions.ts';
import { checkCertificates } from './certificate-check.ts';

const root = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), 'kuorum-damaged-')));
t.teardown(() => fs.rmSync(root, { recursive: true, force: true }));

const damages: Record<string, (path: string) => void> = {
  missing: (path) => fs.rmSync(path),
  empty: (path) => fs.truncateSync(path),
  truncated: (path) => fs.truncateSync(path, fs.statSync(path).size >> 1),
};

async function up(layout: Layout): Promise<void> {
  await ensurePki(layout, false);
  writeKubeconfig(layout, false);
}

async function newCluster(name: string): Promise<Layout> {
  const config = parseClusterConfig('{replicas: 1, nodes: {count: 0}}', 'c');
  const layout = saveState({ ...config, dataDir: join(root, name) }, []);
  await up(layout);
  return layout;
}

void t.test('doctor names each damaged file of pki/, up agrees with it, and the cure works', async (t) => {
  const layout = await newCluster('pki');
  const { pkiDir } = layout;
  const files = fs.readdirSync(pkiDir);
  fs.writeFileSync(join(pkiDir, '._ca.crt'), 'metadata of macOS');
  for (const file of files) {
    for (const [kind, damage] of Object.entries(damages)) {
      const isAuthority = /ca\.|^sa\.key/.test(file);
      damage(join(pkiDir, file));
      const finding = checkCertificates(layout);
      const seen = { isNamed: file === 'sa.pub' || finding.text.includes(` ${file}`) };
      t.throws(() => readPkiFile(pkiDir, file), UserError);
      if (isAuthority) t.throws(() => dueCertificates(layout, layout, true), /kuorum down && /, 'while it runs');
      if (isAuthority && finding.state === 'fault') await t.rejects(up(layout), { message: findingText(finding) });
      if (finding.mend?.includes('rm ')) execFileSync('sh', ['-ec', `kuorum() { :; }; ${finding.mend}`]);
      await up(layout);
      readPkiFile(pkiDir, file);
      t.strictSame([seen, checkCertificates(layout).state], [{ isNamed: true }, 'ok'], `${file} is ${kind}`);
    }
  }
});

void t.test('a machine never replaces an authority that another machine has', async (t) => {
  const layout = await newCluster('machines');
  const machines = { own: 'a', machines: [{ key: 'b', name: 'other', replicas: [2] }] };
  const linked = { ...layout, config: { ...layout.config, machines } } as unknown as Layout;
  for (const file of ['sa.key', 'etcd-ca.crt']) {
    fs.rmSync(join(layout.pkiDir, file));
    t.match(checkAuthorities(linked, false), { state: /^fault$/, mend: /^Copy .* on other/ }, file);
    await t.rejects(ensurePki(linked), UserError);
  }
  fs.rmSync(layout.dataDir, { recursive: true });
  t.equal(checkAuthorities(linked, false).state, 'ok', 'a machine may join without them');
});

void t.test('a kubeconfig that is truncated anywhere counts as damaged, and is written again', async (t) => {
  const layout = await newCluster('kubeconfig');
  const whole = fs.readFileSync(layout.kubeconfig, 'utf8');
  const lengths = Array.from({ length: whole.length + 1 }, (_, length) => length);
  t.strictSame(
    lengths.filter((length) => hasWholeKubeconfig(layout, whole.slice(0, length))),
    [whole.length],
  );
  fs.truncateSync(layout.kubeconfig, whole.length - 20);
  t.match(checkCertificates(layout), { text: /kubeconfig is missing or damaged/, mend: /^kuorum up$/ });
  await up(layout);
  t.equal(fs.readFileSync(layout.kubeconfig, 'utf8'), whole);
});

void t.test('a project keeps its cluster while any one link is left', async (t) => {
  const { dataDir } = await newCluster('linked');
  const folder = join(root, 'project', '.kuorum');
  linkTo(dataDir, folder);
  noteOrigin(dataDir, { links: folder });
  const links = fs.readdirSync(folder).filter((name) => name !== '.gitignore');
  for (const kept of links) {
    for (const name of links) if (name !== kept) fs.rmSync(join(folder, name));
    const seen = [dataDirFor({ folder, isDefault: true }), hasCluster(folder), hasLostProject(dataDir)];
    t.strictSame(seen, [dataDir, true, false], kept);
    linkTo(dataDir, folder);
  }
  fs.rmSync(join(folder, 'cluster.json'));
  fs.copyFileSync(join(dataDir, 'cluster.json'), join(folder, 'cluster.json'));
  t.notOk(hasLostProject(dataDir), 'an editor has replaced a link with a file');
});

for (const [kind, damage] of Object.entries(damages)) {
  void t.test(`down stops a process whose run file is ${kind}, and no other`, { skip: !hasProc }, async (t) => {
    const start = async (name: string) => {
      const layout = await newCluster(name);
      fs.mkdirSync(layout.logDir);
      const log = fs.openSync(join(layout.logDir, 'replica-1.log'), 'a');
      const child = spawn('cat', { argv0: 'kuorum replica-1', stdio: ['pipe', log, log] });
      fs.closeSync(log);
      t.teardown(() => void child.kill());
      await once(child, 'spawn');
      noteStart(layout, 'replica-1', child.pid, 0);
      damage(join(layout.runDir, 'replica-1.json'));
      if (kind === 'missing') fs.rmSync(layout.logDir, { recursive: true });
      return { layout, pid: child.pid };
    };
    const { layout, pid } = await start(`own-${kind}`);
    const other = await start(`other-${kind}`);
    t.strictSame([stateOf(layout, 'replica-1').pid, isStoppedByCommand(layout)], [pid, false]);
    t.match(checkRunFiles(layout), [{ text: /replica-1\.json/ }]);
    fs.rmSync(layout.pkiDir, { recursive: true });
    t.match((await new Cluster(layout).status()).replicas[0]?.problems[0], /etcd-ca\.crt is missing or damaged/);
    if (kind !== 'missing') damage(layout.stateFile);
    await down(layout.dataDir);
    t.strictSame([fs.existsSync(`/proc/${pid}/fd/1`), isStoppedByCommand(layout)], [false, true]);
    t.equal(stateOf(other.layout, 'replica-1').pid, other.pid);
  });
}

void t.test('a component that a failed start has stopped says so until `down`', async (t) => {
  const layout = await newCluster('aborted');
  fs.mkdirSync(layout.logDir);
  fs.writeFileSync(join(layout.logDir, 'replica-1.log'), '');
  const names = ['replica-1', 'front'];
  for (const name of names) noteAborted(layout, name);
  const reasons = (): unknown[] => names.map((name) => stopReasonOf(layout, name));
  t.strictSame(reasons(), ['stopped because the cluster failed to start', 'never started']);
  t.notOk(hasCrashed(layout, 'replica-1'));
  await down(layout.dataDir);
  t.strictSame(reasons(), ['stopped by a command', 'never started']);
});
