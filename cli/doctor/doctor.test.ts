import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { systemClock } from '../../base/clock.ts';
import { seededRandom } from '../../base/random.ts';
import { saveState } from '../../cluster/state/layout/state.ts';
import { parseClusterConfig } from '../../cluster/state/config/cluster-config.ts';
import { ensurePki } from '../../cluster/state/pki/cluster-pki.ts';
import { writeKubeconfig } from '../../cluster/state/kubeconfig/kubeconfig-file.ts';
import { checkCertificates, checkClock } from './certificate-check.ts';
import type { UpOptions } from '../../cluster/cluster.ts';
import { examine, subjectOf } from './doctor.ts';
import { checkFolder } from './folder-check.ts';
import type { Finding } from '../../base/system/finding.ts';

const dir = mkdtempSync(join(tmpdir(), 'kuorum-doctor-'));
t.teardown(() => rmSync(dir, { recursive: true, force: true }));
const dayMs = 86_400_000;

const of = (findings: readonly Finding[], check: string): Finding | undefined =>
  findings.find((finding) => finding.check === check && finding.state !== 'ok');

const findingsOf = async (options: UpOptions) => examine(await subjectOf(options));

void t.test('doctor finds what prevents the creation of a cluster, and changes nothing', async (t) => {
  const server = createServer();
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done));
  t.teardown(() => server.close());
  const { port } = server.address() as AddressInfo;
  const file = join(dir, 'cluster.yaml');
  writeFileSync(
    file,
    `network: {podCidr: 10.96.0.0/16}\nnodes: {runtime: ${join(dir, 'none.sock')}}\ndataDir: file/x\n`,
  );
  writeFileSync(join(dir, 'file'), '');
  const before = readdirSync(dir);
  const findings = await findingsOf({ file, port: Math.min(port, 64_000) });
  t.match(of(findings, 'networks'), { state: /^fault$/, text: /overlap/, mend: /separate ranges/ });
  t.match(of(findings, 'runtime'), { state: /^fault$/, text: /the socket does not exist/ });
  t.match(of(findings, 'folder'), {
    state: /^fault$/,
    text: /is a file, but must be a folder/,
    mend: /^Move that file away/,
  });
  if (port <= 64_000) {
    const owner = process.platform === 'linux' ? new RegExp(`process ${process.pid}`) : /stop that program/;
    t.match(of(findings, 'ports'), {
      state: /^fault$/,
      text: new RegExp(`port ${port} \\(the Kubernetes API\\)`),
      mend: owner,
    });
  }
  t.strictSame(readdirSync(dir), before);
  writeFileSync(file, `port: ${Math.min(port, 64_000)}\nnodes: {count: 0}\ndataDir: new`);
  const ports = (await findingsOf({ file, port: 0 })).find(({ check }) => check === 'ports');
  t.equal(ports?.state, 'ok', '--port 0 avoids the busy port, as it does for up');
  writeFileSync(file, 'replicas: 2');
  t.match(of(await findingsOf({ file }), 'description'), {
    state: /^fault$/,
    text: /cluster\.yaml:1: replicas must be one of/,
  });
});

void t.test('doctor examines the cluster in KUBECONFIG, as status does, unless flags describe another', async (t) => {
  const dataDir = join(dir, 'elsewhere');
  const { kubeconfig } = saveState({ ...parseClusterConfig('replicas: 1', 'c'), dataDir }, []);
  writeFileSync(kubeconfig, '');
  const before = { cwd: process.cwd(), env: process.env };
  t.teardown(() => {
    process.chdir(before.cwd);
    process.env = before.env;
  });
  process.chdir(mkdtempSync(join(dir, 'empty-')));
  process.env = { ...process.env, KUBECONFIG: kubeconfig };
  t.hasStrict(await subjectOf({}), { hasData: true, layout: { dataDir } });
  t.hasStrict(await subjectOf({ name: 'new' }), { hasData: false });
});

