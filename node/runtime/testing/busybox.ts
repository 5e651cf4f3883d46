import { accessSync, constants, readFileSync } from 'node:fs';
import { mkdir, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

const programs = ['/bin/busybox', '/sbin/ip', '/usr/bin/nsenter', '/usr/bin/unshare', '/usr/bin/script'];
const runtimes = ['/usr/sbin/runc', '/usr/bin/runc', '/usr/bin/crun'];

export const canRun = (path: string): boolean => {
  try {
    accessSync(path, constants.X_OK);
    return true;
  } catch {
    return false;
  }
};

/** Returns why no OCI container can be started here, or undefined if one can. */
export function ociMissing(): string | undefined {
  if (process.platform !== 'linux') return 'needs Linux';
  if (process.getuid?.() !== 0) return 'needs root';
  if (!/ - cgroup2? /.test(readFileSync('/proc/self/mountinfo', 'utf8'))) return 'no cgroups are mounted here';
  const missing = programs.filter((path) => !canRun(path));
  if (!runtimes.some(canRun)) missing.push('runc or crun');
  return missing.length === 0 ? undefined : `not installed: ${missing.join(', ')}`;
}

const applets =
  'sh sleep true false echo cat env httpd wget test kill mkdir id ls ps mount hostname stty tty nc yes head dd ip touch rm';

/** Fills `folder` with a static busybox, so that it can serve as the only layer of an image. */
export async function busyboxLayer(folder: string): Promise<string> {
  for (const name of ['bin', 'tmp', 'etc', 'dev', 'proc', 'sys']) await mkdir(join(folder, name), { recursive: true });
  // Node.js's `cp` would keep the file's owner, who is `nobody` in a user namespace
  await writeFile(join(folder, 'bin', 'busybox'), readFileSync('/bin/busybox'), { mode: 0o755 });
  for (const applet of applets.split(' ')) await symlink('busybox', join(folder, 'bin', applet));
  await writeFile(join(folder, 'etc', 'passwd'), 'root:x:0:0::/:/bin/sh\napp:x:100:101::/tmp:/bin/sh\n');
  await writeFile(join(folder, 'etc', 'group'), 'root:x:0:\nstaff:x:50:app\n');
  return folder;
}
