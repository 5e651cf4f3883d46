import { execFileSync, spawnSync } from 'node:child_process';
import { copyFileSync, existsSync } from 'node:fs';
import { chown, mkdtemp, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import t from 'tap';
import type { Test } from 'tap';
import { secrets } from '../../../client/resources.ts';
import { eventually } from '../../../testing/eventually.ts';
import { findPeer } from '../../../testing/peers.ts';
import { ociMissing } from '../../runtime/testing/busybox.ts';
import { startOciNode } from '../testing/oci-node.ts';
import { hasOwnNetwork, inOwnNetwork } from '../testing/own-network.ts';

const image = 'kuorum.test/busybox:1';
const options = { skip: ociMissing() ?? false, timeout: 300_000 };
t.setTimeout(300_000); // only catches hangs; busy machines are slow

const script = `
id
cat /proc/self/uid_map
ls -ln /bin/busybox /v /secret/key
cat /secret/key
touch /v/new /own && echo wrote
echo again >/dev/stdout
exec sleep 1000`;

/** Starts a pod that has its own user namespace and mounts a host path with the files of two users. */
async function runWithHostPath(t: Test) {
  const folder = await mkdtemp(join(tmpdir(), 'kuorum-host-path-'));
  t.teardown(() => rm(folder, { recursive: true }));
  await writeFile(join(folder, 'root'), 'r', { mode: 0o600 });
  await writeFile(join(folder, 'ann'), 'a', { mode: 0o600 });
  await chown(join(folder, 'ann'), 1000, 1000);
  const node = await startOciNode(t);
  await node.load(image);
  const command = ['sh', '-c', 'cat /v/root /v/ann && touch /v/new && ls -ln /v && echo; exec sleep 1000'];
  node.create('own', {
    hostUsers: false,
    containers: [{ name: 'c', image, command, volumeMounts: [{ name: 'v', mountPath: '/v' }] }],
    volumes: [{ name: 'v', hostPath: { path: folder } }],
  });
  return { folder, node };
}

const newRunc = findPeer('runc-1.4');
const canMap = (runc: string): boolean => /idmap/.test(String(spawnSync(runc, ['features']).stdout));

/** Makes the runc at `path` the only OCI runtime in this mount namespace. */
function useRunc(path: string): void {
  for (const own of ['/usr/sbin/runc', '/usr/bin/runc', '/usr/bin/crun'].filter(existsSync)) {
    execFileSync('mount', ['--bind', '/dev/null', own]);
  }
  execFileSync('mount', ['-t', 'tmpfs', 'tmpfs', '/usr/local/sbin']);
  copyFileSync(path, '/usr/local/sbin/runc');
}

if (!hasOwnNetwork) void t.test('pods with their own user namespace', options, inOwnNetwork);
else {
  void t.test('a runtime that cannot map the ids of a host path refuses the pod with a reason', options, async (t) => {
    const [own] = ['/usr/sbin/runc', '/usr/bin/runc'].filter(existsSync);
    if (own === undefined || canMap(own)) {
      t.comment('not tried: this machine has no old runc');
      return;
    }
    const { node } = await runWithHostPath(t);
    const state = () => node.statusOf('own')?.state?.waiting;
    await eventually('the pod is refused', () => state()?.reason === 'CreateContainerError');
    t.match(state()?.message, /the volume at \/v: runc \S+ does not support id-mapped mounts/);
    await node.end('own');
  });

  void t.test('files of a host path keep their owners in a pod with hostUsers: false', options, async (t) => {
    if (newRunc === undefined) {
      t.comment('not tried: runc-1.4 is not installed');
      return;
    }
    useRunc(newRunc);
    const { folder, node } = await runWithHostPath(t);
    await eventually('the pod has listed the files', async () => (await node.logOf('own')).includes('root\n'));
    const log = (await node.logOf('own')).replace(/^\S+ stdout F /gm, '');
    t.match(log, /^ra/, 'the pod’s root can read the files of both users');
    t.match(log, / 1000 +1000 .* ann$/m);
    t.match(log, / 0 +0 .* new$/m);
    t.equal((await stat(join(folder, 'new'))).uid, 0, 'a file created by the pod’s root belongs to root on the host');
    await node.end('own');
  });

  void t.test('root in a pod with hostUsers: false is unprivileged on the host', options, async (t) => {
    const node = await startOciNode(t);
    await node.load(image);
    await node.client.resource(secrets).create({ metadata: { name: 's' }, data: { key: 'c2VjcmV0' } }, 'default');
    const volumeMounts = [
      { name: 'v', mountPath: '/v', subPath: 'part' },
      { name: 'secret', mountPath: '/secret' },
    ];
    const containers = [{ name: 'c', image, command: ['sh', '-c', script], volumeMounts }];
    const volumes = [
      { name: 'v', emptyDir: {} },
      { name: 'secret', secret: { secretName: 's', defaultMode: 0o400 } },
    ];
    node.create('own', { hostUsers: false, containers, volumes });
    await eventually('the pod runs', () => node.phase('own') === 'Running');
    await eventually('the script has finished', async () => (await node.logOf('own')).includes('again'));
    const log = (await node.logOf('own')).replace(/^\S+ stdout F /gm, '');
    t.match(log, /^uid=0 gid=0/);
    const first = Number(/^ +0 +(\d+) +65536$/m.exec(log)?.[1]);
    t.ok(first >= 65_536, 'the pod’s UIDs map to unprivileged host UIDs');
    t.match(log, /-rwxr-xr-x +1 0 +0 .*busybox/, "the pod's root owns the image's files");
    t.match(log, /secretwrote\nagain\n/, 'the pod can read and write its volumes');
    await node.end('own');
  });
}
