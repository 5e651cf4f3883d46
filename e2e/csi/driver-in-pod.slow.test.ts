/** Tests the kubelet with a CSI driver that runs in a pod and mounts real disks, as production drivers do. */
import { readFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import t from 'tap';
import { eventually } from '../../testing/eventually.ts';
import { busyboxImage } from '../../node/images/testing/busybox-image.ts';
import { named, pointerTo, writeLayout } from '../../node/images/testing/images.ts';
import { hasOwnNetwork, inOwnNetwork } from '../../node/kubelet/testing/own-network.ts';
import { ociMissing } from '../../node/runtime/testing/busybox.ts';
import { kuorum, startCluster } from '../../testing/local-cluster.ts';
import { skipUnlessInstalled } from '../../testing/peers.ts';

t.setTimeout(900_000); // only catches a hang; busy machines are slow

const skip = ociMissing() ?? skipUnlessInstalled('kubectl', 'losetup', 'mkfs.ext4');
const options = { skip, timeout: 850_000 };
const timeoutMs = 200_000;

/** Only with CAP_SYS_RESOURCE can a file system grow while it is mounted. */
const capabilities = /^CapEff:\s+(\S+)/m.exec(readFileSync('/proc/self/status', 'utf8'))?.[1] ?? '0';
const growing = (BigInt(`0x${capabilities}`) >> 24n) % 2n === 1n ? ['files', 'raw'] : ['raw'];

const image = 'busybox:1';
const driver = 'disks.kuorum.test';
const source = fileURLToPath(new URL('disk-driver.ts', import.meta.url));
const root = fileURLToPath(new URL('../..', import.meta.url));

/** The driver's pod chroots into the host's file system, to use the host's Node.js and tools. */
const driverPod = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'driver' },
  spec: {
    terminationGracePeriodSeconds: 2,
    containers: [
      {
        name: 'c',
        image,
        command: ['busybox', 'chroot', '/machine', 'sh', '-c', 'cd "$0" && exec "$@"', root],
        args: [process.execPath, source, `/var/lib/kubelet/plugins/${driver}`, '$(NODE)'],
        env: [
          { name: 'PATH', value: '/usr/sbin:/usr/bin:/sbin:/bin' },
          { name: 'NODE', valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } },
        ],
        securityContext: { privileged: true },
        volumeMounts: [{ name: 'machine', mountPath: '/machine', mountPropagation: 'Bidirectional' }],
      },
    ],
    volumes: [{ name: 'machine', hostPath: { path: '/' } }],
  },
};

/** Returns a PersistentVolume and its claim. */
function disk(name: string, volumeMode: string): object[] {
  const common = { accessModes: ['ReadWriteOnce'], storageClassName: 'disks', volumeMode };
  const csi = { driver, volumeHandle: name, fsType: 'ext4', volumeAttributes: { size: '16M' } };
  const capacity = { storage: '16Mi' };
  const spec = { ...common, volumeName: name, resources: { requests: capacity } };
  return [
    { apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name }, spec: { ...common, capacity, csi } },
    { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name }, spec },
  ];
}
const app = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: 'app' },
  spec: {
    terminationGracePeriodSeconds: 1,
    securityContext: { fsGroup: 2000 },
    containers: [
      {
        name: 'c',
        image,
        command: ['sh', '-c', 'echo kept >/data/file; sleep 100000'],
        volumeMounts: [{ name: 'files', mountPath: '/data' }],
        volumeDevices: [{ name: 'raw', devicePath: '/dev/raw' }],
      },
    ],
    volumes: ['files', 'raw'].map((name) => ({ name, persistentVolumeClaim: { claimName: name } })),
  },
};

if (!hasOwnNetwork) void t.test('a CSI driver', options, (t) => inOwnNetwork(t, 800_000));
else {
  void t.test(
    'a CSI driver in a pod provides file systems and block devices to other pods, and expands them',
    options,
    async (t) => {
      const folder = await mkdtemp(join(tmpdir(), 'kuorum-csi-'));
      t.teardown(() => rm(folder, { recursive: true }));
      process.env['KUORUM_IMAGES'] = join(folder, 'images');
      const busybox = await busyboxImage();
      await writeLayout(join(folder, 'layout'), [pointerTo(busybox, named(image))], [busybox]);
      t.match(await kuorum(['image', 'load', join(folder, 'layout')]), { code: 0 });
      const cluster = await startCluster({ replicas: 1, nodes: 1, runtime: 'oci' });
      t.teardown(() => cluster.destroy());
      const apply = (...items: object[]): Promise<string> =>
        cluster.kubectl(['apply', '-f', '-'], { input: JSON.stringify({ apiVersion: 'v1', kind: 'List', items }) });
      const read = async (what: string, path: string): Promise<string> =>
        (await cluster.tryKubectl(['get', ...what.split(' '), '-o', `jsonpath={${path}}`])).stdout;

      await eventually('there is a service account', async () => (await read('sa default', '.kind')) !== '');
      const spec = { attachRequired: false };
      await apply({ apiVersion: 'storage.k8s.io/v1', kind: 'CSIDriver', metadata: { name: driver }, spec }, driverPod);
      await apply(...disk('files', 'Filesystem'), ...disk('raw', 'Block'), app);
      await eventually('app runs', async () => (await read('pod app', '.status.phase')) === 'Running', timeoutMs);
      const run = (command: string): Promise<string> =>
        cluster.kubectl(['exec', 'app', '--', 'busybox', 'sh', '-c', command]);
      t.equal(
        await run('cat /data/file; busybox stat -c %g /data; busybox blockdev --getsize64 /dev/raw'),
        'kept\n2000\n16777216\n',
      );
      const sizeOf = async (): Promise<number> =>
        Number(await run("busybox df -k /data | busybox awk 'END {print $2}'"));
      const before = await sizeOf();

      // enlarge the volumes by hand, as the driver's controller would
      const larger = JSON.stringify({ spec: { capacity: { storage: '64Mi' } } });
      for (const name of growing) await cluster.kubectl(['patch', 'pv', name, '-p', larger]);
      for (const name of growing) {
        const grown = async () => (await read(`pvc ${name}`, '.status.capacity.storage')) === '64Mi';
        await eventually(`${name} has grown`, grown, timeoutMs);
      }
      if (growing.includes('files')) t.ok((await sizeOf()) > 2 * before, 'a container sees the larger file system');
      t.equal(await run('busybox blockdev --getsize64 /dev/raw'), '67108864\n');

      await cluster.kubectl(['delete', 'pod', 'app', '--now']);
      t.notMatch(await cluster.kubectl(['exec', 'driver', '--', 'busybox', 'cat', '/proc/mounts']), /globalmount/);
      t.notMatch(readFileSync('/proc/self/mountinfo', 'utf8'), driver);
    },
  );
}
