import { once } from 'node:events';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { open, readFile, readdir, readlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { undefinedIfMissing } from '../../../base/files/is-missing.ts';
import { makeFolder } from '../../../base/files/make-folder.ts';
import { killIfThere } from '../../../base/system/send-signal.ts';
import { spawn } from '../../../base/system/spawn.ts';

/** The folder for volumes in a pod's folder, with the name that Kubernetes' kubelet uses. */
const volumesFolder = join('volumes', 'kubernetes.io~local-volume');
/** This file contains the PID of the process that keeps the device open, followed by the device's path. */
const holderFile = 'holder';
/** The file descriptor on which hold-loop-device.sh keeps the device open. */
const holderFd = 3;

/**
 * The script of a process that keeps a loop device open for a pod. The kernel removes a detached loop device when the
 * last process closes it, so nothing remains on the machine if the node is killed.
 */
const script = readFileSync(new URL('./hold-loop-device.sh', import.meta.url), 'utf8');

/** True if this process can create loop devices. */
export function hasLoopDevices(): boolean {
  try {
    closeSync(openSync('/dev/loop-control', 'r+'));
    return true;
  } catch {
    return false;
  }
}

const isHeld = async (pid: string, device: string): Promise<boolean> =>
  (await readlink(`/proc/${pid}/fd/${holderFd}`).catch(() => '')) === device;

async function holderIn(folder: string): Promise<{ readonly pid: string; readonly device: string } | undefined> {
  const text = await readFile(join(folder, holderFile), 'utf8').catch(undefinedIfMissing);
  const [pid = '', device = ''] = text?.split(' ') ?? [];
  return pid !== '' && (await isHeld(pid, device)) ? { pid, device } : undefined;
}

/**
 * Grows `file` to at least `bytes`, and returns a loop device for it. `folder` is inside the pod's folder, and
 * the device is released when the pod's folder is removed. Pods with the same file share a device.
 */
export async function fileAsDevice(file: string, bytes: number, folder: string): Promise<string> {
  const known = await holderIn(folder);
  if (known !== undefined) return known.device;
  const handle = await open(file, 'a', 0o600);
  try {
    if ((await handle.stat()).size < bytes) await handle.truncate(bytes);
  } finally {
    await handle.close();
  }
  const holder = spawn('sh', ['-c', script, 'sh', file], { detached: true, stdio: ['ignore', 'pipe', 'pipe'] });
  let device = '';
  let problem = '';
  holder.stdout.setEncoding('utf8').on('data', (text: string) => (device += text));
  holder.stderr.setEncoding('utf8').on('data', (text: string) => (problem += text));
  await Promise.all([once(holder, 'spawn'), once(holder.stdout, 'close')]);
  if (!device.endsWith('\n')) throw new Error(`cannot create a loop device for ${file}: ${problem.trim()}`);
  holder.unref();
  try {
    await makeFolder(folder);
    await writeFile(join(folder, holderFile), `${holder.pid} ${device.trim()}`);
  } catch (error) {
    holder.kill(); // without the file, `releaseDevices` could never find the holder
    throw error;
  }
  return device.trim();
}

/** Releases the devices that `fileAsDevice` created for a pod. */
export async function releaseDevices(podDir: string): Promise<void> {
  const parent = join(podDir, volumesFolder);
  for (const name of (await readdir(parent).catch(undefinedIfMissing)) ?? []) {
    const holder = await holderIn(join(parent, name));
    if (holder !== undefined) killIfThere(Number(holder.pid), 'SIGTERM');
  }
}

/**
 * Returns the folder where the device of a pod's volume is mounted. It is not `volumes/<name>`, because files there are
 * deleted with the pod, and the files on the device must outlive the pod.
 */
export const deviceFolderOf = (podDir: string, volume: string): string => join(podDir, volumesFolder, volume);
