import { spawn } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import type { Test } from 'tap';
import { eventually } from '../../client/testing/eventually.ts';
import { containerdMissing } from '../../node/kubelet/testing/containerd.ts';
import { saveState } from '../layout/state.ts';
import { parseClusterConfig } from '../config/cluster-config.ts';
import { chooseRuntime, runtimeForNode } from './choose-runtime.ts';
import { installCommand } from '../../base/install-command.ts';
import { namespacesAdvice } from './namespaces-advice.ts';
import { ociProblem } from './probe-oci.ts';
import type { Machine } from './probe-oci.ts';
import type { RuntimeProblem } from './probe-runtime.ts';

const dir = mkdtempSync(join(tmpdir(), 'kuorum-runtime-'));
t.teardown(() => rmSync(dir, { recursive: true, force: true }));

const embedded = { endpoint: 'embedded' };

void t.test('auto: an unusable socket is reported, a missing one is not', async (t) => {
  t.same(await chooseRuntime('auto', { socket: join(dir, 'none.sock') }), embedded);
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

void t.test('auto runs real containers if possible, and otherwise tells what to change', async (t) => {
  const choose = (runtime: string, problem?: RuntimeProblem) =>
    chooseRuntime(runtime, { auto: 'oci', problemOfOci: () => Promise.resolve(problem) });
  t.same(await choose('auto'), { endpoint: 'oci' });
  const problem = { what: 'runc is missing', next: 'Run `apt-get install runc`', isAbsent: false };
  const note = 'containers are simulated, because runc is missing. Run `apt-get install runc`';
  t.same(await choose('auto', problem), { endpoint: 'embedded', note });
  await t.rejects(choose('oci', problem), /^nodes\.runtime is oci, but runc is missing\. Run `apt-get/);
});

void t.test('a node that ran real containers is never simulated after a failure', async (t) => {
  const layout = saveState({ ...parseClusterConfig('', 'c'), dataDir: t.testdir() });
  const [first, second] = layout.nodes;
  if (first === undefined || second === undefined) throw new Error('there are two nodes');
  const works = { problemOfOci: () => Promise.resolve(undefined) };
  const problem = { what: 'the disk is full', next: 'Free space', isAbsent: false };
  const fails = { problemOfOci: () => Promise.resolve(problem) };
  t.same(await runtimeForNode(layout, first, works), { endpoint: 'oci' });
  await t.rejects(runtimeForNode(layout, first, fails), /^node-1 has run real containers, but now .*the disk is full/);
  t.match(await runtimeForNode(layout, second, fails), { endpoint: 'embedded', note: /the disk is full/ });
  t.same(await runtimeForNode(layout, second, works), { endpoint: 'oci' }, 'a node becomes real as soon as it can');
});

const machine = {
  platform: 'linux',
  namespacesProblem: () => Promise.resolve(undefined),
  findOciRuntime: () => Promise.resolve({}),
};
const noNamespaces = () => Promise.resolve('unshare: Operation not permitted');
const noRuntime = () => Promise.reject(new Error('neither crun nor runc is installed'));
const problems: Readonly<Record<string, [Partial<Machine>, object | undefined]>> = {
  'a machine with runc': [{}, undefined],
  'a machine that keeps namespaces for root': [
    { namespacesProblem: noNamespaces },
    { what: /cannot .* \(unshare: Op/ },
  ],
  macOS: [{ platform: 'darwin' }, { what: 'real containers need Linux', next: /Linux virtual machine/ }],
  'a machine without runc': [{ findOciRuntime: noRuntime }, { what: /neither crun nor runc/, next: /install runc`$/ }],
};
for (const [name, [more, wanted]] of Object.entries(problems)) {
  void t.test(`ociProblem of ${name}`, async (t) => {
    t.match(await ociProblem({ ...machine, ...more }), wanted);
  });
}

const refused = 'unshare: unshare failed: Operation not permitted';
const advices: Readonly<Record<string, [string, boolean, Record<string, string>, RegExp]>> = {
  'a kernel without user namespaces': [refused, false, { 'user.max_user_namespaces': '0' }, /user_namespaces=15000`$/],
  'Ubuntu 24.04': [refused, false, { 'kernel.apparmor_restrict_unprivileged_userns': '1' }, /userns=0`$/],
  'a machine that gives no reason': [refused, false, { 'user.max_user_namespaces': '9000' }, /with `sudo`$/],
  'root in a container': [refused, true, {}, /`--privileged`$/],
  'a machine without iproute2': ['unshare: ./first.sh: 5: ip: not found', false, {}, /install iproute2`$/],
};
for (const [name, [refusal, isRoot, settings, wanted]] of Object.entries(advices)) {
  void t.test(`namespacesAdvice for ${name}`, (t) => {
    t.match(
      namespacesAdvice(refusal, isRoot, (setting) => settings[setting]),
      wanted,
    );
    t.end();
  });
}

void t.test('installCommand fits the machine', (t) => {
  const has = (program: string) => (path: string) => path === program;
  t.equal(installCommand('runc', has('/usr/bin/dnf'), false), 'sudo dnf install runc');
  t.equal(installCommand('runc', has('/sbin/apk'), true), 'apk add runc');
  t.end();
});

void t.test('an unusable runtime named in cluster.yaml is refused with the reason', async (t) => {
  const missing = `unix://${join(dir, 'none.sock')}`;
  await t.rejects(chooseRuntime(missing), {
    name: 'UserError',
    message:
      /^nodes\.runtime is unix:\/\/.*none\.sock, but the socket does not exist\. .*or set nodes\.runtime to auto/,
  });
});

/** A containerd of the test's own; resolves with its socket. */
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
  await eventually('containerd listens', () => existsSync(socket));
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
  t.match(await chooseRuntime('auto', { socket: socket }), {
    ...embedded,
    note: /has no pod network: .*\/etc\/cni\/net\.d/,
  });
});
