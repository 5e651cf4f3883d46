import { statfs } from 'node:fs/promises';
import { cpus, hostname, machine, release, totalmem, type } from 'node:os';
import { createHash } from 'node:crypto';
import { textOrEmpty } from '../../../base/system/text-or-empty.ts';
import { thisPlatform } from '../../images/manifest.ts';
import { hasLoopDevices } from '../volumes/loop-device.ts';

/** Facts about a node's machine. */
export interface Machine {
  readonly hostname: string;
  /** as Go names it (GOARCH), such as amd64 or arm64 */
  readonly architecture: string;
  readonly operatingSystem: string;
  readonly kernelVersion: string;
  readonly osImage: string;
  readonly machineId: string;
  readonly bootId: string;
  readonly cpus: number;
  readonly memoryBytes: number;
  readonly diskBytes: number;
  /** true if files can be attached as loop devices */
  readonly hasLoopDevices: boolean;
}

/** Returns a stable substitute for a machine id or boot id that the system does not provide. */
const derivedId = (): string => createHash('sha256').update(`${hostname()} ${machine()}`).digest('hex').slice(0, 32);

function osImage(): string {
  const text = textOrEmpty('/etc/os-release').trim();
  return /^PRETTY_NAME="?([^"\n]*)"?$/m.exec(text)?.[1] ?? type();
}

export async function readMachine(dataDir: string): Promise<Machine> {
  const disk = await statfs(dataDir);
  return {
    hostname: hostname().toLowerCase(),
    architecture: thisPlatform().architecture,
    operatingSystem: type().toLowerCase(),
    kernelVersion: release(),
    osImage: osImage(),
    machineId: textOrEmpty('/etc/machine-id').trim() || derivedId(),
    bootId: textOrEmpty('/proc/sys/kernel/random/boot_id').trim() || derivedId(),
    cpus: cpus().length,
    memoryBytes: totalmem(),
    diskBytes: disk.bsize * disk.blocks,
    hasLoopDevices: hasLoopDevices(),
  };
}
