import fs, { chmod, lstat, mkdir, mkdtemp, readdir, realpath, rm, stat, symlink, writeFile } from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import type { Test } from 'tap';
import type { Pod, PodSpec } from '../../../api/types/core-v1.ts';
import { writeAtomically } from './atomic-files.ts';
import { readEnvFile, valueInEnvFile } from '../sources/env-file.ts';
import { hostPathOf } from './host-path.ts';
import { hostsFile } from '../containers/hosts-file.ts';
import { memoryVolumeBytes } from './memory-volume.ts';
import { makeMountPoints } from './nested-mounts.ts';
import { PodFiles } from '../pod-files.ts';
import { placeSubPath, subPathOf } from './sub-path.ts';
import { setGroupRecursively, mayWrite, onlyUserOf } from './volume-ownership.ts';
import { prepareVolume } from './volumes.ts';

const needsRoot = process.getuid?.() === 0 ? false : 'only root may change the owner of a file';

async function folderOf(t: Test): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'kuorum-access-'));
  t.teardown(() => rm(folder, { recursive: true }));
  return folder;
}

async function accessOf(path: string): Promise<string> {
  const { uid, gid, mode } = await lstat(path);
  return `${uid}:${gid} ${(mode & 0o7777).toString(8)}`;
}

const podWith = (spec: Partial<PodSpec>): Pod => ({
  metadata: { name: 'p', namespace: 'ns', uid: 'u' },
  spec: { containers: [{ name: 'c' }], ...spec },
});

void t.test("an fsGroup owns the pod's volumes", { skip: needsRoot }, async (t) => {
  const folder = await folderOf(t);
  await writeFile(join(folder, 'file'), '', { mode: 0o600 });
  await chmod(folder, 0o755);
  await setGroupRecursively(folder, 1234, mayWrite);
  t.equal(await accessOf(folder), '0:1234 2775');
  t.equal(await accessOf(join(folder, 'file')), '0:1234 660');

  const volume = join(folder, 'volume');
  await mkdir(volume);
  const files = new Map([
    ['key', { data: Buffer.from('a'), mode: undefined }],
    ['token', { data: Buffer.from('b'), mode: 0o600, user: 77 }],
  ]);
  await writeAtomically(volume, files, { mode: 0o400, group: 1234, folderMode: 0o777 });
  t.equal(await accessOf(volume), '0:1234 2777', 'the folder belongs to the group, too');
  t.equal(await accessOf(join(volume, '..data', 'key')), '0:1234 440', 'the group can read a file that root owns');
  t.equal(await accessOf(join(volume, '..data', 'token')), '77:1234 640');
});

void t.test('every user can write to an emptyDir whose creation was interrupted', async (t) => {
  const context = { pod: podWith({}), podDir: await folderOf(t) };
  const prepare = (): Promise<string> => prepareVolume(context as never, { name: 'cache', emptyDir: {} });
  const { restore } = t.capture(fs, 'chmod', () => Promise.reject(new Error('killed')));
  syncBuiltinESMExports();
  await t.rejects(prepare(), /killed/);
  restore();
  syncBuiltinESMExports();
  t.equal((await stat(await prepare())).mode & 0o777, 0o777);
});

void t.test("other users of the machine cannot enter a pod's folder with Secrets or tokens", async (t) => {
  const context = { pod: podWith({}), podDir: join(await folderOf(t), 'pod') };
  await prepareVolume(context as never, { name: 'v', projected: { sources: [] } });
  t.equal((await stat(context.podDir)).mode & 0o007, 0);
});

void t.test('onlyUserOf returns a user only if all containers run as that user', (t) => {
  const as = (runAsUser: number) => ({ name: 'c', securityContext: { runAsUser } });
  t.equal(onlyUserOf(podWith({ containers: [as(5), as(5)] })), 5);
  t.equal(onlyUserOf(podWith({ containers: [as(5), as(6)] })), undefined);
  t.equal(onlyUserOf(podWith({ containers: [as(5), { name: 'd' }] })), undefined);
  t.equal(onlyUserOf(podWith({ securityContext: { runAsUser: 7 } })), 7);
  t.end();
});

