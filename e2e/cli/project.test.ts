import {
  cpSync,
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
} from 'node:fs';
import { renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import { eventually } from '../../testing/eventually.ts';
import { createKubeClient } from '../../client/kube-client.ts';
import { loadKubeconfig } from '../../client/kubeconfig.ts';
import { nodes } from '../../client/resources.ts';
import { execute, freePortBlock, kuorumProgram } from '../../testing/local-cluster.ts';

t.setTimeout(700_000); // only catches a hang; busy machines are slow
const home = realpathSync(mkdtempSync(join(tmpdir(), 'kuorum-project-')));
const at = (...names: string[]): string => join(home, ...names);

function tryIn(folder: string, line: string, more = {}) {
  const { command, args, env } = kuorumProgram(line.split(' '));
  const own = { HOME: home, XDG_STATE_HOME: '', KUBECONFIG: '', NO_COLOR: '1' };
  return execute(command, args, { cwd: at(folder), env: { ...env, ...own, ...more } });
}
async function runIn(folder: string, line: string, more = {}): Promise<string> {
  const { code, stdout, stderr } = await tryIn(folder, line, more);
  if (code !== 0) throw new Error(`kuorum ${line}: ${stdout}${stderr}`);
  return stdout;
}
const listed = async (): Promise<{ dataDir: string; project: string; state: string; isProjectGone: boolean }[]> =>
  JSON.parse(await runIn('.', 'list -o json')) as never;

t.teardown(async () => {
  for (const { dataDir } of await listed()) await runIn('.', `reset --data-dir ${dataDir}`);
  rmSync(home, { recursive: true, force: true });
});

/** Returns each node's name, `disk` label, user-defined taints and pod capacity. */
async function nodesOf(project: string): Promise<unknown[]> {
  const client = createKubeClient(loadKubeconfig(at(project, '.kuorum', 'kubeconfig')));
  const { items } = await client.resource(nodes).list();
  await client.close();
  return items.map(({ metadata, spec, status }) => [
    metadata?.name,
    metadata?.labels?.['disk'],
    (spec?.taints ?? []).map(({ key }) => key).filter((key) => !key.includes('/')),
    status?.capacity?.['pods'],
  ]);
}

const port = await freePortBlock(1);
const describe = (project: string, nodesText: string, rest = `port: ${port}`): void =>
  writeFileSync(at(project, 'cluster.yaml'), `replicas: 1\nnodes: {runtime: simulated, ${nodesText}}\n${rest}\n`);

void t.test('if `kuorum up` refuses cluster.yaml, it leaves no files behind', async (t) => {
  mkdirSync(at('shop', 'src', 'deep'), { recursive: true });
  describe('shop', 'count: 1', `port: ${port}\nflags: {kube-apiserver: {no-such-flag: 1}}`);
  t.match(await tryIn('shop', 'up --detach'), { code: 1, stderr: /no-such-flag/ });
  t.strictSame(readdirSync(at('shop')), ['cluster.yaml', 'src']);
  t.strictSame(readdirSync(at('.local/state/kuorum/clusters')), []);
});

void t.test('.kuorum holds only symlinks and a .gitignore, and the cluster follows cluster.yaml', async (t) => {
  const flags =
    'flags: {kubelet: {max-pods: 7}, kube-apiserver: {audit-log-path: audit.log, audit-policy-file: p.yaml}}';
  writeFileSync(at('shop', 'p.yaml'), 'apiVersion: audit.k8s.io/v1\nkind: Policy\nrules: [{level: Metadata}]');
  describe(
    'shop',
    'count: 2, groups: [{nodes: 1, labels: {disk: ssd}, taints: [gpu:NoSchedule]}]',
    `port: ${port}\n${flags}`,
  );
  await runIn('shop', 'up --detach');
  const names = readdirSync(at('shop', '.kuorum'));
  t.strictSame(
    names.filter((name) => !lstatSync(at('shop', '.kuorum', name)).isSymbolicLink()),
    ['.gitignore'],
  );
  t.match(readFileSync(at('shop', '.kuorum', '.gitignore'), 'utf8'), /^\*$/m);
  for (const path of ['pki/ca.crt', 'logs/front.log', 'replica-1/raft'])
    t.ok(existsSync(at('shop', '.kuorum', path)), path);
  t.strictSame(await nodesOf('shop'), [
    ['node-1', 'ssd', ['gpu'], '7'],
    ['node-2', undefined, [], '7'],
  ]);
  t.match(readFileSync(at('shop', 'audit.log'), 'utf8'), /"kind":"Event"/);

  describe('shop', 'count: 1, groups: [{nodes: 1, labels: {disk: hdd}}]');
  t.match(
    await runIn('shop/src/deep', 'up --detach'),
    /keep their old settings \(flags.kube-apiserver, flags.kubelet\)/,
  );
  t.strictSame(await nodesOf('shop'), [['node-1', 'hdd', [], '7']]);
  describe('shop', 'count: 1', `port: ${port}\nname: other`);
  t.match(await tryIn('shop', 'up --detach'), { code: 1, stderr: /with name kuorum, which cannot change to other/ });
  describe('shop', 'count: 1');
});

void t.test('KUBECONFIG selects the cluster, except for `kuorum reset`', async (t) => {
  const env = { KUBECONFIG: at('shop', '.kuorum', 'kubeconfig') };
  t.equal(await runIn('.', 'kubeconfig --path', env), `${realpathSync(env.KUBECONFIG)}\n`);
  t.match(await tryIn('.', 'reset --yes', env), { code: 1, stderr: /no cluster in/ });
});

void t.test('reset and restore spare the cluster if given a file that describes another one', async (t) => {
  await runIn('shop', 'snapshot save ci.db');
  for (const text of ['name: ci', 'port: 1443']) {
    writeFileSync(at('shop', 'ci.yaml'), text);
    for (const line of ['reset -f ci.yaml', 'restore -f ci.yaml ci.db'])
      t.match(await tryIn('shop', line), { code: 1, stderr: /was not started from that file/ }, line);
  }
  for (const name of ['ci.yaml', 'ci.db']) rmSync(at('shop', name));
});

void t.test('commands in a copy of the project never change the original’s cluster', async (t) => {
  for (const copy of ['copy', 'other']) cpSync(at('shop'), at(copy), { recursive: true });
  t.match(await tryIn('copy', 'down'), { code: 1, stderr: /a copy of .*shop/ });
  t.match(await tryIn('copy', 'up --detach'), { code: 1, stderr: /whose cluster is running/ });
  t.match(await runIn('other', 'reset --yes'), /The cluster of .*shop stays/);
  await runIn('shop', 'down --data-dir .kuorum');
  writeFileSync(at('shop', '.kuorum', 'node-volumes', 'kept'), 'rows');
  const ofHostPath = ['.kuorum', 'node-1', 'kubelet', 'host-paths', 'mnt'];
  mkdirSync(at('shop', ...ofHostPath), { recursive: true });
  t.match(await runIn('copy', 'up --detach'), /its own copy of the cluster/);
  rmSync(at('shop', '.kuorum', 'node-volumes', 'kept'));
  t.equal(readFileSync(at('copy', '.kuorum', 'node-volumes', 'kept'), 'utf8'), 'rows');
  t.ok(existsSync(at('copy', ...ofHostPath)), 'the data of hostPath volumes is copied too');
});

const onLinux = { skip: process.platform !== 'linux' && 'needs /proc' };
void t.test('commands for a stopped cluster do not reach its running copy', onLinux, async (t) => {
  t.hasStrict(JSON.parse(await runIn('shop', 'status -o json')), { leaders: null });
  for (const line of ['snapshot save s.db', 'why', 'start node-1'])
    t.match((await tryIn('shop', line)).stderr, /another cluster uses its ports.*copy-/, line);
  const ofCopy = { KUBECONFIG: at('copy', '.kuorum', 'kubeconfig') };
  const why = await tryIn('shop', 'why', ofCopy);
  t.notMatch(why.stdout + why.stderr, /replica|kuorum up/, 'the stopped replicas of this folder are not the copy’s');
  t.match(await tryIn('shop', 'dashboard --teach --no-open', ofCopy), { code: 1, stderr: /--teach needs a cluster/ });
});

void t.test('deleting a project stops its cluster; prune keeps that of a moved, restarted project', async (t) => {
  rmSync(at('copy'), { recursive: true });
  renameSync(at('shop'), at('moved'));
  await eventually('the copy has stopped', async () => (await listed()).every(({ state }) => state === 'stopped'));
  cpSync(at('moved'), at('student'), { recursive: true });
  t.match(await tryIn('student', 'down'), { code: 0 }, 'the project may have been moved with cp and rm');
  t.match(await runIn('student', 'reset --yes'), /The cluster of .*shop stays/);
  t.match(await tryIn('moved', 'prune --yes'), { code: 1, stderr: /nothing was deleted: this project has moved/ });
  t.match(await tryIn('moved', 'status'), { code: 0, stderr: /this project has moved/ });
  await runIn('moved', 'up --detach');
  const gone = (await listed()).find(({ isProjectGone }) => isProjectGone)?.dataDir;
  const unit = await runIn('.', `service install --dry-run --data-dir ${gone}`);
  const atBoot = /^ExecStart=.*" (up .*)--data-dir/m.exec(unit)?.[1];
  const { code, stderr } = await tryIn('.', `${atBoot}--detach --data-dir ${gone}`);
  t.match(stderr, /the project of this cluster is gone/, 'a boot neither starts the cluster nor clears its mark');
  t.match(unit, `RestartPreventExitStatus=${code}\n`);
  t.strictSame(
    (await listed()).map(({ project, state, isProjectGone }) => [project, state, isProjectGone]),
    [
      [at('copy'), 'stopped', true],
      [at('moved'), 'running', false],
    ],
  );
  t.match(await tryIn('.', 'prune'), { code: 1, stderr: /add --yes/ });
  await runIn('.', 'prune --yes');
  t.strictSame(
    (await listed()).map(({ project }) => project),
    [at('moved')],
  );
});

void t.test('a project that was moved with cp and rm keeps its files and its merged context', async (t) => {
  await runIn('moved', 'kubeconfig --merge');
  await runIn('moved', 'down');
  const aside = 'replica-1.before-restore-20260102T030405Z';
  mkdirSync(join(realpathSync(at('moved', '.kuorum', 'pki')), '..', aside));
  writeFileSync(at('moved', '.kuorum', 'kubeconfig'), '# mine\n', { flag: 'a' });
  cpSync(at('moved'), at('again'), { recursive: true });
  rmSync(at('moved'), { recursive: true });
  await runIn('again', 'up --detach');
  await runIn('.', 'prune --yes');
  t.ok(existsSync(at('again', '.kuorum', aside)));
  t.match(readFileSync(at('again', '.kuorum', 'kubeconfig'), 'utf8'), /# mine/);
  t.match(readFileSync(at('.kube', 'config'), 'utf8'), /client-key-data/);
  await runIn('again/src', 'reset');
  t.notMatch(readFileSync(at('.kube', 'config'), 'utf8'), /client-key-data/);
  t.notOk(existsSync(at('again', '.kuorum')));
  t.strictSame(readdirSync(at('.local/state/kuorum/clusters')), []);
});

void t.test('`kuorum up` restarts the components that still run after their folder has moved', async (t) => {
  mkdirSync(at('here'));
  describe('here', 'count: 1', `port: ${await freePortBlock(1)}\ndataDir: data`);
  await runIn('here', 'up --detach');
  t.teardown(async () => void (await runIn('there', 'down')));
  await runIn('here', 'pause node-1'); // so that it cannot notice the move
  renameSync(at('here'), at('there'));
  await runIn('there', 'up --detach');
  const { runDir } = JSON.parse(readFileSync(at('there', 'data', 'run', 'node-1.json'), 'utf8'));
  t.equal(runDir, at('there', 'data', 'run'));
});
