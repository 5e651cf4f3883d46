import { spawn } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import type { Test } from 'tap';
import { eventually } from '../../../testing/eventually.ts';
import { containerdMissing } from '../../../node/kubelet/testing/containerd.ts';
import { saveState } from '../../state/layout/state.ts';
import { parseClusterConfig } from '../../state/config/cluster-config.ts';
import { chooseRuntime, runtimeForNode } from './choose-runtime.ts';
import type { MissingFeature } from './machine-advice.ts';
import { connectError } from './probe-runtime.ts';

const dir = mkdtempSync(join(tmpdir(), 'kuorum-runtime-'));
t.teardown(() => rmSync(dir, { recursive: true, force: true }));

const embedded = { endpoint: 'embedded' };
const real = { endpoint: 'oci', lacks: [], refusedRules: [] };
const probeWith = (problem?: MissingFeature) => () =>
  Promise.resolve(problem ? { problem } : { runtime: 'crun 1.21', lacks: [], refusedRules: [] });

void t.test('auto: an unusable socket is reported, a missing one is not', async (t) => {
  t.strictSame(await chooseRuntime('auto', { socket: join(dir, 'none.sock') }), embedded);
  const dead = join(dir, 'dead.sock');
  const left = spawn(process.execPath, ['-e', `require('net').createServer().listen(${JSON.stringify(dead)})`]);
  await eventually('it listens', () => existsSync(dead));
  left.kill('SIGKILL');
  await new Promise((done) => left.once('close', done));
  t.match(await chooseRuntime('auto', { socket: dead }), {
    ...embedded,
    note: /dead\.sock is unusable: no program listens on the socket\. Start/,
  });
  writeFileSync(join(dir, 'file'), '');
  t.match(await chooseRuntime('auto', { socket: join(dir, 'file') }), embedded);
});

void t.test('auto: a runtime that does not respond is skipped after a time limit', async (t) => {
  const path = join(dir, 'silent.sock');
  const server = createServer(() => {});
  await new Promise<void>((done) => server.listen(path, done));
  t.teardown(() => server.close());
  t.match(await chooseRuntime('auto', { socket: path }), { ...embedded, note: /did not respond within/ });
});

void t.test('auto runs real containers if possible, and otherwise says what to fix', async (t) => {
  const choose = (runtime: string, problem?: MissingFeature) =>
    chooseRuntime(runtime, { auto: 'oci', probe: probeWith(problem) });
  t.strictSame(await choose('auto'), real);
  const problem = { what: 'runc is missing', next: 'Run `apt-get install runc`' };
  const note = 'containers are simulated, because runc is missing. Run `apt-get install runc`';
  t.strictSame(await choose('auto', problem), { endpoint: 'embedded', note });
  await t.rejects(choose('oci', problem), /^nodes\.runtime is oci, but runc is missing\. Run `apt-get/);
});

void t.test('a node that has run real containers never falls back to simulation if its runtime fails', async (t) => {
  const layout = saveState({ ...parseClusterConfig('', 'c'), dataDir: t.testdir() });
  const [first, second] = layout.nodes;
  if (first === undefined || second === undefined) throw new Error('expected two nodes');
  const works = { probe: probeWith() };
  const problem = { what: 'the disk is full', next: 'Free space' };
  const fails = { probe: probeWith(problem) };
  t.strictSame(await runtimeForNode(layout, first, works), real);
  await t.rejects(runtimeForNode(layout, first, fails), /^node-1 has run real containers, but now .*the disk is full/);
  t.match(await runtimeForNode(layout, second, fails), { endpoint: 'embedded', note: /the disk is full/ });
  t.strictSame(await runtimeForNode(layout, second, works), real, 'a simulated node switches once the probe passes');
});

void t.test('an unusable runtime named in cluster.yaml is refused with the reason', async (t) => {
  const missing = `unix://${join(dir, 'none.sock')}`;
  await t.rejects(chooseRuntime(missing), {
    name: 'UserError',
    message:
      /^nodes\.runtime is unix:\/\/.*none\.sock, but the socket does not exist\. .*or set nodes\.runtime to auto/,
  });
});

/** Starts a private containerd for the test, and resolves with its socket. */
async function containerd(t: Test, name: string, cri: string): Promise<string> {
  const folder = join(dir, name);
  const socket = `${folder}.sock`;
  const config = `version = 2\nroot = "${folder}/root"\nstate = "${folder}/state"\n${cri}
[grpc]\n  address = "${socket}"\n[ttrpc]\n  address = "${socket}.ttrpc"
[plugins."io.containerd.internal.v1.opt"]\n  path = "${folder}/opt"\n`;
  writeFileSync(`${folder}.toml`, config);
  const child = spawn('containerd', ['-c', `${folder}.toml`], { stdio: 'ignore' });
  const ended = new Promise((done) => child.once('close', done));
  t.teardown(async () => {
    child.kill('SIGTERM');
    await ended;
  });
  // the file exists a moment before containerd listens on it
  await eventually('containerd listens', async () => (await connectError(socket)) === undefined);
  return socket;
}

void t.test('auto: containerd without CRI, as Docker sets it up', { skip: containerdMissing() ?? false }, async (t) => {
  const socket = await containerd(t, 'docker', 'disabled_plugins = ["io.containerd.grpc.v1.cri"]');
  t.match(await chooseRuntime('auto', { socket: socket }), {
    ...embedded,
    note: /does not offer the Container Runtime Interface/,
  });
  await t.rejects(chooseRuntime(`unix://${socket}`), /does not offer .*disabled_plugins/);
});

void t.test('auto: containerd without a network for pods', { skip: containerdMissing() ?? false }, async (t) => {
  const cni = `[plugins."io.containerd.grpc.v1.cri".cni]\n  conf_dir = "${dir}/no-cni"`;
  const socket = await containerd(t, 'plain', `${cni}\n`);
  // containerd opens its socket before its CRI plugin answers
  const note = async (): Promise<string> => (await chooseRuntime('auto', { socket })).note ?? '';
  await eventually('containerd has started', async () => !(await note()).includes('not initialized yet'));
  t.match(await chooseRuntime('auto', { socket: socket }), {
    ...embedded,
    note: /has no pod network: .*\/etc\/cni\/net\.d/,
  });
});