void t.test('doctor finds crashed components, expired certificates and data of a newer Kuorum', async (t) => {
  const dataDir = join(dir, 'data');
  const layout = saveState({ ...parseClusterConfig('replicas: 1\nnodes: {count: 0}', 'c'), dataDir }, []);
  await ensurePki(layout);
  writeKubeconfig(layout);
  mkdirSync(layout.runDir);
  mkdirSync(layout.logDir);
  writeFileSync(join(layout.runDir, 'replica-1.json'), JSON.stringify({ pid: 2 ** 22 - 1, started: '1' }));
  writeFileSync(join(layout.logDir, 'replica-1.log'), '{"level":50,"msg":"store failed: disk full"}\n');
  mkdirSync(join(dataDir, 'replica-1'));
  writeFileSync(join(dataDir, 'replica-1', 'version.json'), '{"kuorum":"9.0.0","format":{"log":99,"store":99}}');
  const findings = await findingsOf({ dataDir });
  t.match(of(findings, 'processes'), {
    text: /replica-1 ended by itself: store failed: disk full/,
    mend: 'kuorum up',
  });
  t.match(of(findings, 'data'), { state: /^fault$/, text: /written by kuorum 9\.0\.0/ });

  const now = systemClock.nowMs();
  t.hasStrict(checkCertificates(layout, now), { state: 'ok' });
  t.match(checkCertificates(layout, now + 400 * dayMs), { state: /^warning$/, text: /admin\.crt/, mend: 'kuorum up' });
  t.match(checkCertificates(layout, now + 4000 * dayMs), { state: /^fault$/, text: /expired.*: ca.crt, etcd-ca.crt/ });
  t.hasStrict(checkClock(layout, now), { state: 'ok' });
  t.match(checkClock(layout, now - dayMs), { state: /^fault$/, mend: /timedatectl/ });
});

void t.test('the commands that doctor suggests name the right files, whatever the folder is called', async (t) => {
  const random = seededRandom(1);
  const characters = ` '"$*?[]()#~é`;
  let layout = saveState(
    { ...parseClusterConfig('replicas: 1\nnodes: {count: 0}', 'c'), dataDir: join(dir, 'odd') },
    [],
  );
  await ensurePki(layout);
  const removedBy = ({ mend }: Finding) =>
    execFileSync('sh', ['-c', `kuorum() { :; }; rm() { printf '%s\\n' "$@"; }; ${mend}`], { encoding: 'utf8' });
  for (let round = 0; round < 10; round++) {
    const pkiDir = join(dir, Array.from({ length: 6 }, () => characters[random.below(characters.length)]).join(''));
    renameSync(layout.pkiDir, pkiDir);
    layout = { ...layout, pkiDir };
    const files = ['ca', 'etcd-ca', 'front-proxy-ca'].map((name) => `${pkiDir}/${name}.crt\n${pkiDir}/${name}.key\n`);
    t.equal(removedBy(checkCertificates(layout, Infinity)), files.join(''));
    renameSync(join(pkiDir, 'ca.key'), join(pkiDir, 'away'));
    t.equal(removedBy(checkCertificates(layout)), `${pkiDir}/ca.crt\n`);
    renameSync(join(pkiDir, 'away'), join(pkiDir, 'ca.key'));
  }
});

void t.test('checkFolder accepts a folder with a long path, and leaves no socket behind', async (t) => {
  const parent = join(dir, 'long');
  const name = 'x'.repeat(110);
  mkdirSync(join(parent, name), { recursive: true });
  for (const run of ['first', 'second']) t.equal(of(await checkFolder(join(parent, name)), 'folder'), undefined, run);
  t.strictSame(readdirSync(parent), [name]);
});

void t.test('doctor reports the settings that up refuses', async (t) => {
  const project = t.testdir({
    'typo.yaml': 'apiVersion: kubelet.config.k8s.io/v1beta1\nkind: KubeletConfiguration\nmaxPod: 5',
  });
  const file = join(project, 'cluster.yaml');
  const descriptionWith = async (settings: string) => {
    writeFileSync(file, `dataDir: new\n${settings}`);
    return of(await findingsOf({ file, port: 0 }), 'description');
  };
  t.equal(await descriptionWith('nodes: {runtime: simulated}'), undefined);
  for (const [settings, text] of [
    ['nodes: {runtime: simulated, kubeletConfig: typo.yaml}', /maxPod/],
    ['nodes: {runtime: simulated, kubeletConfig: none.yaml}', /none\.yaml/],
    ['nodes: {runtime: simulated}\nschedulerConfig: none.yaml', /none\.yaml/],
    [
      'nodes: {runtime: simulated}\nflags: {kube-apiserver: {audit-policy-file: none.yaml, audit-log-path: a.log}}',
      /none\.yaml/,
    ],
  ] as const)
    t.match(await descriptionWith(settings), { state: /^fault$/, text }, settings);
  t.strictSame(readdirSync(project).sort(), ['cluster.yaml', 'typo.yaml']);
});