void t.test('the size of a memory-backed volume is the smallest limit that applies', (t) => {
  const limited = podWith({ containers: [{ name: 'c', resources: { limits: { memory: '2Mi' } } }] });
  t.equal(memoryVolumeBytes(podWith({}), {}, '8Mi'), 8 * 2 ** 20);
  const partly = podWith({ containers: [...(limited.spec?.containers ?? []), { name: 'd' }] });
  t.equal(memoryVolumeBytes(partly, {}, '8Mi'), 8 * 2 ** 20, 'a pod has a limit only if all containers have one');
  t.equal(memoryVolumeBytes(limited, {}, '8Mi'), 2 * 2 ** 20);
  t.equal(memoryVolumeBytes(limited, { sizeLimit: '1Mi' }, '8Mi'), 2 ** 20);
  t.end();
});

void t.test('a subPath gets its volume’s mode, and never escapes the volume', async (t) => {
  const volume = await folderOf(t);
  await chmod(volume, 0o777);
  const made = await placeSubPath(volume, 'a/b');
  t.equal(made, join(await realpath(volume), 'a', 'b'));
  t.equal((await stat(made)).mode & 0o777, 0o777);
  t.equal(await placeSubPath('/', made.slice(1)), made, 'the volume may be the hostPath /');
  await symlink('/etc', join(volume, 'out'));
  await t.rejects(placeSubPath(volume, 'out/passwd'), /leads out of the volume/);
  const mount = { name: 'v', mountPath: '/v' };
  const known = new Map([['POD', 'p']]);
  t.equal(subPathOf({ ...mount, subPathExpr: 'logs/$(POD)' }, known), 'logs/p');
  t.throws(() => subPathOf({ ...mount, subPathExpr: '$(NONE)' }, known), /missing value for "NONE"/);
  t.throws(() => subPathOf({ ...mount, subPath: 'a/../../b' }, known), /must not be absolute or contain/);
});

