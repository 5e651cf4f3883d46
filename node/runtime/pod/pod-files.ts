import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { readTextOrEmpty } from '../../../base/system/read-or-empty.ts';
import type { DnsConfig } from '../../cri/types.ts';
import type { PodFiles } from '../bundle/container-mounts.ts';
import { unmount } from '../oci/root-file-system.ts';
import { runProgram } from '../run-program.ts';

export function resolvConfOf({ servers = [], searches = [], options = [] }: DnsConfig): string {
  const lines = [
    ...(searches.length > 0 ? [`search ${searches.join(' ')}`] : []),
    ...servers.map((server) => `nameserver ${server}`),
    ...(options.length > 0 ? [`options ${options.join(' ')}`] : []),
  ];
  return lines.map((line) => `${line}\n`).join('');
}

const hasSettings = ({ servers = [], searches = [], options = [] }: DnsConfig): boolean =>
  servers.length + searches.length + options.length > 0;

/** Returns the paths of a pod's shared files. If `ownIpc` is false, its containers use the host's /dev/shm. */
export const podFilesIn = (folder: string, ownIpc: boolean): PodFiles => ({
  hostname: join(folder, 'hostname'),
  hosts: join(folder, 'hosts'),
  resolvConf: join(folder, 'resolv.conf'),
  shm: ownIpc ? join(folder, 'shm') : '/dev/shm',
});

/** Writes the files that all containers of a pod share. A pod without DNS settings gets the host's resolv.conf. */
export async function writePodFiles(
  folder: string,
  { hostname, dnsConfig, ownIpc }: { hostname: string; dnsConfig: DnsConfig | undefined; ownIpc: boolean },
): Promise<void> {
  const files = podFilesIn(folder, ownIpc);
  await writeFile(files.hostname, `${hostname}\n`);
  await writeFile(files.hosts, await readTextOrEmpty('/etc/hosts'));
  const text =
    dnsConfig && hasSettings(dnsConfig) ? resolvConfOf(dnsConfig) : await readTextOrEmpty('/etc/resolv.conf');
  await writeFile(files.resolvConf, text);
  if (!ownIpc) return;
  await mkdir(files.shm);
  await runProgram(['mount', '-t', 'tmpfs', '-o', 'nosuid,nodev,noexec,mode=1777,size=64m', 'shm', files.shm]);
}

export const removeSharedMemory = (folder: string): Promise<void> => unmount(join(folder, 'shm'));
