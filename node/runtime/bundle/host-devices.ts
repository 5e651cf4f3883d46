import { lstat, readdir, realpath, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { Device } from '../../cri/types.ts';
import type { OciDevice, OciDeviceRule } from './spec.ts';

export interface ContainerDevices {
  readonly devices: readonly OciDevice[];
  readonly rules: readonly OciDeviceRule[];
}

/** Splits a device number into its major and minor parts, as the C library does. */
const majorOf = (device: bigint): number => Number(((device >> 8n) & 0xfffn) | ((device >> 32n) & 0xfffff000n));
const minorOf = (device: bigint): number => Number((device & 0xffn) | ((device >> 12n) & 0xffffff00n));

async function deviceAt(hostPath: string, path: string): Promise<OciDevice | undefined> {
  const found = await stat(hostPath, { bigint: true });
  if (!found.isBlockDevice() && !found.isCharacterDevice()) return undefined;
  return {
    path,
    type: found.isBlockDevice() ? 'b' : 'c',
    major: majorOf(found.rdev),
    minor: minorOf(found.rdev),
    fileMode: Number(found.mode & 0o777n),
    uid: Number(found.uid),
    gid: Number(found.gid),
  };
}

/** Entries of /dev that are not taken from the machine, because each container has its own. */
const ownFolders = ['pts', 'shm', 'mqueue', 'fd'];
const ownDevices = ['console', 'ptmx'];

/** Ordinary users cannot read some folders, such as /dev/vboxusb, and devices can disappear at any time. */
function ignoreInaccessible(error: unknown): undefined {
  if (!['EACCES', 'EPERM', 'ENOENT'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
  return undefined;
}

async function below(hostPath: string, path: string): Promise<OciDevice[]> {
  const found: OciDevice[] = [];
  for (const name of (await readdir(hostPath).catch(ignoreInaccessible))?.toSorted() ?? []) {
    if (path === '/dev' && (ownFolders.includes(name) || ownDevices.includes(name))) continue;
    const source = join(hostPath, name);
    const target = join(path, name);
    const entry = await lstat(source).catch(ignoreInaccessible);
    if (entry === undefined || entry.isSymbolicLink()) continue;
    if (entry.isDirectory()) found.push(...(await below(source, target)));
    const device = await deviceAt(source, target).catch(ignoreInaccessible);
    if (device !== undefined) found.push(device);
  }
  return found;
}

/** Returns the device at `asked.hostPath` or, if that is a folder, all devices below it. */
async function listed(asked: Device): Promise<OciDevice[]> {
  const path = await realpath(asked.hostPath);
  const one = await deviceAt(path, asked.containerPath);
  const found = one === undefined ? await below(path, asked.containerPath) : [one];
  if (found.length === 0) throw new Error(`${asked.hostPath} is neither a device nor a folder with devices`);
  return found;
}

/** Returns the devices that a container asks for. A privileged container also gets all devices of the machine. */
export async function containerDevices(asked: readonly Device[], isPrivileged: boolean): Promise<ContainerDevices> {
  const devices: OciDevice[] = [];
  const rules: OciDeviceRule[] = [{ allow: isPrivileged, access: 'rwm' }];
  for (const each of asked) {
    const found = await listed(each);
    devices.push(...found);
    const access = each.permissions || 'rwm';
    if (!isPrivileged)
      rules.push(...found.map(({ type, major, minor }) => ({ allow: true, type, major, minor, access })));
  }
  if (!isPrivileged) return { devices, rules };
  const taken = new Set(devices.map(({ path }) => path));
  const others = (await below('/dev', '/dev')).filter(({ path }) => !taken.has(path));
  return { devices: [...devices, ...others], rules };
}
