import { execFile } from 'node:child_process';
import { mkdir } from 'node:fs/promises';
import { promisify } from 'node:util';
import { OnePerKey } from '../../../base/one-per-key.ts';
import { isMounted } from './memory-volume.ts';

const run = promisify(execFile);
/** Pods that share a new device must not both format it. */
const formatting = new OnePerKey();

/** Returns the type of the device's file system or partition table, or '' for an empty device. */
const contentOf = async (device: string): Promise<string> => {
  const { stdout } = await run('blkid', ['-p', '-s', 'TYPE', '-s', 'PTTYPE', '-o', 'value', device]).catch(
    (error: { code?: unknown; stdout?: string }) => {
      if (error.code === 2) return { stdout: '' }; // blkid found neither of them
      throw error;
    },
  );
  return stdout.trim();
};

/** Mounts a device for a pod. Formats the device first if it is empty, unless it must only be read. */
export async function mountDevice(
  device: string,
  folder: string,
  fsType = 'ext4',
  options: readonly string[] = [],
  isClaimReadOnly = false,
): Promise<string> {
  if (await isMounted(folder)) return folder;
  await formatting.run(device, async () => {
    if ((await contentOf(device)) !== '') return;
    if (isClaimReadOnly || options.includes('ro'))
      throw new Error(`cannot mount the unformatted device ${device} read-only`);
    await run(`mkfs.${fsType}`, [device]);
  });
  await mkdir(folder, { recursive: true });
  await run('mount', ['-o', ['defaults', ...options].join(), device, folder]);
  return folder;
}

/** Grows a mounted file system to fill its device. */
export async function growFileSystem(device: string, folder: string): Promise<void> {
  const type = await contentOf(device);
  if (type === 'xfs') await run('xfs_growfs', ['-d', folder]);
  else if (type === 'btrfs') await run('btrfs', ['filesystem', 'resize', 'max', folder]);
  else await run('resize2fs', [device]);
}
