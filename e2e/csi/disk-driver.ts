/**
 * A CSI driver for tests, which runs in a privileged pod: `disk-driver.ts FOLDER NODE`. Each volume is a file in FOLDER
 * behind a loop device, used with ext4 or as a raw block device. The driver registers itself with the kubelet, so it
 * needs no node-driver-registrar.
 */
import { execFile } from 'node:child_process';
import { mkdir, readFile, readdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { serveGrpc } from '../../wire/grpc/frames/grpc-server.ts';
import type { Method } from '../../wire/grpc/server.ts';
import { csiMethod, type CsiCalls } from '../../node/kubelet/volumes/csi/csi-proto.ts';

type Handlers = { [M in keyof CsiCalls]: (request: CsiCalls[M][0]) => CsiCalls[M][1] | Promise<CsiCalls[M][1]> };

const name = 'disks.kuorum.test';
const [folder = '', nodeId = ''] = process.argv.slice(2);
const endpoint = join(folder, 'csi.sock');
const run = async (command: string, ...args: string[]): Promise<string> =>
  (await promisify(execFile)(command, args)).stdout.trim();
const fileOf = (volumeId: string): string => join(folder, `${volumeId}.disk`);
const isMounted = async (path: string): Promise<boolean> =>
  (await readFile('/proc/self/mounts', 'utf8')).includes(` ${path} `);

/** Returns the volume's loop device, or ''. */
const deviceOf = async (volumeId: string): Promise<string> =>
  (await run('losetup', '-j', fileOf(volumeId))).split(':')[0] ?? '';

async function unmount(path: string): Promise<Record<string, never>> {
  if (await isMounted(path)) await run('umount', path);
  await rm(path, { recursive: true, force: true });
  return {};
}

const handlers: Handlers = {
  '/pluginregistration.Registration/GetInfo': () => ({
    type: 'CSIPlugin',
    name,
    endpoint,
    supportedVersions: ['1.0.0'],
  }),
  '/pluginregistration.Registration/NotifyRegistrationStatus': () => ({}),
  '/csi.v1.Node/NodeGetInfo': () => ({ nodeId, maxVolumesPerNode: 10 }),
  '/csi.v1.Node/NodeGetCapabilities': () => ({ capabilities: [1, 3].map((type) => ({ rpc: { type } })) }), // stage, expand
  '/csi.v1.Node/NodeStageVolume': async ({
    volumeId,
    stagingTargetPath,
    volumeCapability: { block },
    volumeContext,
  }) => {
    if ((await deviceOf(volumeId)) === '') {
      await run('truncate', '-s', `>${volumeContext['size']}`, fileOf(volumeId));
      await run('losetup', '-f', fileOf(volumeId));
    }
    if (block || (await isMounted(stagingTargetPath))) return {};
    const device = await deviceOf(volumeId);
    if ((await run('blkid', '-p', device).catch(() => '')) === '') await run('mkfs.ext4', '-q', device);
    await run('mount', device, stagingTargetPath);
    return {};
  },
  '/csi.v1.Node/NodePublishVolume': async ({
    volumeId,
    stagingTargetPath,
    targetPath,
    volumeCapability: { block },
  }) => {
    if (await isMounted(targetPath)) return {};
    if (block) await writeFile(targetPath, '');
    else await mkdir(targetPath, { recursive: true });
    await run('mount', '--bind', block ? await deviceOf(volumeId) : stagingTargetPath, targetPath);
    return {};
  },
  '/csi.v1.Node/NodeExpandVolume': async ({
    volumeId,
    capacityRange: { requiredBytes },
    volumeCapability: { block },
  }) => {
    await run('truncate', '-s', `>${requiredBytes}`, fileOf(volumeId));
    const device = await deviceOf(volumeId);
    await run('losetup', '-c', device);
    if (!block) await run('resize2fs', device);
    return { capacityBytes: requiredBytes };
  },
  '/csi.v1.Node/NodeUnpublishVolume': ({ targetPath }) => unmount(targetPath),
  '/csi.v1.Node/NodeUnstageVolume': async ({ volumeId, stagingTargetPath }) => {
    await unmount(stagingTargetPath);
    const device = await deviceOf(volumeId);
    if (device !== '') await run('losetup', '-d', device);
    return {};
  },
};

const methods = Object.entries(handlers).map(([path, handle]): Method => {
  const method = csiMethod(path);
  if (method === undefined) throw new Error(`${path} is not defined`);
  const answer = async (message: unknown): Promise<unknown> => {
    process.stdout.write(`${path} ${JSON.stringify(message)}\n`);
    return (handle as (request: unknown) => unknown)(message);
  };
  return { kind: 'unary', path, request: method.request, response: method.response, handle: answer };
});
await mkdir(folder, { recursive: true });
const sockets = [endpoint, `/var/lib/kubelet/plugins_registry/${name}-reg.sock`];
for (const socket of sockets) await rm(socket, { force: true });
const server = await serveGrpc({ urls: sockets.map((socket) => `unix://${socket}`), methods });
async function stop(): Promise<void> {
  // detach all loop devices; the kernel defers detaching a device that is still in use
  for (const file of await readdir(folder)) {
    const device = file.endsWith('.disk') ? await deviceOf(file.slice(0, -'.disk'.length)) : '';
    if (device !== '') await run('losetup', '-d', device);
  }
  await server.close();
  process.exit(0);
}
process.on('SIGTERM', () => void stop());