void t.test('/etc/hosts has the pod’s address, its hostAliases, and Kubernetes’ header comment', async (t) => {
  const pod = podWith({ subdomain: 'sub', hostAliases: [{ ip: '1.2.3.4', hostnames: ['foo', 'bar'] }] });
  const text = await hostsFile(pod, ['10.1.1.1'], 'cluster.local');
  t.match(text, /^# Kubernetes-managed hosts file\.\n127\.0\.0\.1\tlocalhost\n/);
  t.match(text, '\n10.1.1.1\tp.sub.ns.svc.cluster.local\tp\n');
  t.match(text, '\n# Entries added by HostAliases.\n1.2.3.4\tfoo\tbar\n');
  t.match(await hostsFile(podWith({ hostNetwork: true }), ['10.1.1.1'], 'x'), /^# Kubernetes-managed .*host network/);
});

void t.test('a container’s termination message can be the end of its log', async (t) => {
  const files = new PodFiles(await folderOf(t), 'cluster.local');
  const pod = podWith({});
  t.equal(await files.exitMessage(pod, 'c', 0), '', 'the message is empty if there is no log');
  await mkdir(join(files.logDir(pod), 'c'), { recursive: true });
  const lines = Array.from({ length: 100 }, (_, i) => `2026-01-01T00:00:00Z stderr F line ${i}\n`);
  await writeFile(join(files.logDir(pod), 'c', '0.log'), lines.join(''));
  t.match(await files.exitMessage(pod, 'c', 0), /^line 20\n[^]*line 99\n$/);
});

void t.test('mount points inside a ConfigMap or Secret volume are created, and survive updates', async (t) => {
  const outer = await folderOf(t);
  const inner = await folderOf(t);
  const write = (name: string) =>
    writeAtomically(outer, new Map([[name, { data: Buffer.from('x'), mode: undefined }]]), { mode: 0o644 });
  await write('old');
  const mounts = [
    { containerPath: '/etc/', hostPath: outer },
    { containerPath: '/etc/tls', hostPath: inner },
    { containerPath: '/etc/tls/deeper', hostPath: inner },
    { containerPath: '/etc/a/file', hostPath: join(outer, 'old') },
    { containerPath: '/etcetera', hostPath: inner },
  ];
  await makeMountPoints(mounts, ({ hostPath }) => hostPath === outer);
  await write('new');
  const names = (await readdir(outer, { recursive: true })).filter((name) => !name.startsWith('..'));
  t.strictSame(names.sort(), ['a', 'a/file', 'hostname', 'new', 'resolv.conf', 'tls']);
  t.ok((await stat(join(outer, 'a/file'))).isFile());
  t.strictSame(await readdir(inner), []);
});

void t.test(
  'a hostPath that the node cannot create gets a substitute in the data folder',
  { skip: process.platform !== 'linux' && 'needs Linux' },
  async (t) => {
    const notes: string[] = [];
    const place = { standIns: await folderOf(t), isReadOnly: false, note: (text: string) => notes.push(text) };
    const path = '/sys/kuorum-test/data';
    await t.rejects(hostPathOf({ path, type: 'Directory' }, place), /is not a directory/);
    t.equal(await hostPathOf({ path, type: 'DirectoryOrCreate' }, place), join(place.standIns, path));
    t.match(notes.join(), /cannot create .sys.kuorum-test.data .* nodes.writablePaths/);
    t.equal(await hostPathOf({ path, type: 'Directory' }, place), join(place.standIns, path), 'other pods reuse it');
    await t.rejects(hostPathOf({ path, type: 'FileOrCreate' }, place), /is not a file/);
  },
);

void t.test('env files are parsed, and a symlink cannot lead to a file outside the volume', async (t) => {
  const text = "# about\r\n\n  A='1 # 2' # note\nB='two\nlines'\nC= 'x'\nA='again'\nD=bare\nE='late'";
  t.strictSame(
    ['A', 'B', 'C'].map((key) => valueInEnvFile(text, key)),
    ['1 # 2', 'two\nlines', ''],
  );
  t.throws(() => valueInEnvFile(text, 'E'), /at line 8/);
  t.equal(valueInEnvFile("A='1'\n", 'Z'), '');
  const volume = await folderOf(t);
  const outside = await folderOf(t);
  await writeFile(join(outside, 'file'), "A='1'");
  await symlink(join(outside, 'file'), join(volume, 'link'));
  await t.rejects(readEnvFile(volume, 'link'), { code: 'ENOENT' });
});

void t.test('writeAtomically completes a write that was interrupted before it created symlinks', async (t) => {
  const folder = await folderOf(t);
  const files = new Map([['key', { data: Buffer.from('a'), mode: undefined }]]);
  await writeAtomically(folder, files, { mode: 0o644 });
  await rm(join(folder, 'key'));
  await writeAtomically(folder, files, { mode: 0o644 });
  t.equal((await stat(join(folder, 'key'))).size, 1);
});

void t.test('writeAtomically lets every user enter its folders, whatever the umask is', async (t) => {
  const folder = await folderOf(t);
  const umask = process.umask(0o027);
  t.teardown(() => void process.umask(umask));
  await writeAtomically(folder, new Map([['a/b/key', { data: Buffer.from('a'), mode: undefined }]]), { mode: 0o644 });
  for (const path of ['..data', 'a', 'a/b']) t.equal((await stat(join(folder, path))).mode & 0o777, 0o755, path);
});

void t.test('writeAtomically ignores redundant slashes and dots in a path', async (t) => {
  const folder = await folderOf(t);
  await writeAtomically(folder, new Map([['./a//key/', { data: Buffer.from('a'), mode: undefined }]]), { mode: 0o644 });
  t.equal((await stat(join(folder, 'a', 'key'))).size, 1);
});
